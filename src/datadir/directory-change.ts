/*
 * The plan of a command whose result is an output directory.
 *
 * output-refusal.ts decides whether the caller can write the directory, and new-directory.ts stages and publishes it.
 * write/restored.ts writes every restored data directory.
 */

import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { type Change, type Check, outputChange, type Plan, refusedPreview, withNotes } from '../support/change.ts'
import type { Finding } from '../support/finding.ts'
import { realPathForWrite } from '../support/owner/control.ts'
import { outputRefusal } from './output-refusal.ts'
import { leftoversOf, sizeOf } from './staging.ts'

export interface PlannedDirectory {
  readonly output: string
  /** The size of each file in bytes, before compression. */
  readonly sizes: readonly number[]
  readonly isCompressed?: boolean
}

/** Refuses an output that cannot be written. The refusal keeps the steps, so that any user can preview the plan. */
export async function directoryChange(
  plan: Plan,
  findings: readonly Finding[],
  { output, sizes, isCompressed = false }: PlannedDirectory,
  write: () => Promise<readonly Check[]>,
): Promise<Change> {
  const target = realPathForWrite(output)
  const leftovers = leftoversOf(target)
  // Only the directory and the sizes matter to the check, so the names are placeholders.
  const files = sizes.map((bytes, i) => ({ path: join(target, `file-${i}`), bytes }))
  const fullSizeRefusal = outputRefusal(files, sizeOf(leftovers))
  // The compressed size is unknown, so for compressed output only the creation of one empty file is checked.
  const refusal = isCompressed ? outputRefusal([{ ...files[0]!, bytes: 0 }], sizeOf(leftovers)) : fullSizeRefusal
  if (refusal !== null) return refusedPreview(plan, refusal, findings)

  const notes: string[] = []
  if (fullSizeRefusal !== null) {
    notes.push(`free space is not checked: the output fits into ${output} only if compressed`)
  }
  if (leftovers.length > 0) notes.push(`an interrupted run left these, which are removed: ${leftovers.join(', ')}`)
  return outputChange(withNotes(plan, notes), findings, write)
}

/** How to undo the output. An existing directory stays, because it may be a mount point or the working directory. */
export function removalOf(output: string): string {
  return existsSync(output) ? `remove the new files from ${resolve(output)}` : `remove ${output}`
}
