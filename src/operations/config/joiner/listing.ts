/* Lists joiners in zkops.yaml, so that `reconfig add` finds them by id and later rolling restarts include them. */

import { constants } from 'node:fs'
import { dirname } from 'node:path'
import type { Draft } from '../../../change/files/write.ts'
import { inventoryFile, inventoryOf, updatedInventory } from '../../../change/install/inventory.ts'
import { canonicalServer, readEnsemble, type ServerLine } from '../../../config/ensemble.ts'
import { loadMember } from '../../../config/files/load.ts'
import { memberDefaults, serversOf } from '../../../config/inventory/from-config.ts'
import { type InventoryServer, inventoryEnsemble, type RawEnsemble } from '../../../config/inventory/inventory.ts'
import { serverLineOf } from '../../../config/inventory/server-line.ts'
import { hostKind } from '../../../config/topology.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { isAccessible } from '../../../support/file-status.ts'
import { hostPort } from '../../../support/host-port.ts'
import { configPathOf } from '../generate/service.ts'
import type { GeneratedJoiner } from './member-files.ts'

type ListedJoiner = Pick<GeneratedJoiner, 'own' | 'files' | 'paths'>

export interface Listing {
  /** Returns the inventory's settings for a server, including the defaults of the ensemble. */
  serverAt(id: number, host: string): InventoryServer
  entries(joiners: readonly ListedJoiner[]): readonly InventoryServer[]
  /** The entries of the joiners that the inventory lacks, or lists with other addresses. */
  missing(joiners: readonly ListedJoiner[]): readonly InventoryServer[]
  /** Returns the updated inventory, and the ids of the joiners whose server entries it reproduces exactly. */
  update(
    joiners: readonly GeneratedJoiner[],
    write: boolean,
  ): { readonly drafts: readonly Draft[]; readonly ids: readonly bigint[] }
}

/** Returns undefined unless the target's servers come from an inventory. */
export function listingOf(target: Target): Listing | undefined {
  const { ensemble: name, servers } = target
  const file = inventoryFile(target)
  if (name === null || (file === undefined && target.source.kind !== 'host')) return undefined
  const raw = (inventoryOf(target).yaml.value as { ensembles: Record<string, RawEnsemble> }).ensembles[name]!
  const matching = (listed: readonly InventoryServer[], joiners: readonly ListedJoiner[]): readonly bigint[] =>
    joiners.flatMap(({ own }) => (listed.some((server) => matchesServerLine(server, own.line)) ? [own.id] : []))
  const entries: Listing['entries'] = (joiners) => joiners.map((joiner) => entryOf(joiner, servers))
  const missing: Listing['missing'] = (joiners) =>
    entries(joiners.filter((joiner) => matching(servers, [joiner]).length === 0))
  return {
    serverAt: (id, host) =>
      servers.find((server) => server.id === id) ??
      inventoryEnsemble(name, { ...raw, servers: [{ id, host }] }).servers[0]!,
    entries,
    missing,
    update(joiners, write) {
      const updated = updatedInventory(target, {
        servers: write && file !== undefined && isWritable(file) ? missing(joiners) : [],
      })
      return { drafts: updated.drafts, ids: matching(updated.target.servers, joiners) }
    },
  }
}

export function entryOf(
  { own: { id, line }, files, paths }: ListedJoiner,
  listed: readonly InventoryServer[],
): InventoryServer {
  const { member } = loadMember('zoo.cfg', files.find(({ name }) => name === 'zoo.cfg')!.bytes)
  const derived = serversOf(readEnsemble([line.setting]), { ...memberDefaults(member), ownId: id })[0]!
  // Another host's loopback address is not reachable from this machine.
  const remoteLoopback = hostKind(derived.clientHost) === 'loopback' && hostKind(derived.host) !== 'loopback'
  const old = listed.find((entry) => entry.id === derived.id)
  // Keep a forwarded client address that the operator has configured.
  const forwarded = old?.host === derived.host && old.clientHost !== old.host ? old : undefined
  const server = {
    ...derived,
    clientHost: forwarded?.clientHost ?? (remoteLoopback ? derived.host : derived.clientHost),
    ports: { ...derived.ports, client: (forwarded ?? derived).ports.client },
    config: listed.some(({ config }) => config !== null) ? configPathOf(paths) : null,
  }
  if (line.client === null) return server
  if (matchesServerLine(server, line) && old?.clientAddress === undefined) return server
  return { ...server, clientAddress: hostPort(line.client) }
}

function matchesServerLine(server: InventoryServer, line: ServerLine): boolean {
  const derived = readEnsemble([{ ...line.setting, value: serverLineOf(server, [line]) }]).servers.get(
    BigInt(server.id),
  )
  return derived !== undefined && canonicalServer(derived) === canonicalServer(line)
}

function isWritable(file: string): boolean {
  return [file, dirname(file)].every((path) => isAccessible(path, constants.W_OK))
}
