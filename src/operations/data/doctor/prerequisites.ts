/* The remedies that come before any repair: a writable mount, the right owners and free space, in that order. */

import { readdirSync, type Stats } from 'node:fs'
import { join } from 'node:path'
import { nearestExisting } from '../../../config/files/devices.ts'
import type { Obstacle } from '../../../datadir/access/obstacles.ts'
import { directoryArguments } from '../../../datadir/disk-full.ts'
import { statOf } from '../../../datadir/resolve/stores.ts'
import type { ServerPaths } from '../../../datadir/startup/server-paths.ts'
import { allocatedBytesOf } from '../../../io/disk-size.ts'
import { isReadOnlyView, mountOf } from '../../../io/mounts.ts'
import { attempt, isKind } from '../../../support/errors.ts'
import { plural } from '../../../support/plural.ts'
import { quoted } from '../../../support/shell-words.ts'
import { planPurge } from '../purge.ts'
import { type Access, readOnlyDirectory } from './access.ts'
import { commandProposal, type RemedyContext } from './proposals.ts'
import { NOTHING, type Proposal, SUDO_ZKOPS } from './remedy.ts'
import { readOptions } from './repairable.ts'

/** The space for the undo bundle of a repair that follows. */
const REPAIR_BYTES = 64 * 1024
const KEEP_COUNTS = [3, 2, 1]

/** `repairs` are the remedies for the data, which need a writable mount too. */
export async function prerequisitesOf(
  { obstacles, fixes, isRemote }: Access,
  context: RemedyContext,
  repairs: readonly Proposal[],
): Promise<readonly Proposal[]> {
  const writes = obstacles.length > 0 || !repairs.every(onlyReads)
  const readOnly = writes ? readOnlyDirectory(context.serverPaths) : undefined
  const why = "changes no file contents: gives the server's user access"
  const proposals = [
    ...(readOnly === undefined ? [] : [remountProposal(readOnly)]),
    ...fixes.map(({ command, needsRoot }) => commandProposal(needsRoot ? 'root' : 'shell', command, NOTHING, why)),
  ]
  for (const obstacle of obstacles.filter(({ space, effect }) => space !== undefined && effect !== 'risk')) {
    proposals.push(isRemote ? memberSpaceProposal(obstacle) : await spaceProposal(obstacle, context))
  }
  const distinct = proposals.filter(({ command }, i) => proposals.findIndex((other) => other.command === command) === i)
  return distinct.map((proposal) => ({ ...proposal, prerequisite: true }))
}

function remountProposal(directory: string): Proposal {
  const mount = quoted(mountOf(directory)?.point ?? directory)
  if (isReadOnlyView(directory)) {
    const why = 'repairs need write access; in a container, mount the volume read-write instead'
    return commandProposal('root', `mount -o remount,bind,rw ${mount}`, NOTHING, why)
  }
  const why = 'check dmesg for the cause first: a file system can become read-only after disk errors'
  return commandProposal('root', `mount -o remount,rw ${mount}`, NOTHING, why)
}

/** Proposes a purge only if its plan frees enough. Otherwise the operator has to choose other files. */
async function spaceProposal({ path, space, missing }: Obstacle, context: RemedyContext): Promise<Proposal> {
  const { dataDir, snapshots, logs } = context.serverPaths
  const wanted = missing!.bytes + REPAIR_BYTES
  const lacksInodes = missing!.inodes > 0
  const amount = (bytes: number, inodes: number): string =>
    [wanted > 0 && `${bytes} bytes`, lacksInodes && plural(inodes, 'inode')].filter(Boolean).join(' and ')
  const directory = nearestExisting(path)
  let purge: Proposal | undefined
  for (const keep of KEEP_COUNTS) {
    const files = await purgedFiles(keep, statOf(directory)?.dev, context)
    const bytes = files.reduce((sum, file) => sum + allocatedBytesOf(file), 0)
    if (bytes < wanted || files.length < missing!.inodes) continue
    const command = `zkops data purge ${directoryArguments(dataDir, snapshots, logs)} --keep ${keep}`
    const why = `frees ${amount(bytes, files.length)}, which is enough for a start; then find what has filled the disk, or enlarge it`
    purge = commandProposal(
      'change',
      command,
      'no current data; the history before the oldest snapshot that is kept',
      why,
    )
    // The server also needs space for its next snapshot. The second snapshot is not given up for that.
    if (bytes >= wanted + space!.needed || keep === 2) break
  }
  if (purge !== undefined) return purge
  const flags = lacksInodes ? '--inodes -x' : '-ahx'
  const listed = lacksInodes ? 'directories with the most files' : 'largest files'
  const command = `du ${flags} ${quoted(mountOf(directory)?.point ?? directory)} | sort -h | tail -n 20`
  const why = `lists the ${listed}: free ${amount(wanted, missing!.inodes)} outside version-2, or enlarge the volume; a purge would not free that much`
  return commandProposal('shell', command, NOTHING, why)
}

function memberSpaceProposal({ path, missing }: Obstacle): Proposal {
  const why = 'on the member: free space or enlarge the volume, and delete data files only with zkops data purge'
  return commandProposal('shell', `df ${missing!.inodes > 0 ? '-i' : '-h'} ${quoted(path)}`, NOTHING, why)
}

async function purgedFiles(
  keep: number,
  device: number | undefined,
  { serverPaths, options }: RemedyContext,
): Promise<readonly Stats[]> {
  const location = { directory: serverPaths.dataDir, logDir: serverPaths.logs }
  try {
    const { plan } = await planPurge({ ...location, keep, ...readOptions(options) })
    const files = plan.steps.flatMap(({ target }) => statOf(target) ?? [])
    // A file that an undo bundle links to stays on the disk.
    return files.filter(({ dev, nlink }) => dev === device && nlink === 1)
  } catch (error) {
    if (isKind(error, 'input') || isKind(error, 'refused')) return []
    throw error
  }
}

const onlyReads = ({ kind }: Proposal): boolean => kind === 'doctor' || kind === 'comparison' || kind === 'inspection'

/** Returns a function that puts sudo before a remedy if its reader could not run it. */
export function withPrivileges({ dataDir, snapshots, logs }: ServerPaths): (proposal: Proposal) => Proposal {
  // Under sudo, the reader's shell is not that of root.
  const sudoer = process.geteuid?.() === 0 ? Number(process.env.SUDO_UID ?? 0) : 0
  const caller = sudoer || (process.geteuid?.() ?? 0)
  const isOwn = (path: string): boolean => (statOf(path)?.uid ?? caller) === caller
  const ownsAll = (directory: string): boolean =>
    attempt(() => isOwn(directory) && readdirSync(directory).every((name) => isOwn(join(directory, name)))) ??
    isOwn(nearestExisting(directory))
  return (proposal) => {
    const { command, kind } = proposal
    if (caller === 0 || (!sudoer && onlyReads(proposal))) return proposal
    if (kind !== 'root' && isOwn(dataDir) && [snapshots, logs].every(ownsAll)) return proposal
    if (kind === 'change' || onlyReads(proposal)) return { ...proposal, command: `${SUDO_ZKOPS} ${command}` }
    return { ...proposal, command: kind === 'redirection' ? `sudo sh -c ${quoted(command)}` : `sudo ${command}` }
  }
}
