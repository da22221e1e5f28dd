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
import { hasBehavior } from '../../config/patch-releases.ts'
import { isSince } from '../../config/release.ts'
import { loadFresh } from '../../tree/fresh.ts'
import { createTree, type Tree } from '../../tree/tree.ts'
import { snapshotSkipReason } from '../candidate-snapshot.ts'
import type { NamedSnapshot } from '../data-files.ts'
import { makeSnapshotName } from '../names.ts'
import { endDeadSessions } from './dead-sessions.ts'
import { directoryRefusal } from './directory-checks.ts'
import { readEpochFiles } from './epoch/files.ts'
import { type EpochStart, epochRulesOf, type RefusedEpoch, simulateEpochCheck } from './epoch/start.ts'
import type { JudgeOptions, Leak } from './judge-snapshot.ts'
import { findOversized, type Oversized } from './length-limit.ts'
import { type DirectoryListing, isDirectorySync, listDirectory, logsIn, type NamedLog, snapshotsIn } from './listing.ts'
import type { Refusal } from './log-refusals.ts'
import { type Picked, pickSnapshot } from './pick-snapshot.ts'
import { type Replayed, replayLogs } from './replay-logs.ts'
import type { ServerPaths } from './server-paths.ts'
import { type LoaderSettings, needsSnapshot } from './settings.ts'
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

type LoadOutcome = Omit<Start, 'oversized' | 'risks'>

const NOTHING_DELETED = { ephemerals: 0, leaked: 0, ttls: 0 } as const
const REFUSED = { lastZxid: null, digest: null, empty: false, deleted: NOTHING_DELETED } as const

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
  if (directoryFailure !== null) return { ...initialState, ...REFUSED, refusal: directoryFailure }

  const logs = logsIn(listings.logs, settings.longNames)
  const snapshots = snapshotsIn(listings.snapshots, settings.longNames).filter(({ file }) => file !== skippedSnapshot)
  const overflow = overflowRefusal(snapshots, logs, serverPaths, settings)
  if (overflow !== null) return { ...initialState, logs, ...REFUSED, refusal: overflow }

  const picked = await pickSnapshot(tree, snapshots, options)
  const state = { ...initialState, logs, picked }
  const snapshotFailure = snapshotRefusal(picked, serverPaths, settings)
  if (snapshotFailure !== null) return { ...state, ...REFUSED, refusal: snapshotFailure }

  const { snapshot, leak } = picked
  if (snapshot === null) {
    loadFresh(tree)
    const replaysOntoEmptyTree = settings.trustEmpty && logs.length > 0
    if (!replaysOntoEmptyTree) return withoutSnapshot(serverPaths, state, settings)
  }
  const from = { zxid: snapshot?.nameZxid ?? 0n, digest: snapshot?.digest ?? null, leak }
  const replayed = await replayLogs(tree, logs, from, options)
  if (replayed.refusal !== null) return { ...state, replayed, ...REFUSED, refusal: replayed.refusal }
  return completeStart({ ...state, replayed }, replayed.lastZxid, serverPaths, settings, leak)
}

/** A server with a negative length limit fails at the first snapshot or log that it reads. */
function overflowRefusal(
  snapshots: readonly NamedSnapshot[],
  logs: readonly NamedLog[],
  serverPaths: ServerPaths,
  settings: LoaderSettings,
): Refusal | null {
  if (!settings.limitOverflows) return null
  const readsSnapshot = snapshots.some((snapshot) => snapshotSkipReason(snapshot) === undefined)
  const readsLog = settings.trustEmpty && logs.length > 0
  if (!readsSnapshot && !readsLog) return null
  const cause = readsSnapshot ? `Not able to find valid snapshots in ${serverPaths.snapshots}` : 'Unreasonable length'
  return { code: 'data.limit-overflow', message: `java.io.IOException: ${cause}` }
}

/** Lists a directory as the server would see it: without the `absent` files, and not at all if it is `denied`. */
function listingOf(directory: string, { absent, denied }: JudgeOptions): DirectoryListing {
  const listing = listDirectory(directory)
  if (denied?.has(directory)) return { ...listing, names: null }
  if (absent === undefined || listing.names === null) return listing
  return { ...listing, names: listing.names.filter((name) => !absent.has(join(directory, name))) }
}

type PartialStart = Omit<LoadOutcome, 'refusal' | 'lastZxid' | 'digest' | 'empty' | 'deleted'>

