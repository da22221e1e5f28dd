/*
 * Generated histories of an ensemble and its backups, checked against a model. ZKOPS_MODEL_RUNS sets the number of
 * histories, and ZKOPS_MODEL_SEED the first seed.
 */
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { type History, newTally, runHistory, STEP_WEIGHTS, type Step } from '../../helpers/models/backup/history.ts'

vi.mock('../../../src/backup/store/open.ts', async () => {
  const { memoryStore } = await import('../../helpers/models/backup/memory-store.ts')
  return { openStore: async () => memoryStore }
})
// Every member of the model has a process, even if it is frozen or cut off.
vi.mock('../../../src/datadir/running-server.ts', async (original) => ({
  ...(await original()),
  runningServer: async () => ({ evidence: 'pid-file', pid: 1, why: 'the model runs it' }),
}))

beforeAll(() => void vi.useFakeTimers({ toFake: ['Date'] }))
afterAll(() => void vi.useRealTimers())

const RUNS = Number(process.env.ZKOPS_MODEL_RUNS ?? (FULL ? 600 : 20))
const SEED = Number(process.env.ZKOPS_MODEL_SEED ?? 1)
const BATCH = 50
/** A short run still has two seeds, because only the even ones have digests. */
const RUNS_PER_SEED = Math.min(BATCH, Math.ceil(RUNS / 2))
/** The seeds that reach a limit in docs/backup.md, each with the claim that fails. */
const KNOWN_FAILURES = new Map([
  [12, 'not refused: latest is refused with refused.timeline'],
  [28004, 'stays restorable: 0x200000004 was confirmed: refused.not-restorable, refused.not-restorable'],
  [28013, 'not refused: the time of 0xb is refused with refused.ambiguous-time'],
  [28039, 'not refused: the time of 0x5 is refused with refused.timeline'],
  [
    28051,
    'stays restorable: 0x200000002 was confirmed: refused.timeline, another branch, another branch, refused.timeline, another branch, another branch',
  ],
  [28080, 'not refused: latest is refused with refused.timeline'],
  [28170, 'stays restorable: 0x100000009 was confirmed: refused.discarded, refused.discarded, refused.discarded'],
  [28173, 'not refused: the time of 0x12 is refused with refused.ambiguous-time'],
  [270114, 'quiet: backup.several-timelines'],
  [261229001, 'latest: 0x200000001 does not contain 0x100000007'],
  [270101019, 'not refused: the time of 0x300000001 is refused with refused.timeline'],
  [270104018, 'not refused: latest is refused with refused.timeline'],
])

const kinds = Object.entries(STEP_WEIGHTS).flatMap(([kind, weight]) => Array<Step[0]>(weight).fill(kind as Step[0]))
const step = fc.tuple(fc.noBias(fc.constantFrom(...kinds)), fc.nat(3), fc.noBias(fc.nat(9)))
const histories = (digests: boolean): fc.Arbitrary<History> =>
  fc.record({
    standalone: fc.noBias(fc.constantFrom(false, false, true)),
    digests: fc.constant(digests),
    observer: fc.noBias(fc.constantFrom(false, false, false, true)),
    // A third of the histories have only the events that must never need a flag.
    ordinary: fc.noBias(fc.constantFrom(false, false, true)),
    steps: fc.noBias(fc.array(step, { maxLength: 30, size: 'max' })),
  })

const seeds = Array.from({ length: Math.ceil(RUNS / RUNS_PER_SEED) }, (_, i) => SEED + i)

test.each(seeds.filter((seed) => !KNOWN_FAILURES.has(seed)))(
  'every reported result is correct in the histories of seed %i',
  async (seed) => {
    const tally = newTally()
    const property = fc.property(histories(seed % 2 === 0), (history) => runHistory(history, tally))
    await fc.assert(property, { seed, numRuns: RUNS_PER_SEED, includeErrorInReport: true })
    expect(tally.restores).toBeGreaterThan(3 * tally.refusals)
    if (process.env.ZKOPS_MODEL_RUNS !== undefined) console.log(`seed ${seed}: ${JSON.stringify(tally)}`)
  },
  600_000,
)

// Unlike `test.fails`, this does not accept a failure for another reason.
test.runIf(FULL).each([...KNOWN_FAILURES])(
  'known limit: seed %i fails with "%s"',
  async (seed, failure) => {
    const failures: string[] = []
    for (const history of await fc.sample(histories(seed % 2 === 0), { seed, numRuns: BATCH })) {
      await runHistory(history).catch((error: Error) => failures.push(error.message))
    }
    expect(failures).toEqual([failure])
  },
  600_000,
)

