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
import { type AssessOptions, assessEnsemble } from '../../ensemble/assess.ts'
import type { ClientPortKind } from '../../ensemble/client-ports/configured.ts'
import { type FoundTarget, findTarget, type LiveOptions, type Target } from '../../ensemble/inventory/target.ts'
import { type MemberHealth, memberHealth, type VoterSummary } from '../../ensemble/member-status.ts'
import { type ObservedTarget, observeFound } from '../../ensemble/observe-target.ts'
import { isCutOff, isSingleServerUnresponsive } from '../../ensemble/outage.ts'
import { isStandalone, memberKey, type QuorumView } from '../../ensemble/overview.ts'
import { diagnoseCommand } from '../../ensemble/remedies.ts'
import { otherJobs, stateOfJob, withAllEvents } from '../../ensemble/state/jobs.ts'
import { findSilence, type Silence } from '../../ensemble/state/silence.ts'
import type { Job, ReadState } from '../../ensemble/state/state.ts'
import { ownerOf, readOwnState, stateFileFor, stateTarget } from '../../ensemble/state/state-owner.ts'
import { hasEmptyTree } from '../../ensemble/stop/files.ts'
import { isOutsider } from '../../ensemble/stop/outsiders.ts'
import { writeHazard } from '../../ensemble/stop/write-guard.ts'
import { idOf, type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { ZkopsError } from '../../support/errors.ts'
import { bySeverity, type Finding } from '../../support/finding.ts'
import type { Count, IsoTime } from '../../support/json-types.ts'
import { backupMetrics } from './backup.ts'
import { changesOf, type FaultChange, faultsOf, withAftermathAsNotes } from './changes.ts'
import { checksOf, type RuleCheck } from './checks.ts'
import { collectDetails } from './details.ts'
import { eventsOf, type HealthStatus, judge, lastingEvents, nextState, statusOf } from './judge.ts'
import { applicableRules } from './keeper.ts'
import { chosenRules, type LimitFlags, limitsFrom } from './limits.ts'
import { measureLatency, measureProgress } from './measure.ts'
import { type HealthMetric, metricsOf } from './metrics.ts'
import { backupAge } from './rules/backups.ts'
import { clientPort, noSession } from './rules/reachability.ts'
import { execFailed } from './rules/visibility.ts'
import { ignoredState, missingDirectory, withStateLock, writeState } from './state-file.ts'
import { expectationsOf, healthView } from './view.ts'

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

export async function checkHealth(options: CheckOptions): Promise<HealthResult> {
  const found = await findTarget(options)
  const { target } = found
  const repository = options.backup ?? target.backup
  if (repository === undefined && options.only.some((name) => name.endsWith('backup-age'))) {
    throw new ZkopsError('usage', 'the rule backup-age requires --repo, or backup.repo in zkops.yaml')
  }
  const limits = limitsFrom(target.thresholds, options)
  const probesPorts = (limits(clientPort).warn ?? limits(clientPort).critical) !== null
  const skip = probesPorts ? options.skip : [...options.skip, clientPort.code]
  const rules = chosenRules(options.only, skip).filter(
    (rule) => (rule.perMember || options.server === undefined) && (rule !== backupAge || repository !== undefined),
  )
  const ensembleFile = stateFileFor(target, options.state) ?? null
  const file = stateFileFor(target, options.state, options.server) ?? null
  await sleep(Math.random() * options.splayMs, undefined, { signal: options.signal })
  const run = {
    found,
    rules,
    limits,
    options: { ...options, skip, backup: repository, local: options.local ?? (await localByDefault(target, options)) },
    file,
    ensembleFile,
    job: jobOf(options),
  }
  if (file === null) return check(run, { state: null, problem: null })
  if (options.readOnly) return check({ ...run, file: null }, await readOwnState(file, target, options.server))
  const note = options.state === undefined ? await missingDirectory(file) : undefined
  if (note !== undefined) return check({ ...run, file: null, note }, { state: null, problem: null })
  // Cron starts several jobs at once, and unlike a monitor it has no deadline.
  const waitMs = (options.remindMs === undefined ? 2 : 12) * target.timeoutMs
  return withStateLock(file, waitMs, async () => check(run, await readOwnState(file, target, options.server)))
}

/** A probe of one member stays out of it, because a full disk must not make its platform restart the server. */
async function localByDefault(target: Target, { server }: CheckOptions): Promise<true | undefined> {
  const hasOwnAccess = target.source.kind === 'host' || target.servers.some(({ exec }) => exec !== null)
  if (hasOwnAccess || server !== undefined || process.env.ZKOPS_NO_LOCAL) return undefined
  return (await import('./local-member.ts')).hasLocalMember(target) || undefined
}

function jobOf({ output = 'plain', only, skip, warn, critical, local, backup, remindMs }: CheckOptions): Job {
  const flags = Object.entries({ only, skip, warn, critical, local, repo: backup?.repo, remindMs })
  const settings = flags.flatMap(([name, value]) => [value ?? []].flat().map((one) => `${name}=${one}`))
  return { output, settings: settings.sort().join(' ') }
}

interface Run {
  readonly job: Job
  readonly note?: Finding
  readonly found: FoundTarget
  readonly rules: ReturnType<typeof chosenRules>
  readonly limits: ReturnType<typeof limitsFrom>
  readonly options: CheckOptions
  readonly file: string | null
  /** The state file of the whole ensemble, next to which its maintenance window is stored. */
  readonly ensembleFile: string | null
}

/** The rules whose measurements may open a session. */
const OPENS_SESSION = /^health\.(?:update-latency|no-session|znodes-differ|digest-mismatches)$/

async function check(run: Run, { state, problem, unsupported = false }: ReadState): Promise<HealthResult> {
  const { found, rules, limits, options, ensembleFile, job } = run
  const { local, remindMs, signal } = options
  const before = state && (options.readOnly ? withAllEvents(state) : stateOfJob(state, job, Date.now()))
  const file = unsupported ? null : run.file
  const { target } = found
  const {
    overview: initialOverview,
    tookMs,
    name,
    writeHazard: hazard,
  } = await observeConfirmed(found, {
    ...options,
    knownMembers: before?.places,
    keeper: true,
    readsFiles: local !== false,
    triesPlainPort: rules.includes(clientPort),
    writeHazard:
      local === false ? undefined : (all) => writeHazard(all, target, { includeLocal: local === true, signal }),
  })
  const applied = applicableRules(rules, initialOverview).filter(
    ({ code }) => hazard === undefined || !OPENS_SESSION.test(code),
  )
  const unskipped = chosenRules([], options.skip)
  const sparesClientPorts = !unskipped.includes(clientPort)
  const { overview, details } = await collectDetails(initialOverview, target, {
    ...options,
    rules: applied,
    sparesClientPorts,
  })
  options.onObserved?.(overview.members)
  const singleMember = options.server !== undefined
  const sampled = healthView(
    overview,
    { ...expectationsOf(target, options), singleMember, stateless: file === null },
    before,
    details,
  )
  const [measured, progress] = await Promise.all([
    measureLatency(sampled, applied, limits, { ...options, target }),
    applied.includes(noSession) && (overview.hasQuorum || singleMember)
      ? measureProgress(overview, target, options.signal)
      : undefined,
  ])
  const view = { ...sampled, measured, progress }
  const discovered = initialOverview.members.map(({ address }) => address)
  const { silence, expired, problem: silenceProblem } = await findSilence(target, ensembleFile ?? undefined, discovered)
  // A rule that --only selects must not pass in silence because exec failed.
  const implied = unskipped.filter((rule) => rule === execFailed && !rules.includes(rule))
  const alerts = options.readOnly ? [] : (before?.alerts ?? [])
  const judged = withAftermathAsNotes(judge(view, [...rules, ...implied], limits, silence, expired), alerts)
  const { held, stored: events } = eventsOf(view, judged, { rules, holdMs: options.holdMs ?? 0, silence })
  const reported = [...judged, ...held, ...(options.readOnly ? lastingEvents(view, judged, rules) : [])].sort(
    bySeverity,
  )
  const { checks, gaps, toCheckMore, isUnanswered } = checksOf(view, rules, limits, reported)
  const notes = run.note === undefined ? [] : [run.note]
  if (problem !== null) notes.push(ignoredState(problem, unsupported))
  if (silenceProblem !== null) {
    const message = `a maintenance window was ignored: ${silenceProblem}`
    notes.push({ code: 'health.silence-ignored', severity: 'info', message })
  }
  const verdictOf = (all: readonly Finding[]): HealthStatus => {
    const ofRules = all.filter(({ code }) => code !== execFailed.code)
    return isUnanswered(options.only) && statusOf(view, ofRules) === 'ok' ? 'unknown' : statusOf(view, all)
  }
  const now = view.at.getTime()
  const faults = faultsOf(view, judged, gaps, verdictOf(judged) === 'unknown')
  const told = remindMs === undefined ? undefined : changesOf(alerts, faults, now, remindMs)
  const next = { ...nextState(view, stateTarget(target, options.server), judged), job, events, alerts: told?.alerts }
  const jobs = state === null ? [] : otherJobs(state, job, now)
  const writeFindings = file === null ? [] : await writeState(file, { ...next, owner: ownerOf(target), jobs })
  // These concern local files, not the ensemble.
  const localFindings = found.findings.map((finding) => ({ ...finding, severity: 'info' }) as const)
  const findings = [...reported, ...notes, ...writeFindings, ...localFindings]
  return {
    ensemble: name,
    status: verdictOf(findings),
    at: overview.at.toISOString(),
    tookMs: Math.round(tookMs),
    leader: overview.leader?.address.id ?? overview.leader?.answer?.id ?? null,
    leaderUptimeMs: overview.leader?.answer?.metrics.get('leader_uptime') ?? null,
    quorum: singleMember ? null : overview.quorum,
    unseenVoters: singleMember ? 0 : overview.unseenVoters,
    moreVoters: !singleMember && overview.moreVoters,
    majorityAssumed: !singleMember && overview.majorityAssumed === true,
    hasQuorum: singleMember || isCutOff(overview) || isSingleServerUnresponsive(overview) ? null : overview.hasQuorum,
    standalone: isStandalone(overview),
    members: overview.members.map((member) => ({
      ...memberHealth(member, overview),
      ...(isOutsider(member, overview.members) && { outsider: true }),
      ...(hasEmptyTree(member.answer) && { emptyTree: true }),
      clientPorts: details.clientPorts?.get(memberKey(member))?.map((one) => ({
        kind: one.kind,
        port: one.port,
        usable: one.answer,
        reason: one.answer === 'yes' ? null : one.why,
      })),
    })),
    findings,
    checks,
    toCheckMore,
    ...(reported.some(({ severity }) => severity !== 'info') && { next: diagnoseCommand(target) }),
    metrics: [
      ...metricsOf(overview, limits, singleMember),
      ...backupMetrics(details.backup, overview, limits(backupAge)),
    ],
    silence,
    state: file,
    changes: told && (file === null || writeFindings.length > 0 ? null : told.changes),
  }
}

const RACE_MS = 1000

/** A replaced leader may briefly still claim its role, so two leaders count only if a second sample confirms them. */
async function observeConfirmed(found: FoundTarget, options: AssessOptions): Promise<ObservedTarget> {
  const { server, signal } = options
  const first = await assessEnsemble(found, options)
  if (server !== undefined) {
    const single = restrictToServer(first, server)
    if (!single.overview.members.some(({ answer }) => answer?.state === 'looking' && answer.via === '4lw')) {
      return single
    }
    // With leaderServes=no, the leader replies like a server in an election. Only the other members show the difference.
    const all = await observeFound(found, { ...options, server: undefined })
    const { leader } = all.overview
    return leader?.answer?.refusesClients && idOf(leader) === server ? restrictToServer(all, server) : single
  }
  if (first.overview.members.filter((member) => stateOf(member) === 'leading').length < 2) return first
  await sleep(RACE_MS, undefined, { signal })
  return assessEnsemble(found, options)
}

/** A member that does not report its id may be the requested one. Throws `usage` if there is no such member. */
function restrictToServer(observed: ObservedTarget, server: number): ObservedTarget {
  const { members: all, membership } = observed.overview
  const named = all.filter((member) => idOf(member) === server)
  const members = named.length > 0 || membership !== null ? named : all.filter((member) => idOf(member) === null)
  if (members.length === 0) throw new ZkopsError('usage', `${observed.name} has no server ${server}`)
  return { ...observed, overview: { ...observed.overview, members } }
}
