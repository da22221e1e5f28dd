/*
 * Turns a command line into a change that can be shown, confirmed and applied:
 *
 * 1. The ensemble is observed, and then the joiners.
 * 2. The change is planned (plan.ts) and checked (ensemble-checks.ts, host-checks.ts, joiner-checks.ts).
 * 3. One refusal is reported, in this order of priority: a wrong joiner, the plan itself, any other check.
 */

import { unfinishedJournals } from '../../change/ensemble/find.ts'
import { unfinishedRefusal } from '../../change/ensemble/unfinished.ts'
import { findChartRefusal } from '../../ensemble/chart-membership.ts'
import { ensembleName } from '../../ensemble/identity.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { enableCommand } from '../../ensemble/member-command.ts'
import type { LiveContext } from '../../ensemble/session.ts'
import { isReplaced } from '../../net/observe/model.ts'
import type { ParsedMembership } from '../../quorum/membership.ts'
import { type Change, emptyPlan, type Refusal, refusal, refusedChange } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { NOTHING_TO_UNDO } from '../../support/plan-phrases.ts'
import { containerRefusal } from '../install/host-refusals.ts'
import type { InstallOptions } from '../install/hosts.ts'
import { applyReconfig, type ReconfigWork } from './apply/apply.ts'
import { planOf } from './apply/steps.ts'
import { stopsOf } from './apply/stop-plan.ts'
import { type CheckedPlan, firstRefusalIn, planAndCheck } from './checked-plan.ts'
import { checkAuthorization } from './checks/authorised.ts'
import type { PreCheck } from './checks/check-result.ts'
import { containerRecord } from './containers/record.ts'
import { runsOnEngine, stepsAfter, stepsBefore, withMembersPorts } from './containers/steps.ts'
import type { InstallRecord, Joining } from './install/install.ts'
import { type CommittedConfig, type EnsembleObservation, observeReconfig } from './observe/observe.ts'
import { withJoinerContainers } from './observe/with-joiners.ts'
import type { ReconfigBase } from './plan/plan.ts'
import type { Acceptable } from './plan/refusals.ts'
import { savePlan } from './plan/save-plan.ts'
import { completedUndo } from './plan/undo-request.ts'
import type { DesiredChange } from './plan/wanted.ts'
import { type Request, resolveRequest, unknownAddressError, unlistedId } from './requested.ts'
import { sessionsFor } from './sessions.ts'

export interface ReconfigOptions {
  readonly live: FoundTarget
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
  /** What the operator has to do: before a refused change, or else after the change. */
  readonly next?: readonly string[]
}

/** Wraps a change whose plan cannot be saved. */
export const unsavableReconfig = (change: Change, checks: readonly PreCheck[] = []): PreparedReconfig => ({
  change,
  prechecks: checks,
  save: () => Promise.reject(new ZkopsError('usage', 'this plan cannot be saved')),
})

/** A change that is refused before it has a plan. */
function unplanned(kind: string, seen: EnsembleObservation, why: Refusal, checks?: PreCheck[]): PreparedReconfig {
  const plan = emptyPlan(kind, { ensemble: seen.name }, NOTHING_TO_UNDO)
  return unsavableReconfig(refusedChange(plan, why, seen.findings), checks)
}

/** Throws `usage`, `input.*`, `server.*`. */
export async function prepareReconfig(options: ReconfigOptions, context: LiveContext): Promise<PreparedReconfig> {
  const seen = await observeForChange(options.live, context)
  const lacksReconfig = seen.access.committed === null || checkAuthorization(seen).code === 'refused.reconfig-disabled'
  const chartRefusal = lacksReconfig ? await findChartRefusal(seen.target, context.signal) : null
  if (chartRefusal !== null) return unplanned(`reconfig ${options.request.kind}`, seen, chartRefusal)
  return (runsOnEngine(seen.target) ? planForContainers : planReconfig)(seen, options, context)
}

/** The refusals that the steps before a change of containers remove. */
const UNPREPARED = ['refused.reconfig-disabled', 'refused.joiner-down', 'refused.other-command']