/** Reads steps such as `write 1 2, create 0 0`. */
const stepsOf = (text: string): Step[] =>
  text.split(', ').map((one) => {
    const [, kind, member, n] = /^(.*) (\d) (\d)$/.exec(one)!
    return [kind as Step[0], Number(member), Number(n)]
  })

// Earlier releases, or a proof without one of its rules, make a false claim in each of these histories.
test.each([
  [
    'a clone that elects a leader does not take over',
    false,
    true,
    'create 0 0, clone 0 0, clone create 0 0, write 0 1, create 0 0',
  ],
  [
    'a clone does not discard what a majority has logged',
    false,
    true,
    'clone 0 0, write 0 1, archive 0 0, archive 1 0, clone create 0 0',
  ],
  [
    'logs that start where another branch ends are not joined to it',
    true,
    false,
    'write 0 1, write 0 1, create 0 0, roll back 0 0, write 0 3, write 0 3, snapshot 0 0, write 0 1, purge 0 3, create 0 0, wait 0 8',
  ],
  ['a failed replay is remembered', true, true, 'drift 0 0, create 0 0, create 0 0'],
  [
    'a discarded point after a digest mismatch is restored as it was logged',
    false,
    true,
    'drift 0 0, roll back 0 1, create 1 0, create 0 0',
  ],
  [
    'the time of a discarded write does not select an older write of a later epoch',
    false,
    true,
    'elect 0 0, elect 0 0, write 0 1, create 0 0, roll back 0 0, write 3 1, create 2 0',
  ],
  ['an archiver replays', false, true, 'drift 0 0, archive 0 0'],
  [
    'what a majority has logged is confirmed',
    false,
    false,
    'write 2 1, archive 0 0, archive 1 0, roll back 0 0, write 0 1, archive 0 0',
  ],
  ['an offline edit is backed up', true, false, 'write 0 8, elect 0 0, create 0 0, edit 0 0, write 0 1, create 0 0'],
  [
    'a clock that was ahead does not hide later writes',
    true,
    true,
    'clock 0 1, write 0 1, clock 0 0, write 0 1, create 0 0',
  ],
  ['a clone and its original write together', true, false, 'create 0 0, clone 0 0, write 0 1, together 0 1'],
  [
    'a log is not joined to a snapshot of another branch of its epoch',
    false,
    false,
    'write 0 1, elect 0 0, write 0 0, roll back 1 4, copy 0 0, join 0 0, create 1 0, roll back 0 0, archive 0 0',
  ],
  [
    'a confirmed write stays restorable after a rollback',
    false,
    false,
    'write 1 2, snapshot 1 1, create 1 5, roll back 2 6, create 2 0',
  ],
  [
    'latest follows a server that reuses zxids',
    true,
    false,
    'write 2 6, snapshot only 0 3, roll back 1 0, archive 2 2, write 2 5, archive 0 5',
  ],
  [
    'latest follows an ensemble that reuses an epoch',
    false,
    true,
    'roll back 0 2, write 0 4, archive 2 3, roll back 1 1, archive 2 0, write 0 0, archive 2 5',
  ],
  [
    'two branches are not joined',
    true,
    false,
    'write 1 7, write 2 5, create 1 2, roll back 2 1, archive 0 4, write 2 1, snapshot 2 5, killed 2 7, roll back 1 5',
  ],
  [
    'a member that has left does not keep the backup fresh',
    false,
    true,
    'roll back 0 0, discard 0 4, write 2 7, snapshot only 1 1, write 0 7, archive 0 4',
  ],
  [
    'an idle epoch of the abandoned branch does not discard new writes',
    false,
    true,
    'copy 0 4, roll back 2 3, elect 1 4, create 0 1, roll back 0 0, write 0 3, create 2 7',
  ],
  [
    'an idle epoch of the abandoned branch does not discard writes that are already stored',
    false,
    false,
    'roll back 0 4, elect 0 1, roll back 2 4, write 0 4, archive 0 0, create 2 0',
  ],
  [
    'latest does not follow a restored timeline that the ensemble has left',
    false,
    false,
    'archive 0 3, restore 0 6, roll back 2 4, write 0 1, archive 0 3, write 0 2, write 2 3, write 0 5, create 2 7, elect 2 7, expire 2 2',
  ],
  [
    'an ensemble that is behind its backups is not backed up',
    false,
    false,
    'archive 2 6, write 2 1, copy 0 3, restore 2 1, discard 0 2, create 0 4, roll back 2 7',
  ],
  [
    'an expiry keeps the timeline that the ensemble has returned to',
    false,
    true,
    'create 2 1, restore 2 1, archive 0 4, roll back 2 6, write 1 5, create 2 4, expire 0 6',
  ],
  [
    'an expiry keeps the timeline with the newest snapshot',
    true,
    false,
    'snapshot only 2 5, restore 1 6, archive 0 7, write 1 1, snapshot only 2 0, expire 0 2',
  ],
  [
    'a snapshot of an abandoned idle epoch does not become the latest point',
    false,
    true,
    'elect 2 0, discard 2 1, roll back one 2 7, join 1 7, roll back 2 4, write 1 7, archive 1 6, archive 2 4',
  ],
  [
    'a snapshot of another branch does not replace a logged point',
    true,
    false,
    'snapshot only 0 6, archive 0 7, archive 1 4, snapshot only 2 3, write 1 3, create 1 6, archive 2 0, restore 1 5, write 1 2, snapshot only 0 7',
  ],
  [
    'an older branch that has come back is not backed up',
    false,
    false,
    'roll back 0 1, write 2 3, roll back 2 4, copy 2 2, write 0 1, join 1 4, archive 2 1, roll back 0 0',
  ],
  [
    'a time does not select an older snapshot of another branch',
    true,
    false,
    'drift 3 2, purge 1 0, roll back 2 6, elect 1 6, create 2 6, write 3 7, write 2 9, clone 0 5, edit 2 3, write 3 0, clone create 3 2, snapshot only 2 2, write 0 5',
  ],
  [
    'a majority counts although its first member was stored on the parent timeline',
    false,
    false,
    'clone create 1 5, write 1 8, create 2 6, archive 0 9, roll back 2 3, discard 2 0, killed 1 4, together 0 1',
  ],
  [
    'a deposed leader is not replayed across its snapshot sync',
    false,
    true,
    'elect 0 3, wipe 0 7, discard 3 6, write 3 0, create 1 8, create 0 4',
  ],
  [
    'a time does not pass over an unproven timeline with later writes',
    true,
    true,
    'write 0 2, write 0 4, snapshot only 2 2, expire 0 3, roll back 0 1, clone create 0 6',
  ],
  [
    'a timeline that a member has left is not a copy',
    true,
    true,
    'create 3 6, discard 2 1, write 3 5, write 0 1, roll back 0 8, roll back one 3 0, purge 2 8, archive 2 4, create 1 7, roll back 2 3, write 2 2, together 1 8, elect 0 7, archive 2 3, write 2 3, create 3 9, roll back 0 9, join 2 4',
  ],
  [
    'a new timeline gets the earlier logs that its parent lacks',
    false,
    true,
    'clone 1 7, purge 2 9, discard 0 6, join 0 5, clone create 3 2, archive 0 7',
  ],
  [
    'an empty snapshot of another member does not hide the first transactions',
    false,
    true,
    'snapshot 1 0, wait 1 5, discard 1 3, purge 0 7, snapshot 1 2, create 0 6, create 0 1, discard 0 1, wait 1 1, join 2 3, copy 2 3, write 1 5, purge 2 0, write 2 0, roll back one 1 4, archive 1 2, archive 0 5, write 2 4, write 1 4',
  ],
  [
    'a member that has joined another branch by a snapshot starts a timeline',
    false,
    false,
    'roll back 0 4, write 1 4, write 2 2, archive 1 5, roll back 0 1, write 2 2, join 0 7, create 0 6',
  ],
  [
    'a clone from before an edit does not join the timeline of the edit',
    true,
    false,
    'wipe 3 7, write 1 6, wait 0 5, killed 2 4, snapshot 1 9, join 3 0, create 0 3, write 1 0, expire 1 0, clone 3 2, write 1 4, write 0 2, edit 0 8, purge 3 6, create 0 0, clone create 1 1',
  ],
  [
    'a rollback to before an edit does not look like a deposed leader',
    false,
    true,
    'edit 1 0, wait 3 6, write 1 8, leave 0 3, join 3 2, write 0 6, leave 1 8, killed 2 5, join 0 9, roll back 0 7, write 2 5, archive 3 0, wait 1 5, write 1 0, together 1 0',
  ],
  [
    'a fuzzy snapshot does not bring a later ACL into an earlier point',
    true,
    false,
    'write 0 8, snapshot 2 5, create 1 7',
  ],
  [
    'a time before an edit is restored from the timeline that has it',
    true,
    true,
    'edit 2 0, archive 3 0, roll back 2 1, archive 2 8',
  ],
  [
    'a time selects the writes that a clone seemed to discard',
    false,
    true,
    'clone create 1 6, write 2 5, archive 2 1, discard 2 1, create 0 0, write 0 3',
  ],
  [
    'one member from before an edit does not take latest',
    false,
    false,
    'edit 0 1, write 1 3, create 3 0, roll back one 3 6, archive 3 4',
  ],
  [
    'a snapshot from after an edit does not let the edit replace a point',
    true,
    true,
    'write 2 8, archive 0 5, edit 0 6, write 3 4, snapshot only 0 5, create 2 6',
  ],
  [
    'a purged member leaves the timeline that it has lost',
    false,
    true,
    'write 2 3, together 1 3, roll back 2 5, purge 1 8, archive 3 2, create 1 1',
  ],
  [
    'repeated purges do not revive an old timeline',
    true,
    false,
    'elect 1 3, archive 1 8, purge 0 8, archive 2 6, purge 3 3, together 3 2',
  ],
  [
    'logs are restorable after the expiry of a repository of snapshots',
    false,
    true,
    'snapshot only 3 7, expire 0 7, archive 0 5, write 0 5, archive 0 9',
  ],
  [
    'a discarded proposal that changes no znode is not a rollback',
    false,
    true,
    'discard 2 6, join 1 1, write 1 9, together 3 7, create 2 6',
  ],
  [
    'a snapshot from before a rollback is of the same ensemble',
    true,
    false,
    'write 1 5, snapshot only 2 2, roll back 2 3, snapshot only 1 6',
  ],
  [
    'a snapshot still restores its point after logs that fail their digests',
    false,
    true,
    'drift 2 7, copy 1 3, roll back 3 5, create 3 6, drift 1 2, snapshot only 1 8, create 1 7',
  ],
  [
    'a time before an undecided proposal is not in a gap',
    false,
    false,
    'archive 1 4, write 1 7, archive 0 5, archive 3 9, roll back 1 9, wipe 0 7, archive 3 3, write 3 9, elect 2 5',
  ],
  [
    'an expiry that frees nothing does not keep later backups from storing their snapshot',
    false,
    true,
    'snapshot only 0 6, expire 0 7, write 3 5, snapshot 0 9, create 3 8',
  ],
  [
    'logs continue the oldest kept snapshot although an AdminServer snapshot is newer',
    false,
    true,
    'elect 1 4, wait 2 7, create 3 5, write 0 5, snapshot only 3 7, expire 2 7, create 1 3, write 2 7, ' +
      'snapshot only 1 3, together 1 4',
  ],
])('%s', async (_, standalone, digests, steps) => {
  await expect(runHistory({ standalone, digests, steps: stepsOf(steps) })).resolves.toBeUndefined()
})

