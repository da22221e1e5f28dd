/*
 * Verifies the backed-up state using the member's own files, so neither a decryption key nor a download is needed.
 *
 * Large files are replayed in another thread while the logs are being stored. That replay is repeated afterwards if it
 * fails, or if the stored history turns out to start or end elsewhere.
 */
import { symlinkSync } from 'node:fs'
import { join, resolve } from 'node:path'
import type { ReplayMark } from '../../backup/format.ts'
import type { History } from '../../backup/history.ts'
import { juteMaxbufferFor } from '../../backup/materialize.ts'
import { isDiskFull } from '../../datadir/disk-full.ts'
import { temporaryDirectory } from '../../io/temporary-directory.ts'
import type { Check } from '../../support/change.ts'
import { isCode, isKind } from '../../support/errors.ts'
import { statOf } from '../../support/file-status.ts'
import type { Finding } from '../../support/finding.ts'
import { onAbort } from '../../support/on-abort.ts'
import type { TaskContext } from '../../support/progress.ts'
import { coreCount } from '../../support/thread.ts'
import type { EarlyReplay } from './early-replay.ts'
import { type ReplayDirectories, type ReplayRequest, type ReplayResult, replay, VERDICTS } from './replay.ts'
import type { Listing, Source, SourceFile } from './source/source.ts'

/** Below this size, a replay takes less time than starting a thread. */
const MIN_THREAD_BYTES = 32 << 20
/** An archiver replays larger snapshots in a thread, whose memory is freed when it ends. */
const MIN_ISOLATE_BYTES = 1 << 20

export interface VerificationResult {
  readonly check: Check
  /** Undefined if nothing could be replayed. */
  readonly mark?: Omit<ReplayMark, 'timeline'>
  readonly findings: readonly Finding[]
}

interface ReplayFiles {
  readonly paths: ReadonlyMap<SourceFile, string>
  /** The name of a file that no longer exists. */
  readonly purged: string | undefined
}

/** Returns undefined to defer the replay until the end. */
type StartEarly = (link: () => Promise<ReplayDirectories>, bytes: number) => Promise<EarlyReplay | undefined>

const inThread: StartEarly = async (link, bytes) => {
  if (bytes < MIN_THREAD_BYTES || coreCount() < 2) return undefined
  const { startReplayThread } = await import('./replay-thread.ts')
  return startReplayThread(await link())
}

/** A replay that has begun before the logs were stored. */
interface StartedReplay {
  readonly replay: EarlyReplay
  readonly snapshot: SourceFile | undefined
  /** Stops the replay, and removes its links. */
  readonly resources: AsyncDisposableStack
}

export class SourceReplay {
  readonly #source: Source
  readonly #context: TaskContext
  readonly #startEarly: StartEarly
  #early: StartedReplay | undefined
  #storedZxid: bigint | undefined

  constructor(source: Source, context: TaskContext, startEarly = inThread) {
    this.#source = source
    this.#context = context
    this.#startEarly = startEarly
  }

