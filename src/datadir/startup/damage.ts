import { DAMAGED_LOGS, SHORT_LOGS } from './log-refusals.ts'
import type { Start } from './predict.ts'

const UNLOADABLE_SNAPSHOTS: readonly string[] = ['data.no-snapshot', 'data.no-valid-snapshot', 'data.snapshot-refused']

/** Whether a start fails because a file has lost data. Other refusals are cured by a setting, or leave the data intact. */
export function failsOnDamage({ refusal, picked, logs, oversized }: Start): boolean {
  if (refusal === null) return false
  const { code, file } = refusal
  if (UNLOADABLE_SNAPSHOTS.includes(code)) return picked!.unloaded.length > 0
  if (SHORT_LOGS.has(code)) return file !== logs.at(-1)?.file
  if (code === 'log.length' || code === 'log.undecodable') return oversized === null
  return code === 'log.gap' || DAMAGED_LOGS.has(code)
}
