/* data ls: lists the files in a data directory, the zxids that they cover, and the files that a server will load. */

import type { ReadOptions } from '../../datadir/read/read-logs.ts'
import { blankError, isBlank } from '../../datadir/resolve/blank.ts'
import type { LayoutOptions } from '../../datadir/resolve/layout.ts'
import { layoutFindings } from '../../datadir/resolve/layout-findings.ts'
import { withServerLimit } from '../../datadir/resolve/record-limit.ts'
import { type DataEntry, dataEntries } from '../../datadir/startup/data-entries.ts'
import type { Tail } from '../../formats/txnlog/tail.ts'
import { openInput } from '../../input/open.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { type FreeSpace, freeSpaceAt } from './free-space.ts'
import { chainFindings, chainOf, filesLoadedAtStartup } from './ls-chain.ts'
import { type DescribedFile, describeEntry } from './ls-file.ts'
import { ignoredDataFindings, locationFindings } from './ls-location.ts'

export interface ListedFile extends DataEntry {
  readonly bytes: Count | null
  readonly allocatedBytes: Count | null
  /** The offset after the last record. */
  readonly usedBytes: Count | null
  /** For a snapshot, the zxid in its name. */
  readonly firstZxid: bigint | null
  readonly lastZxid: bigint | null
  /** @description Number of transactions or znodes; null if they were not counted. */
  readonly records: Count | null
  readonly end: Tail | null
  /** @description Null if unknown without --verify. */
  readonly usable: boolean | null
  /** @description A server of the newest release line reads the file at startup. */
  readonly loaded: boolean
}

/** A contiguous range of zxids. */
export interface ChainRun {
  readonly fromZxid: bigint
  readonly toZxid: bigint
}

export interface DataLsResult {
  readonly directory: string
  readonly snapshotDirectory: string
  readonly logDirectory: string
  /** @description Every transaction and znode was read. */
  readonly verified: boolean
  readonly files: readonly ListedFile[]
  /** @description The contiguous zxid ranges in the logs, in order. There is a gap between any two entries. */
  readonly chain: readonly ChainRun[]
  readonly loads: {
    readonly snapshot: string | null
    readonly logs: readonly string[]
    /** The zxid of the last loaded record, or that of the snapshot if no record is loaded. */
    readonly lastZxid: bigint | null
  }
  readonly findings: readonly Finding[]
}

export interface DataLsOptions extends ReadOptions, LayoutOptions {
  readonly verify: boolean
  /** The free space is not part of the result, which depends only on the files. */
  readonly onFreeSpace?: (free: FreeSpace) => void
}

/** Throws `input.*` when a directory cannot be read. */
export async function listData(request: DataLsOptions): Promise<DataLsResult> {
  const location = await openInput(request, 'server')
  const options = withServerLimit(request, location)
  request.onFreeSpace?.(freeSpaceAt(location))
  const entries = await dataEntries(location)
  if (entries.length === 0 && isBlank(location.layout)) throw blankError(location.directory)
  const files: DescribedFile[] = []
  const findings: Finding[] = []
  for (const entry of entries) {
    const { file, problems } = await describeEntry(entry, options)
    files.push(file)
    findings.push(...problems, ...locationFindings(entry, location))
  }
  const ignoredData = ignoredDataFindings(location, entries, options)
  // If the listed directory is itself one that a server ignores, none of its files is loaded.
  const isReadByServer = !ignoredData.some(({ file }) => file === location.snapshots)
  const loads = filesLoadedAtStartup(isReadByServer ? files : [])
  const chain = chainOf(files)
  return {
    directory: location.directory,
    snapshotDirectory: location.snapshots,
    logDirectory: location.logs,
    verified: options.verify,
    files: files.map((file) => ({ ...file, loaded: file.file === loads.snapshot || loads.logs.includes(file.file) })),
    chain,
    loads,
    findings: [
      ...layoutFindings(location.layout),
      ...findings,
      ...ignoredData,
      ...(isReadByServer ? chainFindings(chain, loads.snapshot, files) : []),
    ],
  }
}
