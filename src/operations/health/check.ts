/*
 * Determines the overall health of an ensemble.
 *
 *   1. Wait for a random part of --splay.
 *   2. If there is a state file, lock it and read this job's previous run.
 *   3. Query all members in parallel, and once more if two claim to be the leader.
 *   4. Measure latency, unless the previous run is conclusive, and the progress of members with outstanding requests.
 *   5. Apply the rules and the maintenance window, and repeat recent events.
 *   6. Write the state, with what --changes has reported.
 *
 * Without a state file, nothing is written and only current faults count. A failure to read or write the state is
 * reported as a finding and never hides the verdict.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { InventoryBackup } from '../../config/inventory/inventory.ts'
import type { ClientPortKind } from '../../ensemble/client-ports/configured.ts'
import { type FoundTarget, findTarget, type LiveOptions, type Target } from '../../ensemble/inventory/target.ts'
import { type MemberHealth, memberHealth, type VoterSummary } from '../../ensemble/member-status.ts'
import { isCutOff, isSingleServerUnresponsive } from '../../ensemble/outage.ts'
import { isStandalone, memberKey, type QuorumView } from '../../ensemble/overview.ts'
import { diagnoseCommand } from '../../ensemble/remedies.ts'
import { otherJobs, stateOfJob, withAllEvents } from '../../ensemble/state/jobs.ts'
import { findSilence, type Silence } from '../../ensemble/state/silence.ts'
import type { Alert, Job, ReadState, StoredEvent } from '../../ensemble/state/state.ts'
import { ownerOf, readOwnState, stateFileFor, stateTarget } from '../../ensemble/state/state-owner.ts'
import { hasEmptyTree } from '../../ensemble/stop/files.ts'
import { isOutsider } from '../../ensemble/stop/outsiders.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { ZkopsError } from '../../support/errors.ts'
import { bySeverity, type Finding } from '../../support/finding.ts'
import type { Count, IsoTime } from '../../support/json-types.ts'
import { backupMetrics } from './backup.ts'
import { changesOf, type FaultChange } from './changes.ts'
import { checksOf, type RuleCheck } from './checks.ts'
import { eventsOf, lastingEvents } from './events.ts'
import { faultsOf, withAftermathAsNotes } from './faults.ts'
import { type HealthStatus, judge, statusOf } from './judge.ts'
import { chosenRules, type LimitFlags, limitsFrom } from './limits.ts'
import { type HealthMetric, metricsOf } from './metrics.ts'
import { nextState } from './next-state.ts'
import { backupAge } from './rules/backups.ts'
import { clientPort } from './rules/client-ports.ts'
import { execFailed } from './rules/visibility.ts'
import { takeSample } from './sample.ts'
import { ignoredState, missingDirectory, withStateLock, writeState } from './state-file.ts'
import type { HealthView } from './view.ts'

export interface CheckOptions extends LiveOptions, LimitFlags {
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
  /** Selects --changes, with this time between reminders. */
  readonly remindMs?: number | undefined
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
  /**
   * @description Empty for a member that serves no clients. Absent if the rule client-port is off.
   * @optional
   */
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
  readonly findings: readonly Finding[]
  /** @description Every rule that was selected. Its status is unknown if it lacked data and found no fault. */
  readonly checks: readonly RuleCheck[]
  /**
   * @description The step that would give the most rules their missing data. Absent if there is none.
   * @optional
   */
  readonly toCheckMore?: string | undefined
  /** @description The command that plans the recovery. Present if there is a warning or an error. */
  readonly next?: string
  readonly metrics: readonly HealthMetric[]
  readonly silence: Silence | null
  /** @description The state file that the next run compares with; null if there is none. */
  readonly state: string | null
  /**
   * @description With --changes: the open and the ended faults, or none if no message is due. Null if no state is kept.
   * @optional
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
  return withStateLock(file, waitMs, async () => check(run, await readState()))
}

/** Resolves the target, the rules and the state files, and waits for the splay. */
async function prepareRun(options: CheckOptions): Promise<Run> {
  const found = await findTarget(options)
  const { target } = found
  const repository = options.backup ?? target.backup
  if (repository === undefined && options.only.some((name) => name.endsWith('backup-age'))) {
    throw new ZkopsError('usage', 'the rule backup-age requires --repo, or backup.repo in zkops.yaml')
  }

  const limits = limitsFrom(target.thresholds, options)
  // Switching off both thresholds of client-port is the same as skipping the rule.
  const probesPorts = limits(clientPort).warn !== null || limits(clientPort).critical !== null
  const skip = probesPorts ? options.skip : [...options.skip, clientPort.code]
  const rules = chosenRules(options.only, skip)
    .filter((rule) => rule.perMember || options.server === undefined)
    .filter((rule) => rule !== backupAge || repository !== undefined)

  const ensembleFile = stateFileFor(target, options.state) ?? null
  const file = stateFileFor(target, options.state, options.server) ?? null
  await sleep(Math.random() * options.splayMs, undefined, { signal: options.signal })
  const local = options.local ?? (await localByDefault(target, options))
  const resolvedOptions = { ...options, skip, backup: repository, local }
  return { found, rules, limits, options: resolvedOptions, file, ensembleFile, job: jobOf(options) }
}

