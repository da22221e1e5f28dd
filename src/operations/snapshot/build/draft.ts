/*
 * Prepares the tree at a point in time for writing as a snapshot of exactly one zxid. It is restored from the newest
 * usable earlier snapshot and the logs while every digest is compared (datadir/read/proved-restore.ts), and then
 * checked for missing or wrong data (risks.ts).
 */

import { makeSnapshotName } from '../../../datadir/names.ts'
import { restoreVerified, type VerifiedRestore } from '../../../datadir/read/proved-restore.ts'
import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import type { Restored } from '../../../datadir/read/restore.ts'
import { skippedSnapshots } from '../../../datadir/read/restore-findings.ts'
import type { RestorePoint } from '../../../datadir/read/restore-point.ts'
import { type ReachInput, type TreeReach, treeReach, treeTimeMs } from '../../../datadir/read/tree-reach.ts'
import { targetRefusal } from '../../../datadir/target-checks.ts'
import { SUFFIX } from '../../../datadir/write/compress.ts'
import { type RequiredProperty, requiredProperties, treeRequirements } from '../../../datadir/write/server-needs.ts'
import { blocksOf, releaseRefusal, startsWithConfig } from '../../../datadir/write/target.ts'
import type { SnapshotContent } from '../../../datadir/write/tree-bytes.ts'
import { DIGEST_VERSION } from '../../../formats/txnlog/ops.ts'
import type { Compression } from '../../../io/decompress.ts'
import { type Check, LOSES_NOTHING, type Loss, type Refusal } from '../../../support/change.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import { joinLosses } from '../../log/repair/omitted.ts'
import { afterPoint } from './after-point.ts'
import { detailOf, lastTxnText } from './draft-text.ts'
import { type Dropped, dropSessions, type EditedTree, editTree, hasEdits, type TreeEdits } from './edits.ts'
import { aclRisks, undefinedAcls } from './lost-acls.ts'
import { type BuildProof, proofOf } from './proof.ts'
import { missingTxns, type RestoreRisk, restoreRisks } from './risks.ts'

export interface DraftOptions extends TreeEdits, Pick<ReachInput, 'kind' | 'logDir' | 'layout' | 'point'>, ReadOptions {
  /** A data directory, its version-2 or a snapshot. */
  readonly location: string
  /** The log files or directories. */
  readonly logs: readonly string[]
  readonly until: RestorePoint
  /** The output directory. */
  readonly output: string
  readonly sessions: 'keep' | 'drop'
  /** The target release line. Defaults to the one that wrote the input. */
  readonly zookeeper?: string | undefined
  readonly compression: Compression
  readonly acceptLoss: boolean
  /** The override instruction that ends a refusal, if it differs from `--accept-loss`. Null if there is none. */
  readonly allTheSame?: string | null
}

export interface TreeDraft {
  readonly content: SnapshotContent & { readonly closedLists: readonly bigint[] }
  /** The file name of the snapshot. */
  readonly name: string
  /** The inputs, as shown in the plan. */
  readonly source: {
    readonly snapshot: string | null
    readonly logs: readonly string[]
    /** The time of the last transaction, by the leader's clock. */
    readonly timeMs: number | null
    /** The zxid and time of that transaction, formatted for display. */
    readonly last: string
  }
  readonly proof: BuildProof
  /** The proof as an entry in the list of verified checks. */
  readonly check: Check
  /** Describes the content and how far it is verified. */
  readonly detail: string
  /** The data that is missing before the restore point. */
  readonly loses: Loss
  /** Everything that the result omits, including the transactions after the restore point. */
  readonly omitted: Loss
  /** What --empty and --reset-acl changed. */
  readonly edits: readonly string[]
  /** The system properties that servers need for this tree. */
  readonly required: readonly RequiredProperty[]
  readonly reach: TreeReach
  readonly refused: Refusal | null
  readonly findings: readonly Finding[]
}

/** Throws `input.*` if files are missing or unreadable, and `usage` for incompatible options. */
export async function draftTree(options: DraftOptions): Promise<TreeDraft> {
  const { sessions, until, compression } = options
  const restored = await restoreTree(options)
  const { tree } = restored
  const zxid = treeZxid(restored)
  const proof = proofOf(restored, zxid)
  const reach = treeReach(restored, until, zxid, options)
  const laterHistory = await afterPoint(restored, zxid, options)

  // The edits change the tree in place, so they must follow the proof.
  const editResult = editTree(tree, zxid, options)
  const lostAcls = undefinedAcls(tree, editResult.aclOf)
  const risks = [...restoreRisks(restored, { until, zxid }), ...aclRisks(lostAcls), ...laterHistory.risks]
  const refused = await findRefusal(restored, risks, options)

  const droppedSessions = sessions === 'drop' && refused === null ? dropSessions(tree, zxid) : undefined
  const content = {
    ...snapshotContent(restored, zxid, options),
    closedLists: [...lostAcls.keys()],
    aclOf: editResult.aclOf,
  }
  const removedTotals = removedData(droppedSessions, editResult)

  const isExact = risks.length === 0 && proof.verdict === 'proved' && !hasEdits(options)
  const check = digestCheck(proof, options)
  const acceptedFindings = options.acceptLoss ? risks.map(acceptedFinding) : []
  return {
    content,
    name: makeSnapshotName(zxid, SUFFIX[compression]),
    source: sourceOf(restored, zxid),
    proof,
    check,
    detail: detailOf(content, isExact, check.detail, droppedSessions),
    loses: { ...missingTxns(risks), ...removedTotals },
    omitted: joinLosses({ ...gapsUpTo(zxid, risks), ...removedTotals }, laterHistory.loses),
    edits: editResult.notes,
    required: requiredProperties(treeRequirements(tree)),
    reach,
    refused,
    findings: [...skippedSnapshots(restored), ...restored.findings, ...laterHistory.findings, ...acceptedFindings],
  }
}

