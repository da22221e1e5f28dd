/* Data directories in all kinds of places: links, mounts, full and read-only disks, other users. */
import {
  chmodSync,
  chownSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  statfsSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import { expectSame, fileStates } from '../../helpers/assertions/file-states.ts'
import { BIN, run, zkops } from '../../helpers/cli/run.ts'
import { writeMember, writes } from '../../helpers/commands/backup.ts'
import { DamagedDirectory } from '../../helpers/damage/damaged-directory.ts'
import { FIXTURES } from '../../helpers/fixtures/fixtures.ts'
import { copyMerged, startAll } from '../../helpers/oracles/server-start.ts'

const root = mkdtempSync(join(tmpdir(), 'zkops-places-'))
chmodSync(root, 0o755)
afterAll(() => rmSync(root, { recursive: true }))

const isRoot = process.getuid?.() === 0

/** A directory whose newest log has a wrong end mark, at a place whose name is not easy. */
function damaged(name: string): string {
  const dir = copyMerged('3.8.6/standalone', join(root, `${name} ünïcode 日本`))
  const log = new DamagedDirectory(dir).log()
  log.flip(log.record(5).end - 1)
  return dir
}

async function json(args: readonly string[]) {
  const { exitCode, stdout, stderr } = await zkops([...args, '--json'])
  return { exitCode, stderr, json: JSON.parse(stdout) }
}

const repair = (dir: string) => json(['data', 'repair', dir, '--zookeeper', '3.8', '--execute'])
const undo = (dir: string) => json(['data', 'undo', dir, '--execute'])

/** Repaired, served from 0x73 on, and taken back. */
async function thereAndBack(dir: string, states: string): Promise<void> {
  const before = fileStates(states)
  const done = await repair(dir)
  expect(done, JSON.stringify(done)).toMatchObject({ exitCode: 0, json: { outcome: 'done' } })
  const copy = `${dir}-started`
  cpSync(join(dir, 'version-2/'), join(copy, 'version-2'), { recursive: true, dereference: true })
  const [real] = await startAll('3.8.6', [{ name: dir, role: 'standalone', dataDir: copy, logDir: copy, flags: [] }])
  expect(real).toMatchObject({ serves: true, lastZxid: '0x73' })
  const back = await undo(dir)
  expect(back, JSON.stringify(back)).toMatchObject({ exitCode: 0, json: { outcome: 'done' } })
  expectSame(fileStates(states), before)
}

/** A file system of its own; skipped where none can be mounted. */
async function mounted(place: string, options: string): Promise<void> {
  mkdirSync(place, { recursive: true })
  const { exitCode, stderr } = await run('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', place])
  expect(exitCode, stderr).toBe(0)
  onTestFinished(async () => void (await run('umount', ['-l', place])))
}

const mayMount = isRoot && (await canMount())

async function canMount(): Promise<boolean> {
  const place = mkdtempSync(join(tmpdir(), 'zkops-mount-'))
  const { exitCode } = await run('mount', ['-t', 'tmpfs', 'tmpfs', place])
  if (exitCode === 0) await run('umount', ['-l', place])
  rmSync(place, { recursive: true })
  return exitCode === 0
}

test('version-2 is a link to another directory', async () => {
  const dir = damaged('linked')
  const elsewhere = join(root, 'else where')
  renameSync(join(dir, 'version-2'), elsewhere)
  symlinkSync(elsewhere, join(dir, 'version-2'))
  await thereAndBack(dir, elsewhere)
  expect(readdirSync(dir)).toEqual(['version-2'])
})