/** A probe of one member gets no host checks, because a full disk must not make its platform restart the server. */
async function localByDefault(target: Target, { server }: CheckOptions): Promise<true | undefined> {
  const hasOwnAccess = target.source.kind === 'host' || target.servers.some(({ exec }) => exec !== null)
  if (hasOwnAccess || server !== undefined || process.env.ZKOPS_NO_LOCAL) return undefined
  const { hasLocalMember } = await import('./local-member.ts')
  // False would also switch off the checks through exec.
  return hasLocalMember(target) ? true : undefined
}

/**
 * Several jobs can share a state file, each with its own previous run. A job is identified by its output and its flags,
 * which are written as in "local=true skip=latency skip=purge".
 */
function jobOf({ output = 'plain', only, skip, warn, critical, local, backup, remindMs }: CheckOptions): Job {
  const flags = Object.entries({ only, skip, warn, critical, local, repo: backup?.repo, remindMs })
  const settings = flags.flatMap(([name, value]) => [value ?? []].flat().map((entry) => `${name}=${entry}`))
  return { output, settings: settings.sort().join(' ') }
}

interface Run {
  readonly job: Job
  /** Explains why the default state file is not used. */
  readonly note?: Finding
  readonly found: FoundTarget
  readonly rules: ReturnType<typeof chosenRules>
  readonly limits: ReturnType<typeof limitsFrom>
  readonly options: CheckOptions
  /** The state file to write, if any. */
  readonly file: string | null
  /** The state file of the whole ensemble, next to which its maintenance window is stored. */
  readonly ensembleFile: string | null
}