function restoreTree(options: DraftOptions): Promise<VerifiedRestore> {
  const { location, zookeeper } = options
  const startOptions = { snapshots: [location], trustEmpty: true, freshConfig: startsWithConfig(zookeeper) }
  const verifyMissingDigest = true
  return restoreVerified({ ...options, ...startOptions }, verifyMissingDigest)
}

async function findRefusal(
  { tree }: Restored,
  risks: readonly RestoreRisk[],
  options: DraftOptions,
): Promise<Refusal | null> {
  const releaseProblem = releaseRefusal(options.zookeeper, tree.counts())
  return (await targetRefusal(options.output)) ?? releaseProblem ?? riskRefusal(options, risks)
}

function snapshotContent(
  { tree, sources, snapshot, proof }: VerifiedRestore,
  zxid: bigint,
  { sessions, zookeeper, compression }: DraftOptions,
): SnapshotContent {
  const hasCheckedDigests = proof.checked > 0
  return {
    tree,
    sources,
    sessions: sessions === 'drop' ? new Map<bigint, number>() : tree.sessions(),
    zxid,
    blocks: blocksOf(zookeeper, snapshot, hasCheckedDigests, compression),
  }
}

/** The transactions that are missing before `zxid`. A later gap is already part of the omitted range. */
function gapsUpTo(zxid: bigint, risks: readonly RestoreRisk[]): Loss {
  return missingTxns(risks.filter(({ missing }) => missing !== null && missing.before <= zxid))
}

function sourceOf(restored: Restored, zxid: bigint): TreeDraft['source'] {
  return {
    snapshot: restored.snapshot?.file ?? null,
    logs: restored.logs.map(({ file }) => file),
    timeMs: treeTimeMs(restored),
    last: lastTxnText(restored, zxid),
  }
}

/** The znodes and bytes that dropping the sessions and the edits have removed together. */
function removedData(ephemerals: Dropped | undefined, { removed }: EditedTree): Pick<Loss, 'znodes' | 'bytes'> {
  const ephemeralLoss = { ...LOSES_NOTHING, znodes: ephemerals?.znodes ?? [], bytes: ephemerals?.bytes ?? 0 }
  const { znodes, bytes } = joinLosses(ephemeralLoss, { ...LOSES_NOTHING, ...removed })
  return { znodes, bytes }
}

/** The `ok` of the digest check, where null means that it neither passed nor failed. */
const VERIFIED_BY_VERDICT = { proved: true, partly: null, unproved: null, differs: false } as const

function digestCheck({ verdict, text }: BuildProof, edits: TreeEdits): Check {
  const detail = hasEdits(edits) ? `before the edits, ${text}` : text
  return { check: 'digests', ok: VERIFIED_BY_VERDICT[verdict], detail }
}

/** The zxid of the tree. A fuzzy snapshot that is ahead of the logs may be the exact tree at its digest's zxid. */
function treeZxid({ tree, snapshot, proof, stopped }: Restored): bigint {
  const digest = snapshot?.digest ?? null
  if (stopped) return proof.toZxid
  const isDigestAheadOfLogs = digest?.version === DIGEST_VERSION && digest.zxid > proof.toZxid
  if (!isDigestAheadOfLogs) return proof.toZxid

  const isExact = digest.value === tree.digest() && snapshot!.highestZxid <= digest.zxid
  return isExact ? digest.zxid : proof.toZxid
}

function riskRefusal(options: DraftOptions, risks: readonly RestoreRisk[]): Refusal | null {
  const risk = options.acceptLoss ? undefined : risks[0]
  if (risk === undefined) return null
  const moreNote = risks.length > 1 ? ` (and ${risks.length - 1} more)` : ''
  const { code, why, counterexample } = risk
  const { allTheSame = '--accept-loss builds it anyway' } = options
  const override = allTheSame === null ? '' : `; ${allTheSame}`
  return { code, why: `${why}${moreNote}${override}`, counterexample }
}

function acceptedFinding({ why }: RestoreRisk): Finding {
  const message = `${why}: the loss was accepted, so the result is not the exact tree at the restore point`
  return makeFinding('tree.loss-accepted', 'warning', message)
}
