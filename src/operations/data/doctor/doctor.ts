/*
 * data doctor: predicts from the files alone what a given release does with a data directory at its next start. It
 * reports what the start silently drops, the faults and their remedies, and changes nothing.
 *
 * 1. The configuration is parsed as the server parses it.
 * 2. The start is simulated (predict.ts): directories, snapshot, replay, epoch files, dead sessions.
 * 3. The losses, the peers that have the lost transactions, the findings and the remedies are derived.
 */

import { basename } from 'node:path'
import { assumeRelease } from '../../../config/newer-release.ts'
import { isSince } from '../../../config/release.ts'
import type { Unknown } from '../../../datadir/resolve/fact.ts'
import type { Layout } from '../../../datadir/resolve/layout.ts'
import { resolveServer, type ServerFacts } from '../../../datadir/resolve/server.ts'
import { heapFindings, heapRefusal, treeSizeOf } from '../../../datadir/startup/heap.ts'
import type { Loss } from '../../../datadir/startup/loss.ts'
import { missingLogs } from '../../../datadir/startup/no-logs.ts'
import type { Start } from '../../../datadir/startup/predict.ts'
import type { ServerPathOptions, ServerPaths } from '../../../datadir/startup/server-paths.ts'
import type { LoaderSettings, Role } from '../../../datadir/startup/settings.ts'
import { serverLayout } from '../../../input/directories.ts'
import type { Finding } from '../../../support/finding.ts'
import { hex64 } from '../../../support/hex.ts'
import type { Count } from '../../../support/json-types.ts'
import type { Progress } from '../../../support/progress.ts'
import { treeHeapBytes } from '../../../tree/needs.ts'
import { mountFindings, ownerFindings } from './access.ts'
import { type Alternative, tryStarts } from './alternatives.ts'
import { configRefusal, mountRefusal } from './config-refusal.ts'
import { isHarmless } from './harmless.ts'
import { historyFindings } from './history.ts'
import { findingsOf } from './judge-findings.ts'
import { myidFindings } from './own-id.ts'
import { peerLogDirectories } from './peer-log-directories.ts'
import { withPeers } from './peers.ts'
import { proposalsFor } from './remedies.ts'
import type { Proposal, Remedy } from './remedy.ts'
import { suspiciousEpochFindings } from './suspicious-epochs.ts'
import { qualify } from './uncertainty.ts'
import { hasQuarantinedLogs, unfinishedRepairs } from './unfinished.ts'

export interface DoctorOptions extends ServerPathOptions {
  /** A release or release line. If undefined, every release that could have written the files is considered. */
  readonly server: string | undefined
  /** The server has write access even if this mount is read-only. */
  readonly assumeWritable?: boolean | undefined
  /** Also compare the tree with the older snapshots and logs. */
  readonly checkHistory?: boolean | undefined
  readonly peers: readonly string[]
  readonly signal: AbortSignal
  readonly progress: Progress
}

export interface Prediction {
  /** @description The release or release line for which startup is predicted. */
  readonly server: string
  readonly role: Role
  readonly outcome: 'serves' | 'refuses'
  /** @description Code of the finding that prevents startup. */
  readonly reason: string | null
  /** @description The message that the server will log. */
  readonly message: string
  /** @description Name of the snapshot that is loaded. */
  readonly snapshot: string | null
  /** @description Names of the logs that are opened. */
  readonly logs: readonly string[]
  readonly lastZxid: bigint | null
  /** @description Znode count as srvr reports it; null for an ensemble member. */
  readonly nodes: Count | null
  readonly digest: bigint | null
  /** @description Null if no digest was compared. */
  readonly digestMatches: boolean | null
  /**
   * @description Estimated heap usage of the tree; null if the server refuses to start.
   * @optional
   */
  readonly treeHeapBytes: Count | null
}

export interface ChainLink {
  readonly file: string
  readonly kind: 'snapshot' | 'log'
  readonly firstZxid: bigint | null
  readonly lastZxid: bigint | null
  readonly records: Count
  readonly state: 'used' | 'passed' | 'ends-early'
}

