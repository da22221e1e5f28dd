/* Generates the files of the joiners that `--install` sets up. */

import { dirname } from 'node:path'
import { requireInventory } from '../../../change/install/inventory.ts'
import { canonicalServer, readEnsemble } from '../../../config/ensemble.ts'
import type { InventoryServer } from '../../../config/inventory/inventory.ts'
import { serverLineOf } from '../../../config/inventory/server-line.ts'
import { completeJoiner, listedEntry, withMembersPorts } from '../../../config/joiner/addresses.ts'
import type { Member } from '../../../config/member.ts'
import { releaseFor } from '../../../config/release.ts'
import { idOf, isReplaced } from '../../../net/observe/model.ts'
import { NEEDS_HOSTS, NEEDS_ROOT } from '../../../support/advice.ts'
import { throwIfRefused } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { generateJoiners } from '../../config/joiner/generate-joiners.ts'
import { listingOf } from '../../config/joiner/listing.ts'
import { inventorySource, NO_READABLE_MEMBER } from '../../config/joiner/remote-source.ts'
import { runningMembers } from '../../config/joiner/running.ts'
import type { Source } from '../../config/joiner/source.ts'
import { platformRefusal } from '../../install/host-refusals.ts'
import type { InstallOptions } from '../../install/hosts.ts'
import type { EnsembleObservation } from '../observe/observe.ts'
import { currentStateOf } from '../plan/planner-input.ts'
import { type DesiredChange, joinerLines, pathsOf } from '../plan/wanted.ts'

/** Reads the files of a responding member, which the joiners copy. Throws `refused.*`. */
async function readMemberSource({ target, overview }: EnsembleObservation, signal: AbortSignal): Promise<Source> {
  const respondingIds = overview.members.filter(({ answer }) => answer !== null).map((member) => idOf(member)!)
  const source = await inventorySource(target, respondingIds, signal)
  throwIfRefused(platformRefusal(target.servers.filter(({ exec }) => exec !== null)))
  if (typeof source === 'string') {
    throw new ZkopsError('refused.executor', `cannot copy a member's configuration: ${source}`, {
      hint: source === NO_READABLE_MEMBER ? NEEDS_HOSTS : NEEDS_ROOT,
    })
  }
  return source
}

/** Generates the files of each joiner, from those of a member and the running configuration. */
export async function draftJoiners(
  observed: EnsembleObservation,
  requested: DesiredChange,
  { live, signal }: InstallOptions,
) {
  const { target, overview } = observed
  const committed = observed.access.committed!
  requireInventory(target)
  const listing = listingOf(target)!
  const running = await runningMembers(live, signal)
  const source = await readMemberSource(observed, signal)
  const base: Member = { ...source.members[0]!, ensemble: readEnsemble(running.lines) }

  const wanted = withCompleteEntries(requested, base, target.servers)
  const state = await currentStateOf(observed, committed, [])
  const lines = joinerLines(wanted, state)
  // All candidate paths end in the same membership.
  const finalMembership = pathsOf(wanted, state)[0]?.at(-1) ?? committed.membership
  const responds = (id: number): boolean =>
    overview.members.some((member) => member.answer !== null && idOf(member) === id && !isReplaced(member))
  // A lost member is left out of the joiners' server lists, because its replacement may have its address.
  const isLost = (id: number): boolean => !finalMembership.servers.has(id) && !responds(id)
  const present = running.lines.filter(
    ({ key }) => !key.startsWith('server.') || !isLost(Number(key.slice('server.'.length))),
  )

  const release = releaseFor(running.zookeeper ?? undefined)
  const adminPort = Number(base.settings.get('admin.serverPort')?.value)
  // Each lists only the members and itself, so that the joiners cannot form a quorum of their own.
  const joiners = [...lines].map(([id, line]) => {
    const inventoryServer = listing.serverAt(id, line.addresses[0]!.host)
    const sharesHost = target.servers.some(
      (server) => server.id !== id && server.host === inventoryServer.host && !isLost(server.id),
    )
    // On a shared host, the members' AdminServer port is taken, so it is offset by the id.
    const freeAdminPort = sharesHost && adminPort > 0 ? adminPort + id : undefined
    const paths = {
      confDir: dirname(inventoryServer.config ?? base.file),
      dataDir: undefined,
      logDir: undefined,
      adminPort: inventoryServer.ports.admin ?? freeAdminPort,
    }
    const context = { source: { ...source, members: [base] }, release, present, live: running.settings, listing }
    return generateJoiners([{ id: BigInt(id), line, value: canonicalServer(line) }], { ...paths, output: '' }, context)
  })
  return { wanted, lines, joiners, listing, source, base, release }
}

/**
 * Gives each new entry the members' ports, unless it has its own. For example, `server.4=zk4` gets the quorum, election
 * and client ports. An entry whose client address cannot be derived is left without one.
 */
function withCompleteEntries(
  wanted: DesiredChange,
  base: Member,
  inventoryServers: readonly InventoryServer[],
): DesiredChange {
  const complete = (entry: string): string => {
    const entryWithPorts = withMembersPorts([entry], base)[0]!
    const [, id, value] = /(\d+)=(.*)/s.exec(entryWithPorts)!
    const isFromInventory = inventoryServers.some(
      (server) => serverLineOf(server, base.ensemble.servers.values()) === value,
    )
    const addresses = isFromInventory ? listedEntry(value!, base) : value!
    return `server.${id}=${completeJoiner(BigInt(id!), addresses, base)?.value ?? value}`
  }
  if (wanted.kind === 'add') return { ...wanted, servers: wanted.servers.map(complete) }
  if (wanted.kind === 'replace') return { ...wanted, by: complete(wanted.by) }
  return wanted.kind === 'scale' ? { ...wanted, joiners: wanted.joiners.map(complete) } : wanted
}
