/* The findings for obstacles, and the commands that give the server's user access. Pure. */

import { posix } from 'node:path'
import type { Finding } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { quoted } from '../../support/shell-words.ts'
import type { Unknown } from '../resolve/fact.ts'
import { RESOLVER_FINDINGS, unknownFinding } from '../resolve/findings.ts'
import { dataFinding } from '../startup/findings.ts'
import type { DataDirectory, Obstacle } from './obstacles.ts'
import { type Blocker, type Credentials, modeGrants, SEARCH } from './permissions.ts'
import type { ServerUser } from './server-user.ts'

export interface AccessFix {
  readonly command: string
  /** False if the owner of the files can run the command, or if its prefix provides the rights. */
  readonly needsRoot: boolean
}

interface PathFix extends AccessFix {
  readonly path: string
}

export function accessCommands(obstacles: readonly Obstacle[], user: ServerUser, roots: readonly string[]): string[] {
  return accessFixes(obstacles, user, roots).map(({ command }) => command)
}

/**
 * Returns the commands that remove the obstacles, in order. The commands change no file's content. `roots` are dataDir
 * and dataLogDir.
 */
export function accessFixes(obstacles: readonly Obstacle[], user: ServerUser, roots: readonly string[]): AccessFix[] {
  const owner = quoted(user.name ?? String(user.uid))
  const fixes = obstacles.flatMap(({ code, path, denial }): PathFix[] => {
    if (denial?.blocker === undefined) return []
    const { blocker } = denial
    const isAboveDataDir =
      blocker.path !== path && !roots.includes(blocker.path) && posix.dirname(path) !== blocker.path
    // The directories above the server's own are shared with others, so they keep their owners.
    if (isAboveDataDir && blocker.rights === SEARCH) {
      return [{ command: 'chmod a+x', path: blocker.path, needsRoot: true }]
    }
    if (isAboveDataDir && code === 'data.missing') {
      return [{ command: `install -d -o ${owner}`, path: posix.dirname(path), needsRoot: true }]
    }
    // A file that already belongs to the server's user needs no new owner.
    return ownerFixes(blocker, blocker.uid === user.uid ? undefined : owner)
  })

  // Fixes with the same command are joined into one command line with several paths.
  const prefix = user.commandPrefix === undefined ? [] : [user.commandPrefix]
  return [...groupBy(fixes, ({ command }) => command)].map(([command, commandFixes]) => ({
    command: [...prefix, command, ...new Set(commandFixes.map(({ path }) => quoted(path)))].join(' '),
    needsRoot: commandFixes[0]!.needsRoot && prefix.length === 0,
  }))
}

/**
 * Gives the blocker to `newOwner`, if there is one, and adds the rights that its owner lacks. Only version-2 is changed
 * recursively, with a final slash in case it is a symbolic link.
 */
function ownerFixes({ path, mode, rights }: Blocker, newOwner: string | undefined): PathFix[] {
  const isRecursive = posix.basename(path) === 'version-2'
  const flag = isRecursive ? ' -R' : ''
  const target = isRecursive ? `${path}/` : path
  const fixes: PathFix[] = []
  if (newOwner !== undefined) fixes.push({ command: `chown${flag} ${newOwner}`, path: target, needsRoot: true })
  if (!modeGrants(mode, 'owner', rights)) fixes.push({ command: `chmod${flag} u+rwX`, path: target, needsRoot: false })
  return fixes
}

/** Lists the server's user as an unknown fact if there is doubt about it, and otherwise returns nothing. */
export function unknownUser(user: Credentials | undefined): readonly Unknown[] {
  const hint = RESOLVER_FINDINGS['data.user-unknown'].remedy
  return user?.doubt === undefined ? [] : [{ fact: 'user', why: user.doubt, flag: '--user', hint }]
}

export function readOnlyFinding(file: string, severity: Finding['severity']): Finding {
  const message = 'the mount is read-only, so a server cannot start on it; the data was checked as if it were writable'
  return { code: 'data.read-only', severity, message, file, remedy: RESOLVER_FINDINGS['data.read-only'].remedy }
}

/** Reports what a verdict has assumed about the server's user and mounts. */
export function assumptionFindings(user: Credentials | undefined, directories: readonly DataDirectory[]): Finding[] {
  const readOnlyDirectory = directories.find(({ isReadOnlyView }) => isReadOnlyView)
  const mountFindings =
    readOnlyDirectory === undefined ? [] : [readOnlyFinding(readOnlyDirectory.store.path, 'warning')]
  return [...unknownUser(user).map((fact) => unknownFinding(fact)), ...mountFindings]
}

/** One finding for each kind of obstacle. `subject` names the server. */
export function obstacleFindings(
  obstacles: readonly Obstacle[],
  subject: string,
  remedyOf: (group: readonly Obstacle[]) => string | undefined,
): readonly Finding[] {
  // A lack of space is reported for each path. All other obstacles are grouped by their code.
  const groups = groupBy(obstacles, ({ code, path, space }) => (space === undefined ? code : path))
  return [...groups.values()].map((group) => {
    const firstFailure = group.find(({ effect }) => effect !== 'risk')
    const { code, path: file, problem, space: evidence } = firstFailure ?? group[0]!
    const countSuffix = group.length === 1 ? '' : ` (and ${group.length - 1} more)`
    const details = { file, evidence, remedy: remedyOf(group) }
    return dataFinding(
      code,
      firstFailure === undefined ? 'warning' : 'error',
      `${subject} ${problem}${countSuffix}`,
      details,
    )
  })
}
