/* The commands that give the server's user access to its files. Pure. */

import { posix } from 'node:path'
import type { StrayLink } from '../../support/owner/control.ts'
import { quoted } from '../../support/shell-words.ts'
import { afterMountCheck, emptyDirectoryOf } from './empty-start.ts'
import type { Obstacle } from './obstacles.ts'
import { type Blocker, modeGrants, SEARCH } from './permissions.ts'
import type { ServerUser } from './server-user.ts'
import type { DataDirectory } from './start-evidence.ts'

export interface AccessFix {
  readonly command: string
  /** False if the owner of the files can run the command, or if its prefix provides the rights. */
  readonly needsRoot: boolean
}

interface PathFix extends AccessFix {
  readonly path: string
}

/**
 * The remedy for the obstacles, without a final period. Undefined if there is none. `directories` are dataDir and
 * dataLogDir, and `instruct` words the instruction to run a script.
 */
export function accessAdvice(
  obstacles: readonly Obstacle[],
  user: ServerUser | undefined,
  directories: readonly DataDirectory[],
  instruct = (script: string): string => `Run as root: ${script}`,
): string | undefined {
  const strayLink = strayLinkOf(obstacles)
  if (strayLink !== undefined) return strayLinkAdvice(strayLink)
  const roots = directories.map(({ path }) => path)
  const commands = user === undefined ? [] : accessFixes(obstacles, user, roots).map(({ command }) => command)
  const script = commands.join(' && ')
  const emptyDirectory = emptyDirectoryOf(directories)
  if (script === '' && emptyDirectory?.unmounted === undefined) return undefined
  return emptyDirectory === undefined ? instruct(script) : afterMountCheck(emptyDirectory, script)
}

const strayLinkOf = (obstacles: readonly Obstacle[]): StrayLink | undefined =>
  obstacles.find(({ denial }) => denial?.blocker?.strayLink !== undefined)?.denial?.blocker?.strayLink

/** A chown through such a link would give the link's owner whatever that user has pointed it at. */
export function strayLinkAdvice({ path, uid, target }: StrayLink): string {
  const fact = `${path} is a symbolic link of uid ${uid} to ${target}, which that user does not own`
  return `${fact}. Change no owner or mode through this link: find out who made it, and remove it if it is not intended`
}

/**
 * Returns the commands that remove the obstacles, in order. The commands change no file's content. `roots` are dataDir
 * and dataLogDir. The commands may be shown only after the check of empty-start.ts.
 */
export function accessFixes(obstacles: readonly Obstacle[], user: ServerUser, roots: readonly string[]): AccessFix[] {
  if (strayLinkOf(obstacles) !== undefined) return []
  const fixes = obstacles.flatMap((obstacle) => fixesFor(obstacle, user, roots))

  // Fixes with the same command are joined into one command line with several paths.
  const prefix = user.commandPrefix === undefined ? [] : [user.commandPrefix]
  return [...Map.groupBy(fixes, ({ command }) => command)].map(([command, commandFixes]) => ({
    command: [...prefix, command, ...new Set(commandFixes.map(({ path }) => quoted(path)))].join(' '),
    needsRoot: commandFixes[0]!.needsRoot && prefix.length === 0,
  }))
}

/** The blocker is the file or directory whose owner and mode deny the access. It may be an ancestor of `path`. */
function fixesFor({ code, path, denial }: Obstacle, user: ServerUser, roots: readonly string[]): PathFix[] {
  const blocker = denial?.blocker
  if (blocker === undefined) return []
  const parent = posix.dirname(path)
  const isAboveDataDir = ![path, parent, ...roots].includes(blocker.path)
  // The directories above the server's own are shared with others, so they keep their owners.
  if (isAboveDataDir && blocker.rights === SEARCH) {
    return [{ command: 'chmod a+x', path: blocker.path, needsRoot: true }]
  }
  if (isAboveDataDir && code === 'data.missing') {
    return [{ command: `install -d -o ${ownerArgument(user)}`, path: parent, needsRoot: true }]
  }
  return ownerFixes(blocker, user)
}

/**
 * Gives the blocker to the server's user, and adds the rights that its owner lacks. Only version-2 is changed
 * recursively. That does not follow a link, so a link is replaced by its target.
 */
function ownerFixes({ path, realPath = path, uid, mode, rights }: Blocker, user: ServerUser): PathFix[] {
  const isRecursive = posix.basename(path) === 'version-2'
  const flag = isRecursive ? ' -R' : ''
  const target = isRecursive ? realPath : path
  const fixes: PathFix[] = []
  if (uid !== user.uid) fixes.push({ command: `chown${flag} ${ownerArgument(user)}`, path: target, needsRoot: true })
  if (!modeGrants(mode, 'owner', rights)) fixes.push({ command: `chmod${flag} u+rwX`, path: target, needsRoot: false })
  return fixes
}

const ownerArgument = ({ name, uid }: ServerUser): string => quoted(name ?? String(uid))
