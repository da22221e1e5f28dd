/*
 * Turns a command line into a change that can be shown, confirmed and applied:
 *
 * 1. The ensemble is observed, and then the joiners.
 * 2. The change is planned (plan.ts) and checked (ensemble-checks.ts, host-checks.ts, joiner-checks.ts).
 * 3. One refusal is reported, in this order of priority: a wrong joiner, the plan itself, any other check.
 */

import { unfinishedJournals } from '../../change/ensemble/find.ts'
import { findTargetToChange } from '../../change/ensemble/maintenance.ts'
import { unfinishedRefusal } from '../../change/ensemble/unfinished.ts'
import { ensembleName } from '../../ensemble/identity.ts'
import type { LiveOptions } from '../../ensemble/inventory/target.ts'
import { enableCommand } from '../../ensemble/member-command.ts'
import type { LiveContext } from '../../ensemble/session.ts'
import { idOf, isReplaced, type ObservedMember } from '../../net/observe/model.ts'
import { type Change, emptyPlan, type Refusal, refusal, refusedChange } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { NOTHING_TO_UNDO, precheckMessage } from '../../support/plan-phrases.ts'
import type { InstallOptions } from '../install/hosts.ts'
import { applyReconfig, type ReconfigWork } from './apply.ts'
import { checkAuthorization } from './authorised.ts'
import { type PreCheck, warningOf } from './check-result.ts'
import { applyStrict, prechecks } from './ensemble-checks.ts'
import { preflightChecks } from './host-checks.ts'
import type { InstallRecord, Joining } from './install.ts'
import { joinerChecks, movedChecks } from './joiner-checks.ts'
import { observeJoiners } from './locate.ts'
import {
  type CommittedConfig,
  currentStateOf,
  type EnsembleObservation,
  type JoinerObservation,
  observeReconfig,
} from './observe.ts'
import { pathChecks } from './paths.ts'
import { planReconfig, type ReconfigBase, type ReconfigPlan } from './plan.ts'
import type { Acceptable } from './refusals.ts'
import { type Request, resolveRequest, unknownAddressError, unlistedId } from './requested.ts'
import { savePlan } from './save-plan.ts'
import { sessionsFor } from './sessions.ts'
import { planOf } from './steps.ts'
import { stopsOf, withSuccessors } from './stop-removed.ts'
import { type DesiredChange, joinerLines, movedEntries, pathsOf } from './wanted.ts'

export interface ReconfigOptions {
  readonly live: LiveOptions
  readonly request: Request
  readonly accept: readonly Acceptable[]
  readonly strict: boolean
  /** Also stop the removed servers. */
  readonly stop?: boolean | undefined
  /** Also install and start the joiners. */
  readonly install?: Pick<InstallOptions, 'waitMs' | 'progress'> | undefined
}

export interface PreparedReconfig {
  readonly change: Change
  readonly prechecks: readonly PreCheck[]
  readonly save: (file: string) => Promise<void>
  /** What an addition still lacks, in order. */
  readonly next?: readonly string[]
}

/** Wraps a change whose plan cannot be saved. */
export const unsavableReconfig = (change: Change, checks: readonly PreCheck[] = []): PreparedReconfig => ({
  change,
  prechecks: checks,
  save: () => Promise.reject(new ZkopsError('usage', 'this plan cannot be saved')),
})

/** Throws `usage`, `input.*`, `server.*`. */
export async function prepareReconfig(options: ReconfigOptions, context: LiveContext): Promise<PreparedReconfig> {
  const seen = await observeForChange(options.live, context)
  const { committed } = seen.access
  const { request } = options
  const missing = () => missingSteps(seen, options, context.signal)
  if (committed === null) return withSteps(noDynamicConfigRefusal(`reconfig ${request.kind}`, seen), await missing())

  const access = checkAuthorization(seen)
  const unlisted = unlistedId(request, committed.membership, seen.target)
  if (access.code === 'refused.reconfig-disabled' && (options.install || unlisted !== undefined)) {
    // Enabling reconfig comes before setting up the new server, so it is reported first.
    const plan = emptyPlan(`reconfig ${request.kind}`, { ensemble: seen.name }, NOTHING_TO_UNDO)
    return withSteps(
      unsavableReconfig(refusedChange(plan, firstRefusalIn([access])!, seen.findings), [access]),
      await missing(),
    )
  }
  if (unlisted !== undefined) throw unknownAddressError(unlisted, await missing())

  const wanted = resolveRequest(request, committed.membership, seen.target, options.accept)
  // The joiner of an unfinished change would otherwise be reported as an obstacle.
  const unfinished = await refuseIfUnfinished(seen)
  const joining = await joiningOf(seen, wanted, options, context.signal)
  const planned = await planAndCheck(seen, committed, wanted, options, context.signal, joining)
  const { accept, stop = false } = options
  const final = planned.plan.requests.at(-1)?.to
  if (joining !== undefined && unfinished !== null && final !== undefined) {
    const { planResume, repeatsInstallation } = await import('./resume.ts')
    if (await repeatsInstallation(seen, final, stop)) {
      return planResume(seen, { ...options, ...options.install, journal: undefined }, context)
    }
  }

  const refused = (joining && unfinished) ?? planned.refused ?? unfinished
  const work = withJoining(await workOf(seen, committed, planned, options, context.signal), joining)
  return {
    change: changeOf(work, refused, planned.findings),
    prechecks: planned.prechecks,
    save: (file) => savePlan(file, { wanted, accept, stop, plan: planOf(work) }),
  }
}

