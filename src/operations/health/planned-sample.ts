/*
 * Takes a sample, and judges it in the light of planned work.
 *
 * Planned work is read from the ensemble. That needs a session, which is a transaction, so it is done only if a fault
 * could be excused. A sample that may have caught the election of planned work is taken again.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { PlannedWork } from '../../change/ensemble/planned-work.ts'
import { activeWindow } from '../../ensemble/maintenance-window.ts'
import { windowFilesOf } from '../../ensemble/state/window-files.ts'
import { applyRules, type Judgement } from './apply-rules.ts'
import type { CheckOptions } from './check.ts'
import { currentRestarts } from './excuses.ts'
import type { Run } from './prepare-run.ts'
import { type Sample, takeSample } from './sample.ts'
import type { HealthView } from './view.ts'

export interface JudgedSample extends Sample {
  readonly judgement: Judgement
  readonly planned: PlannedWork
  /** Why some planned work could not be read. */
  readonly problem: string | null
}

/** The time that the other members get to join a new leader. */
const REJOIN_MS = 1000

export async function takeJudgedSample(run: Run, before: HealthView['before']): Promise<JudgedSample> {
  const { isProvisional, ...sample } = await sampleOnce(run, before)
  if (!isProvisional) return sample
  await sleep(REJOIN_MS, undefined, { signal: run.options.signal })
  return sampleOnce(run, before)
}

async function sampleOnce(run: Run, before: HealthView['before']): Promise<JudgedSample & { isProvisional: boolean }> {
  const { found, options } = run
  const sample = await takeSample(run, before)
  const { view } = sample
  const addresses = view.members.map(({ address }) => address)
  const files = windowFilesOf(found.target, run.ensembleFile ?? undefined, addresses)
  const fileProblem = files.find(({ problem }) => problem !== undefined)?.problem ?? null
  const local: PlannedWork = { windows: files.flatMap(({ window }) => window ?? []), restarts: [], roll: null }
  const unexcused = { ...sample, judgement: applyRules(run, view, local), planned: local, isProvisional: false }
  if (wantsRealState(options) || !isExcusable(run, view, unexcused.judgement)) {
    return { ...unexcused, problem: fileProblem }
  }

  const { readFromEnsemble } = await import('./read-planned.ts')
  const { work, problem = fileProblem } = await readFromEnsemble(view, found.target, options)
  if (work === undefined) return { ...unexcused, problem }
  const planned = { ...work, windows: [...local.windows, ...work.windows] }
  const judgement = applyRules(run, view, planned)
  const isProvisional = hasFault(judgement) && mayHaveCaughtElection(view, planned)
  return { ...sample, judgement, planned, problem, isProvisional }
}

/**
 * A diagnosis is about the faults, planned or not. So is the probe of one member, because its platform stops the next
 * member as soon as the probe passes.
 */
function wantsRealState({ omitsDiagnose, server, state, output = 'plain' }: CheckOptions): boolean {
  const isProbe = server !== undefined && state === undefined && /^(plain|quiet)/.test(output)
  return isProbe || omitsDiagnose === true
}

const faultCount = ({ reportedFindings, lacksAnswer }: Judgement): number =>
  reportedFindings.filter(({ severity }) => severity !== 'info').length + Number(lacksAnswer)

const hasFault = (judgement: Judgement): boolean => faultCount(judgement) > 0

const lacksLeader = ({ isEnsemble, hasQuorum, leader, expected }: HealthView): boolean =>
  isEnsemble && !expected.singleMember && (!hasQuorum || leader === null)

/** A window excuses all that a roll does, so it shows whether reading the planned work could change the verdict. */
function isExcusable(run: Run, view: HealthView, judgement: Judgement): boolean {
  if (!hasFault(judgement)) return false
  if (lacksLeader(view)) return true
  const until = new Date(view.at.getTime() + 1).toISOString()
  const windows = [{ from: view.at.toISOString(), until, why: '', by: '' }]
  return faultCount(applyRules(run, view, { windows, restarts: [], roll: null })) < faultCount(judgement)
}

/** The session that read the planned work has shown that there is a quorum now. */
function mayHaveCaughtElection(view: HealthView, { windows, restarts }: PlannedWork): boolean {
  if (currentRestarts(restarts, view).some(({ election }) => election !== undefined)) return true
  return lacksLeader(view) && activeWindow(windows, view.at) !== undefined
}
