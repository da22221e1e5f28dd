/* Selects the remedies, ordered from no loss to the greatest loss. Each is one command. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { UNDO_DIRECTORY } from '../../../change/files/undo-bundle.ts'
import { DEFAULT_RELEASE_LINE, isSince } from '../../../config/release.ts'
import { logsFrom } from '../../../datadir/data-files.ts'
import { myidFile } from '../../../datadir/resolve/configs.ts'
import { statOf } from '../../../datadir/resolve/stores.ts'
import { mixedDirectories } from '../../../datadir/startup/directory-checks.ts'
import { heapFlag, treeSizeOf } from '../../../datadir/startup/heap.ts'
import { overflowFlag } from '../../../datadir/startup/length-limit.ts'
import { isDirectorySync } from '../../../datadir/startup/listing.ts'
import { DAMAGED_LOGS, type Refusal, SHORT_LOGS } from '../../../datadir/startup/log-refusals.ts'
import { isLog } from '../../../datadir/startup/unread-logs.ts'
import { quoted } from '../../../support/shell-words.ts'
import { planPatch } from '../../log/repair/patch.ts'
import { verifiedFixes } from './byte-fixes.ts'
import { epochProposals } from './epochs.ts'
import { relocationProposals } from './ignored-data.ts'
import { logSwapProposals, renameProposals } from './misnamed.ts'
import { directorySwapProposals, misplacedFilesProposal } from './mixed.ts'
import { myidProposals } from './own-id.ts'
import {
  backupProposal,
  commandProposal,
  createDirectoryProposal,
  damagedLogs,
  forDigestMismatch,
  forRisks,
  fromOlderSnapshot,
  isCovered,
  isShort,
  jvmFlagProposal,
  missingLogsProposals,
  oversizedRecordProposals,
  quarantine,
  quarantineDirectories,
  quarantineShortLogs,
  quarantineSnapshots,
  type RemedyContext,
  raiseLimitProposal,
  rebuildProposals,
  repairProposal,
  resyncProposals,
  trailingShortLogs,
  truncateProposals,
} from './proposals.ts'
import { withQuarantineLosses } from './quarantine-loss.ts'
import { NOTHING, type Proposal } from './remedy.ts'
import { isRepairable, readOptions, trimProposals } from './repairable.ts'
import { buildCommand, withoutSnapshot } from './without-snapshot.ts'

/** Throws `input.*` for an unreadable peer. */
export async function proposalsFor(one: RemedyContext): Promise<readonly Proposal[]> {
  const { refusal } = one.start
  const skippedSnapshots = one.start.picked?.unloaded ?? []
  const listings = Object.values(one.start.listings)
  // The data in unreadable files is not lost, so it cannot be judged until the prerequisites have been met.
  if (skippedSnapshots.some(({ isDenied }) => isDenied)) return []
  if (listings.some(({ state, names }) => state === 'there' && names === null)) return []
  if (one.options.settings.limitOverflows) {
    return [jvmFlagProposal(one, overflowFlag(one.serverPaths.properties), 'or less')]
  }
  if (skippedSnapshots.some(({ requiredLength }) => requiredLength !== undefined)) {
    return [raiseLimitProposal(one, one.start.oversized!.longest, 'snapshot')]
  }
  const swapped = refusal === null || refusal.code === 'log.gap' ? await logSwapProposals(one) : []
  if (swapped.length > 0) return [...swapped, ...resyncProposals(one)]
  if (refusal === null) return forStart(one)
  const proposals = await withQuarantineLosses(await forRefusal(refusal, one), one)
  // Log repairs need a snapshot to start from, so a missing snapshot is fixed first.
  return proposals.length === 0 && one.start.picked?.snapshot === null ? withoutSnapshot(one) : proposals
}

