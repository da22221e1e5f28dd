/* Builds the individual remedies, each with its command, its loss and its reason. */

import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import type { JudgeOptions } from '../../../../datadir/startup/judge-snapshot.ts'
import type { NamedLog } from '../../../../datadir/startup/listing.ts'
import type { Loss } from '../../../../datadir/startup/loss.ts'
import type { Start } from '../../../../datadir/startup/predict.ts'
import type { ServerPaths } from '../../../../datadir/startup/server-paths.ts'
import { hex64 } from '../../../../support/bigint.ts'
import { quoted } from '../../../../support/shell-words.ts'
import { damagedLogs, lastVerifiedZxid } from '../checks/log-chain.ts'
import {
  type CommandKind,
  type DoctorArguments,
  doctorCommand,
  NOTHING,
  type Proposal,
  type RepairOperation,
  repairCommand,
} from './remedy.ts'

/** A predicted start, with the arguments that identified the directory. */
export interface RemedyContext {
  readonly start: Start
  readonly losses: readonly Loss[]
  /** Codes of harmful findings that do not prevent the start, such as suspicious epoch files. */
  readonly harmfulCodes: ReadonlySet<string>
  /** The server must have had logs, and none is left. */
  readonly hasLostLogs: boolean
  readonly serverPaths: ServerPaths
  readonly given: DoctorArguments & { readonly peers: readonly string[]; readonly memberId?: number | undefined }
  /** The peers as the user passed them. `given.peers` holds their log directories. */
  readonly members: readonly string[]
  readonly options: JudgeOptions
  /** The uid of the server's user, if it is known. */
  readonly uid: number | null
}

/** Builds a remedy that data repair applies. */
export function repairProposal(
  { given }: Pick<RemedyContext, 'given'>,
  code: string,
  operation: RepairOperation,
  loses: string,
  why: string,
): Proposal {
  const command = repairCommand(given, code, operation.kind === 'patch' ? operation.peers : [])
  return { code, command, loses, why, kind: 'change', operation }
}

/** Builds a remedy that data repair cannot apply. */
export function commandProposal(kind: CommandKind, command: string, loses: string, why: string): Proposal {
  return { code: null, command, loses, why, kind, operation: null }
}

/** A directory that root creates needs the server's user as its owner. */
export function createDirectoryProposal({ uid }: RemedyContext, path: string, why: string): Proposal {
  if (uid === null || uid === process.geteuid?.()) {
    return commandProposal('shell', `mkdir -p ${quoted(path)}`, NOTHING, why)
  }
  return commandProposal('root', `install -d -o ${uid} ${quoted(path)}`, NOTHING, why)
}

/** Proposes nothing if there are no files. */
export function quarantine(
  context: RemedyContext,
  code: string,
  files: readonly string[],
  why: string,
  loses = NOTHING,
) {
  return files.length === 0 ? [] : [repairProposal(context, code, { kind: 'quarantine', files }, loses, why)]
}

export function quarantineShortLogs(context: RemedyContext, code: string, shortLogs: readonly NamedLog[]): Proposal {
  const why = 'quarantines the log: a newest log without a header holds no transaction'
  return repairProposal(context, code, { kind: 'quarantine', files: shortLogs.map(({ file }) => file) }, NOTHING, why)
}

export function quarantineSnapshots(
  context: RemedyContext,
  code: string,
  files: readonly string[],
): readonly Proposal[] {
  const why = 'quarantines the snapshot, so that the server uses an older one and the logs'
  return quarantine(context, code, files, why, 'nothing, if the logs since the older one have no gap')
}

export function quarantineDirectories(
  context: RemedyContext,
  code: string,
  files: readonly string[],
): readonly Proposal[] {
  return quarantine(context, code, files, 'quarantines the directory, which is not a ZooKeeper data file')
}

/** Proposes a higher jute.maxbuffer for an intact record that is too long for this server. */
export function oversizedRecordProposals(context: RemedyContext, file: string | undefined): readonly Proposal[] {
  const { start } = context
  const end = start.replayed?.logs.find(({ log }) => log.file === file)?.end
  if (end?.kind !== 'records' || !end.rest.oversized) return []
  return [raiseLimitProposal(context, start.oversized!.longest, 'record')]
}

