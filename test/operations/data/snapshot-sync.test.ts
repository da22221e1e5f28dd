/* Server 3 led epoch 1, logged a record that was never committed, and returned in epoch 2 through a snapshot sync. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeEach, describe, expect, test } from 'vitest'
import type { Txn } from '../../../src/formats/txnlog/types.ts'
import { create, log, writeOldFile } from '../../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../../helpers/builders/snapshot.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'

const [E1, E2] = [0x1_0000_0000n, 0x2_0000_0000n]
const DEAD = E1 + 11n
const range = (first: bigint, count: number): bigint[] => Array.from({ length: count }, (_, i) => first + BigInt(i))
const COMMITTED = [...range(E1 + 1n, 10), ...range(E2 + 1n, 40)]

/** Everything from the sync on happened within the last minutes. */
function transaction(zxid: bigint): Txn {
  const ageMs = zxid > E2 ? 60_000 : zxid > E1 + 5n ? 120_000 : 86_400_000
  return create(zxid, `/n${zxid}`, 'x', { timeMs: BigInt(NOW_MS - ageMs) })
}

const NOW_MS = Date.now()
let root: string

function member(id: number, snapshots: readonly bigint[], logs: readonly (readonly bigint[])[]): void {
  const directory = join(root, `${id}/version-2`)
  mkdirSync(directory, { recursive: true })
  writeFileSync(join(root, `${id}/myid`), `${id}`)
  for (const name of ['currentEpoch', 'acceptedEpoch']) writeFileSync(join(directory, name), '2')
  for (const zxid of snapshots) {
    const nodes = COMMITTED.filter((one) => one <= zxid).map((one) => {
      const timeMs = transaction(one).header.timeMs
      return node(`/n${one}`, { data: 'x', czxid: one, mzxid: one, pzxid: one, ctimeMs: timeMs, mtimeMs: timeMs })
    })
    const top = node('', {
      data: '',
      aclRef: -1n,
      czxid: 0n,
      mzxid: 0n,
      ctimeMs: 0n,
      mtimeMs: 0n,
      pzxid: E1 + 1n,
      cversion: 1,
    })
    const bytes = snapshot([zxid === 0n ? BASE[0]! : top, ...BASE.slice(1), ...nodes], {
      blocks: { digest: null, lastZxid: null },
    })
    writeOldFile(join(directory, `snapshot.${zxid.toString(16)}`), bytes)
  }
  for (const zxids of logs) writeOldFile(join(directory, `log.${zxids[0]!.toString(16)}`), log(zxids.map(transaction)))
}

beforeEach(() => {
  root = scratchDirectory()
  for (const id of [1, 2]) member(id, [0n], [range(E1 + 1n, 10), range(E2 + 1n, 40)])
  const logs = [range(E1 + 1n, 4), range(E1 + 5n, 1), range(E1 + 6n, 6), range(E2 + 21n, 10), range(E2 + 31n, 10)]
  member(3, [0n, E1 + 4n, E2 + 20n, E2 + 30n], logs)
})

async function run(command: string) {
  const { exitCode, stdout } = await zkops([...command.split(' '), '--json'], { cwd: root })
  const result = JSON.parse(stdout)
  return { exitCode, ...result, codes: result.findings?.map(({ code }: { code: string }) => code) }
}

const files = (): string[] => readdirSync(join(root, '3/version-2')).filter((name) => !name.endsWith('Epoch'))

test('the members have not diverged', { tags: ['slow'] }, async () => {
  expect(await run('data compare 1 2 3 --trees')).toMatchObject({ exitCode: 0, verdict: 'prefix' })
})

describe('data purge', () => {
  test.each(['--keep-for 5m', '--keep 3'])(
    '%s deletes old files, and keeps the snapshot that covers the gap',
    { tags: ['slow'] },
    async (window) => {
      expect(await run(`data purge 3 ${window} --execute`)).toMatchObject({ exitCode: 0, codes: ['purge.gap'] })
      expect(files()).toContain('snapshot.100000004')
      expect(files()).not.toContain('snapshot.0')
    },
  )

  test('exits with 1 if a log is lost, and the printed command purges', async () => {
    rmSync(join(root, '3/version-2/log.200000015'))
    const before = files()
    const { exitCode, findings } = await run('data purge 3 --keep 2 --execute')
    expect([exitCode, files()]).toEqual([1, before])
    const command = /zkops (data purge .*--keep 1)/.exec(findings.at(-1).remedy)![1]
    expect(await run(`${command} --execute`)).toMatchObject({ exitCode: 0 })
    expect(files().filter((name) => name.startsWith('snapshot.'))).toEqual(['snapshot.20000001e'])
  })
})

describe('snapshot build', () => {
  const hex = (zxid: bigint): string => `0x${zxid.toString(16)}`
  const epoch = (name: string): number => Number(readFileSync(join(root, 'out/version-2', name), 'utf8'))

  test('warns about a record that may never have been committed', async () => {
    const codes = async (id: number, zxid: bigint) =>
      (await run(`snapshot build ${id} --at ${hex(zxid)} --output out --dry-run`)).codes
    expect(await codes(3, DEAD)).toContain('tree.maybe-uncommitted')
    expect(await codes(1, DEAD - 1n)).not.toContain('tree.maybe-uncommitted')
  })

  test('counts the later transactions as lost, and raises the epoch above theirs', async () => {
    const { exitCode, plan } = await run(`snapshot build 1 --at ${hex(E1 + 8n)} --output out --execute`)
    expect([exitCode, plan.loses]).toMatchObject([0, { txns: 42, firstZxid: hex(E1 + 9n), lastZxid: hex(E2 + 40n) }])
    expect([epoch('currentEpoch'), epoch('acceptedEpoch')]).toEqual([1, 2 + 65_536])
  })

  test('refuses a point before the first transaction', async () => {
    expect(await run('snapshot build 1 --at 0x5f5e10a --output out --execute')).toMatchObject({
      exitCode: 5,
      refused: { code: 'refused.before-first' },
    })
  })
})