/** Docker or Compose creates the members, so a refusal for a missing one comes with the steps that create it. */
async function planForContainers(
  seen: EnsembleObservation,
  options: ReconfigOptions,
  context: LiveContext,
): Promise<PreparedReconfig> {
  const { request, install } = options
  const prepared =
    install === undefined
      ? await planReconfig(seen, options, context)
      : unplanned(`reconfig ${request.kind}`, seen, containerRefusal(false))
  const { committed } = seen.access
  if (committed === null || !UNPREPARED.includes(prepared.change.refused?.code ?? '')) return prepared

  const wanted = wantedOf(seen, committed, options)
  const { target } = await withJoinerContainers(seen, wanted, context.signal)
  const isEnabled = checkAuthorization(seen).code !== 'refused.reconfig-disabled'
  return withSteps(prepared, await stepsBefore(wanted, committed.membership, { target, isEnabled }, context.signal))
}

function wantedOf(
  { target }: EnsembleObservation,
  { membership }: CommittedConfig,
  options: ReconfigOptions,
): DesiredChange {
  const wanted = resolveRequest(options.request, membership, target, options.accept)
  return runsOnEngine(target) ? withMembersPorts(wanted, membership) : wanted
}

/** Adds the steps that follow a change of containers from one membership to another. */
export async function withStepsAfter(
  prepared: PreparedReconfig,
  { target }: EnsembleObservation,
  [from, to]: readonly [ParsedMembership, ParsedMembership | undefined],
  signal: AbortSignal,
): Promise<PreparedReconfig> {
  if (to === undefined || prepared.change.refused !== null || !runsOnEngine(target)) return prepared
  return withSteps(prepared, await stepsAfter(from, to, target, signal))
}

async function planReconfig(
  seen: EnsembleObservation,
  options: ReconfigOptions,
  context: LiveContext,
): Promise<PreparedReconfig> {
  const { committed } = seen.access
  const { request } = options
  const listMissingSteps = () => missingSteps(seen, options, context.signal)
  if (committed === null) {
    return withSteps(noDynamicConfigRefusal(`reconfig ${request.kind}`, seen), await listMissingSteps())
  }

  const authorization = checkAuthorization(seen)
  const unknownId = unlistedId(request, committed.membership, seen.target)
  const needsNewServer = options.install !== undefined || unknownId !== undefined
  if (authorization.code === 'refused.reconfig-disabled' && needsNewServer) {
    // Enabling reconfig comes before setting up the new server, so it is reported first.
    const refused = unplanned(`reconfig ${request.kind}`, seen, firstRefusalIn([authorization])!, [authorization])
    return withSteps(refused, await listMissingSteps())
  }
  if (unknownId !== undefined) throw unknownAddressError(unknownId, await listMissingSteps())

  const wanted = wantedOf(seen, committed, options)
  const unfinished = await refuseIfUnfinished(seen)
  const joining = await joiningOf(seen, wanted, options, context.signal)
  const input = joining ?? { seen: await withJoinerContainers(seen, wanted, context.signal), wanted }
  const planned = await planAndCheck(input.seen, committed, input.wanted, options, context.signal, joining)
  const { accept, stop = false } = options
  const finalMembership = planned.plan.requests.at(-1)?.to
  // Repeating an interrupted command with --install resumes it, instead of being refused because of it.
  if (joining !== undefined && unfinished !== null && finalMembership !== undefined) {
    const { planResume, repeatsInstallation } = await import('./resume.ts')
    if (await repeatsInstallation(seen, finalMembership, stop)) {
      return planResume(seen, { ...options, ...options.install, journal: undefined }, context)
    }
  }

  // With --install, an unfinished change comes first, because its joiner would be reported as an obstacle.
  const refused = joining === undefined ? (planned.refused ?? unfinished) : (unfinished ?? planned.refused)
  const work = withJoining(await workOf(input.seen, committed, planned, options, context.signal), joining)
  const prepared: PreparedReconfig = {
    change: changeOf(work, refused, planned.findings),
    prechecks: planned.prechecks,
    save: (file) => savePlan(file, { wanted, accept, stop, plan: planOf(work) }),
  }
  return withStepsAfter(prepared, input.seen, [committed.membership, finalMembership], context.signal)
}

