/*
 * Finds the intact parts of a damaged snapshot: the leading sections (front.ts), the znodes (node-survey.ts) and the
 * trailer.
 */
import { CHUNK_BYTES, type ReadBytes } from '../../kernel/window.ts'
import { type ReadAt, SnapshotInput } from '../input.ts'
import type { SnapshotKernel } from '../kernel/kernel.ts'
import { readTrailer, type Trailer } from '../trailer.ts'
import { type Front, readFront } from './front.ts'
import { type LostRange, type NodeRun, NodeSurvey } from './node-survey.ts'

export interface SnapshotSurvey {
  readonly front: Front
  readonly nodesAt: number
  readonly hasRoot: boolean
  readonly runs: readonly NodeRun[]
  readonly lost: readonly LostRange[]
  readonly lostParents: ReadonlySet<string>
  /** Null if the end marker of the znodes is missing. */
  readonly trailer: (Trailer & { readonly offset: number }) | null
  /** The bytes after the znodes, and the Adler-32 of all preceding bytes. */
  readonly after: { readonly bytes: Uint8Array; readonly adler: number } | null
  /** Size of the input, after decompression. */
  readonly bytes: number
}

export interface SurveyOptions {
  /** The longest string that a server accepts, in bytes. */
  readonly limit: number
  /** Every byte before the trailer is verified. */
  readonly trusted: boolean
  readonly maxEpoch: number
  readonly lastZxid: bigint | null
  readonly breaks: readonly number[]
  readonly chunkBytes?: number
  /** Random access to a plain file. With it, a damaged length costs no memory. */
  readonly readAt?: ReadAt | undefined
}

const MAX_BYTES = 64 << 20

/** Throws `input.too-large`. Errors of `read` propagate. */
export async function surveySnapshot(
  kernel: SnapshotKernel,
  read: ReadBytes,
  options: SurveyOptions,
): Promise<SnapshotSurvey> {
  const input = new SnapshotInput(kernel, read, options.chunkBytes ?? CHUNK_BYTES, options.readAt)
  const maxLength = Math.max(options.limit, MAX_BYTES)
  kernel.begin()
  const front = await readFront(kernel, input, maxLength, options.trusted)
  const nodesAt = input.offset
  const nodes = new NodeSurvey(kernel, input, {
    ...options,
    maxLength,
    lastAcl: front.lists.reduce((last, [ref]) => Math.max(last, Number(ref)), 0),
  })
  const ended = await nodes.run()
  const after = ended ? await input.after() : null
  const bytes = await input.readToEnd()
  return {
    front,
    nodesAt,
    hasRoot: nodes.hasRoot,
    runs: nodes.runs,
    lost: nodes.lost,
    lostParents: nodes.lostParents,
    trailer: after === null ? null : { ...readTrailer(after.bytes, after.adler), offset: after.offset },
    after,
    bytes,
  }
}
