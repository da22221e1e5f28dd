/* What an operator sees and does when two timelines could each be that of the ensemble. */
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { Catalog } from '../../../src/backup/catalog.ts'
import { timelinesText } from '../../../src/backup/live-timelines.ts'
import { withRepository } from '../../../src/backup/repository.ts'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import {
  backup,
  create,
  type MemberFiles,
  namesOf,
  ranges,
  restored,
  writeMember,
  writes,
} from '../../helpers/commands/backup.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const CLONE_MS = 1_764_000_000_000
const LATER_MS = CLONE_MS + 3_600_000
const SHARED = writes(0, 1, 5)

let root: string
let repo: string
beforeEach(() => {
  root = scratchDirectory()
  repo = join(root, 'repo')
})

const member = (name: string, files: MemberFiles): string[] => {
  const directory = writeMember(join(root, name), files)
  return [directory, '--log-dir', directory]
}
const text = (command: string, ...args: string[]) => zkopsInProcess(['backup', command, '--repo', repo, ...args])

test('a clone that wrote first is identified, and its timeline can be retired without an expiry', async () => {
  for (const name of ['a', 'b', 'c']) await create(repo, ...member(name, { logs: [SHARED] }))
  await create(repo, ...member('test', { logs: [SHARED, writes(0, 6, 9, CLONE_MS)] }))
  const own = writes(0, 6, 7, LATER_MS)
  await create(repo, ...member('a', { logs: [SHARED, own] }))
  const { findings } = (await backup('ls', repo)).json
  expect(findings[0].message).toMatch(/^timelines 1 \([^,]*\/test\) and 2 \([^,]*\/a\) could/)

  const before = await ranges(repo)
  expect((await backup('expire', repo, '--execute')).exitCode).toBe(2)
  const { json } = await backup('expire', repo, '--retire-timeline', '1', '--execute')
  expect(json.plan.steps).toMatchObject([{ action: 'retire', detail: expect.stringContaining('/test)') }])
  expect(json.plan.undo).toContain('No backup is deleted.')
  expect(await ranges(repo)).toEqual(before)
  expect(await restored(repo)).toEqual(namesOf(SHARED, own))
  expect((await text('ls')).stdout).toMatch(/^1 \(abandoned\) .*\n2 /m)
})

test('timelines of members with the same name are distinguished by their last transactions', async () => {
  await create(repo, ...member('a', { logs: [SHARED, writes(0, 6, 9)] }))
  await create(repo, ...member('a', { logs: [SHARED, writes(0, 6, 7, CLONE_MS)] }))
  await create(repo, ...member('a', { logs: [SHARED, writes(0, 6, 9), writes(0, 10, 11, LATER_MS)] }))
  const text = await withRepository({ repo }, {}, async (repository) =>
    timelinesText(await new Catalog(repository).refresh(), [1, 2]),
  )
  expect(text).toMatch(/^1 \(\S+\/a, up to 0xb at \S+Z\) and 2 \(\S+\/a, up to 0x7 at \S+Z\)$/)
})

test('a backup reports a fork on stderr, and only once', async () => {
  await create(repo, ...member('a', { logs: [SHARED, writes(0, 6, 9)] }))
  const clone = member('test', { logs: [SHARED, writes(0, 6, 7, CLONE_MS)] })
  expect((await text('create', ...clone)).stderr).toContain('backup.several-timelines')
  const again = await text('create', ...clone)
  expect([again.stderr, again.stdout]).toEqual(['', expect.stringContaining('backup.several-timelines')])
})

test('a time at which a retired timeline may have been in use gives a warning', async () => {
  const original = [SHARED, writes(0, 6, 9)]
  await create(repo, ...member('a', { logs: original }))
  await create(repo, ...member('a', { logs: [SHARED, writes(0, 6, 7, CLONE_MS)] }))
  await create(repo, ...member('a', { logs: [...original, writes(0, 10, 11, LATER_MS)] }))
  await backup('expire', repo, '--retire-timeline', '2', '--execute')
  const plan = (timeMs: number) =>
    backup('restore', repo, '--at', new Date(timeMs).toISOString(), '--output', join(root, 'out'), '--dry-run')
  const { json, codes } = await plan(CLONE_MS + 60_000)
  expect([json.plan.base.timeline, codes]).toEqual([1, ['backup.behind']])
  expect(json.plan.loses.uncounted).toContain('between the last backup and that time')
  expect(json.findings[0].remedy).toContain('--timeline 2')
  for (const timeMs of [CLONE_MS - 60_000, LATER_MS + 10_500]) expect((await plan(timeMs)).codes).toEqual([])
})

test('the time of a restored snapshot is given as a lower bound', async () => {
  await create(repo, ...member('a', { logs: [], snapshots: [[5n, SHARED]] }))
  const { stdout } = await text('restore', '--output', join(root, 'out'), '--dry-run')
  expect(stdout).toContain('last transaction included: 0x5 at or after 20')
})
