/* The remedies that come before any repair: a writable mount, the right owners and free space, in that order. */

import type { Stats } from 'node:fs'
import { nearestExisting } from '../../../../config/files/devices.ts'
import type { Obstacle } from '../../../../datadir/access/obstacles.ts'
import { directoryArguments } from '../../../../datadir/disk-full.ts'
import { statOf } from '../../../../datadir/resolve/stores.ts'
import { readOptionsOf } from '../../../../datadir/startup/judge-snapshot.ts'
import { allocatedBytesOf } from '../../../../io/disk-size.ts'
import { isReadOnlyView, mountOf } from '../../../../io/mounts.ts'
import { ignoreKinds } from '../../../../support/errors.ts'
import { plural } from '../../../../support/plural.ts'
import { quoted } from '../../../../support/shell-words.ts'
import { planPurge } from '../../purge.ts'
import type { Access } from '../host/access.ts'
import { readOnlyDirectory } from '../host/access-findings.ts'
import { onlyReads } from './privileges.ts'
import { commandProposal, type RemedyContext } from './proposals.ts'
import { NOTHING, type Proposal } from './remedy.ts'

/** The space for the undo bundle of a repair that follows. */
const REPAIR_BYTES = 64 * 1024
/** The values of `data purge --keep` to try, from the mildest purge to the most drastic. */
const KEEP_COUNTS = [3, 2, 1]
/** The last fallback snapshot is purged only to allow a start, never to gain a reserve. */
const MIN_KEEP_FOR_RESERVE = 2

/** `repairs` are the remedies for the data, which need a writable mount too. */
export async function prerequisitesOf(
  { obstacles, fixes, isRemote }: Access,
  context: RemedyContext,
  repairs: readonly Proposal[],
): Promise<readonly Proposal[]> {
  const needsWriteAccess = obstacles.length > 0 || !repairs.every(onlyReads)
  const readOnlyPath = needsWriteAccess ? readOnlyDirectory(context.serverPaths) : undefined
  const why = "changes no file contents: gives the server's user access"
  const proposals = [
    ...(readOnlyPath === undefined ? [] : [remountProposal(readOnlyPath)]),
    ...fixes.map(({ command, needsRoot }) => commandProposal(needsRoot ? 'root' : 'shell', command, NOTHING, why)),
  ]
  const fullDisks = obstacles.filter(({ space, effect }) => space !== undefined && effect !== 'risk')
  for (const obstacle of fullDisks) {
    proposals.push(isRemote ? memberSpaceProposal(obstacle) : await spaceProposal(obstacle, context))
  }
  const distinctProposals = proposals.filter(
    ({ command }, i) => proposals.findIndex((other) => other.command === command) === i,
  )
  return distinctProposals.map((proposal) => ({ ...proposal, prerequisite: true }))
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
async function spaceProposal(obstacle: Obstacle, context: RemedyContext): Promise<Proposal> {
  const { path, space, missing } = obstacle
  const shortage: Shortage = {
    directory: nearestExisting(path),
    bytes: missing!.bytes + REPAIR_BYTES,
    inodes: missing!.inodes,
  }
  return (await purgeProposal(shortage, space!.needed, context)) ?? diskUsageProposal(shortage)
}

/** What must be freed on the disk of `directory` before a repair and a start. */
interface Shortage {
  readonly directory: string
  readonly bytes: number
  readonly inodes: number
}

/** Keeps as many snapshots as possible, and tries to free `reserveBytes` more for the server's next snapshot. */
async function purgeProposal(
  shortage: Shortage,
  reserveBytes: number,
  context: RemedyContext,
): Promise<Proposal | undefined> {
  const { dataDir, snapshots, logs } = context.serverPaths
  let proposal: Proposal | undefined
  for (const keep of KEEP_COUNTS) {
    const files = await purgedFiles(keep, statOf(shortage.directory)?.dev, context)
    const freedBytes = files.reduce((sum, file) => sum + allocatedBytesOf(file), 0)
    if (freedBytes < shortage.bytes || files.length < shortage.inodes) continue

    const command = `zkops data purge ${directoryArguments(dataDir, snapshots, logs)} --keep ${keep}`
    const loses = 'no current data; the history before the oldest snapshot that is kept'
    const why = `frees ${amountText(shortage, freedBytes, files.length)}, which is enough for a start; then find what has filled the disk, or enlarge it`
    proposal = commandProposal('change', command, loses, why)
    // This purge allows a start. A more drastic one replaces it only to gain the reserve.
    const leavesReserve = freedBytes >= shortage.bytes + reserveBytes
    if (leavesReserve || keep === MIN_KEEP_FOR_RESERVE) break
  }
  return proposal
}

function diskUsageProposal(shortage: Shortage): Proposal {
  const { directory, bytes, inodes } = shortage
  const flags = inodes > 0 ? '--inodes -x' : '-ahx'
  const subject = inodes > 0 ? 'directories with the most files' : 'largest files'
  const command = `du ${flags} ${quoted(mountOf(directory)?.point ?? directory)} | sort -h | tail -n 20`
  const why = `lists the ${subject}: free ${amountText(shortage, bytes, inodes)} outside version-2, or enlarge the volume; a purge would not free that much`
  return commandProposal('shell', command, NOTHING, why)
}

/** Mentions only the resources that are short. */
function amountText(shortage: Shortage, bytes: number, inodes: number): string {
  const amounts: string[] = []
  if (shortage.bytes > 0) amounts.push(`${bytes} bytes`)
  if (shortage.inodes > 0) amounts.push(plural(inodes, 'inode'))
  return amounts.join(' and ')
}

function memberSpaceProposal({ path, missing }: Obstacle): Proposal {
  const why = 'on the member: free space or enlarge the volume, and delete data files only with zkops data purge'
  return commandProposal('shell', `df ${missing!.inodes > 0 ? '-i' : '-h'} ${quoted(path)}`, NOTHING, why)
}

/** The files whose purge would free space on `device`. Empty if the purge cannot be planned. */
async function purgedFiles(
  keep: number,
  device: number | undefined,
  { serverPaths, options }: RemedyContext,
): Promise<readonly Stats[]> {
  const location = { directory: serverPaths.dataDir, logDir: serverPaths.logs }
  const purge = await planPurge({ ...location, keep, ...readOptionsOf(options) }).catch(ignoreKinds('input', 'refused'))
  const files = purge?.plan.steps.flatMap(({ target }) => statOf(target) ?? []) ?? []
  // A file that an undo bundle links to stays on the disk.
  return files.filter(({ dev, nlink }) => dev === device && nlink === 1)
}
