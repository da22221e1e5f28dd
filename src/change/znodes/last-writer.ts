/*
 * Decides whether a znode still has what a change wrote to it. Equal content is not enough, because another client may
 * have written the same content again: the stat must also identify a logged write as the latest one. In a history,
 * `writes` belong to the change, and `later` to the undos that followed it.
 */

import { hex64 } from '../../support/bigint.ts'
import { isStoredAs } from './acl.ts'
import { decodeAcl } from './json.ts'
import type { FoundZnode } from './model.ts'
import { dataHash } from './undo-file.ts'
import type { LoggedWrite, PathHistory } from './undo-index.ts'

/** Whether the value is the one that the change wrote, and was last written by the change or by a later undo. */
export function hasOurValue({ writes, later }: PathHistory, { stat, data }: FoundZnode): boolean {
  const hash = dataHash(data ?? null)
  const sameContent = (write: LoggedWrite) =>
    (write.op === 'create' || write.op === 'set') && write.after.sha256 === hash
  const isLatestWrite = (write: LoggedWrite): boolean => {
    if (write.zxid !== null) return write.zxid === hex64(stat.mzxid)
    // The zxid was not recorded, so the versions have to show that no other write followed.
    if (write.op !== 'set') return stat.version === 0
    return write.before.czxid === hex64(stat.czxid) && stat.version === write.before.version + (write.after.times ?? 1)
  }
  return writes.some(sameContent) && [...writes, ...later].filter(sameContent).some(isLatestWrite)
}

/** Like `hasOurValue`. A znode records no zxid for an ACL change, so its ACL version identifies the write. */
export function hasOurAcl({ writes, later }: PathHistory, { stat, acl }: FoundZnode): boolean {
  const sameContent = (write: LoggedWrite) =>
    (write.op === 'create' || write.op === 'setacl') && isStoredAs(decodeAcl(write.after.acl)!, acl)
  const isLatestWrite = (write: LoggedWrite): boolean => {
    if (write.op !== 'setacl') return stat.aversion === 0 && (write.zxid === null || write.zxid === hex64(stat.czxid))
    return write.before.czxid === hex64(stat.czxid) && stat.aversion === write.before.aversion + 1
  }
  return writes.some(sameContent) && [...writes, ...later].filter(sameContent).some(isLatestWrite)
}
