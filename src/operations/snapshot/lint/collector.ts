import type { Finding } from '../../../support/finding.ts'
import type { Count } from '../../../support/json-types.ts'

/** The limit per code. Further findings are only counted. */
const MAX_LISTED = 100

/** The number of unlisted findings with a given code. */
export interface Omitted {
  readonly code: string
  readonly count: Count
}

/** Collects the first MAX_LISTED findings of each code and counts the rest. */
export class FindingCollector {
  private readonly byCode = new Map<string, { readonly listed: Finding[]; count: number }>()

  add(code: string, createFinding: () => Omit<Finding, 'code'>): void {
    const group = this.byCode.getOrInsertComputed(code, () => ({ listed: [], count: 0 }))
    group.count++
    if (group.listed.length < MAX_LISTED) group.listed.push({ code, ...createFinding() })
  }

  /** Counts a finding without listing it. A finding with this code must already have been added. */
  omit(code: string): void {
    this.byCode.get(code)!.count++
  }

  findings(): readonly Finding[] {
    return [...this.byCode.values()].flatMap(({ listed }) => listed)
  }

  omitted(): readonly Omitted[] {
    return [...this.byCode]
      .map(([code, { listed, count }]) => ({ code, count: count - listed.length }))
      .filter(({ count }) => count > 0)
  }
}
