/* Compares the doctor's result with the server that runs on the files. All other remedies assume a stopped server. */
import { isSamePath } from '../../../datadir/resolve/stores.ts'
import { failsOnDamage } from '../../../datadir/startup/damage.ts'
import type { Loss } from '../../../datadir/startup/loss.ts'
import { judgeMember } from '../../../ensemble/preflight/judge.ts'
import { servedZxid } from '../../../ensemble/stop/files.ts'
import { type Loaded, lossesAtLastStart } from '../../../ensemble/stop/simulation.ts'
import { judgeStop, SAVE_TREE, type StopEvidence, stopWarning } from '../../../ensemble/stop/verdict.ts'
import { isKind, ZkopsError } from '../../../support/errors.ts'
import { saveFinding } from '../save-tree/findings.ts'
import { earlierLossFinding } from './checks/lost-ranges.ts'
import type { DoctorResult } from './doctor.ts'
import type { Examination } from './examine.ts'
import { NOTHING } from './remedies/remedy.ts'

/** A server that was queried before its files were read. */
export interface RunningServer {
  readonly evidence: StopEvidence
  /** The arguments that select it for `data repair`, each after a space. */
  readonly flags: string
  /** What findings call it (default: the server). */
  readonly name?: string
}

/** What a restart would load from the files. Undefined if the simulated start does not show that. */
export function loadedBy({ context: { start, losses }, serverPaths }: Examination): Loaded | undefined {
  const { refusal, lastZxid, replayed } = start
  if (serverPaths.layout.unknowns.length > 0) return undefined
  if (refusal !== null) return failsOnDamage(start) ? { damage: refusal.code } : undefined
  const newestLog = replayed?.logs.at(-1)
  const endsInRecord = newestLog?.tail === 'torn' && newestLog.end.kind === 'records'
  return {
    lastZxid: lastZxid!,
    losses,
    tornLog: endsInRecord ? newestLog.log.file : undefined,
    digestsDiffer: replayed?.digests.firstMismatch != null,
  }
}

/** A simulation for another release, other limits or other logs says nothing about the running server. */
function simulatesRunningServer(
  { settings, serverPaths: { layout }, result }: Examination,
  { answer, survey }: StopEvidence,
): boolean {
  const { release } = settings
  const isOtherRelease = result.evidence.releases.status === 'given' && !answer?.version?.startsWith(`${release.line}.`)
  const hasOtherLimit =
    result.prediction.outcome === 'refuses' && survey?.flags.some((flag) => flag.includes('jute.maxbuffer'))
  const serverLogDir = (layout.root ?? '') + survey?.dataLogDir?.path
  return !isOtherRelease && !hasOtherLimit && isSamePath(serverLogDir, layout.dataLogDir.value)
}

/**
 * Adjusts the result for a running server. The remedies are dropped if the server uses another directory. If stopping
 * the server is unsafe, they are replaced by saving its tree.
 */
export function withRunningServer(
  diagnosis: DoctorResult,
  examination: Examination,
  running: RunningServer,
): DoctorResult {
  const { evidence, flags, name = 'the server' } = running
  const loaded = simulatesRunningServer(examination, evidence) ? loadedBy(examination) : undefined
  const stopVerdict = judgeStop({ ...evidence, loaded })
  const result = withPastLosses(diagnosis, { ...evidence, loaded }, name)

  const directoryProblem = changedDirectoryProblem(evidence)
  if (directoryProblem !== undefined) {
    const findings = [saveFinding('data.directory-changed', 'error', directoryProblem), ...result.findings]
    // The remedies would repair a directory that the server does not use.
    return { ...result, findings, remedies: [], followUps: [] }
  }

  // The verdict answers whether the server can be stopped safely.
  if (stopVerdict.answer === 'yes') return result
  if (stopVerdict.answer === 'unknown') {
    if (evidence.survey?.process === undefined) return result
    const message = `not checked whether the running server has more than its files: ${stopVerdict.why}`
    return { ...result, findings: [...result.findings, saveFinding('data.not-compared', 'info', message)] }
  }

  return withSaveTreeRemedy(result, stopWarning(name, stopVerdict, flags))
}

/** What the running server has dropped already is reported as a past loss, and not as one of the next start. */
function withPastLosses(result: DoctorResult, { loaded, survey, answer }: StopEvidence, name: string): DoctorResult {
  const zxid = servedZxid(answer)
  if (loaded === undefined || 'damage' in loaded || survey === undefined || zxid === undefined) return result
  const pastLosses = lossesAtLastStart(loaded, survey, zxid)
  if (pastLosses.length === 0) return result
  const isPast = ({ file, firstZxid }: Loss): boolean =>
    pastLosses.some((past) => past.file === file && past.firstZxid === firstZxid)
  return {
    ...result,
    loss: result.loss.filter((loss) => !isPast(loss)),
    findings: [earlierLossFinding(pastLosses, name), ...result.findings],
  }
}

/** Describes a responding server that runs on another data directory than its next start would use. */
function changedDirectoryProblem(evidence: StopEvidence): string | undefined {
  const checks = judgeMember({ ...evidence, expected: null, storesMembership: false })
  const check = checks.find(({ question }) => question === 'data-directory')
  if (check?.answer !== 'no' || check.fault !== 'moved-data') return undefined
  // If the change also makes stopping unsafe, the stop verdict reports it.
  if (check.stop) return undefined
  const isResponding = evidence.answer !== null
  return isResponding ? check.problem : undefined
}

/** Replaces all remedies, because they require stopping the server. */
function withSaveTreeRemedy(
  result: DoctorResult,
  { problem, remedy, command }: ReturnType<typeof stopWarning>,
): DoctorResult {
  const finding = saveFinding(SAVE_TREE, 'error', problem, { remedy, evidence: { safeToStop: false } })
  const why = 'makes the running server write a snapshot, and verifies it'
  return {
    ...result,
    findings: [
      finding,
      ...result.findings.map((other) => (other.remedy ? { ...other, remedy: SAVE_FIRST_REMEDY } : other)),
    ],
    remedies: [{ rank: 1, code: SAVE_TREE, command, loses: NOTHING, why, prerequisite: false }],
    followUps: [],
  }
}

const SAVE_FIRST_REMEDY = 'Save the tree first, and then run data doctor again.'

/** Adds the warning not to stop the server to an input error, such as that for a directory deleted while in use. */
export function withStopWarning(error: unknown, { evidence, flags }: RunningServer): unknown {
  const stopVerdict = judgeStop(evidence)
  if (stopVerdict.answer !== 'no' || !isKind(error, 'input')) return error
  const { problem, remedy } = stopWarning('the server', stopVerdict, flags)
  return new ZkopsError(error.code, `${problem}; ${error.message}`, { hint: remedy })
}
