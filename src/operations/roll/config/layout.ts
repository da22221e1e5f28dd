/*
 * The layout of a zoo.cfg is where it stores the membership: in its own server.N entries (a static list), or in the
 * file that dynamicConfigFile names. A new zoo.cfg takes over the member's layout, so that a mere difference in
 * notation does not count as a membership change.
 */

import {
  DYNAMIC_FILE,
  isMembershipKey,
  isMovedByServer,
  keysOf,
  listsSameMembers,
} from '../../../config/file-membership.ts'
import type { Member } from '../../../config/member.ts'
import { rewriteProperties } from '../../../config/rewrite.ts'

/** Returns the content of `newConfig`, adapted to the layout of the member's current file. */
export function keepLayout(newConfig: Member, currentFile: Uint8Array): Uint8Array {
  const dynamicFile = keysOf(currentFile).get(DYNAMIC_FILE)
  if (dynamicFile === undefined) return keepStaticList(newConfig, currentFile)
  // Servers rename the dynamic file at every membership change, so only its current name is valid.
  return rewriteProperties(newConfig.properties, new Map([[DYNAMIC_FILE, dynamicFile]]))
}

/** Keeps the current server list if the new file has the same members, but stores or spells them in another way. */
function keepStaticList({ properties, ensemble }: Member, currentFile: Uint8Array): Uint8Array {
  const currentSettings = keysOf(currentFile)
  const newSettings = keysOf(properties.bytes)
  // The layout keys are the server list, and the keys that a server moves along with it into a dynamic file.
  const layoutKeys = [...newSettings.keys(), ...currentSettings.keys()].filter(isMovedByServer)
  const hasSameText = layoutKeys
    .filter(isMembershipKey)
    .every((key) => newSettings.get(key) === currentSettings.get(key))
  if (hasSameText || !listsSameMembers(currentFile, ensemble)) return properties.bytes

  // Restores the current server list, and the other layout keys that the new file omits. Null removes a key.
  const restoredKeys = layoutKeys.filter((key) => isMembershipKey(key) || !newSettings.has(key))
  return rewriteProperties(properties, new Map(restoredKeys.map((key) => [key, currentSettings.get(key) ?? null])))
}
