/*
 * Decides whether the last deletion of a znode in a repository, or in a copy of a member's logs, is also the last one
 * on the ensemble. If it is not, `--at 'before delete PATH'` selects an older state than the user means.
 */

import type { Connection } from '../change/znodes/connection.ts'
import type { LoggedDeletion } from '../datadir/history/last-deletion.ts'
import { hex64 } from '../support/bigint.ts'
import type { Finding } from '../support/finding.ts'
import { parentPath } from '../support/znode-path.ts'
import { backupFinding } from './findings.ts'

/** The znode on the ensemble. If it is missing, `pzxid` is that of its nearest existing ancestor. */
export type LiveState =
  { readonly exists: true; readonly czxid: bigint } | { readonly exists: false; readonly pzxid: bigint }

export interface LaterDeletion {
  readonly why: string
  /** False if a later deletion is merely not ruled out, and the backups give no reason to expect one. */
  readonly blocksRestore: boolean
}

/** Undefined if nothing suggests a later deletion. Without `live`, the logs alone decide. Pure. */
export function laterDeletion(deletion: LoggedDeletion, live?: LiveState): LaterDeletion | undefined {
  const { path, zxid, recreatedZxid, backedUp } = deletion
  const found = `the last deletion of ${path} in the ${backedUp === undefined ? 'logs' : 'backups'} is at ${hex64(zxid)}`
  if (recreatedZxid !== undefined) {
    const recreated = `${found}, but the znode was created again at ${hex64(recreatedZxid)}`
    if (live === undefined) return { why: `${recreated}, and may have been deleted since`, blocksRestore: false }
    if (live.exists && live.czxid === recreatedZxid) return undefined
    return { why: `${recreated}, and the ensemble has deleted it since`, blocksRestore: true }
  }
  if (backedUp === undefined) return undefined

  // To create and delete the znode again, the ensemble must have changed the children of an ancestor.
  const mayBeDeletedAgain = live?.exists === false && live.pzxid > backedUp.toZxid
  const end = hex64(backedUp.toZxid)
  if (backedUp.hasGap && (mayBeDeletedAgain || live?.exists !== false)) {
    return { why: `${found}, but the gap after ${end} may hide a later one`, blocksRestore: mayBeDeletedAgain }
  }
  if (!mayBeDeletedAgain) return undefined
  const why = `${found}, but they end at ${end}, and the ensemble may have created and deleted the znode again since`
  return { why, blocksRestore: false }
}

function laterDeletionRemedy({ zxid, backedUp }: LoggedDeletion): string {
  const olderPoint = `For the deletion that was found, pass --at 'before ${hex64(zxid)}'`
  if (backedUp === undefined) return `Pass the current files of a serving member to --from. ${olderPoint}`
  return `Run "zkops backup create" for a member, and repeat this command. For the newest backup, pass --at latest. ${olderPoint}`
}

export function laterDeletionFindings(deletion: LoggedDeletion, later: LaterDeletion | undefined): Finding[] {
  if (later === undefined) return []
  const remedy = `${laterDeletionRemedy(deletion)}.`
  return [backupFinding('backup.behind', 'warning', later.why, { path: deletion.path, remedy })]
}

/** Whether `laterDeletionFindings` has created the finding. */
export const isLaterDeletion = ({ code, path }: Finding): boolean => code === 'backup.behind' && path !== undefined

export interface CheckedDeletion {
  readonly findings: readonly Finding[]
  /** Why the point must not be restored. */
  readonly objection: string | undefined
}

/** Replaces the doubt in `findings` with what the ensemble shows. Throws the errors of a read, such as a denial. */
export async function checkDeletion(
  connection: Connection,
  deletion: LoggedDeletion,
  findings: readonly Finding[],
): Promise<CheckedDeletion> {
  const later = laterDeletion(deletion, await liveState(connection, deletion.path))
  const otherFindings = findings.filter((finding) => !isLaterDeletion(finding))
  return {
    findings: [...otherFindings, ...laterDeletionFindings(deletion, later)],
    objection: later?.blocksRestore ? later.why : undefined,
  }
}

async function liveState(connection: Connection, serverPath: string): Promise<LiveState> {
  for (let path = serverPath; ; path = parentPath(path)) {
    const stat = await connection.read((session) => session.exists(path))
    if (stat === null) continue
    return path === serverPath ? { exists: true, czxid: stat.czxid } : { exists: false, pzxid: stat.pzxid }
  }
}
