/*
 * snapshot dump: yields the selected content in file order, then the findings for the end of the file. Memory use is
 * constant unless logs are replayed. Znodes are yielded before the checksums at the end have verified them.
 */

import type { PayloadDecoder } from '../../datadir/read/decode-payloads.ts'
import { findingsAtEnd } from '../../datadir/read/intact-snapshot.ts'
import { type ReadSnapshotOptions, readSnapshot, type SnapshotDone } from '../../datadir/read/read-snapshot.ts'
import { usableSnapshot } from '../../datadir/read/usable-snapshot.ts'
import { aclPattern, type NodeFilter, nodeFilter } from '../../formats/snapshot/filter.ts'
import { ROW_WORDS } from '../../formats/snapshot/kernel/kernel.ts'
import { NODE_KINDS, type NodeKind } from '../../formats/snapshot/node.ts'
import type { NodeBatch, SnapshotPart } from '../../formats/snapshot/scan.ts'
import type { DigestBlock } from '../../formats/snapshot/trailer.ts'
import { openInput, type TreeLocation } from '../../input/open.ts'
import { type Finding, hasError } from '../../support/finding.ts'
import { checkSessionId } from '../../support/id64.ts'
import { pathGlob } from '../../support/path-glob.ts'
import type { FindCriteria } from '../../znodes/find-criteria.ts'

/** The selectable kinds other than znode types. */
const OTHER_KINDS = ['header', 'session', 'node', 'digest', 'lastZxid'] as const
export const DUMP_KINDS = [...NODE_KINDS, ...OTHER_KINDS] as const
export type DumpKind = (typeof DUMP_KINDS)[number]

/** The filter flags of the command line. */
export interface SnapshotSelection extends Pick<FindCriteria, 'path' | 'owner' | 'ownerHexReading' | 'acl'> {
  readonly kind?: readonly DumpKind[] | undefined
}

/** For a directory, the latest tree is used unless a point in time is specified. */
export interface DumpSnapshotOptions extends ReadSnapshotOptions, SnapshotSelection, TreeLocation {
  /** The maximum number of znodes. */
  readonly limit?: number | undefined
  /** Decodes znode values. */
  readonly decode?: boolean
}

export interface NodeDumpBatch extends NodeBatch {
  /** Present if decoding was requested. */
  readonly decode?: PayloadDecoder
}

export type SnapshotDumpPart =
  | Exclude<SnapshotPart, NodeBatch | { kind: 'acls' }>
  | NodeDumpBatch
  | { readonly kind: 'file'; readonly file: string; readonly findings: readonly Finding[] }
  | { readonly kind: 'digest'; readonly digest: DigestBlock }
  | { readonly kind: 'lastZxid'; readonly lastZxid: bigint }
  /** The exit code is 3 if `readable` is false. */
  | { readonly kind: 'end'; readonly findings: readonly Finding[]; readonly readable: boolean }

/** Throws `input.*` if the snapshot does not exist. */
export async function* dumpSnapshot(options: DumpSnapshotOptions): AsyncGenerator<SnapshotDumpPart> {
  const { snapshot, findings } = await usableSnapshot(await openInput(options, 'tree'))
  yield { kind: 'file', file: snapshot.file, findings }
  const wantedKinds = kindsWanted(options)
  const keepMatchingRows = nodeSelector(filterOf(options))
  const decoder = options.decode ? await loadDecoder() : {}

  let remainingNodes = options.limit ?? Number.POSITIVE_INFINITY
  for await (const part of checkingOwner(readSnapshot(snapshot, options), options)) {
    if (part.kind !== 'nodes') {
      yield* otherParts(part, snapshot.file, wantedKinds)
      continue
    }
    if (!wantedKinds.has('node')) continue
    const count = keepMatchingRows(part, remainingNodes)
    remainingNodes -= count
    if (count > 0) yield { ...part, count, ...decoder }
    if (remainingNodes <= 0) return
  }
}

async function loadDecoder(): Promise<Pick<NodeDumpBatch, 'decode'>> {
  const { decodePayload } = await import('../../formats/payload/decode.ts')
  return { decode: decodePayload }
}

