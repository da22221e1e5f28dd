/* The hints and warnings around timelines and restored directories. */
import { rmSync, utimesSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import {
  backup,
  create,
  flipByte,
  namesOf,
  objectFiles,
  restored,
  writeMember,
  writes,
} from '../../helpers/commands/backup.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const LATER_MS = 1_764_000_000_000
const BETWEEN = new Date(LATER_MS - 60_000).toISOString()

let root: string
let repo: string
beforeEach(async () => {
  root = scratchDirectory()
  repo = join(root, 'repo')
  // The member is rolled back to 0x3, and is backed up before and after its first new write.
  for (const logs of [[writes(0, 1, 9)], [writes(0, 1, 3)], [writes(0, 1, 3), writes(0, 4, 5, LATER_MS)]]) {
    const member = writeMember(join(root, 'member'), { logs })
    await create(repo, member, '--log-dir', member)
  }
})

const json = async (...args: string[]) => JSON.parse((await zkopsInProcess([...args, '--json'])).stdout)

test('a hint for a repository path names a path that works', async () => {
  const build = (path: string) => json('snapshot', 'build', path, '--at', '0x5', '--output', join(root, 'built'))
  const refusal = JSON.stringify(await build(repo))
  expect(refusal).toContain(`pass ${repo}@timeline-1 or ${repo}@timeline-2`)
  expect(JSON.stringify(await build(`${repo}@timeline-1`))).not.toMatch(/"(error|refused)":\{/)
  const { stdout, stderr } = await zkopsInProcess(['log', 'verify', repo])
  expect(stdout + stderr).toContain(`Pass ${repo}@timeline-1 to read them`)
  expect((await zkopsInProcess(['log', 'verify', `${repo}@timeline-1`])).stdout).toMatch(/1 log, 9 records, 0 gaps\n$/)
  expect((await json('inspect', '--repo', repo, '--at', '0x5')).error.hint).toContain('--timeline 1 or --timeline 2')
})

test('the hint for a damaged object names the command that has --at', async () => {
  flipByte(objectFiles(repo, /^timelines\/1\/logs/)[0]!)
  expect((await json('log', 'verify', `${repo}@timeline-1`)).error.hint).toContain('"zkops backup restore --at ZXID"')
})

test('a time around a rollback names both timelines', async () => {
  const { json: plan } = await backup('restore', repo, '--at', BETWEEN, '--output', join(root, 'out'))
  expect(JSON.stringify(plan)).toMatch(/rolled back at an unknown time between .*timeline 1.*timeline 2/)
  expect(JSON.stringify(plan)).not.toContain('the result is the latest backup')
  expect(await restored(repo, BETWEEN, '--timeline', '1')).toEqual(namesOf(writes(0, 1, 9)))
  expect(await restored(repo, BETWEEN, '--timeline', '2')).toEqual(namesOf(writes(0, 1, 3)))
})

test('the end of an abandoned timeline is not reported as the latest backup', async () => {
  const args = ['--at', '2100-01-01T00:00Z', '--output', join(root, 'out'), '--timeline']
  expect(JSON.stringify((await backup('restore', repo, ...args, '1')).json)).toContain('timeline 2 has later')
  expect(JSON.stringify((await backup('restore', repo, ...args, '2')).json)).toContain('is the latest backup')
})

test.each(['data', 'out'])('a restore to %s needs no logs until a server has run on it', async (name) => {
  const [output, datalog] = [join(root, 'zk', name), join(root, 'zk', 'datalog')]
  writeMember(datalog, { logs: [writes(0, 1, 9)], snapshots: [] })
  await backup('restore', repo, '--output', output, '--execute')
  const doctor = () => json('data', 'doctor', output, '--zookeeper', '3.8.6')
  const fresh = await doctor()
  expect(fresh).toMatchObject({ prediction: { outcome: 'serves', lastZxid: '0x5' }, remedies: [], unknowns: [] })
  expect(JSON.stringify(fresh)).not.toMatch(/datalog\b|Find the logs/)
  expect(fresh.findings).toContainEqual(expect.objectContaining({ code: 'data.no-logs', severity: 'info' }))

  writeMember(datalog, { logs: [writes(0, 6, 7, LATER_MS)], snapshots: [] })
  expect(JSON.stringify(await doctor())).toContain(datalog)

  rmSync(datalog, { recursive: true })
  const started = new Date(Date.now() + 60_000)
  utimesSync(join(output, 'version-2/snapshot.5'), started, started)
  expect(JSON.stringify(await doctor())).toContain('Find the logs')
})
