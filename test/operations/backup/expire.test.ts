/* Retention, and what a kill or a full disk leaves of a repository. */
import { cpSync, existsSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { ROOT, zkops } from '../../helpers/cli/run.ts'
import {
  backup,
  create,
  namesOf,
  objectFiles,
  ranges,
  restored,
  timeOf,
  writeMember,
  writes,
  zxid,
} from '../../helpers/commands/backup.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

let root: string
let repo: string
let member: string
const all = writes(1, 1, 30)
beforeEach(() => {
  root = scratchDirectory()
  repo = join(root, 'repo')
  const snapshots = [0, 10, 20].map((count) => [count === 0 ? 0n : zxid(1, count), all.slice(0, count)] as const)
  member = writeMember(join(root, 'a'), { logs: [all.slice(0, 10), all.slice(10, 20), all.slice(20)], snapshots })
})

function setClock(nowMs: number): void {
  vi.useFakeTimers({ toFake: ['Date'], now: nowMs })
  onTestFinished(() => void vi.useRealTimers())
}

const WINDOWS = [
  [9, '0x0'],
  [10, '0x10000000a'],
  [9999, '0x100000014'],
  [0, '0x0'],
  [19, '0x10000000a'],
  [25, '0x100000014'],
] as const

test.each(FULL ? WINDOWS : WINDOWS.slice(0, 3))(
  'a window that starts at transaction %i keeps the points from %s on',
  { tags: ['slow'] },
  async (start, from) => {
    await create(repo, member)
    setClock(timeOf(zxid(1, start)) + 14 * 86_400_000)
    expect((await backup('expire', repo, '--keep-for', '14d', '--execute')).exitCode).toBe(0)
    expect(await ranges(repo)).toEqual([`1: ${from}-0x10000001e`])
    if (start > 0)
      expect(await restored(repo, new Date(timeOf(zxid(1, start))).toISOString())).toEqual(namesOf(all.slice(0, start)))
    expect((await backup('verify', repo)).codes).toEqual([])
    expect((await create(repo, member)).json.added.bytes).toBe(0)
    expect((await backup('expire', repo, '--keep-for', '14d', '--execute')).json.outcome).toBe('nothing')
  },
)

test('nothing is deleted without --execute, and a damaged snapshot is not relied on', { tags: ['slow'] }, async () => {
  await create(repo, member)
  writeFileSync(objectFiles(repo, /snapshot\.100000014/)[0]!, 'damaged')
  const before = objectFiles(repo)
  expect((await backup('expire', repo, '--keep-for', '1s')).exitCode).toBe(5)
  expect(objectFiles(repo)).toEqual(before)
  expect((await backup('expire', repo, '--keep-for', '1s', '--execute')).codes).toEqual(['backup.damaged-object'])
  expect(await restored(repo)).toEqual(namesOf(all))
})

test('an object without a manifest stays while its writer may still be running', async () => {
  await create(repo, member)
  const [fresh, old, foreign] = ['log.5.aa.gz', 'log.5.bb.gz', 'notes.txt'].map((name) =>
    join(repo, 'timelines/1/logs', name),
  )
  for (const file of [fresh!, old!, foreign!]) writeFileSync(file, '')
  for (const file of [old!, foreign!]) utimesSync(file, 0, 0)
  await backup('expire', repo, '--keep-for', '1s', '--execute')
  expect([fresh!, old!, foreign!].map(existsSync)).toEqual([true, false, true])
})

test('a superseded timeline expires completely, but its epoch stays recorded', { tags: ['slow'] }, async () => {
  await create(repo, member)
  await backup('restore', repo, '--output', join(root, 'out'), '--execute')
  await create(repo, join(root, 'out'))
  await backup('expire', repo, '--keep-for', '1d', '--execute')
  expect(await ranges(repo)).toHaveLength(2)
  setClock(Date.now() + 2 * 86_400_000)
  await backup('expire', repo, '--keep-for', '1d', '--execute')
  expect(await ranges(repo)).toEqual(['2: 0x10000001e-0x10000001e'])
  expect(objectFiles(repo, /^timelines\/1\/.*gz/)).toEqual([])
  expect((await backup('verify', repo)).exitCode).toBe(0)
})

describe.each(['KILL', 'ENOSPC'])('%s at a step of', (fault) => {
  const FAULTS = ['--import', join(ROOT, 'test/helpers/cli/inject-faults.mjs')]

  test.each(FULL || fault === 'KILL' ? ['create', 'expire', 'restore'] : ['create'])(
    '%s leaves the backups restorable',
    { tags: ['slow'], timeout: FULL ? 900_000 : undefined },
    async (command) => {
      const [start, output, counter] = [join(root, 'start'), join(root, 'out'), join(root, 'count')]
      await create(start, command === 'create' ? writeMember(join(root, 'b'), { logs: [all.slice(0, 10)] }) : member)
      const args = {
        create: [member],
        expire: ['--keep-for', '1s', '--execute'],
        restore: ['--output', output, '--execute', '--server', '1=a', '2=b'],
      }[command]!
      const attempt = (env: Record<string, string>) => {
        for (const directory of [repo, output]) rmSync(directory, { recursive: true, force: true })
        cpSync(start, repo, { recursive: true })
        return zkops(['backup', command, '--repo', repo, ...args], { nodeArgs: FAULTS, env: { TMPDIR: root, ...env } })
      }
      await attempt({ ZKOPS_FAULT_COUNT: counter })
      const steps = Number(readFileSync(counter, 'utf8'))
      expect(steps).toBeGreaterThan(3)
      for (let at = FULL ? 1 : Math.ceil(steps / 2); at <= steps; at += FULL ? 1 : steps) {
        const { exitCode, stderr } = await attempt({ ZKOPS_FAULT: fault, ZKOPS_FAULT_AT: String(at) })
        expect(fault === 'KILL' ? [null] : [0, 6], `step ${at}: ${stderr}`).toContain(exitCode)
        expect((await backup('verify', repo)).exitCode, `step ${at}`).toBe(0)
        if (existsSync(output)) expect(objectFiles(output, /snapshot|myid/)).toHaveLength(4)
        else expect((await backup(command, repo, ...args)).exitCode, `step ${at}`).toBe(0)
        expect(await restored(repo)).toEqual(namesOf(all))
      }
    },
  )
})
