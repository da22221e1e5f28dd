/*
 * The membership part of zoo.cfg. With reconfigEnabled the server owns it: it moves the entries to a dynamic file and
 * renames that file at every membership change (QuorumPeerConfig.editStaticConfig), possibly in the middle of a roll.
 */

import { isDeepStrictEqual } from 'node:util'
import { canonicalEntries, type Ensemble, isEntryKey, readEnsemble } from './ensemble.ts'
import { parseProperties } from './java/properties.ts'
import { settingsOf } from './member.ts'
import { rewriteProperties } from './rewrite.ts'

export const DYNAMIC_FILE = 'dynamicConfigFile'

/** The effective value of each key in a file. */
export const keysOf = (bytes: Uint8Array): ReadonlyMap<string, string> =>
  new Map(settingsOf('', parseProperties(bytes)).map(({ key, value }) => [key, value]))

export const enables = (bytes: Uint8Array, key: string): boolean => keysOf(bytes).get(key)?.toLowerCase() === 'true'

export const isMembershipKey = (key: string): boolean => key === DYNAMIC_FILE || isEntryKey(key)

/** Whether the server may drop this key when it rewrites zoo.cfg. */
export const isMovedByServer = (key: string): boolean =>
  isMembershipKey(key) || ['peerType', 'clientPort', 'clientPortAddress'].includes(key)

/** A file's members, groups and weights in canonical form, or undefined if it has none or an invalid entry. */
export function membershipText(bytes: Uint8Array): string | undefined {
  const ensemble = readEnsemble(settingsOf('', parseProperties(bytes)))
  if (ensemble.servers.size === 0 || ensemble.unreadable.length > 0) return undefined
  return canonicalEntries(ensemble).join('\n')
}

/** Replaces the membership in `bytes` with the dynamic file that `current` refers to, if it refers to one. */
export function withCurrentMembership(bytes: Uint8Array, current: Uint8Array): Uint8Array {
  const dynamicFile = keysOf(current).get(DYNAMIC_FILE)
  const keys = keysOf(bytes)
  const membershipKeys = [...keys.keys()].filter(isMembershipKey)
  if (dynamicFile === undefined || membershipKeys.length === 0) return bytes
  if (membershipKeys.length === 1 && keys.get(DYNAMIC_FILE) === dynamicFile) return bytes
  const changes = new Map<string, string | null>(membershipKeys.map((key) => [key, null]))
  return rewriteProperties(parseProperties(bytes), changes.set(DYNAMIC_FILE, dynamicFile))
}

/** Whether the static list in a zoo.cfg has these members. Without a client address in it, zoo.cfg sets the port. */
export function listsSameMembers(bytes: Uint8Array, ensemble: Ensemble): boolean {
  const staticEnsemble = readEnsemble(settingsOf('', parseProperties(bytes)))
  const servers = new Map(staticEnsemble.servers)
  for (const [id, line] of servers) {
    servers.set(id, { ...line, client: line.client ?? ensemble.servers.get(id)?.client ?? null })
  }
  return (
    servers.size > 0 && isDeepStrictEqual(canonicalEntries({ ...staticEnsemble, servers }), canonicalEntries(ensemble))
  )
}
