/*
 * data ls: lists the files in a data directory, the zxids that they cover, and the files that a server will load.
 *
 * Without --verify, only the header and both ends of a log are read (datadir/log-ends.ts), and only the bytes of a
 * snapshot that a server checks before loading it. A log that does not end with a record is read in full to classify
 * its end.
 */

import { existsSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { snapshotSkipReason } from '../../datadir/candidate-snapshot.ts'
import { type SnapshotFile, snapshotFile } from '../../datadir/data-files.ts'
import { logEnds } from '../../datadir/log-ends.ts'
import { examineSnapshot } from '../../datadir/read/examine-snapshot.ts'
import type { ReadOptions } from '../../datadir/read/read-logs.ts'
import { blankError, isBlank } from '../../datadir/resolve/blank.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import type { LayoutOptions } from '../../datadir/resolve/layout.ts'
import { layoutFindings } from '../../datadir/resolve/layout-findings.ts'
import { withServerLimit } from '../../datadir/resolve/record-limit.ts'
import { type DataEntry, dataEntries } from '../../datadir/startup/data-entries.ts'
import { payloadLimit } from '../../formats/txnlog/scan.ts'
import type { Tail } from '../../formats/txnlog/tail.ts'
import { openInput } from '../../input/open.ts'
import { diskSize } from '../../io/disk-size.ts'
import { ASK_DOCTOR } from '../../support/advice.ts'
import { isKind } from '../../support/errors.ts'
import { type Finding, hasError, makeFinding } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { verifyLogs } from '../log/verify.ts'
import { type FreeSpace, freeSpaceAt } from './free-space.ts'
import { chainFindings, chainOf, filesLoadedAtStartup } from './ls-chain.ts'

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

export type DescribedFile = Omit<ListedFile, 'loaded'>
type DescribedEntry = { readonly file: DescribedFile; readonly problems: readonly Finding[] }

async function describeEntry(entry: DataEntry, options: DataLsOptions): Promise<DescribedEntry> {
  const size = await diskSize(entry.file)
  const description = {
    ...entry,
    bytes: size?.apparentBytes ?? null,
    allocatedBytes: size?.allocatedBytes ?? null,
    usedBytes: null,
    firstZxid: null,
    lastZxid: null,
    records: null,
    end: null,
    usable: null,
  }
  try {
    if (entry.kind === 'log') return await describeLog(description, options)
    if (entry.kind === 'snapshot') return await describeSnapshot(description, options)
  } catch (error) {
    if (!isKind(error, 'input')) throw error
    const problem = { code: 'data.unreadable', severity: 'error', message: error.message, file: entry.file } as const
    return { file: { ...description, usable: false }, problems: [problem] }
  }
  return { file: description, problems: [] }
}

async function describeLog(description: DescribedFile, options: DataLsOptions): Promise<DescribedEntry> {
  const ends = options.verify ? undefined : await logEnds(description.file, payloadLimit(options.juteMaxbuffer))
  if (ends !== undefined) {
    const { tail, ...extent } = ends
    return { file: { ...description, ...extent, end: tail }, problems: [] }
  }
  // The whole log is read with --verify, or if its ends alone do not describe it.
  const { files, findings } = await verifyLogs({ ...options, logPaths: [description.file] })
  const { usedBytes, firstZxid, lastZxid, records, tail } = files[0]!
  const usable = tail !== 'damaged' && !hasError(findings)
  const file = { ...description, usedBytes, firstZxid, lastZxid, records, end: tail, usable }
  return { file, problems: findings.filter(({ severity }) => severity !== 'info') }
}

async function describeSnapshot(description: DescribedFile, options: DataLsOptions): Promise<DescribedEntry> {
  const zxids = { firstZxid: description.nameZxid, lastZxid: description.nameZxid }
  const snapshot = snapshotFile(description.file)
  if (!options.verify) {
    const problem = candidateProblem(snapshot)
    // The quick check can rule a snapshot out, but cannot prove that it is usable.
    const usable = problem === undefined ? null : false
    return { file: { ...description, ...zxids, usable }, problems: problem === undefined ? [] : [problem] }
  }
  const { result, isIntact } = await examineSnapshot(snapshot, { ...options, digest: false })
  const usable = isIntact && result.serverAccepts
  const problems = result.findings.filter(({ severity }) => severity !== 'info')
  return { file: { ...description, ...zxids, records: result.nodes, usedBytes: description.bytes, usable }, problems }
}

function candidateProblem(snapshot: SnapshotFile): Finding | undefined {
  const skipReason = snapshotSkipReason(snapshot)
  if (skipReason === undefined) return undefined
  const { file } = snapshot
  if (skipReason.how === 'unreadable') {
    return { code: 'data.unreadable', severity: 'error', message: skipReason.why, file }
  }
  const message = `${skipReason.why}: a server silently skips this snapshot and uses an older one`
  return { code: 'data.snapshot-incomplete', severity: 'warning', message, file }
}

/** Reports data that a server ignores: files next to version-2, or a version-2 nested in another. */
function ignoredDataFindings(
  { snapshots }: DataLocation,
  entries: readonly DataEntry[],
  { directory, config }: LayoutOptions,
): readonly Finding[] {
  const isFromConfig = config !== undefined && directory === undefined
  const isDataDir = isFromConfig || existsSync(join(snapshots, 'myid'))
  const hasDataFiles = entries.some(({ kind }) => kind === 'log' || kind === 'snapshot')
  const isNextToVersionDir = isDataDir && hasDataFiles && basename(resolve(snapshots)) !== 'version-2'
  // Without any data files, a renamed directory such as version-2.old is reported too.
  const versionDirectoryName = hasDataFiles ? /^version-2$/ : /^version-2/
  const ignoredDirectories = entries
    .filter(({ kind, file }) => kind === 'folder' && versionDirectoryName.test(basename(file)))
    .map(({ file }) => file)
  if (isNextToVersionDir) ignoredDirectories.unshift(snapshots)
  return ignoredDirectories.map((file) => {
    const message = 'a server does not read this directory: it reads only version-2 in dataDir and dataLogDir'
    const remedy = 'Run zkops data doctor to predict the next start and get a repair that moves the files.'
    return makeFinding('data.elsewhere', 'error', message, { file, remedy })
  })
}

function locationFindings({ file, kind, misplaced, stray }: DataEntry, location: DataLocation): Finding[] {
  const findings: Finding[] = []
  if (misplaced) {
    const kindName = kind === 'log' ? 'log' : 'snapshot'
    const expectedDirectory = kind === 'log' ? location.logs : location.snapshots
    const message = `a ${kindName} is in the wrong directory: servers refuse to start ("… directory has ${kindName} files")`
    const remedy = `Servers expect such a file in ${expectedDirectory}. ${ASK_DOCTOR}`
    findings.push(makeFinding('data.misplaced', 'error', message, { file, remedy }))
  }
  if (stray) {
    const message = `ZooKeeper 3.6 and later read this copy as a separate ${kind}; 3.4 and 3.5 ignore it`
    findings.push(makeFinding('data.stray-copy', 'warning', message, { file, remedy: ASK_DOCTOR }))
  }
  return findings
}
