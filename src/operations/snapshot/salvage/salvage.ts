/*
 * snapshot salvage:
 *
 * 1. The snapshot is scanned for its front sections, every intact znode (also after damage), and what its checksums
 *    verify (intact.ts, formats/snapshot/salvage/).
 * 2. Missing data is taken from an older snapshot and logs if it can be verified (choose.ts).
 * 3. The result is written as a data directory, which is verified before it gets its final name. Rejected bytes go to
 *    quarantine/, together with a snapshot of the intact znodes whose parents are lost.
 *
 * No znode is invented, and a digest is written only if it is verified. The input files are never modified.
 */

import { basename, dirname, join } from 'node:path'
import { isDirectory, snapshotFile } from '../../../datadir/data-files.ts'
import { directoryChange, removalOf } from '../../../datadir/directory-change.ts'
import { makeSnapshotName } from '../../../datadir/names.ts'
import { examineSnapshot } from '../../../datadir/read/examine-snapshot.ts'
import { snapshotZxid } from '../../../datadir/read/snapshot-zxid.ts'
import { targetRefusal } from '../../../datadir/target-checks.ts'
import { memberTextFiles } from '../../../datadir/write/member-texts.ts'
import { serializedSize } from '../../../datadir/write/tree-bytes.ts'
import { spoolStdin } from '../../../io/stdin-copy.ts'
import { hex64 } from '../../../support/bigint.ts'
import {
  type Change,
  emptyPlan,
  idleChange,
  LOSES_NOTHING,
  MAX_LOSS_ZNODES,
  makePlan,
  type Refusal,
  refusal,
  refusedChange,
  reversibleStep,
} from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { plural } from '../../../support/plural.ts'
import { type Choice, choose, restrictLostAcls } from './choose.ts'
import { salvageFindings } from './findings.ts'
import { findIntactParts, type Intact } from './intact.ts'
import type { OlderOptions } from './older.ts'
import { runParts } from './parts.ts'
import { quarantineOf } from './quarantine.ts'
import { type SalvageDraft, writeSalvaged } from './write.ts'

export interface SalvageSnapshotOptions extends OlderOptions {
  /** A snapshot, or `-`. */
  readonly file: string
  readonly output: string
  readonly myid?: number | undefined
  /** Continues even if data that a server requires is lost: the root or ACLs. */
  readonly acceptLoss: boolean
}

/** Throws `input.*` if an input file is missing or unreadable. */
export async function planSnapshotSalvage(options: SalvageSnapshotOptions): Promise<Change> {
  const { file, output } = options
  await spoolStdin([file], options.signal)
  if (file !== '-' && (await isDirectory(file))) {
    throw new ZkopsError('usage', `${file} is a directory: pass the damaged snapshot file`)
  }
  const snapshot = snapshotFile(file)
  const { isIntact, result } = await examineSnapshot(snapshot, { ...options, digest: true })
  if (isIntact) {
    return idleChange(emptyPlan('snapshot salvage', { snapshot: file }, 'Nothing was changed.'), result.findings)
  }

  const intactParts = await findIntactParts(snapshot, options)
  const zxid = snapshotZxid({ ...snapshot, ...intactParts.checksums })
  const choice = await choose(intactParts, zxid, options)
  const lostAcls = findLostAcls(intactParts, choice, zxid)
  const draft: SalvageDraft = {
    content: restrictLostAcls(choice.content, lostAcls.keys()),
    name: makeSnapshotName(zxid),
    nodes: choice.preview.nodes,
    zxid,
    texts: await memberTextFiles(file === '-' ? '-' : dirname(file), options.myid, zxid),
    quarantined: quarantineOf(intactParts),
    orphans: draftOrphanSnapshot(intactParts, choice),
  }

  const findings = salvageFindings(intactParts, choice, lostAcls)
  const plan = makePlan({
    kind: 'snapshot salvage',
    base: {
      snapshot: file,
      zxid,
      from: options.from,
      logs: options.logs,
      intact: intactParts.survey.runs.reduce((sum, { nodes }) => sum + nodes, 0),
      nodes: draft.nodes,
      proof: choice.proof,
    },
    steps: planSteps(draft, choice, output),
    loses: describeLoss(intactParts, choice),
    undo: `The input files are not changed; ${removalOf(output)}.`,
  })
  const refused = await findRefusal(intactParts, choice, lostAcls, options)
  if (refused !== null) return refusedChange(plan, refused, findings)
  const sizes = estimatedSizes(intactParts, draft)
  return directoryChange(plan, findings, { output, sizes }, async () => {
    const writeChecks = await writeSalvaged(draft, options)
    const ok = VERIFIED_BY_VERDICT[choice.proof.verdict]
    const check = { check: 'complete', ok, detail: choice.proof.text }
    return [check, ...writeChecks]
  })
}

