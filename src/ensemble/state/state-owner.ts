/*
 * Finds the state file of an ensemble. The first ensemble with a name uses NAME.json, and one from another inventory uses
 * NAME@HASH.json. A state and the maintenance window next to it record their ensemble as `owner`.
 */

import { basename, dirname, join } from 'node:path'
import { attempt } from '../../support/errors.ts'
import { namesIn } from '../../support/file-status.ts'
import { LIMITS, readTextFile } from '../../support/limits.ts'
import { sha256 } from '../../support/sha256.ts'
import { type EnsembleName, ensembleName, isSameEnsemble, sharesMember } from '../identity.ts'
import type { Target } from '../inventory/target.ts'
import { targetName } from '../observe-target.ts'
import { type HealthState, type ReadState, readHealthState, stateFileOf } from './state.ts'
import { normalizedAddress, windowAddresses } from './window-files.ts'

type Owned = Partial<Pick<HealthState, 'owner' | 'places'>>

const INVENTORY_HASH_LENGTH = 8

/** Lists all client ports, so that it does not depend on the TLS settings. */
export const ownerOf = (target: Target): EnsembleName => ensembleName(target, windowAddresses(target))

/** Whether the samples in a state are those of the target's members. */
function isStateOf(stored: Owned, target: Target): boolean {
  const { owner, places = {} } = validated(stored)
  const selectedEnsemble = ownerOf(target)
  const sampledAddresses = Object.keys(places).map(normalizedAddress)
  // Earlier releases stored only the members' own addresses, which a connect string need not contain.
  if (owner === undefined) {
    return (
      sampledAddresses.length === 0 || target.servers.length === 0 || sharesMember(sampledAddresses, selectedEnsemble)
    )
  }
  const members = [...owner.members, ...sampledAddresses]
  return sharesMember(members, selectedEnsemble) && isSameEnsemble({ ...owner, members }, selectedEnsemble)
}

/** A single server is a different target than its ensemble. */
export function stateTarget(target: Target, server?: number): string {
  return server === undefined ? targetName(target) : `${targetName(target)} server ${server}`
}

/** Ignores a state of other hosts. */
export async function readOwnState(file: string, target: Target, server?: number): Promise<ReadState> {
  const read = await readHealthState(file, stateTarget(target, server))
  if (read.state === null || isStateOf(read.state, target)) return read
  return { state: null, problem: `${file} belongs to other servers with the name ${targetName(target)}` }
}

/** Undefined without --state or an ensemble name. A check of a single server has its own file. */
export function stateFileFor(target: Target, stateFlag: string | undefined, server?: number): string | undefined {
  if (stateFlag !== undefined || target.ensemble === null) return stateFlag
  const selectedEnsemble = ownerOf(target)
  const name = server === undefined ? target.ensemble : `${target.ensemble}.server-${server}`
  const plainFile = stateFileOf(name)
  const hashedFile = stateFileOf(`${name}@${sha256(selectedEnsemble.inventory!).slice(0, INVENTORY_HASH_LENGTH)}`)
  const hashedFiles = storedFiles().filter((file) => basename(file).startsWith(`${name}@`))
  const isOwn = (file: string): boolean => {
    const stored = ownedIn(file)
    if (stored.owner === undefined) return file === hashedFile || (file === plainFile && isStateOf(stored, target))
    return isSameEnsemble(stored.owner, selectedEnsemble)
  }
  return [...hashedFiles, plainFile].find(isOwn) ?? hashedFile
}

/** What follows the ensemble's name in NAME[.server-N][@HASH].json. */
const STATE_FILE_SUFFIX = /(\.server-\d+)?(@\w+)?\.json$/

/** The state files of an ensemble and of its servers. A file may not exist yet if it has a maintenance window. */
export function stateFilesOf({ ensemble, inventory }: EnsembleName): readonly string[] {
  return storedFiles()
    .filter((file) => basename(file).replace(STATE_FILE_SUFFIX, '') === ensemble)
    .filter((file) => [undefined, inventory].includes(ownedIn(file).owner?.inventory))
}

export const silenceFileOf = (state: string): string => `${state}.silence`

function storedFiles(): readonly string[] {
  const directory = dirname(stateFileOf(''))
  const names = namesIn(directory)
  return [...new Set(names.map((name) => join(directory, name.replace(/\.silence$/, ''))))]
}

/** A file that is missing or damaged has no owner. The command that reads it reports the damage. */
function ownedIn(state: string): Owned {
  const read = (file: string): Owned | undefined => attempt(() => JSON.parse(readTextFile(file, LIMITS.state)))
  return validated(read(state) ?? read(silenceFileOf(state)) ?? {})
}

const validated = ({ owner, places }: Owned): Owned => ({
  owner: Array.isArray(owner?.members) ? owner : undefined,
  places: places ?? {},
})
