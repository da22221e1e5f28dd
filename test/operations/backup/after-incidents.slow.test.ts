/* What readers and `backup verify` say about a repository after a restore or a digest mismatch. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { log } from '../../helpers/builders/log.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { backup, create, type MemberFiles, writeMember, writes, zxid } from '../../helpers/commands/backup.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

function repository() {
  const root = scratchDirectory()
  return { root, repo: join(root, 'repo'), member: (files: MemberFiles) => writeMember(join(root, 'a'), files) }
}

test('a reader without --timeline reports the timelines that it did not read', async () => {
  const { root, repo, member } = repository()
  const history = (...args: string[]) => zkops(['log', 'history', '/0x100000008', ...args])
  await create(repo, member({ logs: [writes(1, 1, 8)] }))
  expect((await history('--repo', repo)).stderr).not.toContain('backup.other-timelines')
  const restored = join(root, 'restored')
  await backup('restore', repo, '--at', '0x100000005', '--output', restored, '--execute')
  await create(repo, restored, '--log-dir', restored)
  const later = writes(1, 6, 6, Date.now()).map((txn) => ({
    ...txn,
    body: { ...txn.body, path: Buffer.from('/later') },
  }))
  writeFileSync(join(restored, 'version-2/log.100000006'), log(later))
  await create(repo, restored)

  const latest = await history('--repo', repo)
  expect(latest.stderr).toMatch(/only timeline 2 was read, and not timeline 1\n.*pass --timeline 1\./)
  expect((await history(repo)).stderr).toContain(`${repo}@timeline-1`)
  expect((await history('--repo', repo, '--json')).stdout).toContain('backup.other-timelines')
  const tree = await zkops(['snapshot', 'ls', repo, '/'])
  expect([tree.exitCode, tree.stdout + tree.stderr]).toEqual([0, expect.stringContaining('only timeline 2 was read')])
  const earlier = await history('--repo', repo, '--timeline', '1')
  expect(earlier.stdout).toContain('create')
  expect(earlier.stderr).not.toContain('backup.other-timelines')
})

const all = writes(1, 1, 9).map((txn, i) => (i === 3 ? { ...txn, digest: { version: 2, value: 1n } } : txn))
const passed: MemberFiles = {
  logs: [all],
  snapshots: [
    [0n, []],
    [zxid(1, 7), all.slice(0, 7)],
  ],
}

test('a recorded digest mismatch fails verify only until a later snapshot is stored', async () => {
  const { repo, member } = repository()
  expect((await backup('create', repo, member({ logs: [all.slice(0, 5)] }))).codes).toEqual(['backup.digest'])
  expect((await backup('verify', repo)).exitCode).toBe(1)
  await create(repo, member(passed))
  const { exitCode, json } = await backup('verify', repo)
  expect([exitCode, json.verdict]).toEqual([0, 'valid'])
  expect(json.findings).toContainEqual(expect.objectContaining({ code: 'backup.digest', severity: 'warning' }))
})

test('a mismatch in a range that is listed as restorable fails verify', async () => {
  const { repo, member } = repository()
  await create(repo, member(passed))
  expect(await backup('verify', repo)).toMatchObject({ exitCode: 1, json: { verdict: 'damaged' } })
})
