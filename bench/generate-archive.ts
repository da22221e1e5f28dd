/* The manifests of a long continuous archive. The data objects that they list do not exist. */
import { randomBytes } from 'node:crypto'
import { closeSync, openSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  EMPTY_MANIFEST,
  type EpochLink,
  encodeDocument,
  type LogEntry,
  type Mark,
  type SnapshotEntry,
} from '../src/backup/format.ts'

const MEMBERS = 3
/** The defaults of `backup archive`. */
const INTERVAL_MS = 5000
const MANIFESTS_PER_INDEX = 128
const DAY_MS = 86_400_000
const MS_PER_TXN = 10
const TXNS_PER_SNAPSHOT = 75_000

interface Archive {
  /** The repository has timeline 1, whose data continue in epoch `days + 1` from `endMs` on. */
  readonly repo: string
  readonly days: number
  readonly endMs: number
  /** The days since the last `backup expire`, which deletes the manifests that an index replaces. */
  readonly unexpiredDays: number
}

/** Three archivers of an ensemble with 100 writes a second and one election a day. Returns the number of logs. */
export function generateArchive({ repo, days, endMs, unexpiredDays }: Archive): number {
  let random = Buffer.alloc(0)
  let used = 0
  const hex = (bytes: number): string => {
    if (used + bytes > random.length) [random, used] = [randomBytes(1 << 16), 0]
    return random.toString('hex', used, (used += bytes))
  }
  const manifestKey = (timeMs: number, kind: string): string =>
    `manifests/${new Date(timeMs).toISOString().replace(/[-:.]/g, '')}-${hex(8)}.${kind}.json`
  const stored = (kind: string, zxid: bigint) => ({
    timeline: 1,
    key: `timelines/1/${kind}s/${kind}.${zxid.toString(16)}.${hex(8)}.zst`,
    size: 40_000,
    sha256: hex(32),
    rawBytes: 150_000,
    compared: true as const,
    largest: 1200,
  })
  const txnsPerDay = DAY_MS / MS_PER_TXN
  const txnsPerPass = INTERVAL_MS / MS_PER_TXN
  let count = 0
  for (let epoch = 1; epoch <= days; epoch++) {
    const startMs = endMs - (days - epoch + 1) * DAY_MS
    const zxidOf = (counter: number): bigint => (BigInt(epoch) << 32n) + BigInt(counter)
    const markOf = (counter: number): Mark => ({
      zxid: zxidOf(counter),
      timeMs: startMs + (counter - 1) * MS_PER_TXN,
      tree: (Math.imul(counter, 0x9e3779b1) >>> 0).toString(16).padStart(8, '0'),
    })
    for (let member = 0; member < MEMBERS; member++) {
      const links: EpochLink[] = [{ timeline: 1, epoch: epoch + 1, afterZxid: zxidOf(txnsPerDay), firm: true }]
      const index = { logs: [] as LogEntry[], snapshots: [] as SnapshotEntry[], replaces: [] as string[] }
      // The archivers are out of phase, so their logs overlap.
      for (let from = 1, to = txnsPerPass - 150 * member; from <= txnsPerDay; count++) {
        const [first, last] = [markOf(from), markOf(to)]
        const times = { minMs: first.timeMs, maxMs: last.timeMs }
        index.logs.push({ ...stored('log', first.zxid), first, last, ...times, committed: false })
        if (to % TXNS_PER_SNAPSHOT < txnsPerPass) {
          const { zxid, timeMs, tree = '' } = last
          const facts = { exact: true, timeMs, writtenMs: timeMs + 1, znodes: 20_000, tree, applied: [{ zxid }] }
          const marks = [1, 2, 3, 4, 5, 6, 7, 8, to].map(markOf).map(({ zxid, timeMs }) => ({ zxid, timeMs }))
          index.snapshots.push({ ...stored('snapshot', zxid), zxid, endZxid: zxid, ...facts, marks })
        }
        const key = manifestKey(last.timeMs, 'archive')
        index.replaces.push(key)
        // Readers skip a replaced manifest, so only its name matters.
        if (epoch > days - unexpiredDays) closeSync(openSync(join(repo, key), 'w'))
        if (index.logs.length === MANIFESTS_PER_INDEX || to === txnsPerDay) {
          const states = [{ timeline: 1, acceptedEpoch: epoch, floorZxid: 0n, closed: false }]
          const manifest = { ...EMPTY_MANIFEST, ...index, states, links: to === txnsPerDay ? links : [] }
          writeFileSync(join(repo, manifestKey(last.timeMs, 'index')), encodeDocument(manifest))
          index.logs.length = index.snapshots.length = index.replaces.length = 0
        }
        ;[from, to] = [to + 1, Math.min(to + txnsPerPass, txnsPerDay)]
      }
    }
  }
  return count
}
