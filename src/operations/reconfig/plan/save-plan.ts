/* Writes a plan to a file, to be reviewed and applied later (saved-plan.ts). */

import { putOwnFile } from '../../../io/replace-file.ts'
import { PLAN_FORMAT } from '../../../quorum/plan-format.ts'
import { bigintAsHex } from '../../../support/bigint.ts'
import type { Plan } from '../../../support/change.ts'
import { sha256 } from '../../../support/sha256.ts'
import type { ReconfigBase } from './plan.ts'
import type { Acceptable } from './refusals.ts'
import type { DesiredChange } from './wanted.ts'

export interface SavedPlan {
  readonly zkopsPlan: typeof PLAN_FORMAT
  readonly wanted: DesiredChange
  readonly accept: readonly Acceptable[]
  /** Also stop the removed servers. */
  readonly stop: boolean
  /** 64-bit values are stored as strings. */
  readonly plan: Plan<ReconfigBase>
  /** The hash of all other fields. */
  readonly sha256: string
}

type Content = Omit<SavedPlan, 'sha256'>

/** Throws `stopped.output`. */
export async function savePlan(file: string, saved: Omit<Content, 'zkopsPlan'>): Promise<void> {
  const content = { zkopsPlan: PLAN_FORMAT, ...saved } as const
  await putOwnFile(file, Buffer.from(`${plainText({ ...content, sha256: hashOf(content) }, 2)}\n`), 0o644)
}

/** Covers the plan, the request and the accepted risks, so that only what was reviewed can be applied. */
export function hashOf(content: Content): string {
  return sha256(plainText(content))
}

export function plainText(value: unknown, indent?: number): string {
  return JSON.stringify(value, bigintAsHex, indent)
}
