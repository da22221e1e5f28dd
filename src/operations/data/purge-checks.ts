/* The checks before a purge. Each returns the change that replaces the purge, or undefined if it may proceed. */

import { basename } from 'node:path'
import { mayWriteTo } from '../../datadir/access/local-user.ts'
import { type LogFile, logsFrom, rootOf, type SnapshotFile } from '../../datadir/data-files.ts'
import { directoryArguments } from '../../datadir/disk-full.ts'
import { GAP_CODES } from '../../datadir/read/order-findings.ts'
import { blankError, isBlank } from '../../datadir/resolve/blank.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import { unknownRefusal } from '../../datadir/resolve/layout-findings.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { counterOf } from '../../formats/zxid.ts'
import { hex64 } from '../../support/bigint.ts'
import { idleChange, refusal, refusedChange } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { gapBetween, syncSnapshot, type ZxidGap } from '../log/repair/chain.ts'
import { type VerifyLogResult, verifyLogs } from '../log/verify.ts'
import type { PurgeChange, PurgeOptions, PurgeScope } from './purge.ts'
import { countValid, damageRefusal } from './purge-window.ts'

/** A purge cannot be verified without the transaction logs. */
export function checkDirectories(
  { location, options, snapshots, serverLogs, noOpPlan }: PurgeScope,
  findings: readonly Finding[],
): PurgeChange | undefined {
  // The user may have changed the configuration since it was chosen.
  const { serverUid = 0 } = options
  const foreign = [location.snapshots, location.logs].find((directory) => !mayWriteTo(serverUid, directory))
  if (foreign !== undefined) {
    const why = `the server that was found belongs to uid ${serverUid}, which cannot write to ${foreign}. If that is its directory, pass its zoo.cfg with --config`
    return refusedChange(noOpPlan, refusal('other-user', why), findings)
  }
  if (serverLogs.length === 0 && snapshots.length > 0) {
    // A server writes a snapshot when it starts an epoch, and its first log only with the first transaction.
    const isUnused =
      location.layout?.dataLogDir.status === 'given' && snapshots.every(({ nameZxid }) => counterOf(nameZxid!) === 0n)
    if (isUnused) return idleChange(noOpPlan, findings)
    const why = `${location.logs} contains no transaction logs, so the purge cannot be verified as safe: pass the log directory with --log-dir, or pass --config`
    return refusedChange(noOpPlan, refusal('no-logs', why), findings)
  }
  const layoutRefusal = unknownRefusal(location.layout?.unknowns)
  if (layoutRefusal !== undefined) return refusedChange(noOpPlan, layoutRefusal, findings)
  if (isBlank(location.layout)) throw blankError(location.directory)
  return undefined
}

/** A change that deletes nothing. Pass a `remedy` if a fault prevents the purge: it then counts as blocked. */
export function keepAll(
  { location, noOpPlan }: PurgeScope,
  findings: readonly Finding[],
  message: string,
  remedy: string | undefined,
): PurgeChange {
  const finding: Finding = { code: 'purge.keeps-all', severity: 'warning', message, file: location.directory }
  if (remedy === undefined) return idleChange(noOpPlan, [...findings, finding])
  return { ...idleChange(noOpPlan, [...findings, { ...finding, remedy }]), blocked: true }
}

/** Whether a gap is normal: the member received a snapshot from the leader instead of those transactions. */
export function isSnapshotSync(
  { snapshots }: PurgeScope,
  { after, before }: Pick<ZxidGap, 'after' | 'before'>,
): boolean {
  const zxids = snapshots.map(({ nameZxid }) => nameZxid!)
  return syncSnapshot(zxids, after, before) !== undefined
}

