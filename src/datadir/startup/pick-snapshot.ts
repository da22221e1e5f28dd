/*
 * Selects the snapshot that a server starts from (FileSnap.deserialize).
 *
 * 1. The candidates are the newest 100 by name that pass a check of their last or first bytes. Others are skipped.
 * 2. Each is read in turn. After an IOException the server tries the next older one, with the sessions and ephemerals
 *    of the failed one still in memory. Any other exception makes the start fail.
 *
 * An ordinary, intact snapshot is read once. Only the others are examined a second time.
 */

import { basename } from 'node:path'
import { FormatError } from '../../formats/errors.ts'
import { decodeAcls } from '../../formats/txnlog/txn/acl.ts'
import { openSource } from '../../io/byte-source.ts'
import { type LoadedSnapshot, loadSnapshot } from '../../tree/load.ts'
import type { Tree } from '../../tree/tree.ts'
import { DENIED, snapshotSkipReason } from '../candidate-snapshot.ts'
import type { NamedSnapshot, SnapshotFile } from '../data-files.ts'
import { decompressedBytes, startReading } from '../read/decompressed.ts'
import { emptyLeak, type JudgedSnapshot, type JudgeOptions, judgeSnapshot, type Leak } from './judge-snapshot.ts'
import { isInvalidOwner } from './node-scan.ts'
import { ROOT_QUOTA } from './path-refusal.ts'
import type { LoaderSettings } from './settings.ts'

export type PickedSnapshot = NamedSnapshot & LoadedSnapshot

/** A snapshot that the server does not load. */
export interface UnloadedSnapshot {
  readonly file: string
  readonly nameZxid: bigint
  readonly how: 'skips' | 'fails' | 'refuses' | 'unreadable'
  readonly why: string
  /** The server may not read the file. */
  readonly isDenied?: boolean
  /** The number of nodes read before loading failed. */
  readonly nodes: number
  /** The message that the server logs about it. */
  readonly message: string | null
  /** Set if the snapshot is intact but too large: the length that jute.maxbuffer must allow. */
  readonly requiredLength?: number | undefined
}

export interface Picked {
  /** Null if no snapshot is loaded. */
  readonly snapshot: PickedSnapshot | null
  readonly unloaded: readonly UnloadedSnapshot[]
  /** `snapshot`: the last of `unloaded` makes the start fail. `all-failed`: every candidate failed to load. */
  readonly refused: 'snapshot' | 'all-failed' | null
  readonly leak: Leak
}

const MAX_CANDIDATES = 100

export async function pickSnapshot(
  tree: Tree,
  snapshots: readonly NamedSnapshot[],
  options: JudgeOptions,
): Promise<Picked> {
  const unloaded: UnloadedSnapshot[] = []
  const leak = emptyLeak()
  let candidates = 0
  for (const snapshot of snapshots) {
    if (candidates === MAX_CANDIDATES) break
    const skipped = skippedSnapshot(snapshot, options)
    if (skipped !== undefined) {
      unloaded.push(skipped)
      continue
    }

    candidates++
    const outcome = await loadCandidate(tree, snapshot, leak, options)
    if ('loaded' in outcome) return { snapshot: { ...snapshot, ...outcome.loaded }, unloaded, refused: null, leak }

    const { verdict } = outcome
    unloaded.push(failedSnapshot(snapshot, verdict))
    if (verdict.how === 'refuses') return { snapshot: null, unloaded, refused: 'snapshot', leak }
    addLeak(leak, verdict.leak)
  }
  tree.kernel.reset()
  return { snapshot: null, unloaded, refused: candidates === 0 ? null : 'all-failed', leak }
}

/** Returns undefined if the server tries to load the snapshot. */
function skippedSnapshot(snapshot: NamedSnapshot, options: JudgeOptions): UnloadedSnapshot | undefined {
  const { file, nameZxid } = snapshot
  const reason = options.denied?.has(file) ? DENIED : snapshotSkipReason(snapshot)
  if (reason === undefined) return undefined
  const loggedName = options.settings.longNames ? basename(file) : file
  const message = reason.isLogged ? `Invalid snapshot ${loggedName}` : null
  return { file, nameZxid, how: reason.how, why: reason.why, isDenied: reason === DENIED, nodes: 0, message }
}

