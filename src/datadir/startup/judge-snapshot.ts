/*
 * Predicts how a server with given settings handles a snapshot that is not intact, and what stays in its memory when it
 * falls back to an older one. DataTree.deserialize clears only nodes and ACLs, so sessions and the paths of ephemerals
 * leak into the next attempt.
 */

import { ROW, ROW_WORDS } from '../../formats/snapshot/kernel/kernel.ts'
import { nodeIndex, pathAt, STAT } from '../../formats/snapshot/node.ts'
import { NodeChecks } from '../../formats/snapshot/node-checks.ts'
import type { NodeBatch } from '../../formats/snapshot/scan.ts'
import { READ_AS_PLAIN, type ServerVerdict, serverVerdict } from '../../formats/snapshot/server.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import type { ByteFix } from '../../formats/txnlog/wrong-byte.ts'
import type { TaskContext } from '../../support/progress.ts'
import type { SnapshotFile } from '../data-files.ts'
import { trueOrphans } from '../read/examine-snapshot.ts'
import { readSnapshot, type SnapshotDone } from '../read/read-snapshot.ts'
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

export interface JudgedSnapshot extends ServerVerdict {
  /** The state that this snapshot leaks if it fails to load. */
  readonly leak: Leak
  /** The number of nodes read before loading failed. */
  readonly nodes: number
  /** The length of the longest string or buffer, if only that length prevents loading. */
  readonly requiredLength?: number | undefined
}

interface OwnedZnode {
  readonly offset: number
  readonly owner: bigint
  readonly path: string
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

/** Throws `input.*` if the snapshot cannot be opened or read. */
export async function judgeSnapshot(snapshot: SnapshotFile, options: JudgeOptions): Promise<JudgedSnapshot> {
  const { settings, signal, progress } = options
  const readOptions = { juteMaxbuffer: settings.juteMaxbuffer, signal, progress }
  const checks = new NodeChecks()
  const leak: Leak = { sessions: new Map(), paths: new Map(), touched: false }
  const owned: OwnedZnode[] = []
  let invalid: OwnedZnode | undefined
  /** The offset of the first node with an oversized path or value. */
  let oversizedAt: number | undefined
  let longest = 0
  let done: SnapshotDone | undefined
  for await (const part of readSnapshot(snapshot, readOptions)) {
    if (part.kind === 'sessions') {
      checks.setSessions(part.sessions)
      for (let i = 0; i < part.sessions.count; i++) leak.sessions.set(part.sessions.id(i), part.sessions.timeoutMs(i))
    } else if (part.kind === 'nodes') {
      checks.batch(part)
      for (const node of ownedNodes(part)) {
        if (isInvalid(node.owner, settings)) invalid ??= node
        else if (isEphemeral(node.owner, settings)) owned.push(node)
      }
      for (let row = 0; row < part.count; row++) {
        const at = nodeIndex(part, row)
        const dataAt = part.table[row * ROW_WORDS + ROW.dataAt]!
        longest = Math.max(longest, part.view.getInt32(at), part.view.getInt32(dataAt))
        if (longest > settings.limit) oversizedAt ??= at + part.base
      }
    } else if (part.kind === 'end') {
      done = part
    }
  }
  const { end, compression, inputEnd } = done!
  // The file is compressed, but its last bytes pass the check for an uncompressed snapshot.
  if (snapshot.namedForm === 'none' && compression !== 'none') {
    const none: Leak = { sessions: new Map(), paths: new Map(), touched: false }
    return { ...READ_AS_PLAIN, leak: none, nodes: 0 }
  }
  const orphans = await trueOrphans(checks.strays, snapshot, readOptions)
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
  const requiredLength =
    oversizedAt !== undefined && serverVerdict({ ...facts, overLimit: 0 }).accepts ? longest : undefined
  const failureOffsets = [
    oversizedAt,
    orphans[0]?.offset,
    end.problem?.section === 'nodes' ? end.problem.offset : undefined,
  ]
  const failsAt = Math.min(...failureOffsets.map((offset) => offset ?? Number.POSITIVE_INFINITY))
  if (verdict.how !== 'skips' && invalid !== undefined && invalid.offset < failsAt) {
    const why = `Invalid ephemeralOwner. [${BigInt.asUintN(64, invalid.owner).toString(16)}]`
    const exception = `java.lang.IllegalArgumentException: ${why}`
    return { accepts: false, how: 'refuses', why, exception, leak, nodes: end.nodes }
  }
  for (const { offset, owner, path } of owned) {
    if (offset >= failsAt) break
    leak.paths.set(owner, (leak.paths.get(owner) ?? new Set()).add(path))
  }
  return { ...verdict, leak, nodes: end.nodes, requiredLength }
}

function* ownedNodes(batch: NodeBatch): Generator<OwnedZnode> {
  const { view, table, count, base } = batch
  for (let row = 0; row < count; row++) {
    const at = table[row * ROW_WORDS + ROW.aclAt]! + STAT.ephemeralOwner
    if (view.getUint32(at) === 0 && view.getUint32(at + 4) === 0) continue
    yield {
      offset: nodeIndex(batch, row) + base,
      owner: view.getBigInt64(at),
      path: textOf(pathAt(batch, row)),
    }
  }
}

/** Whether EphemeralType.get throws for this owner. */
export function isInvalid(owner: bigint, { extendedTypes }: LoaderSettings): boolean {
  const unsigned = BigInt.asUintN(64, owner)
  return extendedTypes && unsigned >> 56n === 0xffn && unsigned >> 40n !== 0xff0000n
}

function isEphemeral(owner: bigint, { extendedTypes, newTypes }: LoaderSettings): boolean {
  if (owner === -(1n << 63n) && newTypes) return false
  return !(extendedTypes && BigInt.asUintN(64, owner) >> 40n === 0xff0000n)
}
