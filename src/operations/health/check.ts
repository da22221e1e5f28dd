/*
 * Determines the overall health of an ensemble.
 *
 *   1. Wait for a random part of --splay.
 *   2. If there is a state file, lock it and read this job's previous run.
 *   3. Query all members in parallel, and once more if two claim to be the leader.
 *   4. Measure latency, unless the previous run is conclusive, and the progress of members with outstanding requests.
 *   5. Apply the rules, and repeat recent events. Read the planned work if it could explain a fault.
 *   6. Write the state, with what --changes has reported.
 *
 * Without a state file, nothing is written and only current faults count. A failure to read or write the state is
 * reported as a finding and never hides the verdict.
 */

import type { PlannedWork } from '../../change/ensemble/planned-work.ts'
import type { InventoryBackup } from '../../config/inventory/inventory.ts'
import type { ClientPortKind } from '../../ensemble/client-ports/configured.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { activeWindow, type MaintenanceWindow, plainWindow } from '../../ensemble/maintenance-window.ts'
import { type MemberHealth, memberHealth, type VoterSummary } from '../../ensemble/member-status.ts'
import { isCutOff, isSingleServerUnresponsive } from '../../ensemble/outage.ts'
import { isStandalone, memberKey } from '../../ensemble/overview.ts'
import { diagnoseCommand } from '../../ensemble/remedies.ts'
import { stateOfJob, withAllEvents } from '../../ensemble/state/jobs.ts'
import type { ReadState } from '../../ensemble/state/state.ts'
import { readOwnState } from '../../ensemble/state/state-owner.ts'
import { hasEmptyTree } from '../../ensemble/stop/files.ts'
import { isOutsider } from '../../ensemble/stop/outsiders.ts'
import type { QuorumView } from '../../ensemble/votes.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count, IsoTime } from '../../support/json-types.ts'
import { verdictOf } from './apply-rules.ts'
import { backupMetrics } from './backup.ts'
import type { FaultChange } from './changes.ts'
import type { RuleCheck } from './checks.ts'
import type { HealthStatus } from './judge.ts'
import type { LimitFlags } from './limits.ts'
import { type HealthMetric, metricsOf } from './metrics.ts'
import type { StartOptions } from './next-start.ts'
import { takeJudgedSample } from './planned-sample.ts'
import { prepareRun, type Run } from './prepare-run.ts'
import { recordRun } from './record-run.ts'
import { type RestartSummary, restartSummary } from './restart-summary.ts'
import { backupAge } from './rules/backups.ts'
import { nextStart } from './rules/preflight.ts'
import { ignoredState, missingDirectory, withStateLock } from './state-file.ts'
import { markUnrecorded } from './unrecorded.ts'
import type { HealthView } from './view.ts'

export interface CheckOptions extends LimitFlags {
  readonly live: FoundTarget
  readonly state: string | undefined
  /** Reads the state file without locking or writing it, and repeats the stored events whose effect lasts. */
  readonly readOnly?: boolean
  /** The check is part of a diagnosis, so its remedies do not ask for one. */
  readonly omitsDiagnose?: boolean
  /** Receives what was observed of each member, in the order of the result's `members`. */
  readonly onObserved?: (members: readonly ObservedMember[]) => void
  readonly only: readonly string[]
  readonly skip: readonly string[]
  /** Check only this member. */
  readonly server: number | undefined
  /** Host checks (disks, memory, clocks, zoo.cfg). True: also locally. False: none. Undefined: only via `exec`. */
  readonly local: boolean | undefined
  /** Overrides the backup repository in the inventory. */
  readonly backup?: InventoryBackup | undefined
  /** How long an event, such as a restart, is reported again by later runs. */
  readonly holdMs?: number
  /** The kind of output. Runs with different kinds are different jobs (default: plain). */
  readonly output?: string
  /** How much the check of the next start may cost (default: full). */
  readonly effort?: StartOptions['effort']
  /** Selects --changes, with this time between reminders. */
  readonly remindMs?: number | undefined
  /** Looks for the members that an inventory lacks. That costs a script on a host, so it waits for a sign of one. */
  readonly withAddedMembers?: () => Promise<FoundTarget>
  readonly splayMs: number
  readonly signal: AbortSignal
}