export interface DoctorResult {
  readonly prediction: Prediction
  /** @description What the first start discards; empty if nothing is lost or the server refuses to start. */
  readonly loss: readonly Loss[]
  readonly findings: readonly Finding[]
  readonly remedies: readonly Remedy[]
  /** @description The files that the server inspects, in startup order. */
  readonly chain: readonly ChainLink[]
  /**
   * @description What is known about the server. The value of an unknown fact is an assumption.
   * @optional
   */
  readonly evidence: ServerFacts
  /**
   * @description Facts that affect the result but could not be determined. If there are any, the result is based on an
   * assumption.
   * @optional
   */
  readonly unknowns: readonly Unknown[]
  /**
   * @description The prediction for each group of possible releases or roles; empty if they all agree.
   * @optional
   */
  readonly alternatives: readonly Alternative[]
}

/** The diagnosis and its supporting evidence. */
export interface Examination {
  readonly result: DoctorResult
  readonly start: Start
  readonly serverPaths: ServerPaths
  readonly settings: LoaderSettings
  readonly proposals: readonly Proposal[]
  /** The unknown facts on which a repair depends. */
  readonly unknowns: readonly Unknown[]
}

/** The server starts, loses nothing, and has only harmless findings. */
export function isHealthyResult({ prediction, loss, findings, unknowns }: DoctorResult): boolean {
  return prediction.outcome === 'serves' && loss.length === 0 && unknowns.length === 0 && findings.every(isHarmless)
}

/** Throws `usage` for an unknown release, `input.missing` for a missing directory or configuration. */
export async function diagnose(options: DoctorOptions): Promise<DoctorResult> {
  const assumed = assumeRelease(options.server)
  const { result } = await examine({ ...options, server: assumed.zookeeper })
  return { ...result, findings: [...assumed.findings, ...result.findings] }
}

/**
 * Resolves the layout once and makes inferred directories explicit. Printed commands and the check after a repair then
 * refer to the same directories, even if the repair changes the files from which they were inferred.
 */
export function withLogDir<T extends ServerPathOptions>(options: T): T & { readonly layout: Layout } {
  const layout = options.layout ?? serverLayout({ ...options, directory: options.dir })
  const { dataDir, dataLogDir, config } = layout
  const isInferred = layout.logs !== layout.snapshots && dataLogDir.status === 'inferred'
  const dir = dataDir.status === 'inferred' && options.dir !== config.value ? dataDir.value : options.dir
  return { ...options, layout, dir, logDir: isInferred ? dataLogDir.value : options.logDir }
}

/** Like `diagnose`, but also returns the evidence. */
export async function examine(given: DoctorOptions): Promise<Examination> {
  const { peers, findings: peerFindings } = await peerLogDirectories(given.peers)
  const options = { ...withLogDir(given), peers }
  const { signal, progress, assumeWritable = false } = options
  const evidence = await resolveServer(options.layout, options)
  const trials = await tryStarts(options, evidence)
  const { serverPaths, settings, start: started, losses } = trials.chosen
  const judgeOptions = { settings, signal, progress }
  const size = treeSizeOf(started.tree)
  const refusal =
    (await configRefusal(serverPaths, settings.release, signal)) ??
    started.refusal ??
    heapRefusal(size, serverPaths.heapBytes) ??
    (assumeWritable ? null : mountRefusal(serverPaths, settings.release))
  const start: Start = refusal === null ? started : { ...started, refusal, lastZxid: null }
  const { loss, findings } = await withPeers(refusal === null ? losses : [], options.peers, judgeOptions)
  const unfinished = await unfinishedRepairs(serverPaths, options)
  const epochAndIdFindings = [
    ...(await suspiciousEpochFindings(start, serverPaths, given.peers, judgeOptions)),
    ...(await myidFindings(serverPaths, given.peers)),
  ]
  const noLogs = await missingLogs(start, serverPaths, () => hasQuarantinedLogs(serverPaths.dataDir))
  const harmful = [...epochAndIdFindings, ...(noLogs.losses.length > 0 ? noLogs.findings : [])].filter(
    (one) => !isHarmless(one),
  )
  const found = { start, losses: loss, harmfulCodes: new Set(harmful.map(({ code }) => code)) }
  const possible = [
    ...unfinished.proposals,
    ...(await proposalsFor({ ...found, serverPaths, given: options, members: given.peers, options: judgeOptions })),
  ]
  const qualified = qualify(trials, possible, options)
  const { proposals } = qualified
  const result = {
    prediction: predictionOf(start, settings),
    loss: [...loss, ...noLogs.losses],
    findings: [
      ...unfinished.findings,
      ...qualified.findings,
      ...findingsOf(start, loss, serverPaths, settings),
      ...noLogs.findings,
      ...heapFindings(size, serverPaths.heapBytes),
      ...(await historyFindings(started, judgeOptions, options.checkHistory)),
      ...mountFindings(serverPaths, assumeWritable),
      ...ownerFindings(serverPaths),
      ...epochAndIdFindings,
      ...findings,
      ...peerFindings,
    ],
    remedies: proposals.map(({ operation: _, ...remedy }, i) => ({ rank: i + 1, ...remedy })),
    chain: chainOf(start),
    evidence,
    unknowns: qualified.unknowns,
    alternatives: trials.alternatives,
  }
  return { result, start, serverPaths, settings, proposals, unknowns: qualified.blocking }
}

