/*
 * The epoch files of a restored directory. The ensemble may have used later epochs than a backup shows. If the restored
 * members reused them, zxids would repeat and clients that have seen a higher zxid would be rejected.
 */
import { readMemberFiles } from '../../../datadir/member-files.ts'
import {
  epochTextFiles,
  type MemberTextFile,
  memberTextFiles,
  raisedEpoch,
} from '../../../datadir/write/member-texts.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { hex64, maxOf } from '../../../support/bigint.ts'
import type { Refusal } from '../../../support/change.ts'

export interface EpochChoice {
  readonly myid?: number | undefined
  /** The acceptedEpoch to write. By default, it is far above every epoch in the source. */
  readonly epoch?: number | undefined
  /** Keeps the acceptedEpoch of the source, so that the member can rejoin a running ensemble. */
  readonly keepEpoch?: boolean | undefined
}

interface RestoredMember {
  readonly texts: readonly MemberTextFile[]
  /** The consequences for the other members and for clients. */
  readonly notes: readonly string[]
  readonly refused: Refusal | null
}

/** `zxid` is the last transaction of the restored tree, and `sourceZxid` is the last transaction in the source. */
export async function restoredMember(
  inputPath: string,
  zxid: bigint,
  sourceZxid: bigint,
  { myid, epoch, keepEpoch }: EpochChoice,
): Promise<RestoredMember> {
  const texts = await memberTextFiles(inputPath, myid, zxid)
  const { acceptedEpoch, currentEpoch } = await readMemberFiles(inputPath)
  const highestEpoch = [acceptedEpoch ?? 0n, currentEpoch ?? 0n, epochOf(sourceZxid)].reduce(maxOf, epochOf(zxid))
  // A standalone server has no epoch to raise.
  if (keepEpoch || (highestEpoch === 0n && epoch === undefined)) {
    const note = `restart the clients: a server at ${hex64(zxid)} rejects clients that have seen a higher zxid`
    return { texts, notes: [note], refused: null }
  }
  const { accepted, refused } = raisedEpoch(highestEpoch, epoch)
  return {
    texts: [...texts.filter(({ name }) => name === 'myid'), ...epochTextFiles(zxid, accepted)],
    notes: [
      `acceptedEpoch is raised from ${highestEpoch} to ${accepted} to avoid reusing zxids. Restore all members; a single member can rejoin a running ensemble only if it is built with --keep-epoch`,
      'restart the clients: running clients can reconnect in the new epoch and are not notified of lost writes',
    ],
    refused,
  }
}
