/* Finds the point in time of `--at 'before delete PATH'` in a repository, without fetching all of its logs. */
import type { DeletionSearch } from '../datadir/history/last-deletion.ts'
import { ZkopsError } from '../support/errors.ts'
import type { History, Piece } from './history.ts'
import { type FetchContext, materialize } from './materialize.ts'
import type { Repository } from './repository.ts'
import type { Point } from './select-point.ts'

/** How much of the logs is fetched at a time. */
const SEARCH_BYTES = 256 << 20

/** Uses the first of `paths` that was ever deleted, and searches from the newest log. Throws `refused.not-deleted`. */
export async function beforeDeletion(
  repository: Repository,
  { pieces }: History,
  paths: readonly string[],
  context: FetchContext,
  searchBytes: number = SEARCH_BYTES,
): Promise<Point> {
  const { lastDeletion } = await import('../datadir/history/last-deletion.ts')

  async function search(path: string, part: readonly Piece[]): Promise<DeletionSearch> {
    const { directory, juteMaxbuffer, remove } = await materialize(repository, { snapshots: [], pieces: part }, context)
    return lastDeletion(path, { ...context, logPaths: [directory], juteMaxbuffer }).finally(remove)
  }

  /** Returns the start index of the batch of logs that ends before `end`. */
  function partStart(end: number): number {
    let start = end
    for (let bytes = 0; bytes < searchBytes && start > 0; ) bytes += pieces[--start]!.log.rawBytes
    return start
  }

  for (const path of paths) {
    for (let [start, end] = [partStart(pieces.length), pieces.length]; end > 0; ) {
      const { deletion, findings } = await search(path, pieces.slice(start, end))
      if (deletion === undefined) [start, end] = [partStart(start), start]
      // A recursive delete may continue in the neighbouring logs.
      else if (start > 0 && pieces[start - 1]!.log.maxMs >= deletion.period.fromMs) start = partStart(start)
      else if (end < pieces.length && pieces[end]!.log.minMs <= deletion.period.toMs) {
        const after = pieces.findIndex(({ log }, index) => index > end && log.minMs > deletion.period.toMs)
        end = after === -1 ? pieces.length : after
      } else {
        // A partial search does not see the sessions that started earlier, so that finding would be misleading.
        const relevant = findings.filter(({ code }) => code !== 'story.unlisted-ephemerals')
        return { zxid: deletion.zxid - 1n, text: deletion.text, findings: relevant }
      }
    }
  }
  throw new ZkopsError('refused.not-deleted', `no transaction in the backups deletes ${paths[0]}`, {
    hint: 'Check the path. If the deletion is newer than the backups, omit --at. For a deletion before a restore, pass the earlier timeline with --timeline.',
  })
}
