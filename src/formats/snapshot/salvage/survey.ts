/*
 * Finds the intact parts of a damaged snapshot: the leading sections (front.ts), the znodes (node-survey.ts) and the
 * trailer.
 */
import { CHUNK_BYTES, type ReadBytes } from '../../kernel/kernel.ts'
import { SnapshotInput } from '../input.ts'
import type { SnapshotKernel } from '../kernel/kernel.ts'
import { MAX_STRING_BYTES } from '../plausible.ts'
import type { SnapshotEnd, SnapshotScanOptions } from '../scan.ts'
import { type Front, readFront } from './front.ts'
import { type LostRange, type NodeRun, NodeSurvey, type NodeSurveyOptions } from './node-survey.ts'

export interface SnapshotSurvey extends Pick<SnapshotEnd, 'trailer' | 'after' | 'bytes'> {
  readonly front: Front
  readonly nodesAt: number
  readonly hasRoot: boolean
  readonly runs: readonly NodeRun[]
  readonly lost: readonly LostRange[]
  readonly lostParents: ReadonlySet<string>
}

export type SurveyOptions = Omit<SnapshotScanOptions, 'digest'> & Omit<NodeSurveyOptions, 'maxLength' | 'lastAcl'>

/** Throws `input.too-large`. Errors of `read` propagate. */
export async function surveySnapshot(
  kernel: SnapshotKernel,
  read: ReadBytes,
  options: SurveyOptions,
): Promise<SnapshotSurvey> {
  const input = new SnapshotInput(kernel, read, options.chunkBytes ?? CHUNK_BYTES, options.readAt)
  const maxLength = Math.max(options.limit, MAX_STRING_BYTES)
  kernel.begin()
  const front = await readFront(input, maxLength, options.trusted)
  const nodesAt = input.offset
  const nodes = new NodeSurvey(kernel, input, {
    ...options,
    maxLength,
    lastAcl: front.lists.reduce((last, [ref]) => Math.max(last, Number(ref)), 0),
  })
  const ended = await nodes.run()
  const { hasRoot, runs, lost, lostParents } = nodes
  return { front, nodesAt, hasRoot, runs, lost, lostParents, ...(await input.finish(ended)) }
}
