/* `--install` for membership changes: generates, installs and starts the joiners, and records the result in zkops.yaml. */

import { dirname } from 'node:path'
import { UNDO_DIRECTORY } from '../../change/files/undo-bundle.ts'
import { inventoryChange, inventoryPhases, requireInventory, updatedInventory } from '../../change/install/inventory.ts'
import { type Phase, phase } from '../../change/install/job.ts'
import { onEach, siteName } from '../../change/install/site.ts'
import { canonicalServer, type Ensemble, readEnsemble, similarity } from '../../config/ensemble.ts'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import { serverLineOf } from '../../config/inventory/server-line.ts'
import { completeJoiner, listedEntry, withMembersPorts } from '../../config/joiner/addresses.ts'
import { joinerFinding } from '../../config/joiner/findings.ts'
import type { Member } from '../../config/member.ts'
import { releaseOf } from '../../config/release.ts'
import { findTarget } from '../../ensemble/inventory/target.ts'
import type { LiveContext } from '../../ensemble/session.ts'
import { idOf, isReplaced } from '../../net/observe/model.ts'
import { SUDO_EXEC } from '../../net/remote/command.ts'
import { type Check, type Refusal, throwIfRefused } from '../../support/change.ts'
import { nullOnFailure, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { Progress } from '../../support/progress.ts'
import { type InstallPaths, pathsOfInstaller } from '../config/generate/service.ts'
import { generateJoiners } from '../config/joiner/joiner.ts'
import { listingOf } from '../config/joiner/listing.ts'
import { runningMembers } from '../config/joiner/running.ts'
import { inventorySource, type Source } from '../config/joiner/source.ts'
import { releaseFor } from '../config/lint.ts'
import { hostNotes } from '../install/host-notes.ts'
import {
  configNameRefusal,
  examineHost,
  factsOf,
  hostsRefusal,
  type InstallOptions,
  installEmpty,
  installText,
  type NewServer,
  platformRefusal,
  retire,
  serverWork,
  siteOf,
  startPhase,
} from '../install/hosts.ts'
import { observeForChange } from './change.ts'
import type { MemberObservation } from './current-state.ts'
import { observeJoiners } from './locate.ts'
import { currentStateOf, type EnsembleObservation } from './observe.ts'
import { type ReconfigJournal, requestNumbers } from './plan.ts'
import { sessionsFor } from './sessions.ts'
import { type DesiredChange, joinerLines, pathsOf } from './wanted.ts'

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

/** Reads the files of a responding member, which the joiners copy. Throws `refused.*`. */
async function readMemberSource({ target, overview }: EnsembleObservation, signal: AbortSignal): Promise<Source> {
  const source = await inventorySource(
    target,
    overview.members.flatMap((member) => (member.answer ? idOf(member)! : [])),
    signal,
  )
  throwIfRefused(platformRefusal(target.servers.filter(({ exec }) => exec !== null)))
  if (typeof source === 'string') {
    throw new ZkopsError('refused.executor', `cannot copy a member's configuration: ${source}`, {
      hint: `In zkops.yaml, set "${SUDO_EXEC}".`,
    })
  }
  return source
}

/** Generates the files of each joiner, from those of a member and the running configuration. */
async function draftJoiners(observed: EnsembleObservation, requested: DesiredChange, { live, signal }: InstallOptions) {
  const { target, overview } = observed
  const committed = observed.access.committed!
  requireInventory(target)
  const listing = listingOf(target)!
  const running = await runningMembers(live, signal)
  const source = await readMemberSource(observed, signal)
  const [base] = source.members.map((member) => ({ ...member, ensemble: readEnsemble(running.lines) })) as [Member]

  const wanted = withCompleteEntries(requested, base, target.servers)
  const state = await currentStateOf(observed, committed, [])
  const lines = joinerLines(wanted, state)
  const final = pathsOf(wanted, state)[0]?.at(-1) ?? committed.membership
  // The replacement of a lost member may have its address.
  const isLost = (id: number): boolean =>
    !final.servers.has(id) &&
    !overview.members.some((member) => member.answer !== null && idOf(member) === id && !isReplaced(member))
  const present = running.lines.filter(
    ({ key }) => !key.startsWith('server.') || !isLost(Number(key.slice('server.'.length))),
  )

  const release = releaseFor(running.zookeeper ?? undefined)
  const adminPort = Number(base.settings.get('admin.serverPort')?.value)
  // Each lists only the members and itself, so that the joiners cannot form a quorum of their own.
  const joiners = [...lines].map(([id, line]) => {
    const listed = listing.serverAt(id, line.addresses[0]!.host)
    const sharesHost = target.servers.some(
      (server) => server.id !== id && server.host === listed.host && !isLost(server.id),
    )
    const paths = {
      confDir: dirname(listed.config ?? base.file),
      dataDir: undefined,
      logDir: undefined,
      adminPort: listed.ports.admin ?? (sharesHost && adminPort > 0 ? adminPort + id : undefined),
    }
    const context = { source: { ...source, members: [base] }, release, present, live: running.settings, listing }
    return generateJoiners([{ id: BigInt(id), line, value: canonicalServer(line) }], { ...paths, output: '' }, context)
  })
  return { wanted, lines, joiners, listing, source, base, release }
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

  const entries = earlier?.servers ?? listing.missing(joiners.flatMap(({ generated }) => generated))
  const seen = await withServers(observed, entries, signal)
  const now = await currentStateOf(seen, committed, await observeJoiners(lines, seen, signal))
  const needed = joiners.filter(({ generated }) => !isFollowing(now.seen.get(Number(generated[0]!.own.id))))
  const installers = needed.flatMap((joiner) => joiner.installers)
  const pending = needed.map(({ generated }) => Number(generated[0]!.own.id))

  const work = serverWork(seen.target, options, source.snapshotBytes)
  const unusable =
    needed.find(({ refused }) => refused)?.refused ??
    platformRefusal(seen.target.servers.filter(({ id }) => pending.includes(id)))
  const servers =
    unusable === null ? await onEach(installers, (installer) => examineHost(installer, release, true, work)) : []
  const releases = [...new Set(overview.members.flatMap(({ answer }) => releaseOf(answer?.version ?? '')?.name ?? []))]
  const expected = { releases: options.acceptsMixed ? [] : releases, snapshotBytes: source.snapshotBytes ?? 0 }

  return {
    seen,
    wanted,
    pending,
    refused:
      unusable ??
      hostsRefusal(servers, expected, (server) => (isFormerJoiner(server, base.ensemble) ? 'leftover' : 'empty')) ??
      configNameRefusal(servers, base.file) ??
      inventoryChange(target, { servers: entries }).refused,
    findings: [
      ...needed.flatMap(({ findings }) => findings),
      ...(source.separatesLogs ? servers.flatMap(logDeviceFindings) : []),
    ],
    notes: hostNotes(servers),
    record: { servers: entries, paths: servers.map(({ installer }) => pathsOfInstaller(installer)), waitMs },
    before: servers.flatMap((server) => [
      phase('install', siteName(server), installText(server), () => installEmpty(server, work)),
      startPhase([server], work, false),
    ]),
    after(removed) {
      const changes = [...entries.map(({ id }) => `add server ${id}`), ...removed.map((id) => `remove server ${id}`)]
      return inventoryPhases(target, { servers: entries, removed }, changes.join(', '))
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

/** The host has this id and lists these members, so its data is only a copy of theirs. */
function isFormerJoiner(server: NewServer, members: Ensemble): boolean {
  const { myid, list } = factsOf(server) ?? {}
  return myid === server.executor.id && list != null && similarity(list, members) > 0
}

/** An entry gets the members' ports, unless it has its own. */
function withCompleteEntries(wanted: DesiredChange, base: Member, listed: readonly InventoryServer[]): DesiredChange {
  const complete = (entry: string): string => {
    const [, id, value] = /(\d+)=(.*)/s.exec(withMembersPorts([entry], base)[0]!)!
    const isListed = listed.some((server) => serverLineOf(server, base.ensemble.servers.values()) === value)
    const given = isListed ? listedEntry(value!, base) : value!
    return `server.${id}=${completeJoiner(BigInt(id!), given, base)?.value ?? value}`
  }
  if (wanted.kind === 'add') return { ...wanted, servers: wanted.servers.map(complete) }
  if (wanted.kind === 'replace') return { ...wanted, by: complete(wanted.by) }
  return wanted.kind === 'scale' ? { ...wanted, joiners: wanted.joiners.map(complete) } : wanted
}

/** The sessions are created again, because they may have to reach the new servers through their `exec`. */
async function withServers(
  seen: EnsembleObservation,
  servers: readonly InventoryServer[],
  signal: AbortSignal,
): Promise<EnsembleObservation> {
  const target = { ...updatedInventory(seen.target, { servers }).target, connect: seen.target.connect }
  const password = async (): Promise<string> => seen.sessions.credentials!.slice(target.auth!.user.length + 1)
  const auth = target.auth && { ...target.auth, password: { kind: 'prompt' } as const }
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
