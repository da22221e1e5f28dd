/* Confirms with a real JVM and server that the errors which lint predicts do occur. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { parseJvmFlags } from '../../src/config/jvm-env.ts'
import { lintConfigs } from '../../src/operations/config/lint.ts'
import { locate } from '../../src/sandbox/locate.ts'
import { findJava } from '../../src/sandbox/programs.ts'
import { noProgress } from '../../src/support/progress.ts'
import { run } from '../helpers/cli/run.ts'
import { reservePorts } from '../helpers/servers/ports.ts'

test.each([
  '-Xmx64m',
  '-Xmx0x40m',
  '-Xmx64m\r',
  '-Xmx4gm -Xmx64m',
  '-Xmx4096',
  '-Xms128m -Xmx64m',
  '-XX:+UseG1GC\r',
  '-Da=1\r',
  '\r',
  'Xmx64m',
])('Java agrees on whether it starts with %j', async (line) => {
  const flags = line.split(' ')
  const { exitCode, stderr } = await run(findJava(), [...flags, '-version'])
  expect(parseJvmFlags('test', flags).fatal.length === 0, stderr).toBe(exitCode === 0)
})

test.each([
  'serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxFactory',
  'watchManagerName=WatchManagerOptimized',
])('a server exits with %s', async (setting) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'zkops-class-'))
  onTestFinished(() => rmSync(dataDir, { recursive: true }))
  const [port] = await reservePorts(1)
  const file = join(dataDir, 'zoo.cfg')
  writeFileSync(
    file,
    `dataDir=${dataDir}\nclientPort=${port}\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n${setting}\n`,
  )
  const { signal } = new AbortController()
  const { findings } = await lintConfigs({ paths: [file], checkFiles: false, resolve: false, detect: false, signal })
  expect(findings.filter(({ severity }) => severity === 'error')).toMatchObject([{ code: 'config.unknown-class' }])
  const { classPath } = await locate({ version: '3.9.7', progress: noProgress })
  const main = 'org.apache.zookeeper.server.quorum.QuorumPeerMain'
  const { exitCode, stdout, stderr } = await run(findJava(), ['-cp', classPath.join(':'), main, file])
  expect([exitCode, stdout + stderr]).toEqual([1, expect.stringContaining('ClassNotFoundException')])
})
