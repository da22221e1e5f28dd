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

/** Returns the commands for root, in order. `roots` are dataDir and dataLogDir. They change no file's content. */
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
    return ownerFixes(blocker, blocker.uid === user.uid ? undefined : owner)
  })
  const prefix = user.commandPrefix === undefined ? [] : [user.commandPrefix]
  return [...groupBy(fixes, ({ command }) => command)].map(([command, commandFixes]) => ({
    command: [...prefix, command, ...new Set(commandFixes.map(({ path }) => quoted(path)))].join(' '),
    needsRoot: commandFixes[0]!.needsRoot && prefix.length === 0,
  }))
}

/** Only version-2 is changed recursively. The final slash makes that work if it is a symbolic link. */
function ownerFixes({ path, mode, rights }: Blocker, owner: string | undefined): PathFix[] {
  const isRecursive = posix.basename(path) === 'version-2'
  const flag = isRecursive ? ' -R' : ''
  const target = isRecursive ? `${path}/` : path
  const fixes: PathFix[] = []
  if (owner !== undefined) fixes.push({ command: `chown${flag} ${owner}`, path: target, needsRoot: true })
  if (!modeGrants(mode, 'owner', rights)) fixes.push({ command: `chmod${flag} u+rwX`, path: target, needsRoot: false })
  return fixes
}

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
  const view = directories.find(({ isReadOnlyView }) => isReadOnlyView)
  const mounts = view === undefined ? [] : [readOnlyFinding(view.store.path, 'warning')]
  return [...unknownUser(user).map((fact) => unknownFinding(fact)), ...mounts]
}

/** One finding for each kind of obstacle. `subject` names the server. */
export function obstacleFindings(
  obstacles: readonly Obstacle[],
  subject: string,
  remedyOf: (group: readonly Obstacle[]) => string | undefined,
): readonly Finding[] {
  const groups = groupBy(obstacles, ({ code, path, space }) => (space === undefined ? code : path))
  return [...groups.values()].map((group) => {
    const firstFailure = group.find(({ effect }) => effect !== 'risk')
    const { code, path: file, problem, space: evidence } = firstFailure ?? group[0]!
    const more = group.length === 1 ? '' : ` (and ${group.length - 1} more)`
    const details = { file, evidence, remedy: remedyOf(group) }
    return dataFinding(code, firstFailure === undefined ? 'warning' : 'error', `${subject} ${problem}${more}`, details)
  })
}