async function forRefusal(refusal: Refusal, one: RemedyContext): Promise<readonly Proposal[]> {
  const { start, serverPaths, options } = one
  const { code, file } = refusal
  if (code === 'data.heap') return [jvmFlagProposal(one, heapFlag(treeSizeOf(start.tree)), 'or more')]
  if (code.startsWith('data.epoch-')) {
    const damaged = damagedLogs(start)
    if (damaged.length === 0 && (start.replayed?.gaps.length ?? 0) === 0) {
      const skippedSnapshots = (start.picked?.unloaded ?? []).map(({ file }) => file)
      const move = quarantineSnapshots(one, 'data.snapshot-failed', skippedSnapshots)
      return [...move, ...(await renameProposals(one)), ...(await epochProposals(one, resyncProposals(one)))]
    }
    return brokenChainProposals(one, [])
  }
  if (SHORT_LOGS.has(code)) {
    const short = trailingShortLogs(start.logs)
    if (short.some((log) => log.file === file)) {
      // Repair the damaged logs first, because a start would silently drop their recoverable records.
      const damaged = damagedLogs(start).filter((one) => !short.some((log) => log.file === one))
      return [...(await framingRepairs(one, damaged)), quarantineShortLogs(one, code, short)]
    }
    return badLogProposals(one, file!)
  }
  if (code === 'log.gap') return brokenChainProposals(one, rebuildProposals(one))
  if (DAMAGED_LOGS.has(code)) {
    const limitProposals = oversizedRecordProposals(one, file)
    // An undecodable record has a valid checksum, so there is no framing to repair.
    const framing = code === 'log.undecodable' ? [] : await framingRepairs(one, [file!], await logsWithoutMagic(one))
    return [...limitProposals, ...framing, ...(await byteRepairs(one)), ...(await badLogProposals(one, file!))]
  }
  if (code === 'log.unknown-type' && isSince(options.settings.release, '3.5.3')) {
    // This release supports every transaction type, so the record is corrupt despite its valid checksum.
    return badLogProposals(one, file!)
  }
  if (code === 'log.unknown-type') {
    const command = `zkops data doctor ${quoted(serverPaths.dir)} --zookeeper ${DEFAULT_RELEASE_LINE}`
    return [
      commandProposal(
        'doctor',
        command,
        NOTHING,
        'a newer release wrote the record: start the server with that release',
      ),
      ...resyncProposals(one),
    ]
  }
  // The other members have the same transaction, so a resync does not help.
  if (code === 'data.root-quota') return truncateProposals(one)
  if (code === 'data.snapshot-blocked') return quarantineDirectories(one, 'snapshot.directory', [file!])
  if (code === 'data.snapshot-refused') return [...quarantineSnapshots(one, code, [file!]), ...resyncProposals(one)]
  if (code === 'data.acl-missing') {
    const used = start.picked?.snapshot?.file
    return [...quarantineSnapshots(one, code, used === undefined ? [] : [used]), ...resyncProposals(one)]
  }
  if (code === 'data.no-snapshot' || code === 'data.no-valid-snapshot') return withoutSnapshot(one)
  // A directory with the name of a log is also reported as unreadable.
  if (file !== undefined && start.logs.some((log) => log.file === file) && isDirectorySync(file)) {
    return quarantineDirectories(one, 'log.directory', [file])
  }
  if (code === 'data.mixed' || code === 'data.config') {
    const swapProposals = directorySwapProposals(one)
    if (swapProposals.length > 0) return swapProposals
  }
  if (code === 'data.mixed') return [await misplacedFilesProposal(one, code, file!)]
  if (code === 'data.missing') {
    const why = 'only if it should be empty: check the mount first'
    return [createDirectoryProposal(one, file!, 'no existing data', why)]
  }
  // The file is a dangling symbolic link.
  if (code === 'data.unreadable' && !existsSync(file!)) return badLogProposals(one, file!)
  if (code === 'data.not-writable' || code === 'data.unreadable') return []
  if (code === 'data.config' && file === myidFile(serverPaths.dataDir)) return myidProposals(serverPaths)
  if (code === 'data.config') {
    const command = `zkops config lint ${quoted(serverPaths.config?.member.file ?? serverPaths.dir)} --check-files`
    return [commandProposal('inspection', command, NOTHING, 'lint explains the fault in the configuration')]
  }
  return resyncProposals(one)
}

