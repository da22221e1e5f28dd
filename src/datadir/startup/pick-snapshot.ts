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
import { isInvalid, type JudgeOptions, judgeSnapshot, type Leak } from './judge-snapshot.ts'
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
  const leak: Leak = { sessions: new Map(), paths: new Map(), touched: false }
  let candidates = 0
  for (const snapshot of snapshots) {
    if (candidates === MAX_CANDIDATES) break
    const { file, nameZxid } = snapshot
    const skipped = options.denied?.has(file) ? DENIED : snapshotSkipReason(snapshot)
    if (skipped !== undefined) {
      const loggedName = options.settings.longNames ? basename(file) : file
      const message = skipped.isLogged ? `Invalid snapshot ${loggedName}` : null
      unloaded.push({
        file,
        nameZxid,
        how: skipped.how,
        why: skipped.why,
        isDenied: skipped === DENIED,
        nodes: 0,
        message,
      })
      continue
    }
    candidates++
    const loaded = await tryLoad(tree, snapshot, leak, options)
    if (loaded !== undefined && isOrdinary(tree, loaded, options.settings)) {
      return { snapshot: { ...snapshot, ...loaded }, unloaded, refused: null, leak }
    }
    const verdict = await judgeSnapshot(snapshot, options)
    if (verdict.accepts) {
      const judged = { digest: options.settings.digests }
      const reloaded = await tryLoad(tree, snapshot, leak, options, judged)
      if (reloaded !== undefined) return { snapshot: { ...snapshot, ...reloaded }, unloaded, refused: null, leak }
    }
    const { how, why, exception, nodes, requiredLength } = verdict
    const message = exception ?? `problem reading snap file ${file}`
    unloaded.push({ file, nameZxid, how: how ?? 'fails', why: why ?? 'unreadable', nodes, message, requiredLength })
    if (how === 'refuses') return { snapshot: null, unloaded, refused: 'snapshot', leak }
    for (const [session, timeoutMs] of verdict.leak.sessions) leak.sessions.set(session, timeoutMs)
    for (const [session, paths] of verdict.leak.paths) {
      leak.paths.set(session, new Set([...(leak.paths.get(session) ?? []), ...paths]))
    }
  }
  tree.kernel.reset()
  return { snapshot: null, unloaded, refused: candidates === 0 ? null : 'all-failed', leak }
}

/** Returns undefined if the snapshot is not intact. */
async function tryLoad(
  tree: Tree,
  { file, namedForm }: SnapshotFile,
  leak: Leak,
  { signal, progress }: JudgeOptions,
  judged?: { readonly digest: boolean },
): Promise<LoadedSnapshot | undefined> {
  tree.kernel.reset()
  for (const [session, timeoutMs] of leak.sessions) tree.kernel.addSession(session, timeoutMs)
  const source = await openSource(file, signal)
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
    await source.close()
  }
}

/** Whether an intact snapshot loads in the same way with every release and setting. */
function isOrdinary(tree: Tree, { digest, lastZxid }: LoadedSnapshot, settings: LoaderSettings): boolean {
  if (settings.longNames) {
    if (settings.digests ? lastZxid !== null && digest === null : settings.lastZxidBlock && digest !== null) {
      return false
    }
    if (!settings.digests && digest === null && lastZxid !== null && !settings.lastZxidBlock) return true
  }
  if (tree.lookup('/zookeeper/quota/zookeeper_limits') !== undefined) return false
  for (const list of tree.acls().values()) {
    if ((decodeAcls(list) ?? []).some(({ scheme, id }) => scheme === null || id === null)) return false
  }
  if (!settings.extendedTypes || tree.counts().ephemerals === 0) return true
  for (const row of tree.kernel.rows()) if (isInvalid(tree.kernel.ownerOf(row), settings)) return false
  return true
}