/** What the operator still has to do before `reconfig add` can succeed. Empty for other requests. */
async function missingSteps(
  seen: EnsembleObservation,
  { request }: ReconfigOptions,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const lacksReconfig = seen.overview.members.some(({ answer }) => answer?.version?.startsWith('3.4.'))
  const addsServers = request.kind === 'add' && request.specs.length === 0 && request.servers.length > 0
  if (!addsServers || lacksReconfig) return []
  const { missingForAddition } = await import('./checks/missing.ts')
  return missingForAddition(seen, request.servers, signal)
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
  const { prepareJoining } = await import('./install/install.ts')
  const accepted = { acceptsMixed: accept.includes('mixed'), acceptsHeap: accept.includes('heap') }
  return prepareJoining(seen, wanted, { ...install, ...accepted, live, signal }, earlier)
}

/**
 * Adds the work of --install. The removed servers that will no longer run are deleted from the inventory, so an undo
 * that adds them must install them again. One that keeps running stays listed, because its stop and the undo need it.
 */
export function withJoining<Work extends ReconfigWork>(work: Work, joining: Joining | undefined): Work {
  if (joining === undefined) return { ...work, record: containerRecord(work) }
  const { draft, leaving, stops } = work
  const removed = leaving.filter((member) => stops.length > 0 || member.answer === null || isReplaced(member))
  const after = joining.after(removed.map(({ address }) => address.id!))
  const isReinstalled = removed.length > 0 && work.undoMayInstall
  const undo = isReinstalled ? `${draft.undo} --install` : draft.undo
  return { ...work, seen: joining.seen, draft: { ...draft, undo }, joining: { ...joining, after } }
}

/** Throws `usage` if servers are to be stopped and no stop command is configured. */
export async function workOf(
  seen: EnsembleObservation,
  committed: CommittedConfig,
  { plan: { plan, requests, undoKind }, leaving, secrets }: CheckedPlan,
  { accept, stop = false }: Pick<ReconfigOptions, 'accept' | 'stop'>,
  signal: AbortSignal,
): Promise<ReconfigWork<ReconfigBase>> {
  const stops = stop && requests.length > 0 ? await stopsOf(leaving, seen, signal) : []
  const { undo, ...undoFields } = completedUndo(
    { undo: plan.undo, undoKind, stopsServers: stops.length > 0 },
    seen.target,
  )
  return {
    draft: { ...plan, undo },
    ...undoFields,
    requests,
    committed,
    seen,
    accept,
    leaving,
    secrets,
    stops,
    resumed: null,
    signal,
  }
}

export async function observeForChange(
  live: FoundTarget,
  { prompt, signal }: LiveContext,
): Promise<EnsembleObservation> {
  return observeReconfig(live, await sessionsFor(live.target, prompt, signal), signal)
}

export function changeOf(work: ReconfigWork, refused: Refusal | null, findings: readonly Finding[]): Change {
  const plan = planOf(work)
  if (refused !== null) return refusedChange(plan, refused, findings)
  // The loss is added without makePlan, so that the plan keeps the id under which it was saved.
  const uncounted = 'whatever only some members have, because differences in their data are accepted'
  const loses = work.accept.includes('data-differs') ? { ...plan.loses, uncounted } : plan.loses
  return { plan: { ...plan, loses }, refused: null, findings, apply: () => applyReconfig(work) }
}

/** Refuses a new change while an earlier one is unfinished. */
export async function refuseIfUnfinished({ target, sessions }: EnsembleObservation): Promise<Refusal | null> {
  const journal = (await unfinishedJournals(ensembleName(target, sessions.addresses))).at(-1)
  return journal === undefined ? null : unfinishedRefusal(journal)
}

export function noDynamicConfigRefusal(kind: string, seen: EnsembleObservation): PreparedReconfig {
  const { name, overview, target } = seen
  const versions = overview.members.flatMap(({ answer }) => answer?.version ?? [])
  const oldVersion = versions.find((version) => version.startsWith('3.4.'))
  const why =
    oldVersion === undefined
      ? `${name} is a standalone server or has no dynamic configuration. Reconfig needs a server.N entry, reconfigEnabled=true, standaloneEnabled=false and a superuser (superDigest). To set what is missing, run "${enableCommand(target)}"`
      : `${name} runs ${oldVersion}, and reconfig needs 3.5.5 or later. Upgrade, or edit the server lists and run zkops roll restart: see "zkops help add-a-member"`
  return unplanned(kind, seen, refusal('not-kept', why))
}