  /** Reports the last transaction that has been passed to the repository. The first call starts the early replay. */
  async advance(zxid: bigint, listing: Listing): Promise<void> {
    // The backup waits for the start, because a source transfers one file at a time. `verify` reports any error.
    if (this.#storedZxid === undefined) this.#early = await this.#start(listing).catch(() => undefined)
    this.#storedZxid = zxid
    this.#early?.replay.setLimit({ zxid, isFinal: false })
  }

  /**
   * Replays the newest stored range that starts at one of the member's snapshots, or at the empty tree (a null
   * snapshot). With `isolate`, a large replay runs in a thread.
   */
  async verify(listing: Listing, history: History, isolate = false): Promise<VerificationResult> {
    // A discarded log may follow a snapshot sync that is not part of the stored history.
    if (history.isDiscarded(listing.logs.at(-1)?.zxid ?? 0n)) {
      return skippedResult("a later leader discarded the member's last log")
    }

    const base = history.bases.findLast(
      ({ snapshot }) => snapshot === null || listing.snapshots.some(({ zxid }) => zxid === snapshot.zxid),
    )
    if (base === undefined) return skippedResult('no stored range starts at a snapshot of this member')

    const startZxid = base.snapshot?.zxid ?? 0n
    const snapshots = base.snapshot === null ? [] : listing.snapshots.filter(({ zxid }) => zxid <= startZxid)
    const earlyResult = await this.#finishEarly(snapshots.at(-1), base.toZxid).finally(() => this.close())
    if (earlyResult !== undefined) return toVerificationResult(earlyResult, startZxid)

    const request = {
      ...this.#context,
      juteMaxbuffer: juteMaxbufferFor([...history.snapshots, ...history.pieces.map(({ log }) => log)]),
      until: { zxid: base.toZxid },
    }
    const bytes = (): number =>
      history.between(startZxid, base.toZxid).reduce((sum, { log }) => sum + log.rawBytes, base.snapshot?.rawBytes ?? 0)
    const run = isolate && bytes() >= MIN_ISOLATE_BYTES ? replayInThread : replay
    const result = await this.#attempt(snapshots.slice(-1), listing, request, run)
    // The previous snapshot is needed to verify a tree whose digest is stale after a restart.
    return result.check.ok === false && snapshots.length > 1
      ? this.#attempt(snapshots.slice(-2), listing, request, run)
      : result
  }

  /** Stops the early replay. */
  async close(): Promise<void> {
    await this.#early?.resources.disposeAsync()
  }

  async #start(listing: Listing): Promise<StartedReplay | undefined> {
    const files = await openFiles(this.#source, listing.snapshots.slice(-1), listing)
    if (files.purged !== undefined) return undefined
    const bytes = files.paths.values().reduce((sum, path) => sum + (statOf(path)?.size ?? 0), 0)
    await using resources = new AsyncDisposableStack()
    const replay = await this.#startEarly(() => linkFiles(files, resources), bytes)
    if (replay === undefined) return undefined
    resources.defer(() => replay.stop())
    return { replay, snapshot: listing.snapshots.at(-1), resources: resources.move() }
  }

  /** Returns the result if it has no mismatch, and covers the stored transactions from `snapshot` to `toZxid`. */
  async #finishEarly(snapshot: SourceFile | undefined, toZxid: bigint): Promise<ReplayResult | undefined> {
    if (this.#early === undefined || this.#early.snapshot !== snapshot) return undefined
    const earlyReplay = this.#early.replay
    const { signal } = this.#context
    signal.throwIfAborted()
    using _listener = onAbort(signal, () => void earlyReplay.stop())
    earlyReplay.setLimit({ zxid: toZxid, isFinal: true })
    const result = await earlyReplay.result
    if (result === undefined || result.proof.verdict === 'differs') return undefined
    const replayedZxid = result.proof.toZxid
    const coversStoredRecords = replayedZxid >= this.#storedZxid!
    const staysInRange = replayedZxid <= toZxid
    return coversStoredRecords && staysInRange ? result : undefined
  }

  async #attempt(
    snapshots: readonly SourceFile[],
    listing: Listing,
    request: Omit<ReplayRequest, keyof ReplayDirectories>,
    run: typeof replay,
  ): Promise<VerificationResult> {
    await using resources = new AsyncDisposableStack()
    try {
      const files = await openFiles(this.#source, snapshots, listing)
      if (files.purged !== undefined) return skippedResult(`${files.purged} was purged before it could be replayed`)
      const directories = await linkFiles(files, resources)
      return toVerificationResult(await run({ ...request, ...directories }), snapshots.at(-1)?.zxid ?? 0n)
    } catch (error) {
      if (isDiskFull(error) || isCode(error, 'stopped.output')) return skippedResult('cannot write to TMPDIR')
      if (!isKind(error, 'input')) throw error
      return skippedResult('the files changed or could not be replayed')
    }
  }
}

/** Opens the snapshots and the logs that continue the first of them. */
async function openFiles(source: Source, snapshots: readonly SourceFile[], listing: Listing): Promise<ReplayFiles> {
  const firstNeededZxid = (snapshots[0]?.zxid ?? 0n) + 1n
  // A log is named after its first transaction.
  const firstLogIndex = listing.logs.findLastIndex(({ zxid }) => zxid <= firstNeededZxid)
  const paths = new Map<SourceFile, string>()
  for (const file of [...snapshots, ...listing.logs.slice(Math.max(0, firstLogIndex))]) {
    const path = await source.open(file)
    if (path === undefined) return { paths, purged: file.name }
    paths.set(file, resolve(path))
  }
  return { paths, purged: undefined }
}

/** Links the files in a temporary directory, which lasts as long as `resources`. */
async function linkFiles({ paths }: ReplayFiles, resources: AsyncDisposableStack): Promise<ReplayDirectories> {
  const { directory, remove } = await temporaryDirectory('zkops-backup-')
  resources.defer(remove)
  // With thousands of logs, a trip to the thread pool costs more than each of these calls.
  for (const [{ name }, path] of paths) symlinkSync(path, join(directory, name))
  const hasLogs = paths.keys().some(({ kind }) => kind === 'log')
  return { snapshots: [directory], logs: hasLogs ? [directory] : [] }
}

function toVerificationResult({ proof, findings }: ReplayResult, fromZxid: bigint): VerificationResult {
  const { verdict, toZxid, firstMismatch, text } = proof
  const mark =
    verdict === 'differs'
      ? { fromZxid, toZxid: firstMismatch?.zxid ?? fromZxid, failed: true as const }
      : { fromZxid, toZxid }
  return { check: { check: 'digests', ok: VERDICTS[verdict], detail: text }, findings, mark }
}

const replayInThread: typeof replay = async (request) => {
  const thread = await import('./replay-thread.ts')
  return thread.replayInThread(request)
}

function skippedResult(why: string): VerificationResult {
  return { check: { check: 'digests', ok: null, detail: `${why}; run "zkops backup verify"` }, findings: [] }
}