/** The `anchor` is the oldest snapshot that is kept. Damage is tolerated where a snapshot has the transactions. */
export function verifyKeptLogs(
  scope: PurgeScope,
  anchor: SnapshotFile,
  keptLogs: readonly LogFile[],
): Promise<VerifyLogResult> {
  // Damage before a snapshot sync only widens the gap that the sync has left.
  const isInSnapshot = (zxid: bigint): boolean => {
    const nextLogZxid = keptLogs.find(({ nameZxid }) => nameZxid! > zxid)?.nameZxid
    return (
      zxid <= anchor.nameZxid! || (nextLogZxid != null && isSnapshotSync(scope, { after: zxid, before: nextLogZxid }))
    )
  }
  return verifyLogs({ ...scope.options, isInSnapshot, logPaths: keptLogs.map(({ file }) => file) })
}

export async function checkDamage(
  { location, options, snapshots, serverLogs, noOpPlan }: PurgeScope,
  chain: VerifyLogResult,
  findings: readonly Finding[],
): Promise<PurgeChange | undefined> {
  const logRefusal = damageRefusal(chain)
  if (logRefusal === undefined) return undefined
  const damageFindings = chain.findings.filter(({ code }) => !GAP_CODES.has(code))
  const lastDamage = damageFindings.findLast(({ severity }) => severity === 'error')!
  // A start replays the logs from the zxid after its snapshot. These snapshots do not need the damaged log for that.
  const laterSnapshots = snapshots.filter(
    ({ nameZxid }) => !logsFrom(serverLogs, nameZxid! + 1n).some(({ file }) => file === lastDamage.file),
  )
  const why = `${logRefusal.why}. ${remedyFor(await countValid(laterSnapshots, options), location, options)}`
  return refusedChange(noOpPlan, { ...logRefusal, why }, [...findings, ...damageFindings])
}

/**
 * Older files cannot fill a gap, so the purge proceeds if a valid snapshot follows the last one. With --keep N, every
 * gap must also come from a snapshot sync: after a lost log, fewer than N of the kept snapshots are usable.
 */
export async function checkGaps(
  scope: PurgeScope,
  anchor: SnapshotFile,
  gaps: readonly ZxidGap[],
  findings: readonly Finding[],
): Promise<PurgeChange | undefined> {
  const { location, options, snapshots } = scope
  const lastGap = gaps.at(-1)
  if (lastGap === undefined) return undefined
  const laterSnapshots = snapshots.filter(({ nameZxid }) => gapBetween(nameZxid!, lastGap.before) === undefined)
  const usableCount = await countValid(laterSnapshots, options)
  const keepsTooFew = options.keep !== undefined && !gaps.every((gap) => isSnapshotSync(scope, gap))
  if (usableCount > 0 && !keepsTooFew) return undefined
  const message = `cannot purge up to ${basename(anchor.file)}: ${gapText(lastGap)}`
  return keepAll(scope, findings, message, remedyFor(usableCount, location, options))
}

function gapText({ after, before }: ZxidGap): string {
  return `transactions between ${hex64(after)} and ${hex64(before)} are not in the logs`
}

export function gapFinding(gap: ZxidGap, isSync: boolean, file: string): Finding {
  const message = `${gapText(gap)}${isSync ? ' (snapshot sync)' : ''}: points in that range cannot be restored from this server`
  return { code: 'purge.gap', severity: isSync ? 'info' : 'warning', message, file, zxid: gap.after }
}

/** `usableCount` is the number of valid snapshots from which the logs replay to their end. */
export function remedyFor(
  usableCount: number,
  { snapshots, logs }: DataLocation,
  { juteMaxbuffer }: PurgeOptions,
): string {
  const target = directoryArguments(rootOf(snapshots), snapshots, logs)
  if (usableCount === 0) return `Check the data first: zkops data doctor ${target}`
  const limit = juteMaxbuffer === DEFAULT_JUTE_MAXBUFFER ? '' : ` --jute-maxbuffer ${juteMaxbuffer}`
  return `Keep only the usable snapshots: zkops data purge ${target}${limit} --keep ${usableCount}`
}
