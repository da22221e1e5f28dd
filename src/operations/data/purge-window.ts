/* Finds the oldest snapshot that a purge keeps, and checks the logs that follow it. */

import type { SnapshotFile } from '../../datadir/data-files.ts'
import { type ExaminedSnapshot, examineSnapshot } from '../../datadir/read/examine-snapshot.ts'
import { GAP_CODES } from '../../datadir/read/zxid-order.ts'
import { maxOf } from '../../support/bigint.ts'
import type { Refusal } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { quoted } from '../../support/shell-words.ts'
import { gapBetween, type ZxidGap } from '../log/repair/chain.ts'
import type { VerifyLogResult } from '../log/verify.ts'
import type { PurgeOptions } from './purge.ts'

interface AnchorOptions extends PurgeOptions {
  /** The anchor must contain nothing after this zxid. Null if no log reaches back that far; undefined with --keep. */
  readonly since: bigint | null | undefined
}

/**
 * Finds the anchor, which is the oldest snapshot that the purge keeps: the valid snapshot number `keep`, or the newest
 * one with nothing after `since`. The result has no anchor if none qualifies. Snapshots are read in full, newest first,
 * and invalid ones are appended to `findings`.
 */
export async function anchorOf(
  snapshots: readonly SnapshotFile[],
  { keep, since, ...options }: AnchorOptions,
  findings: Finding[],
): Promise<{ anchor?: SnapshotFile; consistentFrom?: bigint; validCount: number }> {
  let validCount = 0
  if (since === null) return { validCount }
  const isTooNew = (zxid: bigint): boolean => since !== undefined && zxid > since
  for (const snapshot of snapshots) {
    if (snapshot.stray || isTooNew(snapshot.nameZxid!)) continue
    const examination = await examineSnapshot(snapshot, { ...options, digest: true })
    const problem = badSnapshotFinding(snapshot, examination)
    if (problem !== undefined) {
      findings.push(problem)
      continue
    }
    // A fuzzy snapshot has transactions after the zxid in its name, and is consistent only from the last of them.
    const consistentFrom = maxOf(snapshot.nameZxid!, examination.result.fuzzy?.toZxid ?? 0n)
    if (isTooNew(consistentFrom)) continue
    validCount++
    if (since !== undefined || validCount === keep) return { anchor: snapshot, consistentFrom, validCount }
  }
  return { validCount }
}

function badSnapshotFinding(snapshot: SnapshotFile, { result, isIntact }: ExaminedSnapshot): Finding | undefined {
  // If the name has a higher zxid than the contents, a purge would delete the only copy of the skipped transactions.
  const nameMismatch = result.findings.find(({ code }) => code === 'snapshot.name-mismatch')
  const isLoadable = isIntact && result.verdict === 'valid' && result.serverAccepts
  if (isLoadable && nameMismatch === undefined) return undefined
  const cause = nameMismatch ?? result.findings[0]
  const message = cause?.message ?? 'a server cannot load it'
  return {
    code: 'purge.bad-snapshot',
    severity: 'warning',
    message: `not counted as a valid snapshot: ${message}`,
    file: snapshot.file,
    remedy: `For details, run: zkops snapshot verify ${quoted(snapshot.file)}`,
  }
}

/** Refuses a purge if a log that is kept is damaged. */
export function damageRefusal({ findings }: VerifyLogResult): Refusal | undefined {
  const damage = findings.find(({ code, severity }) => severity === 'error' && !GAP_CODES.has(code))
  if (damage === undefined) return undefined
  const why = `${damage.file} is damaged (${damage.message}): older files may be needed to repair it`
  const counterexample = { finding: damage.code, file: damage.file ?? null, offset: damage.offset ?? null }
  return { code: 'refused.damaged', why, counterexample }
}

/** Lists the gaps between the snapshot at `zxid` and the end of the logs, oldest first. */
export function gapsAfter(zxid: bigint, { files, gaps }: VerifyLogResult): readonly ZxidGap[] {
  const firstLoggedZxid = files.find(({ firstZxid }) => firstZxid !== null)?.firstZxid ?? zxid
  return [{ after: zxid, before: firstLoggedZxid }, ...gaps].flatMap(
    ({ after, before }) => gapBetween(maxOf(after, zxid), before) ?? [],
  )
}

/** Counts the valid snapshots, up to the number that the purge is to keep. */
export async function countValid(snapshots: readonly SnapshotFile[], options: PurgeOptions): Promise<number> {
  return (await anchorOf(snapshots, { ...options, keep: options.keep ?? 1, since: undefined }, [])).validCount
}
