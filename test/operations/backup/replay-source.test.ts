/* The replay that runs beside a backup covers exactly the stored history, whatever the server writes in the meantime. */
import { readdirSync, writeFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { generateTree } from '../../../bench/generate-tree.ts'
import type { History } from '../../../src/backup/history.ts'
import { startEarlyReplay } from '../../../src/operations/backup/early-replay.ts'
import { SourceReplay } from '../../../src/operations/backup/replay-source.ts'
import { localSource } from '../../../src/operations/backup/source/local.ts'
import { log } from '../../helpers/builders/log.ts'
import { zkopsProcess } from '../../helpers/cli/run.ts'
import { hex, READ_OPTIONS, snapshotOf, writeMember, writes, zxid } from '../../helpers/commands/backup.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

/** A member with a snapshot at transaction 2, and logs with 1 to 3 and 4 to 6. */
async function member() {
  const directory = writeMember(scratchDirectory(), {
    logs: [writes(1, 1, 3), writes(1, 4, 6)],
    snapshots: [
      [0n, []],
      [zxid(1, 2), writes(1, 1, 2)],
    ],
  })
  const source = await localSource({ directory }, READ_OPTIONS.signal)
  const [listing, open] = [await source.list(), vi.spyOn(source, 'open')]
  const replay = new SourceReplay(source, READ_OPTIONS, async (link) => startEarlyReplay(await link()))
  onTestFinished(() => replay.close())
  return {
    /** The pause lets the replay catch up. The results do not depend on whether it does. */
    store: (counter: number) => replay.advance(zxid(1, counter), listing).then(() => sleep(50)),
    growTo: (counter: number) =>
      writeFileSync(join(directory, 'version-2/log.100000004'), log(writes(1, 4, counter), 4096), { flag: 'r+' }),
    async verify(start: bigint, counter: number) {
      const bases = [{ snapshot: { zxid: start }, toZxid: zxid(1, counter) }]
      const history = { bases, snapshots: [], pieces: [], isDiscarded: () => false }
      const { check } = await replay.verify(listing, history as unknown as History)
      const replays = open.mock.calls.filter(([{ kind }]) => kind === 'snapshot').length
      return { range: /from (\S+) to (\w+)/.exec(check.detail)?.slice(1), replays }
    },
    replay,
  }
}

const range = (from: number, to: number): string[] => [hex(zxid(1, from)), hex(zxid(1, to))]

test('one replay continues with stored records that were written after it reached the end', async () => {
  const { store, growTo, verify } = await member()
  await store(6)
  growTo(9)
  await store(8)
  expect(await verify(zxid(1, 2), 8)).toEqual({ range: range(3, 8), replays: 1 })
})

test('one replay waits for the backup, and leaves out what was not stored', async () => {
  const { store, verify } = await member()
  await store(1)
  await store(5)
  expect(await verify(zxid(1, 2), 5)).toEqual({ range: range(3, 5), replays: 1 })
})

test('the replay is repeated if the history ends earlier', async () => {
  const { store, verify } = await member()
  await store(6)
  expect(await verify(zxid(1, 2), 4)).toEqual({ range: range(3, 4), replays: 2 })
})

test('the replay is repeated if the history starts from another snapshot', async () => {
  const { store, verify } = await member()
  await store(6)
  expect(await verify(0n, 6)).toEqual({ range: range(1, 6), replays: 2 })
})

test('a failed backup ends a waiting replay', async () => {
  const { store, replay } = await member()
  await store(4)
  await expect(replay.close()).resolves.toBeUndefined()
})

test.runIf(availableParallelism() > 1)(
  'a thread replays large files, and a mismatch is still reported',
  { tags: ['slow'] },
  async () => {
    const root = scratchDirectory()
    const data = join(root, 'data')
    await generateTree(data, 1000, 120_000)
    const create = async (repo: string) => {
      const args = ['backup', 'create', data, '--repo', join(root, repo), '--json']
      const { exitCode, stdout, stderr } = await zkopsProcess(args, { env: { NODE_DEBUG: 'worker' } })
      // A thread that has failed no longer has an id when it is stopped.
      expect(stderr).toMatch(/terminates Worker with ID 1/)
      return { exitCode, ...JSON.parse(stdout) }
    }
    const detail = expect.stringContaining('120,000 transactions, all digests match')
    expect(await create('intact')).toMatchObject({ exitCode: 0, verified: [{}, { ok: true, detail }] })
    const name = readdirSync(join(data, 'version-2')).find((one) => one.startsWith('snapshot.'))!
    writeFileSync(join(data, 'version-2', name), snapshotOf([]))
    expect(await create('wrong')).toMatchObject({ exitCode: 1, findings: [{ code: 'backup.digest' }] })
  },
)
