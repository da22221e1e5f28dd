/* `--install` for membership changes: generates, installs and starts the joiners, and records the result in zkops.yaml. */

import { UNDO_DIRECTORY } from '../../change/files/undo-bundle.ts'
import { inventoryChange, inventoryPhases, updatedInventory } from '../../change/install/inventory.ts'
import { type Phase, phase } from '../../change/install/job.ts'
import { onEach, siteName } from '../../change/install/site.ts'
import { type Ensemble, similarity } from '../../config/ensemble.ts'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { joinerFinding } from '../../config/joiner/findings.ts'
import { releaseOf } from '../../config/release.ts'
import { findTarget } from '../../ensemble/inventory/target.ts'
import type { LiveContext } from '../../ensemble/session.ts'
import type { Check, Refusal } from '../../support/change.ts'
import { nullOnFailure } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { Progress } from '../../support/progress.ts'
import { type InstallPaths, pathsOfInstaller } from '../config/generate/service.ts'
import { hostNotes } from '../install/host-notes.ts'
import { configNameRefusal, hostsRefusal, platformRefusal } from '../install/host-refusals.ts'
import { examineHost, factsOf, type InstallOptions, type NewServer, serverWork, siteOf } from '../install/hosts.ts'
import { installEmpty, installText, retire, startPhase } from '../install/steps.ts'
import { observeForChange } from './change.ts'
import type { MemberObservation } from './current-state.ts'
import { draftJoiners } from './draft-joiners.ts'
import { observeJoiners } from './locate.ts'
import type { EnsembleObservation } from './observe.ts'
import { type ReconfigJournal, requestNumbers } from './plan.ts'
import { currentStateOf } from './planner-input.ts'
import { sessionsFor } from './sessions.ts'
import type { DesiredChange } from './wanted.ts'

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
  readonly before: readonly Phase[]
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
  const { target, overview } = observed
  const { waitMs, signal, progress } = options
  const committed = observed.access.committed!
  const { wanted, lines, joiners, listing, source, base, release } = await draftJoiners(observed, requested, options)

  const inventoryEntries = earlier?.servers ?? listing.missing(joiners.flatMap(({ generated }) => generated))
  const seen = await withServers(observed, inventoryEntries, signal)
  const currentState = await currentStateOf(seen, committed, await observeJoiners(lines, seen, signal))
  // Each draft has the files of exactly one server.
  const idOfDraft = ({ generated }: (typeof joiners)[number]): number => Number(generated[0]!.own.id)
  const joinersToInstall = joiners.filter((draft) => !isFollowing(currentState.seen.get(idOfDraft(draft))))
  const installers = joinersToInstall.flatMap((joiner) => joiner.installers)
  const pending = joinersToInstall.map(idOfDraft)

  const work = serverWork(seen.target, options, source.snapshotBytes)
  const earlyRefusal =
    joinersToInstall.find(({ refused }) => refused)?.refused ??
    platformRefusal(seen.target.servers.filter(({ id }) => pending.includes(id)))
  const servers =
    earlyRefusal === null
      ? await onEach(installers, (installer) => examineHost(installer, release, { keepsUnit: true }, work))
      : []
  const releases = [...new Set(overview.members.flatMap(({ answer }) => releaseOf(answer?.version ?? '')?.name ?? []))]
  // An empty list of releases allows any release.
  const expected = { releases: options.acceptsMixed ? [] : releases, snapshotBytes: source.snapshotBytes ?? 0 }

  return {
    seen,
    wanted,
    pending,
    refused:
      earlyRefusal ??
      hostsRefusal(servers, expected, (server) => (isFormerJoiner(server, base.ensemble) ? 'leftover' : 'empty')) ??
      configNameRefusal(servers, base.file) ??
      inventoryChange(target, { servers: inventoryEntries }).refused,
    findings: [
      ...joinersToInstall.flatMap(({ findings }) => findings),
      ...(source.separatesLogs ? servers.flatMap(logDeviceFindings) : []),
    ],
    notes: hostNotes(servers),
    record: { servers: inventoryEntries, paths: servers.map(({ installer }) => pathsOfInstaller(installer)), waitMs },
    before: servers.flatMap((server) => [
      phase('install', siteName(server), installText(server), () => installEmpty(server, work)),
      startPhase([server], work, { mayRun: false }),
    ]),
    after(removed) {
      const changes = [
        ...inventoryEntries.map(({ id }) => `add server ${id}`),
        ...removed.map((id) => `remove server ${id}`),
      ]
      return inventoryPhases(target, { servers: inventoryEntries, removed }, changes.join(', '))
    },
    progress,
  }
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

/** The sessions are created again, because they may have to reach the new servers through their `exec`. */
async function withServers(
  seen: EnsembleObservation,
  servers: readonly InventoryServer[],
  signal: AbortSignal,
): Promise<EnsembleObservation> {
  const target = { ...updatedInventory(seen.target, { servers }).target, connect: seen.target.connect }
  // The password is already known, so it is supplied as the answer to a prompt.
  const password = async (): Promise<string> => seen.sessions.credentials!.slice(target.auth!.user.length + 1)
  const auth = target.auth === null ? null : { ...target.auth, password: { kind: 'prompt' } as const }
  return {
    ...seen,
    target,
    sessions: (await sessionsFor({ ...target, auth }, password, signal)).restrictedTo(seen.overview.members),
  }
}

/**
 * Retires the joiners of an aborted change that have not become members, and lists the others in zkops.yaml. A host that
 * fails gives a failed check, so that a lost host cannot block later changes.
 */
export async function abortJoining(
  journal: ReconfigJournal,
  options: InstallOptions,
  context: LiveContext,
): Promise<readonly Check[]> {
  const { servers, paths, waitMs } = journal.data.install!
  // After a request, only the committed membership shows whether a server may be stopped.
  const hasRequested = journal.entries.some(
    (entry) => entry.event === 'begin' && requestNumbers(journal).includes(entry.step),
  )
  const seen = await observeForChange(options.live, context).catch((error) =>
    hasRequested ? Promise.reject(error) : nullOnFailure(error),
  )
  // If the membership is unknown, a joiner counts as a member once a request may have added it, and is left running.
  const isMember = ({ id }: { readonly id: number }): boolean =>
    seen?.access.committed?.membership.servers.has(id) ?? hasRequested
  const { target } = await findTarget(options.live)
  const work = serverWork(updatedInventory(target, { servers }).target, { ...options, waitMs })
  await inventoryChange(target, { servers: servers.filter(isMember) }).apply()
  return onEach(
    paths.filter((joiner) => !isMember(joiner)),
    async (joiner) => {
      const site = await siteOf(joiner, work)
      const check = `${siteName(site)} is stopped`
      try {
        await retire(site, site.unit, work)
        return { check, ok: true, detail: `it is disabled, and any data is in ${UNDO_DIRECTORY}` }
      } catch (error) {
        // This rethrows an error that is not a failure of the host.
        nullOnFailure(error)
        return {
          check,
          ok: false,
          detail: `${(error as Error).message}. When its host is back, run: ${site.service?.stop.text}`,
        }
      }
    },
  )
}