/** Returns the remedies for a server that starts, but drops transactions or will fail later. */
async function forStart(one: RemedyContext): Promise<readonly Proposal[]> {
  const { start, losses, harmfulCodes } = one
  if (start.empty && start.logs.length > 0) return withoutSnapshot(one)
  const [mixed] = losses.length === 0 ? [] : mixedDirectories(start.listings)
  if (mixed !== undefined) {
    const swapProposals = directorySwapProposals(one)
    return swapProposals.length > 0 ? swapProposals : [await misplacedFilesProposal(one, 'data.mixed', mixed.path)]
  }
  // The member's epoch would win an election, although it has no data or the others have newer data.
  if (harmfulCodes.has('epoch.without-data') || harmfulCodes.has('epoch.current-ahead')) return resyncProposals(one)
  const relocations = relocationProposals(one)
  if (relocations.length > 0) return relocations
  const failed = (start.picked?.unloaded ?? []).filter(({ how }) => how === 'fails').map(({ file }) => file)
  const snapshotNamedDirectories = (start.picked?.unloaded ?? []).map(({ file }) => file).filter(isDirectorySync)
  const hidden = damagedLogs(start).filter((file) => losses.some((loss) => loss.file === file && (loss.bytes ?? 0) > 0))
  const lossless = [
    ...quarantineSnapshots(one, 'data.snapshot-failed', failed),
    ...quarantineDirectories(one, 'snapshot.directory', snapshotNamedDirectories),
    ...(await renameProposals(one)),
    ...decompressProposals(one),
    ...(await framingRepairs(one, hidden)),
    ...(losses.length === 0 ? [] : await gapRepairs(one)),
    ...(harmfulCodes.has('epoch.tmp-too-low') ? await epochProposals(one) : []),
  ]
  if (losses.length === 0) {
    const repairs = [...lossless, ...(await forRisks(one))]
    if (harmfulCodes.has('data.no-logs')) {
      return [...repairs, ...missingLogsProposals(one), backupProposal(one.serverPaths)]
    }
    return repairs.length > 0 ? repairs : forDigestMismatch(one)
  }
  // Transactions also fail on a snapshot whose content is older than the zxid in its name.
  if (lossless.length === 0 && losses.every(({ path }) => path !== undefined)) {
    lossless.push(...(await fromOlderSnapshot(one, 'data.snapshot-name')))
  }
  return [
    ...lossless,
    ...resyncProposals(one),
    ...rebuildProposals(one),
    ...((start.replayed?.gaps.length ?? 0) > 0 || hidden.length > 0 ? truncateProposals(one) : []),
    ...(lossless.length === 0 ? [backupProposal(one.serverPaths)] : []),
  ]
}

/** `others` are repaired in the same plan, if `files` can be. */
async function framingRepairs(
  one: RemedyContext,
  files: readonly string[],
  others: readonly string[] = [],
): Promise<readonly Proposal[]> {
  if (files.length === 0 || !(await isRepairable(files, readOptions(one.options)))) return []
  const logs = [...new Set([...others, ...files])]
  const why = 'checksums verify every record: only the framing around the records is repaired'
  return [repairProposal(one, 'log.mend', { kind: 'fix-framing', logs }, NOTHING, why)]
}

/** Lists the repairable logs that are compressed or have a damaged header. A start fails at the first that it opens. */
async function logsWithoutMagic(one: RemedyContext): Promise<readonly string[]> {
  const { logs } = one.start
  const files: string[] = []
  for (const log of logs) {
    const isCopy = logs.some((other) => other !== log && other.nameZxid === log.nameZxid)
    if (isCopy || isLog(log) || isShort(log) || !statOf(log.file)?.isFile()) continue
    if (await isRepairable([log.file], readOptions(one.options)).catch(() => false)) files.push(log.file)
  }
  return files
}

