/*
 * Selects the remedies for a server that refuses to start, by the code of the refusal. Each list is ordered from no
 * loss to the greatest loss. To quarantine a file is to move it out of the directories that the server reads.
 */

import { existsSync } from 'node:fs'
import { DEFAULT_RELEASE_LINE, isSince } from '../../../../config/release.ts'
import { myidFile } from '../../../../datadir/resolve/volume-links.ts'
import { heapFlag, treeSizeOf } from '../../../../datadir/startup/heap.ts'
import { isDirectorySync } from '../../../../datadir/startup/listing.ts'
import { DAMAGED_LOGS, type Refusal, SHORT_LOGS } from '../../../../datadir/startup/log-refusals.ts'
import { quoted } from '../../../../support/shell-words.ts'
import { epochProposals } from '../checks/epochs.ts'
import { damagedLogs, hasGaps, trailingShortLogs } from '../checks/log-chain.ts'
import { myidProposals } from '../checks/own-id.ts'
import { directorySwapProposals } from './directory-settings.ts'
import { badLogProposals, brokenChainProposals, byteRepairs, framingRepairs, logsWithoutMagic } from './log-remedies.ts'
import { renameProposals } from './misnamed.ts'
import { misplacedFilesProposal } from './mixed.ts'
import {
  commandProposal,
  createDirectoryProposal,
  jvmFlagProposal,
  oversizedRecordProposals,
  quarantineDirectories,
  quarantineShortLogs,
  quarantineSnapshots,
  type RemedyContext,
  rebuildProposals,
  resyncProposals,
  truncateProposals,
} from './proposals.ts'
import { doctorCommand, NOTHING, type Proposal } from './remedy.ts'
import { withoutSnapshot } from './without-snapshot.ts'

export async function forRefusal(refusal: Refusal, context: RemedyContext): Promise<readonly Proposal[]> {
  const { start } = context
  const { code, file } = refusal
  if (code.startsWith('data.epoch-')) return forEpochRefusal(context)
  if (SHORT_LOGS.has(code)) return forShortLog(refusal, context)
  if (DAMAGED_LOGS.has(code)) return forDamagedLog(refusal, context)

  switch (code) {
    case 'data.heap':
      return [jvmFlagProposal(context, heapFlag(treeSizeOf(start.tree)), 'or more')]
    case 'log.gap':
      return brokenChainProposals(context, rebuildProposals(context))
    case 'log.unknown-type':
      return forUnknownType(refusal, context)
    case 'data.root-quota':
      // The other members have the same transaction, so a resync does not help.
      return truncateProposals(context)
    case 'data.snapshot-blocked':
      return quarantineDirectories(context, 'snapshot.directory', [file!])
    case 'data.snapshot-refused':
      return [...quarantineSnapshots(context, code, [file!]), ...resyncProposals(context)]
    case 'data.acl-missing': {
      const loadedSnapshots = start.picked?.snapshot ? [start.picked.snapshot.file] : []
      return [...quarantineSnapshots(context, code, loadedSnapshots), ...resyncProposals(context)]
    }
    case 'data.no-snapshot':
    case 'data.no-valid-snapshot':
      return withoutSnapshot(context)
    default:
      return forSetupRefusal(refusal, context)
  }
}

/** The epoch files are repaired only when the chain of logs is intact. */
async function forEpochRefusal(context: RemedyContext): Promise<readonly Proposal[]> {
  const { start } = context
  if (damagedLogs(start).length > 0 || hasGaps(start)) return brokenChainProposals(context, [])
  const skippedSnapshots = (start.picked?.unloaded ?? []).map(({ file }) => file)
  const quarantines = quarantineSnapshots(context, 'data.snapshot-failed', skippedSnapshots)
  return [
    ...quarantines,
    ...(await renameProposals(context)),
    ...(await epochProposals(context, resyncProposals(context))),
  ]
}

async function forShortLog({ code, file }: Refusal, context: RemedyContext): Promise<readonly Proposal[]> {
  const shortLogs = trailingShortLogs(context.start.logs)
  const isTrailing = (path: string): boolean => shortLogs.some((log) => log.file === path)
  if (!isTrailing(file!)) return badLogProposals(context, file!)
  // Repair the damaged logs first, because a start would silently drop their recoverable records.
  const damagedFiles = damagedLogs(context.start).filter((path) => !isTrailing(path))
  return [...(await framingRepairs(context, damagedFiles)), quarantineShortLogs(context, code, shortLogs)]
}

async function forDamagedLog({ code, file }: Refusal, context: RemedyContext): Promise<readonly Proposal[]> {
  const limitProposals = oversizedRecordProposals(context, file)
  // An undecodable record has a valid checksum, so there is no framing to repair.
  const framing =
    code === 'log.undecodable' ? [] : await framingRepairs(context, [file!], await logsWithoutMagic(context))
  return [...limitProposals, ...framing, ...(await byteRepairs(context)), ...(await badLogProposals(context, file!))]
}

async function forUnknownType({ file }: Refusal, context: RemedyContext): Promise<readonly Proposal[]> {
  const { given, options } = context
  if (isSince(options.settings.release, '3.5.3')) {
    // This release supports every transaction type, so the record is corrupt despite its valid checksum.
    return badLogProposals(context, file!)
  }
  const command = doctorCommand({ ...given, server: DEFAULT_RELEASE_LINE })
  const why = 'a newer release wrote the record: start the server with that release'
  return [commandProposal('doctor', command, NOTHING, why), ...resyncProposals(context)]
}

/** Returns the remedies for faults of the directories, the permissions and the configuration. */
async function forSetupRefusal(refusal: Refusal, context: RemedyContext): Promise<readonly Proposal[]> {
  const { code, file } = refusal
  const { start } = context
  // A directory with the name of a log is also reported as unreadable.
  if (file !== undefined && start.logs.some((log) => log.file === file) && isDirectorySync(file)) {
    return quarantineDirectories(context, 'log.directory', [file])
  }
  if (code === 'data.mixed' || code === 'data.config') {
    const swapProposals = directorySwapProposals(context)
    if (swapProposals.length > 0) return swapProposals
  }

  switch (code) {
    case 'data.mixed':
      return [await misplacedFilesProposal(context, code, file!)]
    case 'data.missing':
      return [createDirectoryProposal(context, file!, 'creates the directory')]
    case 'data.unreadable':
      // A listed file that does not exist is a dangling symbolic link.
      return existsSync(file!) ? [] : badLogProposals(context, file!)
    case 'data.not-writable':
      // Permissions are fixed by the prerequisites (prerequisites.ts).
      return []
    case 'data.config':
      return forConfigRefusal(refusal, context)
    default:
      return resyncProposals(context)
  }
}

function forConfigRefusal({ file, lacksMyid }: Refusal, context: RemedyContext): readonly Proposal[] {
  const { start, serverPaths } = context
  if (file === myidFile(serverPaths.dataDir)) return myidProposals(context)
  // Without its data too, the member needs a resync, and an id alone would let it start empty.
  const lacksOnlyId = lacksMyid && start.logs.length > 0
  const idProposals = lacksOnlyId ? myidProposals(context) : []
  if (idProposals.length > 0) return idProposals
  const command = `zkops config lint ${quoted(serverPaths.config?.member.file ?? serverPaths.dir)} --check-files`
  return [commandProposal('inspection', command, NOTHING, 'lint explains the fault in the configuration')]
}