describe.skipIf(!mayMount)('with mounts', () => {
  test('version-2 is a separate mount', async () => {
    const dir = damaged('mounted')
    const files = join(root, 'files of mounted')
    renameSync(join(dir, 'version-2'), files)
    await mounted(join(dir, 'version-2'), 'size=200m')
    cpSync(files, join(dir, 'version-2'), { recursive: true, preserveTimestamps: true })
    await thereAndBack(dir, join(dir, 'version-2'))
  })

  test.each([0, 1])('with %i free inodes, the doctor advises a purge that frees some', async (free) => {
    const dir = join(root, `inodes-${free}`)
    await mounted(dir, 'size=6m,nr_inodes=40')
    const snapshots = [1, 2, 3, 4, 5, 6].map((last) => [BigInt(last), writes(0, 1, last)] as const)
    writeMember(dir, { logs: [writes(0, 1, 9)], snapshots })
    const fill = (): void => {
      while (statfsSync(dir).ffree > free) mkdtempSync(join(dir, 'filler'))
    }
    const doctor = () => json(['data', 'doctor', dir, '--zookeeper', '3.8'])
    fill()
    const [{ command, why }] = (await doctor()).json.remedies
    expect([command, why]).toEqual([`zkops data purge ${dir} --keep 3`, expect.stringMatching(/^frees 3 inodes,/)])
    await json([...command.split(' ').slice(1), '--execute'])
    expect((await doctor()).exitCode).toBe(0)
    await json(['data', 'purge', dir, '--keep', '1', '--execute'])
    fill()
    const listing = await run('sh', ['-c', (await doctor()).json.remedies[0].command])
    expect(listing.stdout).toContain(`${40 - free}\t${dir}\n`)
  })

  test.each(['data', 'epoch'])('%s repair repeats that the disk is nearly full', async (topic) => {
    const dir = join(root, `nearly-full-${topic}`)
    await mounted(dir, 'size=512k')
    const member = new DamagedDirectory(writeMember(dir, { logs: [writes(1, 1, 9)] }))
    member.write(topic === 'data' ? 'log.10000000a' : 'currentEpoch', 'x')
    const { exitCode, stdout } = await zkops([topic, 'repair', dir, '--execute'])
    expect([exitCode, stdout]).toEqual([0, expect.stringMatching(/\ndone: .*\nwarning: .*\(data\.disk-full\)/s)])
  })

  test('a purge plan does not count the sparse end of a log', async () => {
    const dir = join(root, 'sparse')
    await mounted(dir, 'size=6m')
    writeMember(dir, { logs: [writes(0, 1, 4), writes(0, 5, 9)], snapshots: [[6n, writes(0, 1, 6)]] })
    truncateSync(join(dir, 'version-2/log.1'), 64 << 20)
    const { bavail, bsize } = statfsSync(dir)
    const { plan } = (await json(['data', 'purge', dir, '--keep', '1', '--execute'])).json
    expect([plan.steps.length, plan.loses.bytes]).toEqual([1, (statfsSync(dir).bavail - bavail) * bsize])
  })

  test('a full disk: changes nothing and leaves no temporary files', async () => {
    const from = damaged('full')
    const dir = join(root, 'full disk')
    await mounted(dir, 'size=6m')
    cpSync(from, dir, { recursive: true, preserveTimestamps: true })
    const { bavail, bsize } = statfsSync(dir)
    writeFileSync(join(dir, 'filler'), Buffer.alloc(bavail * bsize - 8192))
    const before = fileStates(dir)
    const { exitCode, json: said } = await repair(dir)
    expect([exitCode, said.refused?.code], JSON.stringify(said)).toEqual([5, 'refused.output'])
    expectSame(fileStates(dir), before)
    rmSync(join(dir, 'filler'))
    expect((await repair(dir)).exitCode).toBe(0)
  })

  test('a full disk: the doctor reports no space for the startup snapshot', async () => {
    const from = copyMerged('3.8.6/standalone', join(root, 'no room before'))
    const dir = join(root, 'no room')
    await mounted(dir, 'size=4m')
    cpSync(from, dir, { recursive: true, preserveTimestamps: true })
    const look = async () => {
      const flags = ['--zookeeper', '3.8', '--jvm-flag', '-Dzookeeper.extendedTypesEnabled=true']
      const { exitCode, json: said } = await json(['data', 'doctor', dir, ...flags])
      return [exitCode, said.findings.some(({ code }: { code: string }) => code === 'data.disk-full')]
    }
    expect(await look()).toEqual([0, false])
    const { bavail, bsize } = (await import('node:fs')).statfsSync(dir)
    writeFileSync(join(dir, 'filler'), Buffer.alloc(bavail * bsize))
    expect(await look()).toEqual([1, true])
  })

  test('a full dataLogDir is reported, and the printed command shows what has filled it', async () => {
    const from = join(FIXTURES, '3.8.6/snappy')
    const [data, logs] = [join(root, 'full logs/data'), join(root, 'full logs/datalog')]
    cpSync(join(from, 'data'), data, { recursive: true })
    await mounted(logs, 'size=4m')
    cpSync(join(from, 'datalog/version-2'), join(logs, 'version-2'), { recursive: true })
    const look = () => json(['data', 'doctor', data, '--jvm-flag', '-Dzookeeper.extendedTypesEnabled=true'])
    expect((await look()).exitCode).toBe(0)
    const { bavail, bsize } = (await import('node:fs')).statfsSync(logs)
    writeFileSync(join(logs, 'filler'), Buffer.alloc(bavail * bsize))
    const { exitCode, json: said } = await look()
    expect([exitCode, said.findings]).toMatchObject([1, [{ code: 'data.disk-full', file: join(logs, 'version-2') }]])
    // The logs are so small that no purge frees enough.
    const { stdout } = await run('sh', ['-c', said.remedies[0].command])
    expect(stdout).toContain(join(logs, 'filler'))
  })

  test('a read-only disk: changes nothing and reports why', async () => {
    const from = damaged('read-only')
    const dir = join(root, 'read only')
    await mounted(dir, 'size=200m')
    cpSync(from, dir, { recursive: true, preserveTimestamps: true })
    const before = fileStates(dir)
    expect((await run('mount', ['-o', 'remount,ro', dir])).exitCode).toBe(0)
    const { exitCode, json: said } = await repair(dir)
    // the doctor sees that a server could not write either
    expect([exitCode, said.refused?.code], JSON.stringify(said)).toEqual([5, 'refused.output'])
    expectSame(fileStates(dir), before)
    // no change of permissions helps
    const [remedy] = (await json(['data', 'doctor', dir])).json.remedies
    expect((await run('sh', ['-c', remedy.command])).exitCode, remedy.command).toBe(0)
    expect((await repair(dir)).exitCode).toBe(0)
  })
})