async function byteRepairs(one: RemedyContext): Promise<readonly Proposal[]> {
  const fixes = await verifiedFixes(one.start, one.serverPaths, one.options)
  if (fixes === null) return []
  const count = [...fixes.values()].flat().length
  const what = count === 1 ? 'one byte is wrong' : `${count} bytes are wrong`
  const why = `${what}: after the correction, the checksum and the digests of all transactions from there on match`
  return [repairProposal(one, 'log.heal', { kind: 'fix-bytes', fixes }, NOTHING, why)]
}

/** A log that ends early may contain the records that seem to be missing, so its framing is repaired first. */
async function brokenChainProposals(one: RemedyContext, rebuilds: readonly Proposal[]): Promise<readonly Proposal[]> {
  const lossless = [...(await framingRepairs(one, damagedLogs(one.start))), ...(await gapRepairs(one))]
  return [...lossless, ...resyncProposals(one), ...rebuilds, ...truncateProposals(one)]
}

/** Returns the remedies for a log that makes the start fail. */
async function badLogProposals(one: RemedyContext, file: string): Promise<readonly Proposal[]> {
  const patch = await gapRepairs(one)
  if (!isCovered(file, one.start)) return [...patch, ...resyncProposals(one), ...truncateProposals(one)]
  const why = 'quarantines the log: the loaded snapshot contains all of its transactions'
  return [...patch, ...quarantine(one, 'log.covered', [file], why)]
}

/** Proposes filling missing records from a peer, or skipping them if the snapshot covers them. */
async function gapRepairs(one: RemedyContext): Promise<readonly Proposal[]> {
  return [...(await patchProposals(one)), ...(await trimProposals(one))]
}

async function patchProposals(one: RemedyContext): Promise<readonly Proposal[]> {
  const { start, serverPaths, given } = one
  const from = start.picked?.snapshot?.nameZxid ?? 0n
  const logs = logsFrom(start.logs, from + 1n).map(({ file }) => file)
  const output = join(serverPaths.dataDir, UNDO_DIRECTORY, '.work')
  const request = { ...readOptions(one.options), logPaths: logs, output }
  for (const peer of logs.length === 0 ? [] : given.peers) {
    const { refused, plan, findings } = await planPatch({ ...request, peers: [peer] })
    // The peer must have every record that is missing between the existing ones.
    if (refused !== null || plan.steps.length === 0 || findings.some(({ code }) => code === 'log.lost')) continue
    const why = 'copies the missing records from a peer with the same history and verifies each one'
    return [repairProposal(one, 'log.patch', { kind: 'patch', logs, peers: [peer] }, NOTHING, why)]
  }
  return []
}

/** For required logs that the server skips because a tool such as logrotate has compressed them. */
function decompressProposals({ losses, start, serverPaths, options }: RemedyContext): readonly Proposal[] {
  const files = losses.flatMap(({ file }) => {
    const plain = /^((?:.*\/)?log\.[0-9a-f]+)\.(?:gz|snappy)$/.exec(file)?.[1]
    return plain === undefined || existsSync(plain) || start.logs.some((log) => log.file === file) ? [] : [file]
  })
  if (files.length === 0) return []
  if (files.every((file) => file.endsWith('.gz'))) {
    const why = 'servers cannot read compressed logs; afterwards, run zkops data doctor again'
    return [commandProposal('shell', ['gunzip', ...files.map(quoted)].join(' '), NOTHING, why)]
  }
  const why = 'servers cannot read compressed logs: builds a directory with all of the data, to replace this one'
  return [
    commandProposal('change', buildCommand(serverPaths, `--zookeeper ${options.settings.release.line}`), NOTHING, why),
  ]
}
