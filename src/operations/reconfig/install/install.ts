/* `--install` for membership changes: generates, installs and starts the joiners, and records the result in zkops.yaml. */

import { inventoryChange, inventoryPhases, updatedInventory } from '../../../change/install/inventory.ts'
import { type Phase, phase } from '../../../change/install/job.ts'
import type { ServerWork } from '../../../change/install/servers.ts'
import { onEach, siteName } from '../../../change/install/site.ts'
import { type Ensemble, similarity } from '../../../config/ensemble.ts'
import type { InventoryServer } from '../../../config/inventory/inventory.ts'
import { joinerFinding } from '../../../config/joiner/findings.ts'
import { releaseOf } from '../../../config/release.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import type { Refusal } from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Progress } from '../../../support/progress.ts'
import { type InstallPaths, pathsOfInstaller } from '../../config/generate/service.ts'
import { heapFindings } from '../../install/hardware.ts'
import { hostNotes } from '../../install/host-notes.ts'
import { configNameRefusal, hostsRefusal, platformRefusal } from '../../install/host-refusals.ts'
import { examineHost, factsOf, type InstallOptions, type NewServer, serverWork } from '../../install/hosts.ts'
import { installEmpty, installText, startPhase } from '../../install/steps.ts'
import type { JoinerProtection } from '../checks/secrets.ts'
import type { MemberObservation } from '../observe/current-state.ts'
import { observeJoiners } from '../observe/locate.ts'
import type { EnsembleObservation } from '../observe/observe.ts'
import { withTarget } from '../observe/with-joiners.ts'
import { currentStateOf } from '../plan/planner-input.ts'
import type { DesiredChange } from '../plan/wanted.ts'
import { draftJoiners } from './draft-joiners.ts'

/** The joiners of a change. Those that already follow the leader are left as they are. */
export interface Joining {
  /** Its target also lists the joiners. */
  readonly seen: EnsembleObservation
  readonly wanted: DesiredChange
  /** The joiners that the plan installs and starts. */
  readonly pending: readonly number[]
  readonly refused: Refusal | null
  readonly findings: readonly Finding[]
  readonly notes: readonly string[]
  readonly record: InstallRecord
  /** The phases before the first request. */
  before(protect: JoinerProtection | undefined): readonly Phase[]
  /** Those after the change. `removed` are the former members that no longer run. */
  after(removed: readonly number[]): readonly Phase[]
  readonly progress: Progress
}

/** What a resume and an abort need. It has no secret. */
export interface InstallRecord {
  readonly servers: readonly InventoryServer[]
  readonly paths: readonly InstallPaths[]
  readonly waitMs: number | undefined
}

/** `earlier` is the record of the change that is resumed. Throws `usage`, `input.*` and `server.*`. */
export async function prepareJoining(
  observed: EnsembleObservation,
  requested: DesiredChange,
  options: InstallOptions,
  earlier?: InstallRecord,
): Promise<Joining> {
  const { target } = observed
  const { waitMs, signal, progress } = options
  const drafts = await draftJoiners(observed, requested, options)
  const inventoryEntries =
    earlier?.servers ?? drafts.listing.missing(drafts.joiners.flatMap(({ generated }) => generated))
  const withJoiners = updatedInventory(target, { servers: inventoryEntries }).target
  const seen = await withTarget(observed, { ...withJoiners, connect: target.connect }, signal)
  const pendingJoiners = await joinersToInstall(drafts, seen, signal)

  const work = serverWork(seen.target, options, drafts.source.snapshotBytes)
  const earlyRefusal = draftRefusal(pendingJoiners, seen.target)
  const servers = earlyRefusal === null ? await examineHosts(pendingJoiners, drafts, work) : []

  return {
    seen,
    wanted: drafts.wanted,
    pending: pendingJoiners.map(idOfDraft),
    refused:
      earlyRefusal ??
      unfitHostRefusal(servers, drafts, observed, options) ??
      inventoryChange(target, { servers: inventoryEntries }).refused,
    findings: [
      ...pendingJoiners.flatMap(({ findings }) => findings),
      ...(drafts.source.separatesLogs ? servers.flatMap(logDeviceFindings) : []),
      ...heapFindings(servers),
    ],
    notes: hostNotes(servers),
    record: { servers: inventoryEntries, paths: servers.map(({ installer }) => pathsOfInstaller(installer)), waitMs },
    before: (protect) => servers.flatMap((server) => installPhases(server, work, protect)),
    after: (removed) => recordPhases(target, inventoryEntries, removed),
    progress,
  }
}

