/* Reports what the check of permissions assumed about the server's user and mounts. */

import { readOnlyFinding } from '../../../../datadir/access/access-findings.ts'
import { accessAdvice } from '../../../../datadir/access/remedies.ts'
import { isAssumedRoot } from '../../../../datadir/access/server-user.ts'
import { statOf } from '../../../../datadir/resolve/stores.ts'
import type { ServerPaths } from '../../../../datadir/startup/server-paths.ts'
import { isReadOnly } from '../../../../io/mounts.ts'
import type { Finding } from '../../../../support/finding.ts'
import type { AccessJudgement } from './judge-access.ts'

/**
 * Reports which user the server is assumed to run as, if that may be wrong: the user is root only by assumption, a
 * blocked path has another owner, or groups or an ACL decide the access. `copyRoot` is the directory that contains a
 * copy of a member's files, and is empty for local files.
 */
export function mismatchFindings(
  { user, obstacles, unknowns, directories }: AccessJudgement,
  copyRoot: string,
): readonly Finding[] {
  if (user === undefined || user.doubt !== undefined) return []
  const { uid, source } = user
  const callerUid = process.geteuid?.() ?? 0
  const isLocal = copyRoot === ''
  if (isAssumedRoot(user) && isLocal && callerUid !== 0) {
    const message = `permissions were not checked: the server is assumed to run as root (${source})`
    const remedy = `If it runs as another user, as after a copy by root, pass that user: --user ${callerUid}`
    return [{ code: 'data.owner-mismatch', severity: 'info', message, remedy }]
  }

  const blockers = obstacles.flatMap(({ denial }) => denial?.blocker ?? [])
  const foreignPaths = blockers.filter((blocker) => blocker.uid !== uid).map(({ path }) => path)
  const assumption = `the server is assumed to run as uid ${uid} (${source})`
  if (foreignPaths.length > 0) {
    const message = `${assumption}, but this path has another owner`
    const advice = accessAdvice(obstacles, user, directories, (script) => `Otherwise run: ${script}`)
    const remedy = `If that is wrong, pass --user. ${advice}`
    return [blockedPathsFinding(foreignPaths, uid, message, remedy)]
  }

  const undecidedPaths = unknowns
    .filter(({ path, fact }) => fact === 'permission' && statOf(copyRoot + path))
    .map(({ path }) => path)
  if (undecidedPaths.length === 0) return []
  const message = `${assumption}; its access to this path depends on groups or an ACL`
  return [blockedPathsFinding(undecidedPaths, uid, message, `Run data doctor as uid ${uid}.`)]
}

function blockedPathsFinding(paths: readonly string[], uid: number, message: string, remedy: string): Finding {
  const evidence = { uid, blocked: [...new Set(paths)] }
  return { code: 'data.owner-mismatch', severity: 'warning', message, file: paths[0]!, evidence, remedy }
}

/** A read-only mount is an error unless there is evidence that the server uses another mount. */
export function mountFindings(
  { directories }: AccessJudgement,
  serverPaths: ServerPaths,
  assumeWritable: boolean,
): readonly Finding[] {
  const readOnlyView = directories.find(({ isReadOnlyView }) => isReadOnlyView)
  const file = readOnlyDirectory(serverPaths) ?? readOnlyView?.store.path
  if (file === undefined) return []
  const isServerMountReadOnly = directories.some(
    ({ store, isReadOnlyView }) => !isReadOnlyView && isReadOnly(store.path),
  )
  // Data that was moved, or is seen through a read-only bind mount, is not on the mount that the server uses.
  const isForInspection =
    serverPaths.layout.relocatedFrom !== undefined || (readOnlyView !== undefined && !isServerMountReadOnly)
  if (assumeWritable) return [readOnlyFinding(file, 'info')]
  return [readOnlyFinding(file, isForInspection ? 'warning' : 'error')]
}

export function readOnlyDirectory({ logs, snapshots, dataDir, layout }: ServerPaths): string | undefined {
  return layout.readOnly ? [logs, snapshots, dataDir].find(isReadOnly) : undefined
}
