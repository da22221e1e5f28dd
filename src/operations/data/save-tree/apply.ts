/* Causes snapshots until a simulated start shows that each member's files have what it serves. */

import { filesOf } from '../../../datadir/access/start-evidence.ts'
import type { SessionAccess } from '../../../ensemble/session.ts'
import {
  isServing,
  maxFailedWrites,
  missingStores,
  snapCountOf,
  snapshotRefusal,
} from '../../../ensemble/stop/forced-snapshot.ts'
import type { RunningMember } from '../../../ensemble/stop/observe.ts'
import { judgeStop } from '../../../ensemble/stop/verdict.ts'
import type { Check } from '../../../support/change.ts'
import { clock } from '../../../support/clock.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { observeMembers, type SaveContext } from './members.ts'
import { sendFailingWrites } from './triggers.ts'
import { verifySavedTree } from './verify.ts'

const SETTLE_MS = 1000
/** The directories and the space are checked again after each batch. */
const BATCHES_PER_SNAP_COUNT = 5
const MIN_BATCH_WRITES = 10

/**
 * A server writes a snapshot within about snapCount transactions, and a write that fails counts as one although it
 * changes no znode. Each round verifies the snapshots that have appeared or grown. If there are none, it sends another
 * batch of such writes. Throws `stopped.*` and `server.*`.
 */
export async function forceSnapshots(
  unsavedMembers: readonly RunningMember[],
  access: SessionAccess,
  context: SaveContext,
): Promise<readonly Check[]> {
  const { signal, progress } = context
  const maxWrites = maxFailedWrites(unsavedMembers)
  const batchSize = batchSizeFor(unsavedMembers)
  // The newest snapshot that was examined, for each member that is not saved yet.
  const pendingSignatures = new Map(unsavedMembers.map((member) => [member.id, snapshotSignature(member)]))
  const checks: Check[] = []
  let sentWrites = 0
  while (true) {
    const members = await observeMembers(context)
    const pendingMembers = unsavedMembers
      .filter(({ id }) => pendingSignatures.has(id))
      .map((before) => requireSameProcess(before, members))
    const changedMembers = pendingMembers.filter(
      (member) => snapshotSignature(member) !== pendingSignatures.get(member.id) && judgeStop(member).answer !== 'no',
    )
    for (const member of changedMembers) {
      const memberChecks = await verifySavedTree(member, context)
      if (memberChecks === undefined) {
        pendingSignatures.set(member.id, snapshotSignature(member))
      } else {
        pendingSignatures.delete(member.id)
        checks.push(...memberChecks)
      }
    }
    if (pendingSignatures.size === 0) return checks
    if (changedMembers.length > 0) {
      // A snapshot that did not load may still be growing.
      await clock.sleep(SETTLE_MS, signal)
      continue
    }

    assertWritesAreSafe(members, pendingMembers, batchSize)
    if (sentWrites >= maxWrites) {
      throw new ZkopsError(
        'stopped.verify',
        `server ${pendingMembers[0]!.id} has no complete snapshot after ${sentWrites} writes`,
      )
    }
    progress.start('sending writes that fail', maxWrites, 'items')
    progress.update(sentWrites)
    await sendFailingWrites(recipientOf(pendingMembers, members), batchSize, access, signal)
    sentWrites += batchSize
  }
}

function batchSizeFor(members: readonly RunningMember[]): number {
  const lowestSnapCount = Math.min(...members.map(snapCountOf))
  return Math.max(MIN_BATCH_WRITES, Math.ceil(lowestSnapCount / BATCHES_PER_SNAP_COUNT))
}

/** Every member logs every write, so any member that accepts clients will do. */
function recipientOf(pendingMembers: readonly RunningMember[], members: readonly RunningMember[]): RunningMember {
  const acceptsClients = (member: RunningMember): boolean => isServing(member) && !member.answer!.refusesClients
  return [...pendingMembers, ...members].find(acceptsClients) ?? pendingMembers[0]!
}

function assertWritesAreSafe(
  members: readonly RunningMember[],
  unsavedMembers: readonly RunningMember[],
  writeCount: number,
): void {
  if (members.some((member) => isServing(member) && missingStores(member).length > 0)) {
    throw new ZkopsError('stopped.changed', 'version-2 was deleted again')
  }
  const obstacle = snapshotRefusal(members, unsavedMembers, writeCount)
  if (obstacle !== undefined) throw new ZkopsError('stopped.changed', obstacle.why)
}

/**
 * Returns the current state of a member. Throws after a restart, when its files would match a tree that has lost the
 * data.
 */
function requireSameProcess(before: RunningMember, members: readonly RunningMember[]): RunningMember {
  const now = members.find(({ id }) => id === before.id)
  if (now?.used === undefined) {
    throw new ZkopsError(
      'stopped.unreachable',
      `cannot examine the files of server ${before.id}: ${now?.failure ?? 'they were not found'}`,
    )
  }
  const processOf = ({ survey }: RunningMember): string => `${survey!.process?.pid} ${survey!.identity}`
  const hasKeptZxid = now.answer?.zxid == null || now.answer.zxid >= (before.answer?.zxid ?? 0n)
  if (processOf(before) === processOf(now) && hasKeptZxid) return now
  throw new ZkopsError(
    'stopped.changed',
    `server ${before.id} was restarted before its tree was saved, and may have lost data`,
  )
}

/** Changes whenever the member starts a snapshot or writes more of it. */
function snapshotSignature({ used }: RunningMember): string {
  const file = filesOf(used!.snapshots, 'snapshot')[0]?.file
  return `${file?.name} ${file?.bytes} ${file?.modifiedMs}`
}