test.skipIf(!isRoot)('another user is told that a copy by root hides permission faults', async () => {
  const dir = writeMember(join(root, 'copied-by-root'), { logs: [writes(0, 1, 9)] })
  const nobody = ['--reuid', '65534', '--regid', '65534', '--clear-groups', process.execPath, BIN]
  const doctor = (...flags: string[]) =>
    run('setpriv', [...nobody, 'data', 'doctor', dir, ...flags], { env: { HOME: root } })
  expect((await doctor()).stdout).toMatch(/permissions were not checked.*--user 65534/s)
  expect(await doctor('--user', '65534')).toMatchObject({
    exitCode: 1,
    stdout: expect.stringContaining('not-writable'),
  })
})

test.skipIf(!isRoot)('another user: changes nothing and reports why', async () => {
  const dir = damaged('other user')
  const before = fileStates(dir)
  const nobody = ['--reuid', '65534', '--regid', '65534', '--clear-groups', process.execPath, BIN]
  const { exitCode, stdout, stderr } = await run(
    'setpriv',
    [...nobody, 'data', 'repair', dir, '--zookeeper', '3.8', '--execute', '--json'],
    { env: { HOME: root } },
  )
  // the service's user has to be the one that repairs
  expect([exitCode, JSON.parse(stdout).refused?.code], stdout + stderr).toEqual([5, 'refused.output'])
  expectSame(fileStates(dir), before)
  // where everybody may write, files would change hands
  for (const place of [dir, join(dir, 'version-2')]) chmodSync(place, 0o777)
  const states = fileStates(join(dir, 'version-2'))
  const said = await run('setpriv', [...nobody, 'data', 'repair', dir, '--zookeeper', '3.8', '--execute', '--json'], {
    env: { HOME: root },
  })
  expect([said.exitCode, JSON.parse(said.stdout).refused?.code], said.stdout).toEqual([5, 'refused.other-user'])
  expectSame(fileStates(join(dir, 'version-2')), states)
  expect(readdirSync(dir)).toEqual(['version-2'])
})

test.skipIf(!isRoot)('files keep their owner', async () => {
  const dir = damaged('owned')
  for (const name of ['', ...readdirSync(join(dir, 'version-2'))]) chownSync(join(dir, 'version-2', name), 1234, 1234)
  chmodSync(new DamagedDirectory(dir).log().file, 0o640)
  const before = fileStates(dir)
  expect((await repair(dir)).exitCode).toBe(0)
  const owned = fileStates(dir).map(({ line }) => line.split(' ').slice(2, 5).join(' '))
  expect(owned).toEqual(before.map(({ line }) => line.split(' ').slice(2, 5).join(' ')))
  expect((await undo(dir)).exitCode).toBe(0)
  expectSame(fileStates(dir), before)
})

test.skipIf(!isRoot)('the service user can undo a repair made by root', async () => {
  const dir = damaged('of a service')
  const names = readdirSync(dir, { recursive: true, encoding: 'utf8' })
  for (const name of ['', ...names]) chownSync(join(dir, name), 1234, 1234)
  const before = fileStates(dir)
  expect((await repair(dir)).exitCode).toBe(0)
  const user = ['--reuid', '1234', '--regid', '1234', '--clear-groups', process.execPath, BIN]
  const { exitCode, stderr } = await run('setpriv', [...user, 'data', 'undo', dir, '--execute'], {
    env: { HOME: root },
  })
  expect([exitCode, stderr]).toEqual([0, ''])
  expectSame(fileStates(dir), before)
})