export interface ClientPortHealth {
  readonly kind: ClientPortKind
  readonly port: Count
  /** @description Whether clients can use the port, as seen from this machine. */
  readonly usable: 'yes' | 'no' | 'unknown'
  /** @description Null if the port is usable. */
  readonly reason: string | null
}

export interface CheckedMember extends MemberHealth {
  /** @description Empty for a member that serves no clients. Absent if the rule client-port is off. */
  readonly clientPorts?: readonly ClientPortHealth[] | undefined
  /** @description Present if the member serves outside the quorum, as a standalone server or beside another leader. */
  readonly outsider?: true | undefined
  /** @description Present if its znode count is that of a new server. */
  readonly emptyTree?: true | undefined
}

export interface HealthResult extends VoterSummary {
  /** @description The ensemble's name in the inventory, or the address that was queried. */
  readonly ensemble: string
  /** @description The worst finding; unknown if no member can be queried or the membership is unknown. */
  readonly status: HealthStatus
  readonly at: IsoTime
  readonly tookMs: Count
  /**
   * @description Whether the ensemble has a quorum. Null if the quorum field is null, if no member can be reached from
   * this host, or if only one server was specified and it does not respond.
   */
  readonly hasQuorum: boolean | null
  /** @description Null with --member, because the other members are not checked. */
  readonly quorum: QuorumView | null
  readonly members: readonly CheckedMember[]
  /** @description Whether the members would start again. Absent if the rule next-start is off. */
  readonly restart?: RestartSummary | undefined
  readonly findings: readonly Finding[]
  /** @description Every rule that was selected. Its status is unknown if it lacked data and found no fault. */
  readonly checks: readonly RuleCheck[]
  /** @description The step that would give the most rules their missing data. Absent if there is none. */
  readonly toCheckMore?: string | undefined
  /** @description The command that plans the recovery. Present if there is a warning or an error. */
  readonly next?: string
  readonly metrics: readonly HealthMetric[]
  /** @description The maintenance window or the roll in progress. They are read only if they could explain a fault. */
  readonly silence: MaintenanceWindow | null
  /** @description The state file that the next run compares with; null if there is none. */
  readonly state: string | null
  /**
   * @description With --changes: the open and the ended faults, or none if no message is due. Null if no state is kept.
   */
  readonly changes?: readonly FaultChange[] | null | undefined
}

/** In multiples of the timeout. Cron starts several jobs at once, and unlike a monitor it has no deadline. */
const LOCK_WAIT = { monitor: 2, cron: 12 }

const NO_STATE: ReadState = { state: null, problem: null }

export async function checkHealth(options: CheckOptions): Promise<HealthResult> {
  const run = await prepareRun(options)
  const { file } = run
  const { target } = run.found
  if (file === null) return check(run, NO_STATE)

  const readState = (): Promise<ReadState> => readOwnState(file, target, options.server)
  if (options.readOnly) return check({ ...run, file: null }, await readState())

  const note = options.state === undefined ? await missingDirectory(file) : undefined
  if (note !== undefined) return check({ ...run, file: null, note }, NO_STATE)

  // --changes is meant for cron.
  const reportsChanges = options.remindMs !== undefined
  const waitMs = (reportsChanges ? LOCK_WAIT.cron : LOCK_WAIT.monitor) * target.timeoutMs
  try {
    return await withStateLock(file, waitMs, async () => check(run, await readState()))
  } catch (error) {
    await markUnrecorded(run, 'health.not-checked')
    throw error
  }
}

