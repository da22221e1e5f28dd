/* A fault is present until it has missed its own rhythm. ZKOPS_MODEL_SEED selects other rhythms. */
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import { diagnoseFiles, record } from '../../helpers/fixtures/server-logs.ts'
import { SEED } from '../../helpers/runner/sample.ts'

const [MINUTE, HOUR] = [60, 3600]
const STALL = 'fsync-ing the write ahead log in SyncThread:1 took 5000ms'
const UNKNOWN = 'Odd\njava.lang.IllegalStateException: odd'
const FAULTS = [
  STALL,
  UNKNOWN,
  'Detected pause in JVM or host machine (eg GC): pause of approximately 4000 ms',
  'Close of session 0x1001\njava.io.IOException: Len error 2000055',
]
const REJOINS = ['LOOKING', 'FOLLOWING', 'Learner received UPTODATE']

interface Bursts {
  readonly message: string
  /** In seconds. */
  readonly starts: readonly number[]
  readonly size: number
  readonly spacing: number
  /** Whether each burst costs the member its role for a moment. */
  readonly rejoins?: boolean
}

const every = (period: number, count: number): number[] => Array.from({ length: count }, (_, i) => i * period)

function diagnose({ message, starts, size, spacing, rejoins }: Bursts, end: number): Promise<DiagnoseResult> {
  const bursts = starts.map((start) => [
    ...every(spacing, size).map((at) => [start + at, 'WARN', message] as const),
    ...(rejoins ? REJOINS : []).map((text, i) => [start + (size - 1) * spacing + (i + 1) / 4, 'INFO', text] as const),
  ])
  const records = [...bursts.flat(), [end, 'INFO', 'Purge task completed.'] as const].sort((a, b) => a[0] - b[0])
  return diagnoseFiles({ 'zk1.log': records.map(([at, level, text]) => record(at, 1, level, text)).join('') })
}

const isPresent = ({ cause, findings }: DiagnoseResult): boolean => cause !== null && !findings[0]!.past

test.each([
  [7 * MINUTE, 3, 'in bursts about every 7 min, last at 00:14'],
  [24 * HOUR, 4, 'every 24 h, last at 00:00'],
])('bursts that are %d s apart are one fault, until two are missed', async (period, count, text) => {
  for (const message of [STALL, UNKNOWN]) {
    const bursts = { message, starts: every(period, count), size: 6, spacing: 6 }
    expect((await diagnose(bursts, (count + 0.9) * period)).findings).toMatchObject([
      { severity: 'warning', count: 6 * count, periodMs: 1000 * period, message: expect.stringContaining(text) },
    ])
    expect((await diagnose(bursts, (count + 1.1) * period)).findings).toMatchObject([{ severity: 'info', past: true }])
  }
})

test('the rhythm survives the merging of events in a long log', async () => {
  const bursts = { message: STALL, starts: every(7 * MINUTE, 700), size: 2, spacing: 6 }
  expect((await diagnose(bursts, 700 * 7 * MINUTE)).findings).toMatchObject([{ count: 1400, periodMs: 420_000 }])
})

test.each([
  ['one long burst', [0], 1000, 10, 3 * HOUR],
  ['stalls at unrelated times', [0, 50, 170, 220, 300, 490].map((hours) => hours * HOUR), 3, 6, 491 * HOUR],
  ['a stall long after a rhythm has ended', [...every(24 * HOUR, 4), 900 * HOUR], 3, 6, 901 * HOUR],
])('%s has no rhythm', async (_, starts, size, spacing, end) => {
  expect((await diagnose({ message: STALL, starts, size, spacing }, end)).cause).toBeNull()
})

test('more or longer bursts of a fault never give a calmer answer', { tags: ['slow'] }, async () => {
  const scenario = fc.record({
    message: fc.constantFrom(...FAULTS),
    period: fc.oneof(fc.integer({ min: 2 * MINUTE, max: HOUR }), fc.integer({ min: HOUR, max: 168 * HOUR })),
    count: fc.integer({ min: 1, max: 6 }),
    earlier: fc.nat(20),
    size: fc.integer({ min: 1, max: 12 }),
    // These are in percent of the period.
    length: fc.integer({ min: 1, max: 60 }),
    stray: fc.option(fc.integer({ min: 1, max: 99 })),
    silence: fc.integer({ min: 61, max: 260 }),
    rejoins: fc.boolean(),
  })
  const property = fc.property(scenario, async (given) => {
    const { message, period, count, earlier, size, length, stray, silence, rejoins } = given
    const starts = every(period, earlier + count)
    const end = starts.at(-1)! + (silence * period) / 100
    const mild = await diagnose({ message, starts: starts.slice(earlier), size: 1, spacing: 0 }, end)
    if (count >= 3 && silence < 200) expect(isPresent(mild)).toBe(true)
    // A burst out of turn leaves a rhythm if two intervals remain, and a recovery ends a fault that has none.
    const extra = stray === null || count < 4 ? [] : [starts.at(-2)! - (stray * period) / 100]
    const spacing = (length * period) / 100 / size
    const worse = { message, starts: [...starts, ...extra], size, spacing, rejoins: rejoins && count >= 3 }
    if (isPresent(mild)) expect(isPresent(await diagnose(worse, end))).toBe(true)
  })
  await fc.assert(property, { seed: SEED, numRuns: Number(process.env.ZKOPS_MODEL_RUNS ?? 100) })
})
