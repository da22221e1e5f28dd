/* The archiver on a directory that changes as a server's does. */
import { once } from 'node:events'
import { appendFileSync, mkdirSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { Catalog } from '../../../src/backup/catalog.ts'
import { withRepository } from '../../../src/backup/repository.ts'
import { backupStatus } from '../../../src/backup/status.ts'
import type { Txn } from '../../../src/formats/txnlog/types.ts'
import { log, record } from '../../helpers/builders/log.ts'
import {
  backup,
  create,
  createWithOneObjectEach,
  hex,
  namesOf,
  objectFiles,
  ranges,
  restored,
  snapshotOf,
  startArchiver,
  writeMember,
  writes,
  zxid,
} from '../../helpers/commands/backup.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const WAIT = { timeout: 60_000, interval: 100 }

let root: string
let repo: string
let member: string
beforeEach(() => {
  root = scratchDirectory()
  repo = join(root, 'repo')
  member = writeMember(join(root, 'a'), { logs: [], epoch: 1 })
})

const file = (name: string): string => join(member, 'version-2', name)
const start = () => startArchiver([member, '--repo', repo, '--interval', '100ms'])
const append = (name: string, txns: readonly Txn[]): void => appendFileSync(file(name), Buffer.concat(txns.map(record)))
const reaches = (last: bigint) =>
  expect.poll(async () => (await ranges(repo)).at(-1), WAIT).toMatch(new RegExp(`-${hex(last)}$`))

function joinEpoch(epoch: number): void {
  for (const name of ['acceptedEpoch', 'currentEpoch']) writeFileSync(file(name), String(epoch))
}

test('follows log rollovers, a purge, a kill, a truncation and a snapshot sync', async () => {
  let archiver = start()
  await reaches(0n)
  writeFileSync(file('log.100000001'), log(writes(1, 1, 3)))
  await reaches(zxid(1, 3))
  const torn = record(writes(1, 4, 4)[0]!)
  appendFileSync(file('log.100000001'), torn.subarray(0, 30))
  await archiver.stop('SIGKILL')
  archiver = start()
  appendFileSync(file('log.100000001'), torn.subarray(30))
  writeFileSync(file('snapshot.100000004'), snapshotOf(writes(1, 1, 4)))
  writeFileSync(file('log.100000005'), log(writes(1, 5, 9)))
  await reaches(zxid(1, 9))
  for (const name of ['snapshot.0', 'log.100000001']) rmSync(file(name))

  truncateSync(file('log.100000005'), log(writes(1, 5, 6)).length)
  joinEpoch(2)
  await reaches(zxid(1, 6))
  writeFileSync(file('log.200000001'), log(writes(2, 1, 2)))
  await reaches(zxid(2, 2))
  const history = [...writes(1, 1, 6), ...writes(2, 1, 7)]
  writeFileSync(file('snapshot.200000007'), snapshotOf(history))
  append('log.200000001', writes(2, 8, 9))
  await expect.poll(archiver.output, WAIT).toContain('backup.gap')
  append('log.200000001', writes(2, 10, 10))
  expect(await archiver.stop()).toBe(0)

  expect(await ranges(repo)).toEqual(['1: 0x0-0x200000002', '1: 0x200000007-0x20000000a'])
  expect(await restored(repo, zxid(2, 1))).toEqual(namesOf(writes(1, 1, 6), writes(2, 1, 1)))
  expect(await restored(repo)).toEqual(namesOf(history, writes(2, 8, 10)))
}, 120_000)

test('a SIGTERM that arrives twice, as from timeout(1), does not skip the last pass', async () => {
  writeFileSync(file('log.100000001'), log(writes(1, 1, 3)))
  const NODE_OPTIONS = "--import=data:text/javascript,process.once('SIGTERM',()=>process.kill(process.pid))"
  const archiver = startArchiver([member, '--repo', repo, '--interval', '1m'], { NODE_OPTIONS })
  await reaches(zxid(1, 3))
  append('log.100000001', writes(1, 4, 5))
  expect(await archiver.stop()).toBe(0)
  expect(await restored(repo)).toEqual(namesOf(writes(1, 1, 5)))
}, 120_000)

test('two archivers and expiries share a repository, and an idle one keeps it current', async () => {
  writeFileSync(file('log.100000001'), log(writes(1, 1, 5)))
  const archivers = [start(), start()]
  for (let last = 5; last < 25; last += 5) {
    await reaches(zxid(1, last))
    writeFileSync(file(`snapshot.${zxid(1, last).toString(16)}`), snapshotOf(writes(1, 1, last)))
    writeFileSync(file(`log.${zxid(1, last + 1).toString(16)}`), log(writes(1, last + 1, last + 5)))
    expect((await backup('expire', repo, '--keep-for', '1s', '--execute')).exitCode).toBe(0)
    expect((await backup('verify', repo)).exitCode).toBe(0)
  }
  await reaches(zxid(1, 25))
  const idleMs = Date.now()
  await expect.poll(async () => (await backupStatus({ repo }))?.confirmedMs, WAIT).toBeGreaterThan(idleMs)
  expect(await Promise.all(archivers.map((archiver) => archiver.stop()))).toEqual([0, 0])
  expect(await restored(repo)).toEqual(namesOf(writes(1, 1, 25)))
}, 120_000)

test('retries while the repository cannot be written, and stops for another ensemble', async () => {
  writeFileSync(file('log.100000001'), log(writes(1, 1, 3)))
  await create(repo, member)
  renameSync(join(repo, 'tmp'), join(root, 'tmp'))
  writeFileSync(join(repo, 'tmp'), '')
  append('log.100000001', writes(1, 4, 5))
  const archiver = start()
  await expect.poll(archiver.output, WAIT).toContain('backup.retrying')
  rmSync(join(repo, 'tmp'))
  await reaches(zxid(1, 5))
  writeFileSync(join(root, 'foreign'), log(writes(1, 1, 9, 1_700_000_000_000)))
  renameSync(join(root, 'foreign'), file('log.100000001'))
  await expect.poll(() => archiver.child.exitCode, WAIT).toBe(5)
  expect(await restored(repo)).toEqual(namesOf(writes(1, 1, 5)))
}, 120_000)

test('an index replaces many manifests, and expire deletes them', async () => {
  const txns = writes(1, 1, 130)
  await createWithOneObjectEach(repo, member, txns)
  const created = objectFiles(repo, /^manifests/)
  await withRepository({ repo }, {}, async (repository) => {
    const catalog = await new Catalog(repository).refresh()
    const { snapshots, logs, links } = catalog.content(1)
    for (const one of logs) await catalog.commit('archive', { snapshots, links, logs: [one] })
  })
  for (const manifest of created) rmSync(manifest)
  const replaced = objectFiles(repo, /^manifests.*archive\.json/)
  expect(replaced).toHaveLength(130)
  const archiver = start()
  await expect.poll(() => objectFiles(repo, /index\.json/), WAIT).toHaveLength(1)
  writeFileSync(file(`log.${zxid(1, 131).toString(16)}`), log(writes(1, 131, 131)))
  expect(await archiver.stop()).toBe(0)
  await backup('expire', repo, '--keep-for', '1s', '--execute')
  // The number of later manifests depends on when the archiver's replay reaches the last log.
  expect(objectFiles(repo, /^manifests/).filter((name) => replaced.includes(name))).toEqual([])
  expect(objectFiles(repo, /\/log\./)).toHaveLength(131)
  expect(await restored(repo)).toEqual(namesOf(writes(1, 1, 131)))
}, 120_000)

test.each([
  ['a store that denies access', { AWS_ACCESS_KEY_ID: 'expired', AWS_SECRET_ACCESS_KEY: 'expired' }, 'HTTP 403'],
  ['no credentials', { AWS_ACCESS_KEY_ID: undefined, AWS_SECRET_ACCESS_KEY: undefined }, 'AWS credentials'],
])('retries when it starts with %s', async (_, credentials, reason) => {
  // This mock of S3 denies every request.
  const store = createServer((_request, response) => response.writeHead(403).end()).listen(0, '127.0.0.1')
  onTestFinished(() => void store.close())
  await once(store, 'listening')
  const endpoint = `http://127.0.0.1:${(store.address() as AddressInfo).port}`
  const inherited = Object.keys(process.env).filter((name) => name.startsWith('AWS_'))
  const archiver = startArchiver([member, '--repo', 's3://backups/zk', '--s3-endpoint', endpoint, '--no-create'], {
    ...Object.fromEntries(inherited.map((name) => [name, undefined])),
    HOME: root,
    AWS_REGION: 'us-east-1',
    AWS_EC2_METADATA_DISABLED: 'true',
    ...credentials,
  })
  await expect.poll(archiver.output, WAIT).toMatch(new RegExp(`${reason}.*; retrying`))
  expect(await archiver.stop()).toBe(6)
})

test('with --no-create, waits until its server has created the data directory', async () => {
  writeFileSync(file('log.100000001'), log(writes(1, 1, 3)))
  await create(repo, member)
  append('log.100000001', writes(1, 4, 5))
  const volume = join(root, 'volume')
  mkdirSync(volume)
  const archiver = startArchiver([volume, '--repo', repo, '--interval', '100ms', '--no-create'])
  await expect.poll(archiver.output, WAIT).toContain('; retrying')
  renameSync(member, volume)
  await reaches(zxid(1, 5))
})