async function check(run: Run, storedState: ReadState): Promise<HealthResult> {
  const { found, rules, limits } = run
  const { target } = found
  const before = previousState(run, storedState)
  // A state file in an unsupported format must not be overwritten.
  const file = storedState.unsupported ? null : run.file
  const { name, tookMs, view, judgement, planned, problem } = await takeJudgedSample({ ...run, file }, before)
  const { reportedFindings, checks, toCheckMore, lacksAnswer } = judgement
  const { writeFindings, changes } = await recordRun({ ...run, file }, view, judgement, storedState)

  // These concern local files, not the ensemble.
  const localFindings = found.findings.map((finding) => ({ ...finding, severity: 'info' }) as const)
  const ruleFindings = reportedFindings.map((finding) => withStatePath(finding, run.file))
  const findings = [...ruleFindings, ...stateNotes(run, storedState, problem), ...writeFindings, ...localFindings]
  return {
    ensemble: name,
    status: verdictOf(view, findings, lacksAnswer),
    at: view.at.toISOString(),
    tookMs: Math.round(tookMs),
    ...quorumSummary(view),
    members: view.members.map((member) => checkedMember(member, view)),
    restart: rules.includes(nextStart) ? restartSummary(view) : undefined,
    findings,
    checks,
    toCheckMore,
    ...(reportedFindings.some(({ severity }) => severity !== 'info') && { next: diagnoseCommand(target) }),
    metrics: [
      ...metricsOf(view, limits, view.expected.singleMember),
      ...backupMetrics(view.backup, view, limits(backupAge)),
    ],
    silence: windowInForce(planned, view),
    state: file,
    changes,
  }
}

function windowInForce({ windows, roll }: PlannedWork, { at }: HealthView): MaintenanceWindow | null {
  const window = activeWindow(windows, at) ?? activeWindow(roll === null ? [] : [roll], at)
  return window === undefined ? null : plainWindow(window)
}

/** A read-only check sees the events of all jobs. Any other compares with the previous run of its own job. */
function previousState({ options, job }: Run, { state }: ReadState): HealthView['before'] {
  if (state === null) return null
  return options.readOnly ? withAllEvents(state) : stateOfJob(state, job, Date.now())
}

/** The remedy of this finding is to delete the state file, whose default path the reader does not know. */
function withStatePath(finding: Finding, file: string | null): Finding {
  if (finding.code !== 'health.zxid-back' || file === null) return finding
  return { ...finding, message: `${finding.message}, according to the state file ${file}` }
}

/** Reports a state file or planned work that could not be used. */
function stateNotes({ note }: Run, storedState: ReadState, plannedProblem: string | null): readonly Finding[] {
  const notes = note === undefined ? [] : [note]
  if (storedState.problem !== null) notes.push(ignoredState(storedState.problem, storedState.unsupported ?? false))
  if (plannedProblem !== null) {
    const message = `planned work was ignored: ${plannedProblem}`
    notes.push({ code: 'health.silence-ignored', severity: 'info', message })
  }
  return notes
}

function quorumSummary(view: HealthView): VoterSummary & Pick<HealthResult, 'quorum' | 'hasQuorum'> {
  const { leader } = view
  const { singleMember } = view.expected
  const isQuorumUnknown = singleMember || isCutOff(view) || isSingleServerUnresponsive(view)
  return {
    leader: leader?.address.id ?? leader?.answer?.id ?? null,
    leaderUptimeMs: leader?.answer?.metrics.get('leader_uptime') ?? null,
    quorum: singleMember ? null : view.quorum,
    unseenVoters: singleMember ? 0 : view.unseenVoters,
    moreVoters: !singleMember && view.moreVoters,
    majorityAssumed: !singleMember && view.majorityAssumed === true,
    hasQuorum: isQuorumUnknown ? null : view.hasQuorum,
    standalone: isStandalone(view),
  }
}

function checkedMember(member: ObservedMember, view: HealthView): CheckedMember {
  return {
    ...memberHealth(member, view),
    ...(isOutsider(member, view.members) && { outsider: true }),
    ...(hasEmptyTree(member.answer) && { emptyTree: true }),
    clientPorts: view.clientPorts?.get(memberKey(member))?.map((probed) => ({
      kind: probed.kind,
      port: probed.port,
      usable: probed.answer,
      reason: probed.answer === 'yes' ? null : probed.why,
    })),
  }
}
