/* The options that Java has removed, judged by the Java of this machine. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { findJava } from '../../src/sandbox/programs.ts'
import type { Finding } from '../../src/support/finding.ts'
import { run, zkops } from '../helpers/cli/run.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'
import { sampled } from '../helpers/runner/sample.ts'

const OPTIONS = `+UseConcMarkSweepGC -UseConcMarkSweepGC +UseParNewGC +CMSParallelRemarkEnabled
  CMSInitiatingOccupancyFraction=70 +UseCMSInitiatingOccupancyOnly +UseCMSCompactAtFullCollection +UseParallelOldGC
  +PrintGCTimeStamps +PrintGCDateStamps +PrintGCDetails +PrintGC +PrintGCCause +PrintGCApplicationStoppedTime
  +PrintTenuringDistribution +PrintHeapAtGC +PrintAdaptiveSizePolicy +PrintReferenceGC +PrintPromotionFailure
  PrintFLSStatistics=1 +PrintSafepointStatistics +UseGCLogFileRotation NumberOfGCLogFiles=5 GCLogFileSize=10M PermSize=64m
  MaxPermSize=128m +AggressiveOpts +UseBiasedLocking +UseFastAccessorMethods MaxRAMFraction=2 +UseG1GC +DisableExplicitGC
  InitialRAMFraction=64 MinRAMFraction=2 +ScavengeBeforeFullGC BiasedLockingStartupDelay=0`
  .split(/\s+/)
  .map((option) => `-XX:${option}`)
  .concat('-Xincgc', '-d64', ...['', '=allow', '=disallow'].map((value) => `-Djava.security.manager${value}`))
const CMS = '-XX:+UseConcMarkSweepGC'

async function severities(env: string, ...args: readonly string[]): Promise<readonly string[]> {
  const directory = scratchDirectory()
  writeFileSync(join(directory, 'zoo.cfg'), 'dataDir=/data\nclientPort=2181\n')
  writeFileSync(join(directory, 'java.env'), `${env}\n`)
  const { stdout } = await zkops(['config', 'lint', join(directory, 'zoo.cfg'), '--json', ...args])
  const { findings } = JSON.parse(stdout) as { findings: readonly Finding[] }
  return findings.filter(({ code }) => code === 'config.jvm-flag-invalid').map(({ severity }) => severity)
}

test.each([CMS, `${CMS} -XX:+IgnoreUnrecognizedVMOptions`, ...sampled(OPTIONS, 8)])(
  'lint --detect reports an error exactly if Java does not start with %s',
  async (flags) => {
    const { exitCode } = await run(findJava(), [...flags.split(' '), '-version'])
    expect(await severities(`SERVER_JVMFLAGS="${flags}"`, '--detect')).toEqual(exitCode === 0 ? [] : ['error'])
  },
)

test('a removed option is a warning unless the Java version is known', async () => {
  const flags = `SERVER_JVMFLAGS=${CMS}`
  const java8 = scratchDirectory()
  mkdirSync(join(java8, 'bin'))
  writeFileSync(join(java8, 'bin/java'), '')
  writeFileSync(join(java8, 'release'), 'JAVA_VERSION="1.8.0_412"\n')
  expect(await severities(flags)).toEqual(['warning'])
  expect(await severities(flags, '--zookeeper', '3.10')).toEqual(['error'])
  expect(await severities(`${flags}\nJAVA_HOME=${java8}`, '--detect')).toEqual([])
  expect(await severities(`${flags}\nJAVA_HOME=$(find-java)`, '--detect')).toEqual(['warning'])
  expect(await severities(`${flags}\n. /etc/site.sh`, '--zookeeper', '3.10')).toEqual(['warning'])
})
