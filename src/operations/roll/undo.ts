import { recordsUndoCommand } from '../../change/ensemble/unfinished.ts'
import type { RollWork } from './work.ts'

/** Whether the plan's `undo` can be run. A resumed roll has the undo of its first attempt. */
export function hasUndoCommand({ kind, resumed }: Pick<RollWork, 'kind' | 'resumed'>): boolean {
  if (resumed !== null) return recordsUndoCommand(resumed)
  return kind.undo !== undefined && !kind.isUndoManual
}