test.each([
  ['does not raise the majority', false, 'archive 2 2, write 0 7, together 0 7, roll back 3 0, killed 3 8'],
  ['shows what the leader of its epoch kept', true, 'clone create 3 3, write 2 0, discard 0 5, archive 3 1'],
])('the backup of an observer %s', async (_, digests, steps) => {
  await expect(
    runHistory({ standalone: false, digests, observer: true, steps: stepsOf(steps) }),
  ).resolves.toBeUndefined()
})

test('known limit: latest is refused if a member that missed a rollback is first backed up after it', async () => {
  const steps = stepsOf('write 0 0, snapshot 0 0, create 1 0, roll back 0 4, write 0 0, together 0 0')
  await expect(runHistory({ standalone: false, digests: true, steps })).rejects.toThrow(
    'not refused: latest is refused with refused.timeline',
  )
})

test('known limit: after a rollback, a member that has left takes latest from a snapshot without logs', async () => {
  const steps = 'write 0 0, together 0 0, roll back 0 0, discard 0 0, write 0 1, snapshot only 1 0, create 0 0'
  const run = (text: string) => runHistory({ standalone: false, digests: true, steps: stepsOf(text) })
  await expect(run(steps)).rejects.toThrow('latest: 0x200000001 does not contain 0x300000001')
  // The remedy in docs/backup.md is a backup of a serving member's data directory.
  await expect(run(`${steps}, create 1 0`)).resolves.toBeUndefined()
})
