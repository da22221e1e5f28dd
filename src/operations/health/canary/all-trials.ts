/*
 * Runs the trials of all members side by side. Each member writes a znode under a common parent, and the next member
 * that has a session reads it. A failure to clean up, before or afterwards, does not fail the test.
 */

import { randomBytes } from 'node:crypto'
import { memberKey } from '../../../ensemble/overview.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { nullUnlessFatal } from '../../../support/errors.ts'
import { childPath } from '../../../support/znode-path.ts'
import { canaryName, type ParentCleanup, removeLeftOvers, removeParent } from './parent.ts'
import { openTrial, runTrial, type Trial, type TrialOptions, type TrialPlan, type TrialResult } from './trial.ts'

const RUN_ID_BYTES = 6
/** Trying more members would take too long. */
const MAX_CLEANUP_ATTEMPTS = 2

interface Outcome {
  readonly results: readonly TrialResult[]
  /** The number of znodes of dead runs that were deleted. */
  readonly removedCount: number
  readonly parentCleanup: ParentCleanup | 'unknown'
}

/**
 * Opens a trial, which is the test of one member, on each member and runs `work`. A trial's `held` is its session, or
 * null if none could be opened. Closes every session, even if opening another one threw.
 */
export async function withTrials<T>(
  members: readonly ObservedMember[],
  access: TrialOptions,
  work: (trials: readonly Trial[]) => Promise<T>,
): Promise<T> {
  const pendingTrials = members.map((member) => openTrial(member, access))
  try {
    return await work(await Promise.all(pendingTrials))
  } finally {
    const settledTrials = await Promise.allSettled(pendingTrials)
    await Promise.all(
      settledTrials.map((result) => (result.status === 'fulfilled' ? result.value.held?.close() : undefined)),
    )
  }
}

export async function runTrialsAndCleanUp(trials: readonly Trial[], plan: Omit<TrialPlan, 'path'>): Promise<Outcome> {
  const connectedTrials = trials.filter(({ held: openSession }) => openSession !== null)
  if (connectedTrials.length === 0) {
    return { results: trials.map(withoutRounds), removedCount: 0, parentCleanup: 'gone' }
  }
  const removedCount =
    (await removeLeftOvers(connectedTrials[0]!.held!.session, plan.parent).catch(nullUnlessFatal)) ?? 0
  const runId = randomBytes(RUN_ID_BYTES).toString('hex')
  const results = await Promise.all(
    trials.map((trial) => {
      if (trial.held === null) return withoutRounds(trial)
      const reader = connectedTrials[(connectedTrials.indexOf(trial) + 1) % connectedTrials.length]!
      const path = childPath(plan.parent.path, canaryName(runId, memberKey(trial.member)))
      return runTrial(trial, reader, { ...plan, path })
    }),
  )

  return { results, removedCount, parentCleanup: await cleanUpParent(results, plan.parent) }
}

/** Removes the parent, preferably through a member that passed its trial. Returns `unknown` if every attempt fails. */
async function cleanUpParent(trials: readonly Trial[], parent: TrialPlan['parent']): Promise<Outcome['parentCleanup']> {
  const successfulFirst = trials
    .filter(({ held: openSession }) => openSession !== null)
    .sort((a, b) => Number(a.failure !== null) - Number(b.failure !== null))
  for (const { held: openSession } of successfulFirst.slice(0, MAX_CLEANUP_ATTEMPTS)) {
    const cleanup = await removeParent(openSession!.session, parent).catch(nullUnlessFatal)
    if (cleanup !== null) return cleanup
  }
  return 'unknown'
}

const withoutRounds = (trial: Trial): TrialResult => ({ ...trial, reader: null, rounds: [] })
