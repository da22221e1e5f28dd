/*
 * Selects the content of a salvaged snapshot. The first case that applies is used:
 *
 * 1. The intact znodes alone, if the snapshot checksum or the stored digest verifies them. Nothing is missing.
 * 2. The tree from an older snapshot and logs that reach the zxid without a gap. Every intact znode must match it,
 *    unless digests verify the tree, in which case a differing znode is damaged.
 * 3. If the logs have gaps or are absent: the intact znodes, plus the older tree's znodes in the lost ranges and its
 *    values for znodes with the same stat. Only a match with the stored digest can verify this. No digest covers
 *    /zookeeper, so a possible loss there can be verified only by a replay.
 * 4. The intact znodes alone. Unverified data is never copied from the older tree.
 */

import { INT_BYTES, LONG_BYTES } from '../../../formats/jute/sizes.ts'
import { CLOSED_ACL } from '../../../formats/snapshot/acls.ts'
import { STAT_BYTES } from '../../../formats/snapshot/node.ts'
import { iterateSessions, sessionTable } from '../../../formats/snapshot/sessions.ts'
import type { SnapshotBlocks } from '../../../formats/snapshot/writer.ts'
import { DIGEST_VERSION } from '../../../formats/txnlog/ops.ts'
import { type Comparison, compareWith } from './compare-older.ts'
import type { SalvagedContent } from './content.ts'
import type { Intact } from './intact.ts'
import { type LogDigest, logDigest } from './log-digest.ts'
import { olderContent } from './merge-acls.ts'
import { missingRows } from './missing-rows.ts'
import { type OlderOptions, type OlderReplay, olderTree } from './older.ts'
import { filledParts, runParts } from './parts.ts'
import { type Preview, previewOf } from './preview.ts'
import { digestProof, type Proof, proofOf, replayProof } from './proof.ts'

/** Describes the data that was taken from the older tree. */
export interface Filled {
  readonly older: OlderReplay
  readonly comparison: Comparison
  /** Whether the entire tree comes from the older snapshot and the logs. */
  readonly replayed: boolean
  /** The numbers of restored znodes and of corrected znodes that appeared intact. */
  readonly added: number
  readonly replaced: number
}

export interface Choice {
  readonly content: SalvagedContent
  readonly preview: Preview
  readonly proof: Proof
  readonly filled: Filled | null
  /** Why a specified older snapshot was not used. */
  readonly notFilled: string | null
}

/** The reason why the older snapshot cannot be used. */
type Rejection = string

const isRejection = (result: object | Rejection): result is Rejection => typeof result === 'string'

const NO_BLOCKS: SnapshotBlocks = { digest: null, lastZxid: null }
/** The root znode of a new server: an empty path and value, the ACL reference -1, and a stat of zeros. */
const FRESH_ROOT = Buffer.concat([
  Buffer.alloc(2 * INT_BYTES),
  Buffer.alloc(LONG_BYTES, 0xff),
  Buffer.alloc(STAT_BYTES),
])

/** Throws `input.*`. */
export async function choose(intact: Intact, zxid: bigint, options: OlderOptions): Promise<Choice> {
  const intactOnly = intactContent(intact)
  const preview = await previewOf(intactOnly, options)
  // If the snapshot checksum already verifies the tree, the logs need not be searched for a digest.
  const loggedDigest = intact.checksums.tree ? null : await logDigest(zxid, { ...options, logPaths: options.logs })
  const proof = proofOf(intact, preview, zxid, loggedDigest)
  const intactChoice = { content: intactOnly, preview, proof, filled: null, notFilled: null }
  if (proof.verdict === 'complete' || options.from.length === 0) return withTrailerBlocks(intactChoice, intact, zxid)

  const older = await olderTree(zxid, options)
  if (isRejection(older)) return { ...intactChoice, notFilled: older }

  const comparison = await compareWith(older, intact, zxid, options.signal)
  const sources = { intactOnly, intact, older, comparison, zxid, loggedDigest }
  // `risk` is null if the replay is known to give the tree at this zxid (case 2). Otherwise, case 3 applies.
  const filledChoice =
    older.risk === null ? await chooseReplayedTree(sources, options) : await chooseMergedTree(sources, options)
  return isRejection(filledChoice)
    ? { ...intactChoice, notFilled: filledChoice }
    : withTrailerBlocks(filledChoice, intact, zxid)
}

/** The intact znodes alone, without those whose parents are lost. A lost root is replaced with that of a new server. */
function intactContent({ survey, snapshot }: Intact): SalvagedContent {
  const { front, hasRoot, runs } = survey
  const sessions = [...iterateSessions(sessionTable(front.sessionBytes))]
  const parts = [...runParts(runs, 'tree')]
  if (!hasRoot) parts.unshift({ kind: 'bytes', bytes: FRESH_ROOT })
  return { snapshot, sessions, lists: front.lists, parts, older: null, blocks: NO_BLOCKS }
}

