/* Finds the JVM options with which newer Java versions do not start. */

import type { Field, SourceLine } from './expansion.ts'

export interface RemovedFlag extends SourceLine {
  readonly option: string
  /** The first Java version that is known to reject it. */
  readonly since: number
}

/** Common options of Java 8, each with the first long-term support version that rejects it. Older ones may only warn. */
const REMOVED: readonly (readonly [java: number, names: RegExp])[] = [
  [11, /^(UseParNewGC|CMSIncremental\w+|UseCMSCompactAtFullCollection|CMSFullGCsBeforeCompaction)$/],
  [11, /^PrintGC(TimeStamps|DateStamps|Cause|Application(Stopped|Concurrent)Time)$/],
  [11, /^Print(TenuringDistribution|HeapAtGC|AdaptiveSizePolicy|ReferenceGC|PromotionFailure|FLSStatistics)$/],
  [11, /^(UseGCLogFileRotation|NumberOfGCLogFiles|GCLogFileSize|ExplicitGCInvokesConcurrentAndUnloadsClasses)$/],
  [11, /^(UseFastAccessorMethods|UseCGroupMemoryLimitForHeap|-Xincgc|-d64)$/],
  [17, /^(UseConcMarkSweepGC|(Use)?CMS\w+|UseParallelOldGC|(Max)?PermSize|AggressiveOpts|PrintSafepointStatistics)$/],
  [21, /^(UseBiasedLocking|BiasedLocking\w+)$/],
  [25, /^((Max|Min|Initial)RAMFraction|ScavengeBeforeFullGC)$/],
  [25, /^-Djava\.security\.manager(=(?!disallow$).*)?$/],
]

export function removedFlags(fields: readonly Field[]): readonly RemovedFlag[] {
  const lastIgnoreSwitch = fields.findLast(({ text }) => /^-XX:[+-]IgnoreUnrecognizedVMOptions$/.test(text))
  const ignoresUnknownOptions = lastIgnoreSwitch?.text.includes('+')
  if (ignoresUnknownOptions) return []
  return fields.flatMap(({ text, file, line, certain }) => {
    const since = certain && text.startsWith('-') ? rejectedSince(text) : undefined
    return since === undefined ? [] : { file, line, option: text, since }
  })
}

/** Returns the Java version from which on an option is known to be rejected, or undefined. */
function rejectedSince(option: string): number | undefined {
  const name = /^-XX:[+-]?(\w+)/.exec(option)?.[1] ?? option
  return REMOVED.find(([, names]) => names.test(name))?.[0]
}
