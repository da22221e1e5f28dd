/*
 * Simulates the start of a server from its files alone (FileTxnSnapLog, FileSnap, FileTxnLog, ZooKeeperServer.loadData,
 * QuorumPeer.loadDataBase).
 *
 * 1. The directories must exist or be created, and must not contain each other's files.
 * 2. The snapshot is loaded. Without one, the tree is empty, if the server's settings allow that.
 * 3. The logs are replayed.
 * 4. A member checks its epoch files. A standalone server deletes ephemerals of dead sessions and writes a snapshot.
 */

import { existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isSince } from '../../config/release.ts'
import { loadFresh } from '../../tree/fresh.ts'
import { createTree, type Tree } from '../../tree/tree.ts'
import { makeSnapshotName } from '../names.ts'
import { endDeadSessions } from './dead-sessions.ts'
import { directoryRefusal } from './directory-checks.ts'
import { readEpochFiles } from './epoch/files.ts'
import { type EpochStart, epochRulesOf, simulateEpochCheck } from './epoch/start.ts'
import type { JudgeOptions } from './judge-snapshot.ts'
import { type DirectoryListing, isDirectorySync, listDirectory, logsIn, type NamedLog, snapshotsIn } from './listing.ts'
import type { Refusal } from './log-refusals.ts'
import { findOversized, type Oversized } from './oversized.ts'
import { type Picked, pickSnapshot } from './pick-snapshot.ts'
import { type Replayed, replayLogs } from './replay-logs.ts'
import type { ServerPaths } from './server-paths.ts'
import { type LoaderSettings, needsSnapshot } from './settings.ts'
import {
  blockedSnapshotRefusal,
  epochRefusal,
  noSnapshotRefusal,
  overflowRefusal,
  snapshotRefusal,
} from './start-refusals.ts'
import { NO_RISKS, type TreeRisks, treeRisks } from './tree-risks.ts'

/** The outcome of a simulated start, with all intermediate results. */
export interface Start {
  readonly tree: Tree
  readonly listings: { readonly snapshots: DirectoryListing; readonly logs: DirectoryListing }
  readonly picked: Picked | null
  /** The logs that the server recognizes, whether or not it reads them. */
  readonly logs: readonly NamedLog[]
  readonly replayed: Replayed | null
  readonly epochs: EpochStart | null
  readonly refusal: Refusal | null
  /** The last zxid after the start; null if the server refuses to start. */
  readonly lastZxid: bigint | null
  /** Signed. Null if the server keeps no digest, or if it is unknown. */
  readonly digest: bigint | null
  /** The server starts with a new, empty database. */
  readonly empty: boolean
  readonly deleted: { readonly ephemerals: number; readonly leaked: number; readonly ttls: number }
  readonly oversized: Oversized | null
  readonly risks: TreeRisks
}

/** A start that has succeeded or failed, before the further analyses. */
type LoadOutcome = Omit<Start, 'oversized' | 'risks'>

/** The intermediate results of a start that is under way. A step that has not been reached has null. */
type PartialStart = Pick<Start, 'tree' | 'listings' | 'logs' | 'picked' | 'replayed' | 'epochs'>

/** A start that has got past the selection of a snapshot. */
type PickedStart = PartialStart & { readonly picked: Picked }

const NOTHING_DELETED = { ephemerals: 0, leaked: 0, ttls: 0 } as const

/** `skippedSnapshot` is a snapshot file to treat as absent. */
export async function predictStart(
  serverPaths: ServerPaths,
  options: JudgeOptions,
  skippedSnapshot?: string,
): Promise<Start> {
  const loaded = await load(serverPaths, options, skippedSnapshot)
  return { ...loaded, oversized: await findOversized(loaded, options), risks: await risksOf(loaded, options) }
}

async function risksOf({ refusal, tree, picked }: LoadOutcome, options: JudgeOptions): Promise<TreeRisks> {
  if (refusal === null) return treeRisks(tree, options.settings)
  if (refusal.code !== 'data.acl-missing' || !picked?.snapshot) return NO_RISKS
  // The replay may already have deleted the znode at which the server fails.
  const snapshotTree = createTree(options.settings)
  await pickSnapshot(snapshotTree, [picked.snapshot], options)
  return { ...treeRisks(snapshotTree, options.settings), largeSessions: [] }
}

