import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { rowsOf, SCREEN_ROWS } from '../../helpers/assertions/screen-rows.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { writeMember, writes, zxid } from '../../helpers/commands/backup.ts'

const cwd = mkdtempSync(join(tmpdir(), 'zkops-screen-'))
const logs = Array.from({ length: 20 }, (_, i) => writes(1, 3 * i + 1, 3 * i + 3))
const MEMBERS = [1, 2, 3, 4, 5].map((id) => `var/lib/zookeeper-${id}`)

beforeAll(() => {
  const snapshots = [0, 2, 4, 6, 8, 10, 12].map((n) => [zxid(1, 3 * n), logs.slice(0, n).flat()] as const)
  for (const [i, member] of MEMBERS.entries()) {
    writeFileSync(join(writeMember(join(cwd, member), { logs, snapshots }), 'myid'), `${i + 1}\n`)
  }
})
afterAll(() => rmSync(cwd, { recursive: true }))

test.each([
  [`data doctor ${MEMBERS[0]}`, /\d logs +0x1000000\w\w to 0x10000003c.*the files load/s],
  [`data compare ${MEMBERS.join(' ')}`, /^identical$/m],
  [`data purge ${MEMBERS[4]} --keep 3 --execute`, /delete 4 snapshots: .*delete 7 logs: .*done: 11 steps/s],
])('%s fits one screen', async (line, answer) => {
  const { exitCode, stdout, stderr } = await zkops(line.split(' '), { cwd })
  expect([exitCode, stdout], stderr).toEqual([0, expect.stringMatching(answer)])
  expect(rowsOf(stdout + stderr), stdout).toBeLessThanOrEqual(SCREEN_ROWS)
})

test('the doctor shows a note that is the reason for a refused start', async () => {
  const directory = writeMember(join(cwd, 'empty-log'), { logs: [writes(0, 1, 3)] })
  writeFileSync(join(directory, 'version-2/log.4'), '')
  const { stdout } = await zkops(['data', 'doctor', directory, '--zookeeper', '3.8'])
  expect(stdout).toMatch(/^the server refuses to start$.* log\.empty: /ms)
})
