/*
 * Fetches and replays one range of a repository. It starts at a "base", which is a stored snapshot or the empty tree,
 * and follows the stored logs up to a zxid.
 */

import { Catalog } from '../../backup/catalog.ts'
import type { Base, History } from '../../backup/history.ts'
import { materialize } from '../../backup/materialize.ts'
import { hex64 } from '../../support/bigint.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { noProgress } from '../../support/progress.ts'
import { type ReplayResult, replay } from './replay.ts'

/** The directory of the fetched files, which means nothing to the reader of a finding. */
const TEMPORARY_PATH = /\S*zkops-backup-\S*\//

export interface ReplayRange {
  readonly timeline: number
  readonly history: History
  readonly base: Base
  readonly toZxid: bigint
}

/** Returns undefined if the objects expire during the replay. */
export async function verifyRange(
  catalog: Catalog,
  range: ReplayRange,
  signal: AbortSignal,
): Promise<ReplayResult | undefined> {
  const { base } = range
  try {
    const { proof, findings } = await replayWithFallback(catalog, range, signal)
    return { proof, findings: findings.map((finding) => withStoredLocation(finding, base, catalog)) }
  } catch (error) {
    if (!isCode(error, 'input.damaged-object', 'input.no-snapshots')) throw error
    if (await isCausedByExpiry(error, catalog)) return undefined
    const message = `cannot replay the backup from ${hex64(base.afterZxid)}: ${error.message}`
    throw new ZkopsError('input.damaged-object', message)
  }
}

/** A restart can leave a stale digest in a snapshot. The tree is then verified from the previous snapshot and logs. */
async function replayWithFallback(catalog: Catalog, range: ReplayRange, signal: AbortSignal): Promise<ReplayResult> {
  const { history, base } = range
  const result = await fetchAndReplay(catalog, range, [base], signal)
  const hasFailedAtSnapshot = result.findings.length > 0 && result.proof.txns === 0
  if (!hasFailedAtSnapshot) return result

  const previousBase = history.bases.findLast(
    (earlier) => earlier.afterZxid < base.afterZxid && earlier.toZxid >= base.fromZxid,
  )
  return previousBase === undefined ? result : fetchAndReplay(catalog, range, [previousBase, base], signal)
}

async function fetchAndReplay(
  { repository }: Catalog,
  { history, toZxid }: ReplayRange,
  bases: readonly Base[],
  signal: AbortSignal,
): Promise<ReplayResult> {
  const context = { signal, progress: noProgress }
  const snapshots = bases.flatMap(({ snapshot, afterZxid }) => (snapshot === null ? [] : [{ snapshot, afterZxid }]))
  const pieces = history.between(bases[0]!.afterZxid, toZxid)
  const { directory, juteMaxbuffer, remove } = await materialize(repository, { snapshots, pieces }, context)
  const directories = { snapshots: [directory], logs: pieces.length === 0 ? [] : [directory] }
  return replay({ ...context, ...directories, juteMaxbuffer }).finally(remove)
}

/** Names the stored snapshot in place of its fetched copy. */
function withStoredLocation(finding: Finding, { snapshot }: Base, { repository }: Catalog): Finding {
  const message = finding.message.replace(TEMPORARY_PATH, '')
  if (snapshot === null) return { ...finding, message }
  return { ...finding, file: repository.name(snapshot.key), message }
}

async function isCausedByExpiry({ code, file }: ZkopsError, { repository }: Catalog): Promise<boolean> {
  const currentObjects = (await new Catalog(repository).refresh()).objects()
  return code === 'input.damaged-object' && !currentObjects.some(({ key }) => repository.name(key) === file)
}
