/* Finds the oldest snapshot that a purge keeps, and checks the logs that follow it. */

import type { LogFile, SnapshotFile } from '../../datadir/data-files.ts'
import { type ExaminedSnapshot, examineSnapshot } from '../../datadir/read/examine-snapshot.ts'
import { GAP_CODES } from '../../datadir/read/order-findings.ts'
import { zxidAtTime } from '../../datadir/startup/zxid-times.ts'
import { maxOf } from '../../support/bigint.ts'
import type { Refusal } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { makeFinding } from '../../support/finding.ts'
import { quoted } from '../../support/shell-words.ts'
import { gapBetween, type ZxidGap } from '../log/repair/chain.ts'
import type { VerifyLogResult } from '../log/verify.ts'
import type { PurgeOptions } from './purge.ts'

/** The oldest snapshot that a purge keeps. */
export interface Anchor {
  readonly snapshot: SnapshotFile
  /** A snapshot is written while transactions continue, so its first restorable zxid can be later than its name. */
  readonly consistentFrom: bigint
}

export interface AnchorSearch {
  /** Undefined if no snapshot qualifies. */
  readonly anchor: Anchor | undefined
  readonly validCount: number
  /** One finding for each invalid snapshot that the search passed over. */
  readonly badSnapshots: readonly Finding[]
}

/** The search ends at the valid snapshot number `count`. Those with a zxid after `maxZxid` are not counted. */
interface SearchGoal {
  readonly count: number
  readonly maxZxid?: bigint
}

/** `snapshots` are sorted newest first. The options must have either `keep` or `keepForMs`. */
export async function findAnchor(
  snapshots: readonly SnapshotFile[],
  logs: readonly LogFile[],
  options: PurgeOptions,
): Promise<AnchorSearch> {
  if (options.keepForMs === undefined) return searchSnapshots(snapshots, { count: options.keep! }, options)

  const maxZxid = await zxidAtTime(logs, Date.now() - options.keepForMs, options)
  // No log reaches back to the start of the period.
  if (maxZxid === null) return { anchor: undefined, validCount: 0, badSnapshots: [] }
  return searchSnapshots(snapshots, { count: 1, maxZxid }, options)
}

/** Reads the snapshots in full, newest first, until the goal is reached. */
async function searchSnapshots(
  snapshots: readonly SnapshotFile[],
  { count, maxZxid }: SearchGoal,
  options: PurgeOptions,
): Promise<AnchorSearch> {
  const isTooNew = (zxid: bigint): boolean => maxZxid !== undefined && zxid > maxZxid
  const badSnapshots: Finding[] = []
  let validCount = 0
  for (const snapshot of snapshots) {
    if (snapshot.stray || isTooNew(snapshot.nameZxid!)) continue
    const examination = await examineSnapshot(snapshot, { ...options, digest: true })
    const problem = badSnapshotFinding(snapshot, examination)
    if (problem !== undefined) {
      badSnapshots.push(problem)
      continue
    }
    const consistentFrom = maxOf(snapshot.nameZxid!, examination.result.fuzzy?.toZxid ?? 0n)
    if (isTooNew(consistentFrom)) continue
    validCount++
    if (validCount === count) return { anchor: { snapshot, consistentFrom }, validCount, badSnapshots }
  }
  return { anchor: undefined, validCount, badSnapshots }
}

function badSnapshotFinding(snapshot: SnapshotFile, { result, isIntact }: ExaminedSnapshot): Finding | undefined {
  // If the name has a higher zxid than the contents, a purge would delete the only copy of the skipped transactions.
  const nameMismatch = result.findings.find(({ code }) => code === 'snapshot.name-mismatch')
  const isLoadable = isIntact && result.verdict === 'valid' && result.serverAccepts
  if (isLoadable && nameMismatch === undefined) return undefined
  const cause = nameMismatch ?? result.findings[0]
  const message = `not counted as a valid snapshot: ${cause?.message ?? 'a server cannot load it'}`
  const remedy = `For details, run: zkops snapshot verify ${quoted(snapshot.file)}`
  return makeFinding('purge.bad-snapshot', 'warning', message, { file: snapshot.file, remedy })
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
  const { validCount } = await searchSnapshots(snapshots, { count: options.keep ?? 1 }, options)
  return validCount
}