/** Loads the snapshot into the tree if the server would, and otherwise returns the verdict on it. */
async function loadCandidate(
  tree: Tree,
  snapshot: NamedSnapshot,
  leak: Leak,
  options: JudgeOptions,
): Promise<{ readonly loaded: LoadedSnapshot } | { readonly verdict: JudgedSnapshot }> {
  const loaded = await tryLoad(tree, snapshot, leak, options)
  if (loaded !== undefined && isOrdinary(tree, loaded, options.settings)) return { loaded }

  const verdict = await judgeSnapshot(snapshot, options)
  if (!verdict.accepts) return { verdict }
  // The server tolerates the flaws, so the file is loaded again leniently, with the server's digest setting.
  const judged = { digest: options.settings.digests }
  const reloaded = await tryLoad(tree, snapshot, leak, options, judged)
  return reloaded === undefined ? { verdict } : { loaded: reloaded }
}

function failedSnapshot({ file, nameZxid }: NamedSnapshot, verdict: JudgedSnapshot): UnloadedSnapshot {
  const { how, why, exception, nodes, requiredLength } = verdict
  const message = exception ?? `problem reading snap file ${file}`
  return { file, nameZxid, how: how ?? 'fails', why: why ?? 'unreadable', nodes, message, requiredLength }
}

/** Adds the sessions and ephemeral paths that a failed load leaves in the server's memory. */
function addLeak(leak: Leak, added: Leak): void {
  for (const [session, timeoutMs] of added.sessions) leak.sessions.set(session, timeoutMs)
  for (const [session, paths] of added.paths) {
    leak.paths.set(session, new Set([...(leak.paths.get(session) ?? []), ...paths]))
  }
}

/** Returns undefined if the snapshot is not intact. `judged` is set once `judgeSnapshot` has accepted its flaws. */
async function tryLoad(
  tree: Tree,
  { file, namedForm }: SnapshotFile,
  leak: Leak,
  { signal, progress }: JudgeOptions,
  judged?: { readonly digest: boolean },
): Promise<LoadedSnapshot | undefined> {
  tree.kernel.reset()
  for (const [session, timeoutMs] of leak.sessions) tree.kernel.addSession(session, timeoutMs)
  await using source = await openSource(file, signal)
  try {
    // A server chooses the decompression by the file name.
    if (source.compression !== namedForm) return undefined
    startReading(progress, file, source)
    const { read, broken } = decompressedBytes(source, progress)
    const loaded = await loadSnapshot(tree, read, 0, judged)
    // A damaged end is allowed only if judgeSnapshot has accepted it.
    return judged !== undefined || broken() === null ? loaded : undefined
  } catch (error) {
    if (error instanceof FormatError) return
    throw error
  } finally {
    progress.finish()
  }
}

/** Whether an intact snapshot loads in the same way with every release and setting. */
function isOrdinary(tree: Tree, { digest, lastZxid }: LoadedSnapshot, settings: LoaderSettings): boolean {
  // Long file names and the blocks after the znodes both came with 3.6.
  const knowsTrailerBlocks = settings.longNames
  if (knowsTrailerBlocks) {
    // The digest and last-zxid blocks have no labels. A server reads those that its settings enable, in that order, so
    // it takes one for the other if the writer had different settings.
    const hasOnlyLastZxid = digest === null && lastZxid !== null
    const readsLastZxidAsDigest = settings.digests && hasOnlyLastZxid
    const readsDigestAsLastZxid = !settings.digests && settings.lastZxidBlock && digest !== null
    if (readsLastZxidAsDigest || readsDigestAsLastZxid) return false
    const readsNoBlocks = !settings.digests && !settings.lastZxidBlock
    if (hasOnlyLastZxid && readsNoBlocks) return true
  }
  const hasRootQuota = tree.lookup(ROOT_QUOTA) !== undefined
  return !hasRootQuota && !hasNullAclField(tree) && !hasInvalidOwner(tree, settings)
}

function hasNullAclField(tree: Tree): boolean {
  for (const list of tree.acls().values()) {
    if ((decodeAcls(list) ?? []).some(({ scheme, id }) => scheme === null || id === null)) return true
  }
  return false
}

function hasInvalidOwner(tree: Tree, settings: LoaderSettings): boolean {
  if (!settings.extendedTypes || tree.counts().ephemerals === 0) return false
  for (const row of tree.kernel.rows()) {
    if (isInvalidOwner(tree.kernel.ownerOf(row), settings)) return true
  }
  return false
}
