/* Compares an edit with the state of its znode just before the write, or after a write whose reply was lost. */

import { hex64 } from '../../support/bigint.ts'
import { isStoredAs } from './acl.ts'
import type { Connection } from './connection.ts'
import { dataFromBase64, type Edit, writeCountOf } from './edits.ts'
import { encodeAcl, encodeData } from './json.ts'
import { type FoundZnode, isEphemeral, type LiveZnode, pathsOf, sameData } from './model.ts'
import { readStats, readValues } from './read.ts'
import { counterOf } from './sequence.ts'
import { dataHash, type UndoEntry } from './undo-file.ts'

// The reasons for a conflict, as they are shown to the user.
export const CREATED = 'created by another client'
export const NO_PARENT = 'the parent does not exist'
export const DELETED = 'deleted by another client'
export const DENIED = 'permission denied'
export const RECREATED = 'deleted and created again by another client'
export const VALUE_CHANGED = 'the value was changed by another client'
export const ACL_CHANGED = 'the ACL was changed by another client'

/** Reads the ACLs for `setacl` edits, and the values for all others. All edits must have the same operation. */
export function readStates(connection: Connection, edits: readonly Edit[]): Promise<LiveZnode[]> {
  const paths = pathsOf(edits)
  return edits[0]?.op === 'setacl' ? readStats(connection, paths) : readValues(connection, paths)
}

/**
 * Why the edit must not be sent, or undefined. The server checks only one version number, so the creation zxid is
 * compared here: a znode that was deleted and created again has the same version.
 */
export function conflictReason(edit: Edit, { state, stat }: LiveZnode): string | undefined {
  if (edit.op === 'create') return state === 'missing' ? undefined : CREATED
  if (stat === undefined) return state === 'missing' ? DELETED : DENIED

  // `seen` is the state in the plan. Its czxid is null if the same change creates the znode.
  const { czxid, version, aversion } = edit.seen
  if (czxid !== null && hex64(stat.czxid) !== czxid) return RECREATED
  if (edit.op !== 'setacl' && stat.version !== version) return VALUE_CHANGED
  if (edit.op !== 'set' && stat.aversion !== aversion) return ACL_CHANGED
  if (edit.op === 'delete' && edit.savedCounter !== undefined && counterOf(stat) !== edit.savedCounter) {
    return 'a child was created by another client'
  }
  return undefined
}

/** Whether the state is the one that the edit produces. */
export function isApplied(edit: Edit, { state, stat, data, acl }: LiveZnode): boolean {
  if (edit.op === 'delete') return state === 'missing'
  // A create or setacl may have set an ACL that denies the caller access, so a denied read counts as applied for them.
  if (stat === undefined) return state === 'denied' && edit.op !== 'set'
  if (edit.op === 'create') return stat.version === 0 && sameData(data, dataFromBase64(edit.data))

  const { czxid, version, aversion } = edit.seen
  if (czxid !== null && hex64(stat.czxid) !== czxid) return false
  if (edit.op === 'setacl') return stat.aversion === aversion + 1 && isStoredAs(edit.acl, acl!)
  return stat.version === version + writeCountOf(edit) && sameData(data, dataFromBase64(edit.data))
}

/**
 * Builds the undo entry of an edit. The caller must have checked `live` with `conflictReason`, which ensures that it
 * has a stat for every edit except a create.
 */
export function undoEntryOf(edit: Edit, live: LiveZnode): UndoEntry {
  const { path } = edit
  if (edit.op === 'create') {
    const after = { sha256: dataHash(dataFromBase64(edit.data)), acl: encodeAcl(edit.acl) }
    return { op: 'create', path, after: edit.provisional ? { ...after, provisional: true } : after }
  }
  const czxid = hex64(live.stat!.czxid)
  const { version, aversion } = edit.seen
  if (edit.op === 'setacl') {
    return {
      op: 'setacl',
      path,
      before: { czxid, aversion, acl: encodeAcl(live.acl!) },
      after: { acl: encodeAcl(edit.acl) },
    }
  }
  const data = encodeData(live.data ?? null)
  if (edit.op === 'set') {
    const sha256 = dataHash(dataFromBase64(edit.data))
    const times = writeCountOf(edit)
    const after = times > 1 ? { sha256, times } : { sha256 }
    return { op: 'set', path, before: { czxid, version, data }, after }
  }
  const before = { czxid, version, data, acl: encodeAcl(edit.seen.acl), counter: counterOf(live.stat!) }
  return { op: 'delete', path, before: isEphemeral(live as FoundZnode) ? { ...before, ephemeral: true } : before }
}
