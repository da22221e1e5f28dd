/* Members and repositories that a job must not take at face value. */
import { cpSync, existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { Catalog } from '../../../src/backup/catalog.ts'
import { withRepository } from '../../../src/backup/repository.ts'
import { createKernel } from '../../../src/formats/kernel/create.ts'
import { createBackup } from '../../../src/operations/backup/create.ts'
import { identify } from '../../../src/operations/backup/ship/identify.ts'
import { localSource } from '../../../src/operations/backup/source/local.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { childNames } from '../../helpers/assertions/children.ts'
import { text } from '../../helpers/builders/log.ts'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import { zkops } from '../../helpers/cli/run.ts'
import {
  backup,
  create,
  createWithOneObjectEach,
  namesOf,
  READ_OPTIONS,
  ranges,
  restored,
  timeOf,
  writeMember,
  writes,
  zxid,
} from '../../helpers/commands/backup.ts'
import { openTree } from '../../helpers/commands/open-input.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

let root: string
let repo: string
beforeEach(() => {
  root = scratchDirectory()
  repo = join(root, 'repo')
})

test('the first backup creates the repository, unless --no-create is passed', async () => {
  const member = writeMember(join(root, 'a'), { logs: [writes(1, 1, 3)] })
  expect((await backup('create', repo, member, '--no-create')).code).toBe('input.no-repository')
  expect(existsSync(repo)).toBe(false)
  expect((await create(repo, member)).stderr).toContain('Created a new, unencrypted repository')
  expect(await create(repo, member, '--no-create')).toMatchObject({ stderr: '', json: { created: false } })
})

test('an observer that does not log is an error', async () => {
  const member = writeMember(join(root, 'a'), { logs: [], snapshots: [[zxid(1, 3), writes(1, 1, 3)]] })
  const config = join(root, 'zoo.cfg')
  writeFileSync(join(member, 'myid'), '2')
  writeFileSync(config, `dataDir=${member}\nsyncEnabled=false\nserver.1=a:1:2\nserver.2=b:1:2:observer\n`)
  expect(await backup('create', repo, '--config', config)).toMatchObject({ exitCode: 1, codes: ['backup.not-logging'] })
})

test('of two unrelated servers that start together, one is refused', async () => {
  const [one, other] = [writes(0, 1, 5), writes(0, 1, 7, 1_700_000_000_000)]
  const members = [one, other].map((txns, i) => writeMember(join(root, `m${i}`), { logs: [txns] }))
  const signal = new AbortController().signal
  const options = { repository: { repo }, signal, progress: noProgress }
  const results = await Promise.allSettled(members.map((directory) => createBackup({ ...options, directory })))
  expect(results.flatMap((result) => result.reason?.code ?? [])).toEqual(['refused.foreign-data'])
  expect(await restored(repo)).toEqual(namesOf(results[0].status === 'fulfilled' ? one : other))
})

test.each([true, false])('an offline edit is backed up (marker: %s)', async (hasMarker) => {
  const [parent, child] = writes(0, 1, 2)
  const logs = [[parent, { ...child, body: { ...child.body, path: text('/0x1/child') } }]]
  const member = writeMember(join(root, 'a'), { logs })
  const deploy = async (...edits: string[]) => {
    const built = join(root, `built-${edits.length}`)
    await zkopsInProcess(['snapshot', 'build', member, ...edits, '--output', built, '--execute'])
    cpSync(built, member, { recursive: true })
  }
  await deploy()
  await create(repo, member)
  await deploy('--empty', '/0x1')
  if (!hasMarker) rmSync(join(member, 'zkops-restore.json'))
  expect((await create(repo, member)).json.timeline).toBe(hasMarker ? 2 : 1)
  await backup('restore', repo, '--output', join(root, 'out'), '--execute')
  expect(childNames((await openTree({ ...READ_OPTIONS, location: join(root, 'out') })).tree, '/0x1')).toEqual([])
})

test('a clock that was ahead makes a time ambiguous, and does not stop the expiry', async () => {
  const [before, ahead, after] = [writes(1, 1, 3), writes(1, 4, 5, Date.now() + 8 * 3_600_000), writes(1, 6, 9)]
  const snapshots = [
    [0n, []],
    [zxid(1, 9), [...before, ...ahead, ...after]],
  ] as const
  await create(repo, writeMember(join(root, 'a'), { logs: [[...before, ...ahead, ...after]], snapshots }))
  const at = new Date(timeOf(zxid(1, 8))).toISOString()
  const { json } = await backup('restore', repo, '--at', at, '--output', join(root, 'out'))
  expect(JSON.stringify(json)).toMatch(/refused.ambiguous-time.*--at 0x100000003.*--at 0x100000008/)
  await backup('expire', repo, '--keep-for', '1s', '--execute')
  expect(await ranges(repo)).toEqual(['1: 0x100000009-0x100000009'])
})

test('a member is recognized although its snapshot sync came after the listing', async () => {
  const [before, after] = [writes(1, 1, 5), writes(2, 1, 9)]
  const member = writeMember(join(root, 'a'), { logs: [before] })
  await create(repo, member)
  const synced = [...before, ...after.slice(0, 7)]
  writeMember(member, {
    logs: [before, after.slice(7)],
    snapshots: [
      [0n, []],
      [zxid(2, 7), synced],
    ],
  })
  const source = await localSource({ directory: member }, READ_OPTIONS.signal)
  const listing = await source.list()
  const stale = { ...listing, snapshots: listing.snapshots.slice(0, 1) }
  const found = await withRepository({ repo }, {}, async (repository) =>
    identify(await new Catalog(repository, true).refresh(), source, stale, { ...READ_OPTIONS, kernel: createKernel() }),
  )
  expect(found).toMatchObject({ timeline: { id: 1 }, isNew: false })
})

test('exec finds the directories of a member by its port and id', async () => {
  const member = writeMember(join(root, 'a'), { logs: [writes(1, 1, 3)] })
  writeFileSync(join(member, 'myid'), '7')
  writeFileSync(join(root, 'zoo.cfg'), `dataDir=${member}\nclientPort=21987\n`)
  const inventory = join(root, 'zkops.yaml')
  const withPort = (client: number) => {
    const servers = [{ id: 7, host: 'zk7.invalid', ports: { client }, exec: `env ZOOCFGDIR=${root} sh -c` }]
    writeFileSync(inventory, JSON.stringify({ ensembles: { prod: { servers } } }))
    return backup('create', repo, '--inventory', inventory)
  }
  expect((await withPort(21988)).code).toBe('usage')
  expect((await withPort(21987)).json.source).toBe(`zk7.invalid:${member}`)
  expect(await restored(repo)).toEqual(namesOf(writes(1, 1, 3)))
})

test('only the backup that finds a gap warns about it', async () => {
  const all = writes(1, 1, 9)
  const member = writeMember(join(root, 'a'), { logs: [all.slice(0, 3)] })
  await create(repo, member)
  rmSync(member, { recursive: true })
  writeMember(member, { logs: [all.slice(6)], snapshots: [[zxid(1, 6), all.slice(0, 6)]] })
  const copy = join(root, 'copy')
  cpSync(repo, copy, { recursive: true })
  const printedByCron = async () => (await zkops(['backup', 'create', member, '--repo', copy])).stderr
  expect([await printedByCron(), await printedByCron()]).toEqual([expect.stringContaining('backup.gap'), ''])
  for (const severity of ['warning', 'info'])
    expect((await create(repo, member)).json.findings).toMatchObject([{ code: 'backup.gap', severity }])
})

test('a backup indexes the older manifests of earlier ones', async () => {
  const txns = writes(1, 1, 150)
  const member = join(root, 'a')
  await createWithOneObjectEach(repo, member, txns)
  const manifests = () =>
    withRepository({ repo }, {}, async (repository) => (await new Catalog(repository).refresh()).manifests.size)
  await withRepository({ repo }, {}, async (repository) => {
    const catalog = await new Catalog(repository).refresh()
    for (const one of catalog.content(1).logs) await catalog.commit('create', { logs: [one] })
  })
  await create(repo, member)
  expect(await manifests()).toBeLessThan(20)
  await backup('expire', repo, '--keep-for', '1s', '--execute')
  expect(await restored(repo)).toEqual(namesOf(txns))
  expect((await backup('verify', repo)).exitCode).toBe(0)
})
