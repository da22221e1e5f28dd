/* The faults of a member that only a person can remove, before it is repaired or started. Pure. */

import { forbidsStop } from '../../../support/finding.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import type { Draft } from '../draft.ts'
import { isBareEnd, isSymptom, isUnloadedStore } from '../finding-roles.ts'
import { commandOn, type Evidence, hasHostAccess, isPod, type MemberFacts } from './evidence.ts'
import { reasonOf, remedyStep, resolving, type Step } from './steps.ts'

const FILE_FAULT = /^(?:data|log|epoch)\./
const START_FAULT = /^config\.|^(?:data\.config|diagnose\.start-failed|health\.next-start)$/

const OBSTACLES = new Set([
  'data.config',
  'data.directory-changed',
  'data.disk-full',
  'data.heap',
  'data.missing',
  'data.not-writable',
  'data.other-id',
  'data.owner-mismatch',
  'data.read-only',
  'data.unlistable',
  'data.unreadable',
  'diagnose.bind-failed',
  'diagnose.client-port',
  'diagnose.duplicate-id',
  'diagnose.host-dark',
  'diagnose.loopback-bind',
  'diagnose.open-files',
  'diagnose.out-of-memory',
  'diagnose.port-in-use',
  'diagnose.start-failed',
  'diagnose.thread-limit',
  'health.client-port',
  'health.next-start',
])
const ACCESS = new Set(['data.missing', 'data.not-writable', 'data.unreadable'])
/** The log, the host, lint and the health check have their own names for one fault. */
const SAME_FAULT: readonly FaultNames[] = [
  ['data.disk-full', 'health.disk-usage'],
  ['data.not-writable', 'data.read-only'],
  ['data.directory-changed', 'moved-data'],
  ['data.config', 'config.rejected', 'config.myid'],
  ['jvm-options', 'config.jvm-flag-invalid'],
]

/** Each name is the code, the variant or the `evidence.fault` of a finding. */
type FaultNames = readonly string[]

function isObstacleCode(code: string): boolean {
  if (code.startsWith('config.')) return code !== 'config.server-lists-differ'
  return OBSTACLES.has(code)
}

/** The variant `own-name` is a server that cannot resolve its own host name, and so cannot listen. */
export function isObstacle(fault: Draft): boolean {
  return isObstacleCode(fault.code) || fault.variant === 'own-name' || isUnloadedStore(fault)
}

const isMovedData = (fault: Draft): boolean => fault.evidence?.fault === 'moved-data' && !forbidsStop(fault)

/** Whether the files need a repair. `data-rejected` also covers unreadable and moved files, which need none. */
export function isDamage({ code, evidence, severity }: Draft, { access, faults }: MemberFacts): boolean {
  if (evidence?.fault === 'data-rejected') return !access?.length && !faults.some(isMovedData)
  // No repair of the files returns what an earlier start has lost.
  if (code === 'data.earlier-loss') return false
  return severity === 'error' && FILE_FAULT.test(code) && !isObstacleCode(code)
}

export const damageOf = (member: MemberFacts): Draft | undefined =>
  member.faults.find((fault) => isDamage(fault, member))

export const failsOnSettings = ({ code }: Pick<Step, 'code'>): boolean =>
  code !== undefined && START_FAULT.test(code) && isObstacleCode(code)

const isPendingEdit = ({ code }: Draft): boolean => code === 'health.file-differs' || code === 'health.restart-pending'

const HOLD_BACK =
  'Do not restart it yet: its files may have the fault that keeps a server from starting. Correct that on every member first.'

/** The remedy of a pending edit is to apply it. Members are usually edited alike, so that waits while any fails to start. */
export function withEditsHeldBack(
  findings: readonly Draft[],
  isPresent: (finding: Draft) => boolean,
): readonly Draft[] {
  if (!findings.filter(isPresent).some(failsOnSettings)) return findings
  const isAppliedByRestart = (finding: Draft): boolean =>
    isPendingEdit(finding) || finding.code === 'health.stale-store'
  return findings.map((finding) => (isAppliedByRestart(finding) ? { ...finding, remedy: HOLD_BACK } : finding))
}

/** The findings about a server list that is wrong, or that the running process has not loaded. */
export const serverListFaults = ({ faults }: MemberFacts): readonly Draft[] =>
  faults.filter((fault) => fault.evidence?.fault === 'membership' || isPendingEdit(fault))

export function obstaclesOf(member: MemberFacts, evidence: Evidence): readonly Step[] {
  const { name, faults, listsNoPeer, outsider } = member
  // If the configuration was not read, serving outside the quorum suggests a wrong list.
  const hasWrongServerList = listsNoPeer ?? outsider
  if (hasWrongServerList) {
    const manual = 'Copy the server.N entries of the other members into its configuration, but do not restart it.'
    const resolves = serverListFaults(member)
    const nextStartFaults = faults.filter((fault) => fault.code === 'health.next-start' && !resolves.includes(fault))
    const corrections = nextStartFaults.filter((fault) => needsPerson(fault, member, evidence)).map(remedyStep)
    return [{ why: `${name} does not have the server list of the ensemble`, manual, resolves }, ...corrections]
  }
  // The step that corrects the files also ends their pending edits.
  const edits = faults.filter(isPendingEdit)
  // Once the list of a member outside the quorum is corrected, it is the process that is wrong, not the file.
  const correctedFaults = outsider ? serverListFaults(member) : []
  const obstacles = faults.filter(
    (fault) => !correctedFaults.includes(fault) && needsPerson(fault, member, evidence) && !isGone(fault, member),
  )
  return [...groupDefinedBy(obstacles, (fault) => faultKey(fault, obstacles)).values()].flatMap((group) => {
    const clearestFault = group.find(({ source }) => source === 'host' || source === 'lint') ?? group[0]!
    const removal = remedyStep(asOwnFault(clearestFault, member))
    return [...purgeSteps(clearestFault, member, evidence), resolving(removal, [...group, ...edits])]
  })
}

