/*
 * Generated histories of members: an operator follows the advice of zkops, and a model says whether an acknowledged write
 * is lost. ZKOPS_MODEL_RUNS sets the number of histories, and ZKOPS_MODEL_SEED the first seed.
 */
import { expect, test, vi } from 'vitest'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { ZKOPS } from '../../helpers/models/data/advisor.ts'
import { KINDS } from '../../helpers/models/data/history.ts'
import { followAdvice } from '../../helpers/models/data/operator.ts'
import { useTestClock } from '../../helpers/runner/test-clock.ts'

vi.mock('../../../src/change/znodes/connection.ts', async (original) => ({
  ...(await original()),
  withConnection: (await import('../../helpers/models/data/sessions.ts')).withConnection,
}))

const first = Number(process.env.ZKOPS_MODEL_SEED ?? 1)
const count = Number(process.env.ZKOPS_MODEL_RUNS ?? (FULL ? 1000 : 20))
const REGRESSIONS = [
  // A standalone server, purged logs, a diverged majority, a tie, a stale copy and an altered ephemeral znode.
  ...[57, 68, 99, 460, 526, 100_146],
  // A deletion that only one member has.
  ...[200_415, 200_923, 300_389],
  // A snapshot sync soon after the member's own snapshot.
  ...[200_319, 200_464, 200_596, 300_562],
  // A reused epoch number, before a damaged record.
  340_113,
  // Two members that received the same snapshot.
  410_187,
  // A deletion after a damaged record, and one that only a running member has.
  ...[600_001, 602_352],
  // An altered value that a snapshot sync has spread to the majority.
  ...[700_378, 700_543, 704_029],
  // An uncommitted tail that closes a session.
  ...[701_496, 701_668],
  // A deletion followed by an ephemeral sibling, and one followed by a change after a damaged record.
  ...[703_144, 703_734],
  // A snapshot at the start of an epoch that has replaced an uncommitted tail.
  731_063,
  // Two histories that reuse an epoch number and end at the same zxid.
  754_373,
]
/** The seeds that reach a limit in docs/doctor.md, each with the fault that the model finds. */
const KNOWN_FAILURES = new Map([[742_111, 'the resync of m3 loses set /queue/n-3 at 0x50000001b']])
const seeds = [...Array.from({ length: count }, (_, i) => first + i), ...REGRESSIONS].filter(
  (seed) => !KNOWN_FAILURES.has(seed),
)
useTestClock()

test('no advice loses an acknowledged write, and no verdict is false', {
  timeout: 300_000 + count * 5000,
}, async () => {
  const faults: string[] = []
  const answers: Record<string, Record<string, number>> = Object.fromEntries(KINDS.map((kind) => [kind, {}]))
  for (const seed of seeds) {
    const outcome = await followAdvice(seed, ZKOPS)
    faults.push(...outcome.faults.map((fault) => `seed ${seed} (${outcome.kind}): ${fault}`))
    for (const answer of ['histories', ...outcome.answers])
      answers[outcome.kind]![answer] = (answers[outcome.kind]![answer] ?? 0) + 1
  }
  if (process.env.ZKOPS_MODEL_RUNS !== undefined) console.log(JSON.stringify(answers))
  expect(faults).toEqual([])
  // Advice that is always withheld would also lose nothing.
  expect(KINDS.filter((kind) => answers[kind]!.histories === undefined)).toEqual([])
  expect(answers.healthy!['chose a member']).toBeGreaterThan(0.7 * answers.healthy!.histories!)
  expect(answers.healthy!['resync allowed']).toBeGreaterThan(2 * (answers.healthy!['resync refused'] ?? 0))
  expect(answers.lost!['files different']).toBeGreaterThan(0)
})

// Unlike `test.fails`, this does not accept a failure for another reason.
test.for([...KNOWN_FAILURES])('known limit: seed %i fails with "%s"', async ([seed, fault]) => {
  expect((await followAdvice(seed, ZKOPS)).faults).toEqual([fault])
})
