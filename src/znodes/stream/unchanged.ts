import { isEphemeral, isFound, type LiveZnode } from '../../change/znodes/model.ts'
import { mergeByPath, type ZnodeRecord } from './record.ts'

/**
 * Whether the stats of a live subtree prove that it was still equal to the stored one at `timeMs`. A stat dates only the
 * creation and the last value, so any other change may have been earlier.
 */
export async function wasUnchangedAt(
  timeMs: number,
  stored: AsyncIterable<ZnodeRecord>,
  current: AsyncIterable<LiveZnode>,
): Promise<boolean> {
  // Each creation and deletion raises the parent's cversion, which reveals znodes that are in neither tree.
  let unexplained = 0
  for await (const [old, live] of mergeByPath(stored, current)) {
    if (live === undefined) {
      if (old!.type !== 'ephemeral') return false
      unexplained--
    } else if (!isFound(live) || live.unreadable) return false
    else if (old === undefined) {
      if (!isEphemeral(live) && live.stat.ctime <= timeMs) return false
      unexplained += live.stat.cversion - 1
    } else {
      const [before, now] = [old.stat!, live.stat]
      const hadValue = now.mzxid === before.mzxid || (now.version === before.version + 1 && now.mtime > timeMs)
      if (!hadValue || now.czxid !== before.czxid || now.aversion !== before.aversion) return false
      unexplained += now.cversion - before.cversion
    }
  }
  return unexplained === 0
}
