/* Remedies for transaction logs that are damaged, compressed or incomplete. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { UNDO_DIRECTORY } from '../../../../change/files/undo-bundle.ts'
import { logsFrom } from '../../../../datadir/data-files.ts'
import { statOf } from '../../../../datadir/resolve/stores.ts'
import { readOptionsOf } from '../../../../datadir/startup/judge-snapshot.ts'
import { isLog } from '../../../../datadir/startup/unread-logs.ts'
import { quoted } from '../../../../support/shell-words.ts'
import { planPatch } from '../../../log/repair/patch.ts'
import { damagedLogs, isCovered, isShort } from '../checks/log-chain.ts'
import { verifiedFixes } from './byte-fixes.ts'
import {
  commandProposal,
  quarantine,
  type RemedyContext,
  repairProposal,
  resyncProposals,
  truncateProposals,
} from './proposals.ts'
import { NOTHING, type Proposal } from './remedy.ts'
import { isRepairable, trimProposals } from './repairable.ts'
import { buildCommand } from './without-snapshot.ts'

/**
 * Proposes a repair of the bytes around the records, if that is enough for `files`. `others` are logs that are already
 * known to be repairable, and are added to the same plan.
 */
export async function framingRepairs(
  context: RemedyContext,
  files: readonly string[],
  others: readonly string[] = [],
): Promise<readonly Proposal[]> {
  if (files.length === 0 || !(await isRepairable(files, readOptionsOf(context.options)))) return []
  const logs = [...new Set([...others, ...files])]
  const why = 'checksums verify every record: only the framing around the records is repaired'
  return [repairProposal(context, 'log.mend', { kind: 'fix-framing', logs }, NOTHING, why)]
}

/** Lists the repairable logs that are compressed or have a damaged header. A start fails at the first that it opens. */
export async function logsWithoutMagic(context: RemedyContext): Promise<readonly string[]> {
  const { logs } = context.start
  const files: string[] = []
  for (const log of logs) {
    const sharesNameZxid = logs.some((other) => other !== log && other.nameZxid === log.nameZxid)
    // A log with a valid header needs no repair. Copies and logs that are too short for a header have other remedies.
    if (sharesNameZxid || isLog(log) || isShort(log)) continue
    if (!statOf(log.file)?.isFile()) continue
    if (await isRepairable([log.file], readOptionsOf(context.options)).catch(() => false)) files.push(log.file)
  }
  return files
}

export async function byteRepairs(context: RemedyContext): Promise<readonly Proposal[]> {
  const fixes = await verifiedFixes(context.start, context.serverPaths, context.options)
  if (fixes === null) return []
  const count = [...fixes.values()].flat().length
  const what = count === 1 ? 'one byte is wrong' : `${count} bytes are wrong`
  const why = `${what}: after the correction, the checksum and the digests of all transactions from there on match`
  return [repairProposal(context, 'log.heal', { kind: 'fix-bytes', fixes }, NOTHING, why)]
}

/** A log that ends early may contain the records that seem to be missing, so its framing is repaired first. */
export async function brokenChainProposals(
  context: RemedyContext,
  rebuilds: readonly Proposal[],
): Promise<readonly Proposal[]> {
  const losslessRepairs = [
    ...(await framingRepairs(context, damagedLogs(context.start))),
    ...(await gapRepairs(context)),
  ]
  return [...losslessRepairs, ...resyncProposals(context), ...rebuilds, ...truncateProposals(context)]
}

/** Returns the remedies for a log that makes the start fail. */
export async function badLogProposals(context: RemedyContext, file: string): Promise<readonly Proposal[]> {
  const patch = await gapRepairs(context)
  if (!isCovered(file, context.start)) return [...patch, ...resyncProposals(context), ...truncateProposals(context)]
  const why = 'quarantines the log: the loaded snapshot contains all of its transactions'
  return [...patch, ...quarantine(context, 'log.covered', [file], why)]
}

/** Proposes filling missing records from a peer, or skipping them if the snapshot covers them. */
export async function gapRepairs(context: RemedyContext): Promise<readonly Proposal[]> {
  return [...(await patchProposals(context)), ...(await trimProposals(context))]
}

/** Proposes a patch from the first peer that can fill every gap in the logs after the loaded snapshot. */
async function patchProposals(context: RemedyContext): Promise<readonly Proposal[]> {
  const { start, serverPaths, given } = context
  const snapshotZxid = start.picked?.snapshot?.nameZxid ?? 0n
  const logs = logsFrom(start.logs, snapshotZxid + 1n).map(({ file }) => file)
  // The planner requires an output path, but this plan is never applied.
  const output = join(serverPaths.dataDir, UNDO_DIRECTORY, '.work')
  const request = { ...readOptionsOf(context.options), logPaths: logs, output }
  if (logs.length === 0) return []
  for (const peer of given.peers) {
    const { refused, plan, findings } = await planPatch({ ...request, peers: [peer] })
    const fillsEveryGap = refused === null && plan.steps.length > 0 && !findings.some(({ code }) => code === 'log.lost')
    if (!fillsEveryGap) continue
    const why = 'copies the missing records from a peer with the same history and verifies each one'
    return [repairProposal(context, 'log.patch', { kind: 'patch', logs, peers: [peer] }, NOTHING, why)]
  }
  return []
}

/** Captures the path without the suffix of the compression. */
const COMPRESSED_LOG = /^((?:.*\/)?log\.[0-9a-f]+)\.(?:gz|snappy)$/

/** For required logs that the server skips because a tool such as logrotate has compressed them. */
export function decompressProposals({ losses, start, serverPaths, options }: RemedyContext): readonly Proposal[] {
  const isSkippedArchive = (file: string): boolean => {
    const uncompressedFile = COMPRESSED_LOG.exec(file)?.[1]
    if (uncompressedFile === undefined || existsSync(uncompressedFile)) return false
    return !start.logs.some((log) => log.file === file)
  }
  const files = losses.map(({ file }) => file).filter(isSkippedArchive)
  if (files.length === 0) return []
  if (files.every((file) => file.endsWith('.gz'))) {
    const why = 'servers cannot read compressed logs; afterwards, run "zkops data doctor" again'
    return [commandProposal('shell', ['gunzip', ...files.map(quoted)].join(' '), NOTHING, why)]
  }
  const why = 'servers cannot read compressed logs: builds a directory with all of the data, to replace this one'
  return [
    commandProposal('change', buildCommand(serverPaths, `--zookeeper ${options.settings.release.line}`), NOTHING, why),
  ]
}
