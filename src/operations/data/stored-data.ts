/* Reads how far the files of a member reach, and whether they show signs of lost transactions. */

import { basename } from 'node:path'
import { currentBundles } from '../../change/files/undo-state.ts'
import { logEnds } from '../../datadir/log-ends.ts'
import { readMemberFiles } from '../../datadir/member-files.ts'
import { withServerLimit } from '../../datadir/resolve/record-limit.ts'
import type { StoredData } from '../../ensemble/election.ts'
import { DEFAULT_JUTE_MAXBUFFER, payloadLimit } from '../../formats/txnlog/scan.ts'
import { counterOf } from '../../formats/zxid.ts'
import type { MemberLocation } from '../../input/member/open.ts'
import { maxOf } from '../../support/bigint.ts'
import type { TaskContext } from '../../support/progress.ts'
import { listMemberLogs, type MemberTree, readMemberTree } from './member-tree.ts'

/** Throws `input.*` and `server.*`. */
export async function storedDataOf(location: MemberLocation, context: TaskContext): Promise<StoredData> {
  const work = withServerLimit({ juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, ...context }, location)
  const tree = await readMemberTree(location, work)
  const { currentEpoch, acceptedEpoch } = await readMemberFiles(location.directory)
  const lastZxid = lastTransactionOf(tree)
  // An epoch shows that the member has been in a quorum, so it should have transactions.
  const hasLostAll = lastZxid === 0n && (currentEpoch ?? 0n) > 0n
  return {
    loadedZxid: maxOf((tree.restored ?? tree.znodes).zxid, 0n),
    lastZxid,
    currentEpoch,
    acceptedEpoch,
    lossSign: hasLostAll ? 'it has no transaction' : await lossSignOf(location, tree, work.juteMaxbuffer),
  }
}

/**
 * A snapshot can be named after the start of an epoch, such as 0x500000000, which is not a transaction. The latest
 * change to any znode is then used instead.
 */
function lastTransactionOf({ znodes }: MemberTree): bigint {
  if (znodes.zxid > 0n && counterOf(znodes.zxid) > 0n) return znodes.zxid
  let last = 0n
  for (const path of znodes.paths()) {
    const { mzxid, pzxid } = znodes.get(path)!
    last = maxOf(last, maxOf(mzxid, pzxid))
  }
  return last
}

/** Why the member may have lost transactions. A restored older copy, or a log cut between records, is not detected. */
async function lossSignOf(
  { directory }: MemberLocation,
  { location, restored }: MemberTree,
  juteMaxbuffer: number,
): Promise<string | undefined> {
  const repairedFiles = (await currentBundles(directory, ['new'])).flatMap(({ entries }) => entries)
  const replacedLog = repairedFiles.find(({ target, old }) => old !== null && basename(target).startsWith('log.'))
  if (replacedLog !== undefined) return `its ${basename(replacedLog.target)} needed a repair`
  if (restored?.isIntact === false) return 'its logs are damaged or have a gap'
  const newestLog = (await listMemberLogs(location)).at(-1)
  if (newestLog === undefined) return undefined
  const ends = await logEnds(newestLog.file, payloadLimit(juteMaxbuffer))
  if (ends === undefined) return `its ${basename(newestLog.file)} ends in an incomplete record`
  return ends.lastZxid === null ? `its ${basename(newestLog.file)} is empty` : undefined
}