/** The message of a shared fault names all its members, but a step is for one. */
function asOwnFault(fault: Draft, { id, name }: MemberFacts): Draft {
  if (fault.sharedBy === undefined) return fault
  return { ...fault, member: String(id), message: `on ${name}: ${fault.message}` }
}

/** A consequence is left to the step for its cause. */
function needsPerson(fault: Draft, member: MemberFacts, evidence: Evidence): boolean {
  const { code, source, severity, variant, consequenceOf } = fault
  const { condition, faults } = member
  if (code === 'diagnose.not-running') {
    return staysDown(fault, member, evidence)
  }
  if (consequenceOf !== undefined || forbidsStop(fault) || isDamage(fault, member)) return false
  if (code === 'health.disk-usage') return faults.some((other) => other.code === 'data.disk-full')
  if (isObstacle(fault) && !isBareEnd(fault)) return true

  // Whatever has ended the last process would end the next one, except for a signal and for what a resync removes.
  const hasEndedProcess = condition === 'down' && source === 'log' && severity === 'error' && !isSymptom(fault)
  // An exit without a reason has no remedy, and the repair shows the log of a start that fails.
  const hasRemedy = variant !== 'killed' && !(isBareEnd(fault) && hasHostAccess(evidence))
  return hasEndedProcess && hasRemedy && code !== 'diagnose.leader-epoch-behind'
}

/** Whether a start alone would not bring back a server that is not running. */
function staysDown({ consequenceOf }: Draft, member: MemberFacts, evidence: Evidence): boolean {
  const { id, condition, platform } = member
  // A pod is started again by itself, so something keeps it down. One that runs without its server may be on hold.
  const isFailingPod = isPod(id, evidence) && platform?.state !== 'running' && platform?.state !== 'held'
  // OOMKilled is the platform's own term.
  const wouldRecur = isFailingPod || platform?.reason.includes('OOMKilled') === true
  if (condition === 'suspended' || cannotBeStarted(member, evidence)) return true
  return wouldRecur && !consequenceOf
}

/** No repair can start a container that does not exist, or a pod without a log, which may not have been scheduled. */
export function cannotBeStarted({ id, platform, container }: MemberFacts, evidence: Evidence): boolean {
  if (!isPod(id, evidence)) return platform?.isMissing === true
  return platform?.state === 'down' && container === undefined
}

/** A log shows a failed start until the next one, but the host shows whether these obstacles are still there. */
function isGone({ code, source, variant }: Draft, { condition, listsNoPeer, hasData, access }: MemberFacts): boolean {
  if (source !== 'log' || condition !== 'down') return false
  // If the configuration was read and is still wrong, lint has a finding of its own. It does not see the class path.
  const wasConfigLinted = listsNoPeer !== undefined
  if (code === 'data.config') return wasConfigLinted && variant !== 'class-path'
  return ACCESS.has(code) && hasData === true && access?.length === 0
}

/**
 * A key that is identical for all findings about one fault, so that they share a step. It is the row of SAME_FAULT if
 * there is one, and otherwise the finding that represents the fault.
 */
function faultKey(fault: Draft, obstacles: readonly Draft[]): Draft | FaultNames | undefined {
  const { code, source, variant = '', evidence } = fault
  const directoryFault = obstacles.find((other) => other.code.startsWith('data.') && other.code !== 'data.config')
  if (evidence?.fault === 'data-rejected' && obstacles.some(isMovedData)) return obstacles.find(isMovedData)
  // The health check sees only that the next start would fail. A finding about the directory has the reason.
  const isAboutDirectory = evidence?.fault === 'disk' || evidence?.fault === 'data-rejected'
  if (source === 'health' && isAboutDirectory && directoryFault !== undefined) {
    return faultKey(directoryFault, obstacles)
  }
  const ownReport = fault.sharedBy && obstacles.find((other) => other.code === code && !other.sharedBy)
  if (ownReport !== undefined) return faultKey(ownReport, obstacles)
  const names = [code, variant, String(evidence?.fault)]
  return SAME_FAULT.find((synonyms) => names.some((name) => synonyms.includes(name))) ?? fault
}

/** A pod that keeps exiting has no shell in which to free space. One that runs gets a purge only if it has old logs. */
export function purgeSteps(
  fault: Draft,
  { id, condition, logCount }: MemberFacts,
  evidence: Evidence,
): readonly Step[] {
  const isFullClaim = fault.code === 'data.disk-full' && isPod(id, evidence)
  const mayHelp = condition === 'down' || logCount === undefined || logCount > 1
  const command = isFullClaim && mayHelp ? commandOn(id, 'data purge', evidence, ' --keep 3') : undefined
  return command === undefined ? [] : [{ why: reasonOf(fault), command }]
}
