import { isUtf8 } from 'node:buffer'
import { secretIn } from '../../../formats/payload/secrets.ts'
import type { Count } from '../../../support/json-types.ts'
import { type DiffLine, lineDiff } from '../../../support/line-diff.ts'

export interface ValueDiff {
  /** @description Null for null data. */
  readonly beforeBytes: Count | null
  readonly afterBytes: Count | null
  /** @description Why no lines are shown; null if they are. */
  readonly hidden: 'secret' | 'binary' | null
  readonly lines: readonly DiffLine[]
}

export function valueDiff(
  realPath: string,
  before: Uint8Array | null,
  after: Uint8Array | null,
  showSecrets: boolean,
): ValueDiff {
  const hidden = reasonToHide(realPath, [before, after], showSecrets)
  const linesOf = (value: Uint8Array | null) => (value?.length ? Buffer.from(value).toString().split('\n') : [])
  const lines = hidden === null ? lineDiff(linesOf(before), linesOf(after)) : []
  return { beforeBytes: before?.length ?? null, afterBytes: after?.length ?? null, hidden, lines }
}

function reasonToHide(
  realPath: string,
  values: readonly (Uint8Array | null)[],
  showSecrets: boolean,
): ValueDiff['hidden'] {
  if (!showSecrets && values.some((value) => secretIn(Buffer.from(realPath), value) !== undefined)) return 'secret'
  const isBinary = values.some((value) => value !== null && (!isUtf8(value) || value.includes(0)))
  return isBinary ? 'binary' : null
}