async function check(run: Run, storedState: ReadState): Promise<HealthResult> {
  const { found, rules, limits, options, job } = run
  const { target } = found
  const { state } = storedState
  const before = previousState(run, storedState)
  // A state file in an unsupported format must not be overwritten.
  const file = storedState.unsupported ? null : run.file
  const { name, tookMs, view } = await takeSample({ found, rules, limits, options, before, stateless: file === null })

  const addresses = view.members.map(({ address }) => address)
  const windows = await findSilence(target, run.ensembleFile ?? undefined, addresses)
  const { judged, reported, events, alerts } = applyRules(run, view, windows)
  const { checks, gaps, toCheckMore, isUnanswered } = checksOf(view, rules, limits, reported)
  const lacksAnswer = isUnanswered(options.only)

  const now = view.at.getTime()
  const isVerdictUnknown = verdictOf(view, judged, lacksAnswer) === 'unknown'
  const faults = faultsOf(view, judged, gaps, isVerdictUnknown)
  const alertUpdate = options.remindMs === undefined ? undefined : changesOf(alerts, faults, now, options.remindMs)
  const newState = {
    ...nextState(view, stateTarget(target, options.server), judged),
    job,
    events,
    alerts: alertUpdate?.alerts,
  }
  const jobs = state === null ? [] : otherJobs(state, job, now)
  const writeFindings = file === null ? [] : await writeState(file, { ...newState, owner: ownerOf(target), jobs })
  const isSaved = file !== null && writeFindings.length === 0
  // Without saved alerts, the next run could not tell what has changed.
  const areAlertsLost = alertUpdate !== undefined && !isSaved
  const changes = areAlertsLost ? null : alertUpdate?.changes

  // These concern local files, not the ensemble.
  const localFindings = found.findings.map((finding) => ({ ...finding, severity: 'info' }) as const)
  const findings = [...reported, ...stateNotes(run, storedState, windows), ...writeFindings, ...localFindings]
  return {
    ensemble: name,
    status: verdictOf(view, findings, lacksAnswer),
    at: view.at.toISOString(),
    tookMs: Math.round(tookMs),
    ...quorumSummary(view),
    members: view.members.map((member) => checkedMember(member, view)),
    findings,
    checks,
    toCheckMore,
    ...(reported.some(({ severity }) => severity !== 'info') && { next: diagnoseCommand(target) }),
    metrics: [
      ...metricsOf(view, limits, view.expected.singleMember),
      ...backupMetrics(view.backup, view, limits(backupAge)),
    ],
    silence: windows.silence,
    state: file,
    changes,
  }
}

/** A read-only check sees the events of all jobs. Any other compares with the previous run of its own job. */
function previousState({ options, job }: Run, { state }: ReadState): HealthView['before'] {
  if (state === null) return null
  return options.readOnly ? withAllEvents(state) : stateOfJob(state, job, Date.now())
}

type MaintenanceWindows = Awaited<ReturnType<typeof findSilence>>

interface Judgement {
  /** What this run has found. */
  readonly judged: readonly Finding[]
  /** The same, together with the events that are repeated from earlier runs. */
  readonly reported: readonly Finding[]
  /** The events to store for later runs. */
  readonly events: readonly StoredEvent[]
  /** The alerts of the previous run. */
  readonly alerts: readonly Alert[]
}

function applyRules(
  { rules, limits, options }: Run,
  view: HealthView,
  { silence, expired }: MaintenanceWindows,
): Judgement {
  // A rule that --only selects must not pass in silence because exec failed.
  const impliedRules = chosenRules([], options.skip).filter((rule) => rule === execFailed && !rules.includes(rule))
  const alerts = options.readOnly ? [] : (view.before?.alerts ?? [])
  const judged = withAftermathAsNotes(judge(view, [...rules, ...impliedRules], limits, silence, expired), alerts)

  const { held, stored: events } = eventsOf(view, judged, { rules, holdMs: options.holdMs ?? 0, silence })
  const lastingFindings = options.readOnly ? lastingEvents(view, judged, rules) : []
  return { judged, reported: [...judged, ...held, ...lastingFindings].sort(bySeverity), events, alerts }
}

/** `lacksAnswer` means that the rules of --only were not checked. The verdict is then unknown, unless there is a fault. */
function verdictOf(view: HealthView, findings: readonly Finding[], lacksAnswer: boolean): HealthStatus {
  const ruleFindings = findings.filter(({ code }) => code !== execFailed.code)
  return lacksAnswer && statusOf(view, ruleFindings) === 'ok' ? 'unknown' : statusOf(view, findings)
}

/** Reports a state file or a maintenance window that could not be used. */
function stateNotes({ note }: Run, storedState: ReadState, windows: MaintenanceWindows): readonly Finding[] {
  const notes = note === undefined ? [] : [note]
  if (storedState.problem !== null) notes.push(ignoredState(storedState.problem, storedState.unsupported ?? false))
  if (windows.problem !== null) {
    const message = `a maintenance window was ignored: ${windows.problem}`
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
