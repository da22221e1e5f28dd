import type { Finding } from '../../../support/finding.ts'
import type { Count, Int, IsoTime, NonNegative } from '../../../support/json-types.ts'
import type { LargeRecord } from './largest.ts'
import type { Rates } from './rate-series.ts'

export interface Counted {
  readonly count: Count
  /** @description Size of the complete records, as in log dump. */
  readonly bytes: Count
}

/** A count that may be too low. */
export interface Estimated extends Counted {
  /** @description Absent if the count is exact. Otherwise the true count is at most count + maxMissed. */
  readonly maxMissed?: Count
}

export interface ErrorCount {
  /** Null if a failed operation retains its original body instead of an error code. */
  readonly code: Int | null
  readonly name: string | null
  readonly count: Count
}

export interface StatFile {
  readonly file: string
  /** @description Number of transactions counted. */
  readonly txns: Count
  /** @description File size after decompression. */
  readonly bytes: Count
  /** @description Offset after the last readable record, after decompression. */
  readonly usedBytes: Count
  /** @description File size on disk; null for a pipe. */
  readonly apparentBytes: Count | null
  /** @description Size of the allocated disk blocks; null for a pipe. */
  readonly allocatedBytes: Count | null
}

/** A ratio is null if its divisor is zero. */
export interface Amplification {
  /** @description Znode data in create, setData and reconfig operations, including those in multis. */
  readonly dataBytes: Count
  /** @description bytes / dataBytes. */
  readonly recordsPerData: NonNegative | null
  /** @description allocatedBytes / usedBytes over all files. */
  readonly allocatedPerUsed: NonNegative | null
}

/**
 * @description Statistics of the transactions that log dump prints for the same files and selection. Lists are sorted
 * by count, then bytes. --top limits paths, byPrefix, sessions and largest.
 */
export interface StatLogResult {
  /** @description Number of transactions. */
  readonly txns: Count
  /** @description Size of all records, from checksum to end marker. */
  readonly bytes: Count
  /** @description The first transaction read. */
  readonly fromZxid: bigint | null
  /** @description The last transaction read. */
  readonly toZxid: bigint | null
  readonly firstTime: IsoTime | null
  readonly lastTime: IsoTime | null
  /** @description Each transaction counts once. The operations in a multi are in byOp. */
  readonly byType: readonly ({ readonly type: string } & Counted)[]
  /** @description Operations in multis. Failed ones have the type error. */
  readonly byOp: readonly { readonly type: string; readonly count: Count }[]
  /** @description Number of path components in each prefix. */
  readonly depth: Count
  /** @description Paths cut to depth components. A transaction counts once for each distinct prefix. */
  readonly byPrefix: readonly ({ readonly prefix: string } & Estimated)[]
  /**
   * @description A transaction counts once, with its full size, for each distinct path: its own, those removed by a
   * closeSession, and those that a successful multi writes. A check is not a write.
   */
  readonly paths: readonly ({ readonly path: string } & Estimated)[]
  /** @description Transactions by session. */
  readonly sessions: readonly ({ readonly session: bigint } & Estimated)[]
  /** @description Failed requests: transactions of type error. */
  readonly errors: readonly ErrorCount[]
  /** @description Failed operations in multis. code is null for an operation that retains its original body. */
  readonly failedOps: readonly ErrorCount[]
  /** @description The largest records, at most 1000. Earlier records win ties. */
  readonly largest: readonly LargeRecord[]
  readonly rates: Rates
  /** @description Number of distinct values; null if not all of them were retained. */
  readonly distinct: {
    readonly paths: Count | null
    readonly prefixes: Count | null
    readonly sessions: Count | null
  }
  /** @description Upper bound on the count of a value that was not retained; 0 if all were retained. */
  readonly maxMissed: { readonly paths: Count; readonly prefixes: Count; readonly sessions: Count }
  /** @description Every count is exact. Always true with --exact. */
  readonly exact: boolean
  /** @description In reading order. */
  readonly files: readonly StatFile[]
  readonly amplification: Amplification
  readonly findings: readonly Finding[]
  /** @description False if a log is damaged, apart from a truncated end of the last one. The exit code is then 3. */
  readonly readable: boolean
}
