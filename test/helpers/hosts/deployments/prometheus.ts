import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDirectory } from '../../../../src/sandbox/directories.ts'
import { COPY_GOAL } from '../../../../src/sandbox/install.ts'
import { findMaven } from '../../../../src/sandbox/programs.ts'
import { run } from '../../cli/run.ts'

const POM = `<project><modelVersion>4.0.0</modelVersion><groupId>test</groupId><artifactId>test</artifactId><version>1</version>
<dependencies><dependency><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper-prometheus-metrics</artifactId><version>3.9.4</version>
<exclusions><exclusion><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId></exclusion>
<exclusion><groupId>org.eclipse.jetty</groupId><artifactId>*</artifactId></exclusion></exclusions>
</dependency></dependencies></project>`

/** Returns a directory with the Prometheus metrics provider of 3.9 and its libraries. The first call downloads them. */
export async function prometheusJars(): Promise<string> {
  const directory = join(cacheDirectory(), 'prometheus-libraries')
  if (existsSync(directory)) return directory
  mkdirSync(cacheDirectory(), { recursive: true })
  const download = mkdtempSync(`${directory}.`)
  try {
    const [pom, jars] = [join(download, 'pom.xml'), join(download, 'lib')]
    writeFileSync(pom, POM)
    const { exitCode, stdout } = await run(findMaven(), ['-B', '-q', '-f', pom, COPY_GOAL, `-DoutputDirectory=${jars}`])
    if (exitCode !== 0) throw new Error(`cannot download the Prometheus provider: ${stdout}`)
    // Another worker may have finished first.
    if (!existsSync(directory)) renameSync(jars, directory)
    return directory
  } finally {
    rmSync(download, { recursive: true, force: true })
  }
}