async function missingSteps(
  seen: EnsembleObservation,
  { request, live }: ReconfigOptions,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const lacksReconfig = seen.overview.members.some(({ answer }) => answer?.version?.startsWith('3.4.'))
  const addsServers = request.kind === 'add' && request.specs.length === 0 && request.servers.length > 0
  if (!addsServers || lacksReconfig) return []
  return (await import('./missing.ts')).missingForAddition(seen, request.servers, live, signal)
}

const withSteps = (prepared: PreparedReconfig, next: readonly string[]): PreparedReconfig =>
  next.length === 0 ? prepared : { ...prepared, next }

/** Undefined without --install. */
export async function joiningOf(
  seen: EnsembleObservation,
  wanted: DesiredChange,
  { live, accept, install }: Pick<ReconfigOptions, 'live' | 'accept' | 'install'>,
  signal: AbortSignal,
  earlier?: InstallRecord,
): Promise<Joining | undefined> {
  if (install === undefined) return undefined
  const { prepareJoining } = await import('./install.ts')
  return prepareJoining(seen, wanted, { ...install, live, acceptsMixed: accept.includes('mixed'), signal }, earlier)
}

/** A removed server that still runs stays in the inventory, because its stop and the undo need it. */
export function withJoining<Work extends ReconfigWork>(work: Work, joining: Joining | undefined): Work {
  if (joining === undefined) return work
  const { draft, leaving, stops } = work
  const removed = leaving.filter((member) => stops.length > 0 || member.answer === null || isReplaced(member))
  const after = joining.after(removed.map(({ address }) => address.id!))
  const isReinstalled = removed.length > 0 && work.undoAdds
  const undo = isReinstalled ? `${draft.undo} --install` : draft.undo
  return { ...work, seen: joining.seen, draft: { ...draft, undo }, joining: { ...joining, after } }
}

/** Throws `usage` if servers are to be stopped and no stop command is configured. */
export async function workOf(
  seen: EnsembleObservation,
  committed: CommittedConfig,
  { plan: { plan, requests, undoKind }, leaving }: CheckedPlan,
  { accept, stop = false }: Pick<ReconfigOptions, 'accept' | 'stop'>,
  signal: AbortSignal,
): Promise<ReconfigWork<ReconfigBase>> {
  const stops = stop && requests.length > 0 ? await stopsOf(leaving, seen, signal) : []
  const undoAdds = undoKind === 'add' || undoKind === 'replace'
  return { draft: plan, undoAdds, requests, committed, seen, accept, leaving, stops, resumed: null, signal }
}

export async function observeForChange(
  live: LiveOptions,
  { prompt, signal }: LiveContext,
): Promise<EnsembleObservation> {
  const found = await findTargetToChange(live)
  return observeReconfig(found, await sessionsFor(found.target, prompt, signal), signal)
}

export function changeOf(work: ReconfigWork, refused: Refusal | null, findings: readonly Finding[]): Change {
  const plan = planOf(work)
  if (refused !== null) return refusedChange(plan, refused, findings)
  // The id stays that of the saved plan.
  const uncounted = 'whatever only some members have, because differences in their data are accepted'
  const loses = work.accept.includes('data-differs') ? { ...plan.loses, uncounted } : plan.loses
  return { plan: { ...plan, loses }, refused: null, findings, apply: () => applyReconfig(work) }
}

export interface CheckedPlan {
  readonly plan: ReconfigPlan
  readonly prechecks: readonly PreCheck[]
  readonly refused: Refusal | null
  readonly findings: readonly Finding[]
  /** The members that the change removes. */
  readonly leaving: readonly ObservedMember[]
}