function predictionOf(start: Start, settings: LoaderSettings): Prediction {
  const { release, role } = settings
  const { refusal, picked, replayed, lastZxid, tree } = start
  const serves = refusal === null
  const compared = replayed?.digests.compared ?? 0
  const wrong = (replayed?.digests.mismatches ?? 0) > 0 || replayed?.snapshotDigest === 'wrong'
  const known = compared > 0 || replayed?.snapshotDigest != null
  return {
    server: release.name,
    role,
    outcome: serves ? 'serves' : 'refuses',
    reason: refusal?.code ?? null,
    message: messageOf(start, settings),
    snapshot: picked?.snapshot ? basename(picked.snapshot.file) : null,
    logs: (replayed?.logs ?? []).map(({ log }) => basename(log.file)),
    lastZxid,
    nodes: serves && role === 'standalone' ? tree.counts().nodes + 1 : null,
    digest: serves ? start.digest : null,
    digestMatches: serves && known ? !wrong : null,
    treeHeapBytes: serves ? treeHeapBytes(treeSizeOf(tree)) : null,
  }
}

/** Returns the most informative line that the server would log. */
export function messageOf(
  { refusal, picked, replayed, epochs, lastZxid }: Start,
  { release, role }: LoaderSettings,
): string {
  if (refusal !== null) return refusal.message
  const mismatch = replayed?.digests.firstMismatch ?? null
  if (mismatch !== null) return `First digest mismatch on txn: ${mismatch.header}`
  const mismatchedSnapshotDigest = replayed?.snapshotDigest === 'wrong' ? picked?.snapshot?.digest : undefined
  if (mismatchedSnapshotDigest) return `Digests are not matching. Value is Zxid. Value:${mismatchedSnapshotDigest.zxid}`
  const skippedSnapshots = picked?.unloaded ?? []
  const reported =
    skippedSnapshots.find(({ how }) => how === 'fails') ?? skippedSnapshots.find(({ message }) => message !== null)
  if (reported?.message) return reported.message
  const note = epochs?.outcome === 'serves' ? epochs.notes[0] : undefined
  if (note !== undefined) return note
  if (isSince(release, '3.6.0')) return `highest zxid is ${hex64(lastZxid!)}`
  if (isSince(release, '3.5.0') && role === 'standalone') return `Snapshotting: ${hex64(lastZxid!)}`
  // Without a snapshot, the server logs nothing.
  return picked?.snapshot ? `Reading snapshot ${picked.snapshot.file}` : ''
}

function chainOf({ picked, replayed }: Start): readonly ChainLink[] {
  const snapshot = picked?.snapshot
  const link = (file: string, zxid: bigint, state: ChainLink['state']): ChainLink => {
    return { file, kind: 'snapshot', firstZxid: zxid, lastZxid: zxid, records: 0, state }
  }
  return [
    ...(picked?.unloaded ?? []).map(({ file, nameZxid }) => link(file, nameZxid, 'passed')),
    ...(snapshot ? [link(snapshot.file, snapshot.nameZxid, 'used')] : []),
    ...(replayed?.logs ?? []).map(({ log, tail, records, firstZxid, lastZxid }): ChainLink => {
      const state = tail === 'damaged' ? 'ends-early' : 'used'
      return { file: log.file, kind: 'log', firstZxid, lastZxid, records, state }
    }),
  ]
}
