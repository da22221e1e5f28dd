/*
 * Predicts how a server with given settings handles a snapshot that is not intact, and what stays in its memory when it
 * falls back to an older one. DataTree.deserialize clears only nodes and ACLs, so sessions and the paths of ephemerals
 * leak into the next attempt.
 */

import { NodeChecks } from '../../formats/snapshot/node-checks.ts'
import type { SnapshotEnd } from '../../formats/snapshot/scan.ts'
import { READ_AS_PLAIN, type ServerVerdict, serverVerdict } from '../../formats/snapshot/server.ts'
import type { SessionTable } from '../../formats/snapshot/sessions.ts'
import type { ByteFix } from '../../formats/txnlog/wrong-byte.ts'
import type { TaskContext } from '../../support/progress.ts'
import type { SnapshotFile } from '../data-files.ts'
import { trueOrphans } from '../read/examine-snapshot.ts'
import { type ReadSnapshotOptions, readSnapshot, type SnapshotDone } from '../read/read-snapshot.ts'
import { type NodeScan, type OwnedZnode, scanNodes } from './node-scan.ts'
import type { LoaderSettings } from './settings.ts'

/** The state that earlier failed snapshot loads left in memory. */
export interface Leak {
  /** Timeouts in ms by session. */
  readonly sessions: Map<bigint, number>
  /** Paths of ephemerals by session. */
  readonly paths: Map<bigint, Set<string>>
  /** A missing path was deleted, which raises its parent's pzxid, so the digest is no longer known. */
  touched: boolean
}

export function emptyLeak(): Leak {
  return { sessions: new Map(), paths: new Map(), touched: false }
}

export interface JudgedSnapshot extends ServerVerdict {
  /** The state that this snapshot leaks if it fails to load. */
  readonly leak: Leak
  /** The number of nodes read before loading failed. */
  readonly nodes: number
  /** The length of the longest string or buffer, if only that length prevents loading. */
  readonly requiredLength?: number | undefined
}

export interface JudgeOptions extends TaskContext {
  readonly settings: LoaderSettings
  /** Byte corrections to apply while reading, by log file. */
  readonly fixes?: ReadonlyMap<string, readonly ByteFix[]>
  /** Files to treat as absent, as after a repair that quarantines them. */
  readonly absent?: ReadonlySet<string>
  /** Files and directories that the server may not read, even if the user of zkops may. */
  readonly denied?: ReadonlySet<string>
}

/**
 * Reads the whole snapshot, derives the server's verdict, and collects the state that the server loads before it fails.
 * Throws `input.*` if the snapshot cannot be opened or read.
 */
export async function judgeSnapshot(snapshot: SnapshotFile, options: JudgeOptions): Promise<JudgedSnapshot> {
  const { settings } = options
  const { checks, leak, scan, endPart } = await readContents(snapshot, options)
  const { invalidOwnerNode, oversizedAt, longest } = scan
  const { end, compression, inputEnd } = endPart
  // A server takes the compression from the file name, so it reads this compressed file as an uncompressed one.
  if (snapshot.namedForm === 'none' && compression !== 'none') {
    return { ...READ_AS_PLAIN, leak: emptyLeak(), nodes: 0 }
  }

  const orphans = await trueOrphans(checks.strays, snapshot, readOptionsOf(options))
  const facts = {
    end,
    inputEnd,
    form: compression,
    namedForm: snapshot.namedForm,
    limit: settings.limit,
    overLimit: oversizedAt === undefined ? 0 : 1,
    orphans: orphans.length,
    rootQuota: checks.rootQuota && !settings.ignoresRootQuota,
    reads: { digest: settings.digests, lastZxid: settings.lastZxidBlock, checksumTerminator: settings.longNames },
  }
  const verdict = serverVerdict(facts)
  // Judging again without the oversized znode shows whether a higher jute.maxbuffer would be enough.
  const failsOnlyOnSize = oversizedAt !== undefined && serverVerdict({ ...facts, overLimit: 0 }).accepts
  const requiredLength = failsOnlyOnSize ? longest : undefined

  const failureOffset = firstFailureOffset(end, oversizedAt, orphans[0]?.offset)
  // An invalid owner aborts the start, but only if the server reads the file and gets as far as that znode.
  if (verdict.how !== 'skips' && invalidOwnerNode !== undefined && invalidOwnerNode.offset < failureOffset) {
    const why = `Invalid ephemeralOwner. [${BigInt.asUintN(64, invalidOwnerNode.owner).toString(16)}]`
    const exception = `java.lang.IllegalArgumentException: ${why}`
    return { accepts: false, how: 'refuses', why, exception, leak, nodes: end.nodes }
  }
  leakEphemerals(leak, scan.ephemerals, failureOffset)
  return { ...verdict, leak, nodes: end.nodes, requiredLength }
}

interface SnapshotContents {
  readonly checks: NodeChecks
  /** Has only the sessions. Which ephemerals leak depends on the offset at which loading fails. */
  readonly leak: Leak
  readonly scan: NodeScan
  readonly endPart: SnapshotDone
}

async function readContents(snapshot: SnapshotFile, options: JudgeOptions): Promise<SnapshotContents> {
  const checks = new NodeChecks()
  const leak = emptyLeak()
  const scan: NodeScan = { ephemerals: [], invalidOwnerNode: undefined, oversizedAt: undefined, longest: 0 }
  let endPart: SnapshotDone | undefined
  for await (const part of readSnapshot(snapshot, readOptionsOf(options))) {
    if (part.kind === 'sessions') {
      checks.setSessions(part.sessions)
      leakSessions(leak, part.sessions)
    } else if (part.kind === 'nodes') {
      checks.batch(part)
      scanNodes(scan, part, options.settings)
    } else if (part.kind === 'end') {
      endPart = part
    }
  }
  return { checks, leak, scan, endPart: endPart! }
}

export function readOptionsOf({ settings, signal, progress }: JudgeOptions): ReadSnapshotOptions {
  return { juteMaxbuffer: settings.juteMaxbuffer, signal, progress }
}

/** The offset of the node at which the server stops loading, or infinity if it reads all of them. */
function firstFailureOffset(
  { problem }: SnapshotEnd,
  oversizedAt: number | undefined,
  orphanAt: number | undefined,
): number {
  const damagedAt = problem?.section === 'nodes' ? problem.offset : undefined
  return Math.min(...[oversizedAt, orphanAt, damagedAt].map((offset) => offset ?? Number.POSITIVE_INFINITY))
}

function leakSessions(leak: Leak, sessions: SessionTable): void {
  for (let i = 0; i < sessions.count; i++) leak.sessions.set(sessions.id(i), sessions.timeoutMs(i))
}

function leakEphemerals(leak: Leak, ephemerals: readonly OwnedZnode[], failureOffset: number): void {
  for (const { offset, owner, path } of ephemerals) {
    if (offset >= failureOffset) break
    leak.paths.set(owner, (leak.paths.get(owner) ?? new Set()).add(path))
  }
}