async function load(
  serverPaths: ServerPaths,
  options: JudgeOptions,
  skippedSnapshot: string | undefined,
): Promise<LoadOutcome> {
  const { settings } = options
  const tree = createTree({ rules: settings.rules, extendedTypes: settings.extendedTypes, limit: settings.limit })
  const listings = { snapshots: listingOf(serverPaths.snapshots, options), logs: listingOf(serverPaths.logs, options) }
  const initialState = { tree, listings, logs: [], picked: null, replayed: null, epochs: null }
  const directoryFailure = directoryRefusal(serverPaths, listings, settings)
  if (directoryFailure !== null) return refusedStart(initialState, directoryFailure)

  const logs = logsIn(listings.logs, settings.longNames)
  const snapshots = snapshotsIn(listings.snapshots, settings.longNames).filter(({ file }) => file !== skippedSnapshot)
  const overflow = overflowRefusal(snapshots, logs, serverPaths, settings)
  if (overflow !== null) return refusedStart({ ...initialState, logs }, overflow)

  const picked = await pickSnapshot(tree, snapshots, options)
  const state = { ...initialState, logs, picked }
  const snapshotFailure = snapshotRefusal(picked, serverPaths, settings)
  if (snapshotFailure !== null) return refusedStart(state, snapshotFailure)
  return replayAndComplete(state, serverPaths, options)
}

function refusedStart(state: PartialStart, refusal: Refusal): LoadOutcome {
  return { ...state, lastZxid: null, digest: null, empty: false, deleted: NOTHING_DELETED, refusal }
}

async function replayAndComplete(
  state: PickedStart,
  serverPaths: ServerPaths,
  options: JudgeOptions,
): Promise<LoadOutcome> {
  const { settings } = options
  const { tree, logs, picked } = state
  const { snapshot, leak } = picked
  if (snapshot === null) {
    loadFresh(tree)
    const replaysOntoEmptyTree = settings.trustEmpty && logs.length > 0
    if (!replaysOntoEmptyTree) return withoutSnapshot(serverPaths, state, settings)
  }
  const from = { zxid: snapshot?.nameZxid ?? 0n, digest: snapshot?.digest ?? null, leak }
  const replayed = await replayLogs(tree, logs, from, options)
  if (replayed.refusal !== null) return refusedStart({ ...state, replayed }, replayed.refusal)
  return completeStart({ ...state, replayed }, replayed.lastZxid, serverPaths, settings)
}

/** Lists a directory as the server would see it: without the `absent` files, and not at all if it is `denied`. */
function listingOf(directory: string, { absent, denied }: JudgeOptions): DirectoryListing {
  const listing = listDirectory(directory)
  if (denied?.has(directory)) return { ...listing, names: null }
  if (absent === undefined || listing.names === null) return listing
  return { ...listing, names: listing.names.filter((name) => !absent.has(join(directory, name))) }
}

/** Handles a start without a snapshot, where the server does not replay onto an empty tree or has no logs. */
async function withoutSnapshot(
  serverPaths: ServerPaths,
  state: PickedStart,
  settings: LoaderSettings,
): Promise<LoadOutcome> {
  if (needsSnapshot(state.logs, settings)) return refusedStart(state, noSnapshotRefusal(serverPaths))

  const mayCreateDatabase =
    settings.createsDatabase ||
    (isSince(settings.release, '3.6.0') && existsSync(join(dirname(serverPaths.logs), 'initialize')))
  // A server that may not create a database reports the zxid -1.
  const start = await completeStart(state, mayCreateDatabase ? 0n : -1n, serverPaths, settings)
  return { ...start, empty: true }
}

/** The steps after the data is loaded: a member checks its epochs, and a standalone server writes a snapshot. */
async function completeStart(
  state: PickedStart,
  lastZxid: bigint,
  serverPaths: ServerPaths,
  settings: LoaderSettings,
): Promise<LoadOutcome> {
  if (settings.role === 'quorum') return checkEpochs(state, lastZxid, serverPaths, settings)

  const deleted = endDeadSessions(state.tree, state.picked.leak, lastZxid)
  const snapshotPath = join(serverPaths.snapshots, makeSnapshotName(lastZxid, settings.snapshotEnding))
  if (isDirectorySync(snapshotPath)) return refusedStart(state, blockedSnapshotRefusal(snapshotPath))
  return { ...state, refusal: null, lastZxid, digest: digestOf(state, settings), empty: false, deleted }
}

/** The last step of a member's start (QuorumPeer.loadDataBase). */
async function checkEpochs(
  state: PickedStart,
  lastZxid: bigint,
  serverPaths: ServerPaths,
  settings: LoaderSettings,
): Promise<LoadOutcome> {
  const epochFiles = await readEpochFiles(serverPaths.snapshots)
  const epochs = simulateEpochCheck(epochFiles, lastZxid, epochRulesOf(settings.release), serverPaths.snapshots)
  const checkedState = { ...state, epochs, empty: false, deleted: NOTHING_DELETED }
  if (epochs.outcome === 'serves') {
    return { ...checkedState, refusal: null, lastZxid, digest: digestOf(state, settings) }
  }
  return { ...checkedState, refusal: epochRefusal(epochs, settings), lastZxid: null, digest: null }
}

/** The digest is unknown once the remains of a snapshot that failed to load have affected the tree. */
function digestOf({ tree, picked }: PickedStart, settings: LoaderSettings): bigint | null {
  return settings.digests && !picked.leak.touched ? tree.digest() : null
}
