/* The figures of `data ls --usage`. Pure. */

import type { Count } from '../../support/json-types.ts'
import type { Usage, UsageRow } from './usage.ts'

/** @description The disk usage of one member. A null figure is unknown. */
export interface UsageSummary {
  /** @description Null for files that are read in place. */
  readonly server: Count | null
  readonly usedBytes: Count | null
  readonly freeBytes: Count | null
  readonly freeForLogsBytes: Count | null
}

export const allocatedBytesOf = (files: Usage['files']): number =>
  files.reduce((sum, { allocatedBytes }) => sum + (allocatedBytes ?? 0), 0)

export function usageSummaryOf({ server, usage }: UsageRow): UsageSummary {
  return {
    server: server?.id ?? null,
    usedBytes: usage && allocatedBytesOf(usage.files),
    freeBytes: usage?.freeSpace.snapshots ?? null,
    freeForLogsBytes: usage?.freeSpace.logs ?? null,
  }
}