/** What is known about a damaged snapshot and the older tree that may complete it. */
interface FillSources extends Pick<Filled, 'older' | 'comparison'> {
  readonly intactOnly: SalvagedContent
  readonly intact: Intact
  readonly zxid: bigint
  readonly loggedDigest: LogDigest | null
}

/** Takes the entire tree from the replay (case 2). Returns the reason if the intact znodes contradict it. */
async function chooseReplayedTree(sources: FillSources, options: OlderOptions): Promise<Choice | Rejection> {
  const { intactOnly, intact, older, comparison, zxid, loggedDigest } = sources
  const { restored } = older
  const isProved = older.proof.verdict === 'proved'
  // `other` counts the intact znodes that the replayed tree lacks, or has with a different stat.
  if (comparison.other > 0 && !isProved) {
    return `${comparison.other} intact znodes differ from the replayed tree, starting with ${comparison.firstOther}`
  }
  const content: SalvagedContent = {
    ...intactOnly,
    sessions: [...restored.tree.sessions()].map(([id, timeoutMs]) => ({ id, timeoutMs })),
    ...olderContent(older, []),
    parts: [{ kind: 'rows', rows: 'all' }],
  }
  const preview = await previewOf(content, options)
  const digestMatch = digestProof(intact, preview, zxid, loggedDigest)
  const proof = digestMatch?.verdict === 'complete' ? digestMatch : replayProof(older)
  const replaced = comparison.changed.size + comparison.other
  // `seen` has a 1 for each replayed znode that is also among the intact ones. All others were added.
  const added = preview.nodes - comparison.seen.reduce((sum, flag) => sum + flag, 0)
  const filled = { older, comparison, replayed: true, added, replaced }
  return { content, preview, proof, filled, notFilled: null }
}

/** Completes the intact znodes from the older tree (case 3). Returns the reason if no digest verifies the result. */
async function chooseMergedTree(sources: FillSources, options: OlderOptions): Promise<Choice | Rejection> {
  const { intactOnly, intact, older, comparison, zxid, loggedDigest } = sources
  const { restored, risk } = older
  const rows = missingRows(older, intact, comparison.seen)
  const olderRootRow = intact.survey.hasRoot ? null : restored.tree.kernel.find(new Uint8Array())
  const aclsByRef = new Map([...comparison.lists, ...intactOnly.lists])
  const content: SalvagedContent = {
    ...intactOnly,
    ...olderContent(older, [...aclsByRef]),
    parts: filledParts(intact.survey.runs, intact.survey.lost, {
      rows,
      replaced: comparison.changed,
      root: olderRootRow,
    }),
  }
  const preview = await previewOf(content, options)
  const proof = digestProof(intact, preview, zxid, loggedDigest)
  if (proof === null) return `${risk}, and no stored digest matches after copying the missing znodes`
  const added = [...rows.values()].reduce((sum, rangeRows) => sum + rangeRows.length, olderRootRow === null ? 0 : 1)
  const filled = { older, comparison, replayed: false, added, replaced: comparison.changed.size }
  return { content, preview, proof, filled, notFilled: null }
}

/** Adds the trailer blocks that are known to be correct. Unverified content gets no digest. */
function withTrailerBlocks(choice: Choice, { checksums }: Intact, zxid: bigint): Choice {
  const { content, preview, proof } = choice
  if (proof.verdict !== 'complete') return choice
  const matchedDigest = proof.by === 'digest' ? checksums.storedDigest : null
  const originalDigest = checksums.digest ?? matchedDigest
  // A replayed tree, or one that matches a logged digest, is the tree at exactly `zxid`, so it gets a new digest for
  // that zxid. Any other tree keeps the digest of the damaged snapshot.
  const isRebuilt =
    proof.by === 'log-digest' || proof.by === 'replay' || content.parts.some((part) => part.kind === 'rows')
  const computedDigest = preview.digests[0]!
  const digest = isRebuilt ? { zxid, version: DIGEST_VERSION, value: computedDigest } : originalDigest
  // With default settings, a server cannot read a last zxid without a digest, so both blocks are left out.
  if (digest === null) return { ...choice, content: { ...content, blocks: NO_BLOCKS } }

  const digestZxid = digest.zxid > 0n ? digest.zxid : zxid
  const lastZxid = checksums.hasLastZxid ? (checksums.lastZxid ?? digestZxid) : null
  return { ...choice, content: { ...content, blocks: { digest, lastZxid } } }
}

/** Replaces the lost ACLs with CLOSED_ACL. */
export function restrictLostAcls(content: SalvagedContent, refs: Iterable<bigint>): SalvagedContent {
  return { ...content, lists: [...content.lists, ...[...refs].map((ref) => [ref, CLOSED_ACL] as const)] }
}
