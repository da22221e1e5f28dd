import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test, vi } from 'vitest'
import { OP } from '../../../src/formats/txnlog/ops.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../../src/formats/txnlog/scan.ts'
import { verifyLogs } from '../../../src/operations/log/verify.ts'
import { VerifyAhead } from '../../../src/operations/log/verify-ahead.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { creates, log, text, txn, writeOldFile } from '../../helpers/builders/log.ts'
import { FULL, seeded } from '../../helpers/fixtures/fixtures.ts'

const folder = mkdtempSync(join(tmpdir(), 'zkops-verify-ahead-'))
afterAll(() => rmSync(folder, { recursive: true }))

const part = (first: bigint, count = 400): Buffer => log(creates(count, first, 3000)).subarray(16)
const whole = (...parts: Uint8Array[]): Buffer => Buffer.concat([log([]), ...parts])
const setData = (zxid: bigint, data: Uint8Array): Buffer =>
  log([txn(zxid, OP.setData, { kind: 'setData', path: text('/a'), data, version: 1 })]).subarray(16)
const INTACT = whole(part(1n, 1200))

function flipped(at: number): Buffer {
  const bytes = Buffer.from(INTACT)
  bytes[Math.floor(at)]! ^= 0x10
  return bytes
}

const random = seeded(1)
const CASES: [string, Record<string, Buffer>][] = [
  ['an intact log', { 'log.1': INTACT }],
  ['padded logs', { 'log.1': whole(part(1n, 800), Buffer.alloc(1 << 20)), 'log.321': whole(part(801n, 800)) }],
  ['a torn end', { 'log.1': INTACT.subarray(0, -100) }],
  ['a gap and a new epoch', { 'log.1': whole(part(1n), part(500n), part(0x100000001n)) }],
  ['repeated zxids', { 'log.1': whole(part(1n), part(400n), part(300n)) }],
  ['records after padding', { 'log.1': whole(part(1n, 800), Buffer.alloc(5000), part(801n)) }],
  [
    'a record that older releases refuse',
    { 'log.1': whole(part(1n), setData(401n, Buffer.alloc(1_100_000)), part(402n)) },
  ],
  ['a value that contains records', { 'log.1': whole(part(1n), setData(401n, part(401n, 300)), part(402n)) }],
  ...Array.from({ length: FULL ? 40 : 3 }, (_, i): (typeof CASES)[number] => [
    `a changed byte (${i})`,
    { 'log.1': flipped(INTACT.length * (0.4 + 0.6 * random())) },
  ]),
]

test.skipIf(availableParallelism() < 2).each(CASES)(
  'the second thread changes no result for %s',
  async (name, files) => {
    const place = join(folder, name)
    mkdirSync(place)
    for (const [file, bytes] of Object.entries(files)) writeOldFile(join(place, file), bytes)
    const { signal } = new AbortController()
    const options = { logPaths: [place], juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, signal, progress: noProgress }
    const runAfter = vi.spyOn(VerifyAhead.prototype, 'runAfter').mockClear()
    const result = await verifyLogs(options, async (logs, limit) => {
      const ahead = VerifyAhead.start(logs, limit, { leastBytes: 0, rangeBytes: 700_000 })!
      await ahead.done
      return ahead
    })
    expect(runAfter.mock.results.some(({ value }) => value !== undefined)).toBe(true)
    expect(result).toEqual(await verifyLogs(options))
  },
)