type JoinerDrafts = Awaited<ReturnType<typeof draftJoiners>>

/** The generated files of exactly one server. */
type JoinerDraft = JoinerDrafts['joiners'][number]

const idOfDraft = ({ generated }: JoinerDraft): number => Number(generated[0]!.own.id)

async function joinersToInstall(
  { lines, joiners }: JoinerDrafts,
  seen: EnsembleObservation,
  signal: AbortSignal,
): Promise<readonly JoinerDraft[]> {
  const currentState = await currentStateOf(seen, seen.access.committed!, await observeJoiners(lines, seen, signal))
  return joiners.filter((draft) => !isFollowing(currentState.seen.get(idOfDraft(draft))))
}

/** The refusals that need no access to the joiners' hosts. */
function draftRefusal(joiners: readonly JoinerDraft[], { servers }: Target): Refusal | null {
  const ids = joiners.map(idOfDraft)
  return (
    joiners.find(({ refused }) => refused)?.refused ?? platformRefusal(servers.filter(({ id }) => ids.includes(id)))
  )
}

function examineHosts(
  joiners: readonly JoinerDraft[],
  { release }: JoinerDrafts,
  work: ServerWork,
): Promise<readonly NewServer[]> {
  const installers = joiners.flatMap((joiner) => joiner.installers)
  return onEach(installers, (installer) => examineHost(installer, release, { keepsUnit: true }, work))
}

function unfitHostRefusal(
  servers: readonly NewServer[],
  { source, base }: JoinerDrafts,
  { overview }: EnsembleObservation,
  { acceptsMixed, acceptsHeap }: InstallOptions,
): Refusal | null {
  const releases = [...new Set(overview.members.flatMap(({ answer }) => releaseOf(answer?.version ?? '')?.name ?? []))]
  // An empty list of releases allows any release.
  const expected = {
    releases: acceptsMixed ? [] : releases,
    snapshotBytes: source.snapshotBytes ?? 0,
    heapAdvice: acceptsHeap ? null : "It gets the members' heap, so choose a larger host, or pass --accept heap",
  }
  return (
    hostsRefusal(servers, expected, (server) => (isFormerJoiner(server, base.ensemble) ? 'leftover' : 'empty')) ??
    configNameRefusal(servers, base.file)
  )
}

function installPhases(server: NewServer, work: ServerWork, protect: JoinerProtection | undefined): readonly Phase[] {
  const { confDir, configName } = pathsOfInstaller(server.installer)
  const config = `${confDir}/${configName}`
  // The installation keeps the mode of an existing directory, and gives a new one the mode that a member had before.
  const install = async (): Promise<void> => {
    await protect?.(server.executor, config)
    await installEmpty(server, work)
    await protect?.(server.executor, config)
  }
  const closing = protect === undefined ? '' : `; keeps ${confDir} closed to other users`
  return [
    phase('install', siteName(server), installText(server) + closing, install),
    startPhase([server], work, { mayRun: false }),
  ]
}

/** Records the new membership in zkops.yaml. */
function recordPhases(target: Target, added: readonly InventoryServer[], removed: readonly number[]): readonly Phase[] {
  const changes = [...added.map(({ id }) => `add server ${id}`), ...removed.map((id) => `remove server ${id}`)]
  return inventoryPhases(target, { servers: added, removed }, changes.join(', '))
}

const isFollowing = (seen: MemberObservation | undefined): boolean =>
  seen?.synced === true && seen.connectedAs !== 'leader'

function logDeviceFindings(server: NewServer): readonly Finding[] {
  if (factsOf(server)?.separatesLogs !== false) return []
  const { dataDir, dataLogDir } = server
  const message = `${dataLogDir} and ${dataDir} are on the same device on ${siteName(server)}, unlike on the members`
  return [joinerFinding('joiner.log-device', 'warning', message, { evidence: { dataDir, dataLogDir } })]
}

/**
 * Whether the host has the leftovers of an earlier attempt to join: this id, and a list of these members. Its data is
 * then only a copy of theirs. Any other host must be empty.
 */
function isFormerJoiner(server: NewServer, members: Ensemble): boolean {
  const { myid, list } = factsOf(server) ?? {}
  return myid === server.executor.id && list != null && similarity(list, members) > 0
}
