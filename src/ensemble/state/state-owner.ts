/*
 * Finds the state file of an ensemble. The first ensemble with a name uses NAME.json, and one from another inventory uses
 * NAME@HASH.json. A state and the maintenance window next to it record their ensemble as `owner`.
 */

import { basename, dirname, join } from 'node:path'
import { normalizeHost } from '../../config/ensemble.ts'
import type { MemberAddress } from '../../net/observe/model.ts'
import { attempt } from '../../support/errors.ts'
import { namesIn } from '../../support/file-status.ts'
import { hostAddressText } from '../../support/host-address.ts'
import { hostPort } from '../../support/host-port.ts'
import { LIMITS, readTextFile } from '../../support/limits.ts'
import { sha256 } from '../../support/sha256.ts'
import { type EnsembleName, ensembleName, isSameEnsemble, originKey, sharesMember } from '../identity.ts'
import type { Target } from '../inventory/target.ts'
import { memberAddressesOf, targetName } from '../observe-target.ts'
import { type HealthState, type ReadState, readHealthState, stateFileOf } from './state.ts'

/** The fields that tie a state to an ensemble: the recorded owner, and the sampled members by `host:port`. */
type Owned = Partial<Pick<HealthState, 'owner' | 'places'>>

const INVENTORY_HASH_LENGTH = 8

/** Returns the sorted client addresses that identify an ensemble, excluding a loopback address that members share. */
export function identifyingAddresses(target: Target, discovered: readonly MemberAddress[] = []): readonly string[] {
  const memberAddresses = memberAddressesOf(target)
  const ports = [...memberAddresses, ...discovered].flatMap(({ host, peerHost = host, clientPort, securePort }) =>
    [clientPort, securePort].flatMap((port) => (port === null ? [] : [{ host: peerHost, port }])),
  )
  const all = memberAddresses.some(({ peerHost }) => peerHost !== undefined) ? ports : [...target.connect, ...ports]
  return [...new Set(all.map(({ host, port }) => normalizedAddress(`${host}:${port}`)))].sort()
}

/** The form of `host:port` in which addresses are compared. */
function normalizedAddress(address: string): string {
  const colon = address.lastIndexOf(':')
  const host = normalizeHost(address.slice(0, colon)).replace(/^localhost$/, '127.0.0.1')
  return hostPort({ host, port: Number(address.slice(colon + 1)) })
}

/** The `owner` to record for a target. It lists all client ports, so that it does not depend on the TLS settings. */
export const ownerOf = (target: Target): EnsembleName => ensembleName(target, identifyingAddresses(target))

/** Whether the samples in a state are those of the target's members. */
function hasSamplesOfTarget(stored: Owned, target: Target): boolean {
  const { owner, places = {} } = normalizeOwnership(stored)
  const selectedEnsemble = ownerOf(target)
  const sampledAddresses = Object.keys(places).map(normalizedAddress)
  // Earlier releases stored no owner, only the members' own addresses. A connect string need not contain those, so they
  // are compared only if the target lists its servers.
  if (owner === undefined) {
    return (
      sampledAddresses.length === 0 || target.servers.length === 0 || sharesMember(sampledAddresses, selectedEnsemble)
    )
  }
  const members = [...owner.members, ...sampledAddresses]
  return sharesMember(members, selectedEnsemble) && isSameEnsemble({ ...owner, members }, selectedEnsemble)
}

/** The target name to record in a state. A single server is a different target than its ensemble. */
export function stateTarget(target: Target, server?: number): string {
  return server === undefined ? targetName(target) : `${targetName(target)} server ${server}`
}

/** The `address` to record for a run. A check of a single server does not know the other members. */
export function storedAddress({ source }: Target, server?: number): string | undefined {
  if (source.kind !== 'host' || server !== undefined) return undefined
  return hostAddressText(source.typedAddress ?? source.address)
}

/** Reads a state file. If its samples are from other servers, the result has a problem instead of a state. */
export async function readOwnState(file: string, target: Target, server?: number): Promise<ReadState> {
  const readResult = await readHealthState(file, stateTarget(target, server))
  if (readResult.state === null || hasSamplesOfTarget(readResult.state, target)) return readResult
  return { state: null, problem: `${file} belongs to other servers with the name ${targetName(target)}` }
}

/**
 * Chooses the path of the target's state file. Undefined without --state or an ensemble name. A check of a single
 * server has its own file.
 */
export function stateFileFor(target: Target, stateFlag: string | undefined, server?: number): string | undefined {
  if (stateFlag !== undefined || target.ensemble === null) return stateFlag
  const selectedEnsemble = ownerOf(target)
  const name = server === undefined ? target.ensemble : `${target.ensemble}.server-${server}`
  const plainFile = stateFileOf(name)
  const hashedFile = stateFileOf(`${name}@${sha256(originKey(selectedEnsemble)).slice(0, INVENTORY_HASH_LENGTH)}`)
  const hashedFiles = listStateFiles().filter((file) => basename(file).startsWith(`${name}@`))

  const isUsableByTarget = (file: string): boolean => {
    const stored = readOwnership(file)
    // A file without an owner is new, damaged or from an earlier release, so its name and samples decide.
    if (stored.owner === undefined) {
      return file === hashedFile || (file === plainFile && hasSamplesOfTarget(stored, target))
    }
    return isSameEnsemble(stored.owner, selectedEnsemble)
  }
  return [...hashedFiles, plainFile].find(isUsableByTarget) ?? hashedFile
}

/** What follows the ensemble's name in NAME[.server-N][@HASH].json. */
const STATE_FILE_SUFFIX = /(\.server-\d+)?(@\w+)?\.json$/

/**
 * Lists the state files with the ensemble's name, including those of its single servers, that have either no owner or
 * one from the same inventory. A listed file may not exist yet if it has a maintenance window.
 */
export function stateFilesOf({ ensemble, inventory }: EnsembleName): readonly string[] {
  return listStateFiles()
    .filter((file) => basename(file).replace(STATE_FILE_SUFFIX, '') === ensemble)
    .filter((file) => [undefined, inventory].includes(readOwnership(file).owner?.inventory))
}

/** The file in which earlier releases stored the maintenance window of a state file. */
export const silenceFileOf = (stateFile: string): string => `${stateFile}.silence`

/** Lists the state directory. A maintenance window is listed as the path of its state file. */
export function listStateFiles(): readonly string[] {
  const directory = dirname(stateFileOf(''))
  const names = namesIn(directory)
  return [...new Set(names.map((name) => join(directory, name.replace(/\.silence$/, ''))))]
}

/**
 * Reads the owner from a state file, or else from its maintenance window. A file that is missing or damaged has no
 * owner. The command that reads it reports the damage.
 */
function readOwnership(stateFile: string): Owned {
  const readJson = (file: string): Owned | undefined => attempt(() => JSON.parse(readTextFile(file, LIMITS.state)))
  return normalizeOwnership(readJson(stateFile) ?? readJson(silenceFileOf(stateFile)) ?? {})
}

const normalizeOwnership = ({ owner, places }: Owned): Owned => ({
  owner: Array.isArray(owner?.members) ? owner : undefined,
  places: places ?? {},
})