/** The wanted parts before and after the znodes. */
function* otherParts(
  part: Exclude<SnapshotPart, NodeBatch> | SnapshotDone,
  file: string,
  wantedKinds: ReadonlySet<DumpKind>,
): Generator<SnapshotDumpPart> {
  if (part.kind === 'header' && wantedKinds.has('header')) yield part
  else if (part.kind === 'sessions' && wantedKinds.has('session')) yield part
  else if (part.kind === 'end') yield* endParts(part, file, wantedKinds)
}

/** Checks the decimal and hexadecimal interpretation of an owner while streaming, so the snapshot is read only once. */
async function* checkingOwner(
  parts: AsyncIterable<SnapshotPart | SnapshotDone>,
  { owner: value, ownerHexReading: hexReading }: DumpSnapshotOptions,
): AsyncGenerator<SnapshotPart | SnapshotDone> {
  if (value === undefined || hexReading === undefined) return yield* parts
  const seenOwners = new Set<bigint>()
  for await (const part of parts) {
    if (part.kind === 'nodes') {
      for (const owner of [value, hexReading]) {
        if (hasOwner(part, owner)) seenOwners.add(owner)
      }
    }
    yield part
  }
  checkSessionId({ value, hexReading }, (id) => seenOwners.has(id))
}

function hasOwner(batch: NodeBatch, owner: bigint): boolean {
  const isOwned = nodeFilter({ owner })
  for (let row = 0; row < batch.count; row++) if (isOwned(batch, row)) return true
  return false
}

function* endParts(done: SnapshotDone, file: string, wantedKinds: ReadonlySet<DumpKind>): Generator<SnapshotDumpPart> {
  const { digest = null, lastZxid = null } = done.end.trailer ?? {}
  if (digest !== null && wantedKinds.has('digest')) yield { kind: 'digest', digest }
  if (lastZxid !== null && wantedKinds.has('lastZxid')) yield { kind: 'lastZxid', lastZxid }
  const findings = findingsAtEnd(done, file)
  yield { kind: 'end', findings, readable: !hasError(findings) }
}

/** Returns the kinds in `kind`. The default is only znodes if there is a znode filter, and otherwise everything. */
function kindsWanted({ path, kind, owner, acl }: SnapshotSelection): ReadonlySet<DumpKind> {
  if (kind !== undefined) {
    const hasNodeKind = kind.some(isNodeKind)
    return new Set(hasNodeKind ? [...kind, 'node'] : kind)
  }
  const hasNodeFilter = path !== undefined || owner !== undefined || acl !== undefined
  return new Set(hasNodeFilter ? ['node'] : OTHER_KINDS)
}

function filterOf({ path, kind, owner, acl }: SnapshotSelection): NodeFilter | undefined {
  const kinds = (kind ?? []).filter(isNodeKind)
  const allowsEveryType = kinds.length === 0 || kind?.includes('node')
  const filter: NodeFilter = {
    ...(path === undefined ? {} : { path: pathGlob(path) }),
    ...(allowsEveryType ? {} : { kinds: new Set(kinds) }),
    ...(owner === undefined ? {} : { owner }),
    ...(acl === undefined ? {} : { acl: aclPattern(acl) }),
  }
  return Object.keys(filter).length === 0 ? undefined : filter
}

function isNodeKind(kind: DumpKind): kind is NodeKind {
  return (NODE_KINDS as readonly string[]).includes(kind)
}

/** The returned function changes a batch so that its first rows are the matching ones, and returns their count. */
function nodeSelector(filter: NodeFilter | undefined): (batch: NodeBatch, maxRows: number) => number {
  if (filter === undefined) return ({ count }, maxRows) => Math.min(count, maxRows)
  const passes = nodeFilter(filter)
  return (batch, maxRows) => compactRows(batch, passes, maxRows)
}

/** Moves up to `maxRows` matching rows to the front of the table and returns their count. */
function compactRows(batch: NodeBatch, passes: (batch: NodeBatch, row: number) => boolean, maxRows: number): number {
  const { table } = batch
  let keptRows = 0
  for (let row = 0; row < batch.count && keptRows < maxRows; row++) {
    if (!passes(batch, row)) continue
    table.copyWithin(keptRows * ROW_WORDS, row * ROW_WORDS, (row + 1) * ROW_WORDS)
    keptRows++
  }
  return keptRows
}