/** myid and the epoch files have only a few digits. */
const NOMINAL_TEXT_BYTES = 1

function estimatedSizes({ survey }: Intact, { content, texts, quarantined }: SalvageDraft): number[] {
  // The result is about as large as the damaged file, or as the older tree if that fills in more.
  const olderTreeBytes = content.older ? serializedSize(content.older.tree) : 0
  return [
    Math.max(survey.bytes, olderTreeBytes),
    ...texts.map(() => NOMINAL_TEXT_BYTES),
    ...quarantined.map(({ from, to }) => to - from),
  ]
}

/** The `ok` of the completeness check for each verdict. Null is shown as "not checked". */
const VERIFIED_BY_VERDICT = { complete: true, replayed: null, unproved: null, incomplete: false } as const

/**
 * Returns the ACL references that znodes use but the table lacks. In a fuzzy snapshot with an intact or repaired table,
 * such ACLs were created after the table was written, so none counts as lost.
 */
function findLostAcls({ survey }: Intact, { preview }: Choice, zxid: bigint): ReadonlyMap<bigint, number> {
  const { acls } = survey.front
  const isFuzzy = preview.maxZxid > zxid
  return isFuzzy && (acls === 'whole' || acls === 'mended') ? new Map() : preview.undefinedLists
}

/**
 * Drafts a snapshot of the znodes whose parents are lost. Null if there are none, or the older tree filled the gaps.
 */
function draftOrphanSnapshot({ snapshot, survey }: Intact, { content, filled }: Choice): SalvageDraft['orphans'] {
  const parts = runParts(survey.runs, 'orphans')
  if (filled !== null || parts.length === 0) return null
  const name = join('quarantine', `orphans.${snapshot.file === '-' ? 'stdin' : basename(snapshot.file)}`)
  return { name, content: { ...content, parts, sessions: [], blocks: { digest: null, lastZxid: null } } }
}

async function findRefusal(
  { survey }: Intact,
  { filled }: Choice,
  lostAcls: ReadonlyMap<bigint, number>,
  { output, acceptLoss }: SalvageSnapshotOptions,
): Promise<Refusal | null> {
  const outputRefusal = await targetRefusal(output)
  if (outputRefusal !== undefined) return outputRefusal
  if (filled === null && survey.runs.length === 0) {
    return refusal('nothing-valid', 'the snapshot contains no intact znodes')
  }
  if (acceptLoss) return null
  if (filled === null && !survey.hasRoot) {
    const why =
      'the root znode is lost, and a server cannot start without it: pass --accept-loss to create a default root'
    return refusal('root-lost', why, { path: '/' })
  }
  if (lostAcls.size > 0) {
    const [ref] = lostAcls.keys()
    const why = `${lostAcls.size} ACLs are lost, and a server fails on znodes that use them: pass --accept-loss to replace them with an ACL that admits only the superuser`
    return refusal('acls-lost', why, { acl: ref })
  }
  return null
}

function planSteps(
  { name, nodes, content, texts, quarantined, orphans, zxid }: SalvageDraft,
  { proof }: Choice,
  output: string,
) {
  const fileStep = (target: string, detail: string, action = 'write') =>
    reversibleStep(action, join(output, target), detail)
  const summary = `${nodes} znodes, ${plural(content.sessions.length, 'session')}, as of ${hex64(zxid)}; ${proof.text}`
  return [
    fileStep(join('version-2', name), summary),
    ...texts.map((text) => fileStep(text.name, text.text.trim())),
    ...(orphans === null ? [] : [fileStep(orphans.name, 'intact znodes whose parents are lost', 'quarantine')]),
    ...quarantined.map((range) => fileStep(range.name, `${range.to - range.from} B`, 'quarantine')),
  ]
}

function describeLoss({ survey }: Intact, { filled, proof }: Choice) {
  if (filled !== null || proof.verdict === 'complete') return LOSES_NOTHING
  const { lost, lostParents, hasRoot } = survey
  const damagedPaths = lost.flatMap(({ claimedPath }) => claimedPath ?? [])
  const znodes = [...new Set([...(hasRoot ? [] : ['/']), ...lostParents, ...damagedPaths])].slice(0, MAX_LOSS_ZNODES)
  const bytes = lost.reduce((sum, { from, to }) => sum + to - from, 0)
  return { ...LOSES_NOTHING, znodes, bytes, uncounted: 'znodes of which the damaged file has no trace' }
}