/** Handles a start without a snapshot, where the server does not replay onto an empty tree or has no logs. */
async function withoutSnapshot(
  serverPaths: ServerPaths,
  state: PartialStart,
  settings: LoaderSettings,
): Promise<LoadOutcome> {
  if (needsSnapshot(state.logs, settings)) {
    const message = 'java.io.IOException: No snapshot found, but there are log entries. Something is broken!'
    return { ...state, ...REFUSED, refusal: { code: 'data.no-snapshot', message, file: serverPaths.snapshots } }
  }
  const mayCreateDatabase =
    settings.createsDatabase ||
    (isSince(settings.release, '3.6.0') && existsSync(join(dirname(serverPaths.logs), 'initialize')))
  // A server that may not create a database reports the zxid -1.
  const start = await completeStart(state, mayCreateDatabase ? 0n : -1n, serverPaths, settings, state.picked!.leak)
  return { ...start, empty: true }
}

const EPOCH_CODES: Readonly<Record<RefusedEpoch, string>> = {
  unreadable: 'data.epoch-unreadable',
  hidden: 'data.unreadable',
  'current-behind': 'data.epoch-behind',
  'accepted-behind': 'data.epoch-accepted',
}

/** The steps after the data is loaded: a member checks its epochs, and a standalone server writes a snapshot. */
async function completeStart(
  state: PartialStart,
  lastZxid: bigint,
  serverPaths: ServerPaths,
  settings: LoaderSettings,
  leak: Leak,
): Promise<LoadOutcome> {
  if (settings.role === 'quorum') return checkEpochs(state, lastZxid, serverPaths, settings, leak)

  const deleted = endDeadSessions(state.tree, leak, lastZxid)
  const snapshotPath = join(serverPaths.snapshots, makeSnapshotName(lastZxid, settings.snapshotEnding))
  if (isDirectorySync(snapshotPath)) {
    const refusal = {
      code: 'data.snapshot-blocked',
      message: 'Severe unrecoverable error, exiting',
      file: snapshotPath,
    }
    return { ...state, ...REFUSED, refusal }
  }
  return { ...state, refusal: null, lastZxid, digest: digestOf(state.tree, leak, settings), empty: false, deleted }
}

/** The last step of a member's start (QuorumPeer.loadDataBase). */
async function checkEpochs(
  state: PartialStart,
  lastZxid: bigint,
  serverPaths: ServerPaths,
  settings: LoaderSettings,
  leak: Leak,
): Promise<LoadOutcome> {
  const epochs = simulateEpochCheck(
    await readEpochFiles(serverPaths.snapshots),
    lastZxid,
    epochRulesOf(settings.release),
    serverPaths.snapshots,
  )
  const checkedState = { ...state, epochs, empty: false, deleted: NOTHING_DELETED }
  if (epochs.outcome === 'serves') {
    return { ...checkedState, refusal: null, lastZxid, digest: digestOf(state.tree, leak, settings) }
  }
  const { why, message, file } = epochs
  const exception = why === 'hidden' ? 'FileNotFoundException' : 'IOException'
  const refusal = {
    code: EPOCH_CODES[why],
    message: `java.io.${exception}: ${epochMessage(message, settings)}`,
    file,
  }
  return { ...checkedState, refusal, lastZxid: null, digest: null }
}

/** The digest is unknown once the remains of a snapshot that failed to load have affected the tree. */
function digestOf(tree: Tree, leak: Leak, settings: LoaderSettings): bigint | null {
  return settings.digests && !leak.touched ? tree.digest() : null
}

function snapshotRefusal(
  { refused, unloaded }: Picked,
  { snapshots }: ServerPaths,
  { release }: LoaderSettings,
): Refusal | null {
  if (refused === null) return null
  if (refused === 'all-failed') {
    const message = `java.io.IOException: Not able to find valid snapshots in ${snapshots}`
    return { code: 'data.no-valid-snapshot', message, file: snapshots }
  }
  const { file, why, message } = unloaded.at(-1)!
  return { code: 'data.snapshot-refused', message: snapshotMessage(message, release) ?? why, file }
}

/** Early releases have no message for missing ACLs. Later ones misspell it as "Incorrent", and the latest correct that. */
function snapshotMessage(message: string | null, release: LoaderSettings['release']): string | null {
  if (message === null) return null
  if (message.endsWith('missing acls') && !hasBehavior(release, 'missingAclsMessage')) {
    return 'java.lang.NullPointerException'
  }
  return hasBehavior(release, 'missingAclsSpelling') ? message.replace('Incorrent', 'Incorrect') : message
}

/** Early releases swap the two epochs in this message. */
function epochMessage(message: string, { release }: LoaderSettings): string {
  if (hasBehavior(release, 'acceptedEpochMessage')) return message
  return message.replace(
    /^The (accepted epoch, \w+) is less than the (current epoch, \w+)$/,
    'The $2 is less than the $1',
  )
}
