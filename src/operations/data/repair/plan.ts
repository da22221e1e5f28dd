import { basename, join } from 'node:path'
import type { FileChange } from '../../../change/files/prepare-swap.ts'
import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { ascending } from '../../../support/bigint.ts'
import {
  LOSES_NOTHING,
  type Loss,
  MAX_LOSS_ZNODES,
  type PlanStep,
  type Refusal,
  reversibleStep,
} from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import type { MissingWrite } from '../../../tree/verdict/history.ts'
import type { EnsembleProof } from './ensemble-proof.ts'

export type Step = Omit<PlanStep, 'n'>

/** A remedy, planned as file changes for one directory. */
export interface RepairPlan {
  readonly steps: readonly Step[]
  /** LOSES_NOTHING needs no consent. */
  readonly loses: Loss
  /** The text that confirms the loss (default: `rangeOf`). */
  readonly typed?: string
  readonly findings: readonly Finding[]
  readonly refused: Refusal | null
  /** The zxid that a start must reach after the repair; null if it is not known in advance. */
  readonly reaches: bigint | null
  /** The start must not get past `reaches`, which would mean that truncated transactions were replayed. */
  readonly mustReachExactly?: boolean
  /** After the repair, the server must start and drop nothing. */
  readonly mustStartCleanly: boolean
  /** The repair is useful even if other damage still prevents the start. */
  readonly mayLeaveDamage?: boolean
  /** The loss is not just the end of the history, so a leader would not send it again. */
  readonly leavesGap?: boolean
  /** Whether `stageChanges` writes files. */
  readonly writes: boolean
  /** A missing directory that `stageChanges` creates. */
  readonly createdDirectory?: string | undefined
  /** Rechecks, just before data is discarded, that the other members have it. Returns the reason if they do not. */
  readonly stillSafe?: () => Promise<string | undefined>
  /** Returns the changes. New files are written to the given directory, which does not exist yet. */
  stageChanges(stagingDir: string): Promise<readonly FileChange[]>
}

/** A plan that writes new files. By default it loses nothing, and the server must start cleanly after it. */
export function writingPlan(parts: Pick<RepairPlan, 'steps' | 'stageChanges'> & Partial<RepairPlan>): RepairPlan {
  return {
    loses: LOSES_NOTHING,
    findings: [],
    refused: null,
    reaches: null,
    mustStartCleanly: true,
    writes: true,
    ...parts,
  }
}

/** The options with which a repair builds a snapshot of everything that the logs have. */
export const BUILD_IN_PLACE = { at: {}, sessions: 'keep', compression: 'none', keepEpoch: true } as const

/** A plan that only moves files. By default it loses nothing, and another fault may still prevent the start. */
export function movingPlan(steps: readonly Step[], changes: readonly FileChange[]): RepairPlan {
  return writingPlan({ steps, mustStartCleanly: false, writes: false, stageChanges: async () => changes })
}

export function refusedPlan(refused: Refusal, loses: Loss, findings: readonly Finding[] = []): RepairPlan {
  return { ...movingPlan([], []), loses, findings, refused }
}

export const removal = (target: string): FileChange => ({ kind: 'remove', target })

/** Puts the new files from `from` into `into`, and removes the old files whose names are not reused. */
export function replacementChanges(
  oldFiles: readonly string[],
  names: string[],
  from: string,
  into: string,
): FileChange[] {
  return [
    ...names.map(
      (name): FileChange => ({ kind: 'put', target: join(into, name), source: join(from, name), own: true }),
    ),
    ...oldFiles.filter((file) => !names.includes(basename(file))).map(removal),
  ]
}

export function quarantineStep(file: string, why: string): Step {
  return reversibleStep('move away', file, why)
}

/** Builds the loss of a zxid range. The number of transactions is known only within one epoch. */
export function lossOf(first: bigint, last: bigint, overrides: Partial<Loss> = {}): Loss {
  // Counter 0 marks the start of an epoch, and is not a transaction.
  const firstTxn = counterOf(first) === 0n ? first + 1n : first
  const txnCount = epochOf(first) === epochOf(last) ? Number(last - firstTxn) + 1 : 0
  return { txns: txnCount, firstZxid: first, lastZxid: last, znodes: [], bytes: 0, ...overrides }
}

/** Builds a loss that consists of exactly these writes. Of several writes to one znode, only the last is counted. */
export function lossOfWrites(writes: readonly MissingWrite[]): Loss {
  const zxids = [...new Set(writes.map(({ zxid }) => zxid))].sort(ascending)
  const znodes = [...new Set(writes.map(({ path }) => path))].sort().slice(0, MAX_LOSS_ZNODES)
  return lossOf(zxids[0]!, zxids.at(-1)!, { txns: zxids.length, znodes })
}

/** Builds the `stillSafe` check. The user has accepted the loss of the writes in `accepted`. */
export function recheckProof(
  proof: EnsembleProof,
  member: Parameters<EnsembleProof>[0],
  accepted: readonly MissingWrite[] = [],
): () => Promise<string | undefined> {
  return async () => {
    const { safe, evidence, lacking } = await proof(member)
    const acceptedPaths = new Set(accepted.map(({ path }) => path))
    const isLossAccepted = lacking?.every(({ path }) => acceptedPaths.has(path))
    return safe || isLossAccepted ? undefined : evidence
  }
}
