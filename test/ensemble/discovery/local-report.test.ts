import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { askNamed } from '../../../src/ensemble/discovery/ask.ts'
import { localReport } from '../../../src/ensemble/discovery/local-report.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

test('this machine reports a server with relative paths, and the files beside it, as the script does', {
  tags: ['slow'],
}, async () => {
  const cwd = scratchDirectory()
  for (const directory of ['the conf', 'data', 'other']) mkdirSync(join(cwd, directory))
  writeFileSync(join(cwd, 'the conf/zoo.cfg'), 'dataDir = data \r\ndynamicConfigFile=members\r\n')
  writeFileSync(join(cwd, 'members'), 'server.5=127.0.0.1:2888:3888;2181\n')
  writeFileSync(join(cwd, 'data/myid'), '5\n')
  const nearby = ['other/zoo.cfg', 'the conf/zoo2.cfg']
  for (const file of [...nearby, 'the conf/zoo_sample.cfg', 'the conf/zoo.cfg.bak']) {
    writeFileSync(join(cwd, file), `dataDir=${cwd}/gone\nclientPort=2182\n`)
  }
  // A STAND-IN with the command line of a server.
  const args = [
    '-e',
    'console.log(); process.stdin.resume()',
    'org.apache.zookeeper.server.ZooKeeperServerMain',
    'the conf/zoo.cfg',
  ]
  const child = spawn(process.execPath, args, { cwd, argv0: 'java' })
  onTestFinished(() => void child.kill())
  await once(child.stdout, 'data')

  const search = { sudo: false, timeoutMs: 20_000, isThorough: false, signal: new AbortController().signal }
  const ownIn = ({ servers }) => servers.find((server) => server.process?.pid === child.pid)
  const report = await askNamed({ name: 'this host', exec: 'sh -c', host: 'localhost' }, search)
  const scripted = ownIn(report)
  expect(scripted).toMatchObject({ myid: 5, dataDir: join(cwd, 'data'), container: undefined })
  expect(ownIn(localReport())).toEqual({ ...scripted, resolved: [] })

  const nearbyIn = ({ servers }) => servers.filter(({ anchor }) => anchor === child.pid)
  expect(new Set(nearbyIn(report).map(({ config }) => config))).toEqual(new Set(nearby.map((file) => join(cwd, file))))
  expect(nearbyIn(localReport())).toEqual(nearbyIn(report))
})