export function raiseLimitProposal(
  { given }: RemedyContext,
  length: number,
  what: 'record' | 'closeSession record' | 'snapshot',
): Proposal {
  const flag = `-Djute.maxbuffer=${length}`
  const why = `no file is changed: start all members with ${flag} so that they can read the ${what}`
  return commandProposal('doctor', doctorCommand(given, flag), NOTHING, why)
}

export function jvmFlagProposal({ given }: RemedyContext, flag: string, bound: 'or less' | 'or more'): Proposal {
  const why = `no file is changed: start the server with ${flag} ${bound}`
  return commandProposal('doctor', doctorCommand(given, flag), NOTHING, why)
}

/** Proposes nothing for a server that has no other member to copy from. */
export function resyncProposals(context: Pick<RemedyContext, 'serverPaths' | 'given'>): readonly Proposal[] {
  const isOnlyMember = context.serverPaths.config?.member.ensemble.servers.size === 1
  if (context.serverPaths.role !== 'quorum' || isOnlyMember) return []
  const loses =
    'nothing, if a quorum without this member has its writes; otherwise, transactions that only this member has'
  const proof = context.given.isHostServer
    ? 'the repair first verifies that nothing is lost'
    : 'add --connect HOST:PORT of another member to verify that nothing is lost'
  const why = `the member starts without data and receives a full copy from the leader; ${proof}`
  return [repairProposal(context, 'data.resync', { kind: 'resync' }, loses, why)]
}

/** A server without peers can only go on from its snapshot. A missing dataLogDir is more likely a wrong path. */
export function missingLogsProposals(context: RemedyContext): readonly Proposal[] {
  const { start, serverPaths, hasLostLogs } = context
  const resyncs = resyncProposals(context)
  if (resyncs.length > 0 || !hasLostLogs || !existsSync(dirname(serverPaths.logs))) return resyncs
  const loses = `any transaction after ${hex64(lastVerifiedZxid(start))}`
  const why = 'starts from the snapshot alone: use it only if the logs are lost for good, and no backup is newer'
  return [repairProposal(context, 'data.no-logs', { kind: 'snapshot-only' }, loses, why)]
}

export function truncateProposals(context: RemedyContext): readonly Proposal[] {
  const { picked } = context.start
  // Without a snapshot or a verified record, nothing would remain.
  if (picked?.snapshot == null && lastVerifiedZxid(context.start) === 0n) return []
  const why =
    'truncates the logs before the damage and quarantines newer snapshots: the result is an earlier state without gaps'
  const loses = `every transaction after ${hex64(lastVerifiedZxid(context.start))}`
  return [repairProposal(context, 'log.truncate', { kind: 'truncate' }, loses, why)]
}

export function rebuildProposals(context: RemedyContext): readonly Proposal[] {
  // A replay does not reach the records after damage in a log, so an earlier state without gaps is better.
  if (context.start.picked?.snapshot == null || damagedLogs(context.start).length > 0) return []
  const loses = context.losses.length === 0 ? 'the missing transactions' : lossRanges(context.losses)
  const why = 'replaces the broken chain with one snapshot of the remaining data, and reports the loss'
  return [repairProposal(context, 'snapshot.rebuild', { kind: 'rebuild' }, loses, why)]
}

const MAX_LISTED_RANGES = 3

export function lossRanges(losses: readonly Loss[]): string {
  const spans = losses.map(({ firstZxid, lastZxid }) =>
    firstZxid === null ? 'unknown' : `${hex64(firstZxid)}..${hex64(lastZxid!)}`,
  )
  const rangeList = spans.slice(0, MAX_LISTED_RANGES).join(', ')
  return spans.length > MAX_LISTED_RANGES ? `${rangeList}, …` : rangeList
}

export function backupProposal({ dataDir, snapshots, logs }: ServerPaths): Proposal {
  const sources = [...new Set([snapshots, logs])].filter(existsSync)
  let file = `${resolve(dataDir)}-before-start.tar`
  // Never overwrite an earlier backup.
  while (existsSync(file)) file += '.1'
  const command = `tar -cf ${quoted(file)} ${sources.map(quoted).join(' ')}`
  return commandProposal('copy', command, NOTHING, 'a backup, not a repair: the next start overwrites the evidence')
}