/** Plans the change and runs all checks. */
export async function planAndCheck(
  observed: EnsembleObservation,
  committed: CommittedConfig,
  requested: DesiredChange,
  { accept, strict }: Pick<ReconfigOptions, 'accept' | 'strict'>,
  signal: AbortSignal,
  installing?: Joining,
): Promise<CheckedPlan> {
  const { seen = observed, wanted = requested } = installing ?? {}
  const accepted = new Set(accept)
  const before = await currentStateOf(seen, committed, [])
  const observedJoiners = await observeJoiners(joinerLines(wanted, before), seen, signal)
  const joiners = observedJoiners.map((joiner) =>
    installing?.pending.includes(joiner.id) ? asPending(joiner) : joiner,
  )
  const currentState = await currentStateOf(seen, committed, joiners)
  const plan = planReconfig(wanted, currentState, accepted)
  const path = plan.requests.map(({ to }) => to)
  const final = path.at(-1) ?? pathsOf(wanted, currentState)[0]?.at(-1) ?? committed.membership
  const leaving = new Set([...committed.membership.servers.keys()].filter((id) => !final.servers.has(id)))

  const change = { committed, path, leaving, joiners }
  const [joining, network, preflight] = await Promise.all([
    Promise.all(joiners.map((joiner) => joinerChecks(joiner, seen, committed, currentState))),
    pathChecks(seen, change, accept, signal),
    preflightChecks(
      seen,
      { ...change, joiners: joiners.filter((joiner) => !joiner.isPending) },
      path.at(-1),
      accept,
      signal,
    ),
  ])
  const moving = [...movedEntries(wanted, before)].flatMap(([id, line]) => movedChecks(id, line, currentState))
  const servers = [...joining.flat(), ...moving].map((check) => applyStrict(check, strict))
  const hosts = preflight.map((check) => (check.code === 'reconfig.accepted' ? check : applyStrict(check, strict)))
  const disk = hosts.find(({ check }) => check === 'PRE7')
  const options = { degraded: accepted.has('degraded'), mixed: accepted.has('mixed'), strict }
  const pre = prechecks(seen, { ...change, disk }, options)
  const checks = [...pre, ...servers, ...network, ...hosts.filter((check) => check !== disk)]

  // A change in progress elsewhere also fails other checks, so only unsaved data is reported before the lock holder.
  const refused =
    firstRefusalIn(checks, ['refused.forgetful']) ??
    firstRefusalIn(checks, ['refused.locked']) ??
    firstRefusalIn(checks, PERMANENT_REFUSALS) ??
    plan.refused ??
    installing?.refused ??
    firstRefusalIn(checks)
  const findings = [...checks.flatMap(warningOf), ...seen.findings, ...(installing?.findings ?? [])]
  const removed = seen.overview.members.filter((member) => leaving.has(idOf(member)!))
  return { plan, prechecks: checks, refused, findings, leaving: withSuccessors(removed, installing) }
}

/** The plan installs this joiner, so the response of a server at its address is ignored. */
function asPending(joiner: JoinerObservation): JoinerObservation {
  return { ...joiner, member: { ...joiner.member, answer: null }, isPending: true }
}

/** Refusals that waiting does not resolve. They take priority, so that a wrong joiner is not reported as lagging. */
const PERMANENT_REFUSALS = [
  'refused.reconfig-disabled',
  'refused.wrong-id',
  'refused.other-ensemble',
  'refused.joiner-differs',
]

function firstRefusalIn(checks: readonly PreCheck[], codes?: readonly string[]): Refusal | null {
  const found = checks.find(({ result, code }) => result === 'refused' && (codes?.includes(code!) ?? true))
  return found === undefined ? null : { code: found.code!, why: precheckMessage(found), counterexample: null }
}

/** Refuses a new change while an earlier one is unfinished. */
export async function refuseIfUnfinished({ target, sessions }: EnsembleObservation): Promise<Refusal | null> {
  const open = (await unfinishedJournals(ensembleName(target, sessions.addresses))).at(-1)
  return open === undefined ? null : unfinishedRefusal(open, target.flags)
}

/** The refusal for servers that have no dynamic configuration. */
export function noDynamicConfigRefusal(kind: string, seen: EnsembleObservation): PreparedReconfig {
  const { name, overview, findings, target } = seen
  const plan = emptyPlan(kind, { ensemble: name }, NOTHING_TO_UNDO)
  const versions = overview.members.flatMap(({ answer }) => answer?.version ?? [])
  const old = versions.find((version) => version.startsWith('3.4.'))
  const why =
    old === undefined
      ? `${name} is a standalone server or has no dynamic configuration. Reconfig needs a server.N entry, reconfigEnabled=true, standaloneEnabled=false and a superuser (superDigest). To set what is missing, run "${enableCommand(target)}"`
      : `${name} runs ${old}, and reconfig needs 3.5.5 or later. Upgrade, or edit the server lists and run zkops roll restart: see "zkops help add-a-member"`
  return unsavableReconfig(refusedChange(plan, refusal('not-kept', why), findings))
}
