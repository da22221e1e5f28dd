/* Compares the content of two subtrees: values, ACLs and types. Versions, zxids and times are ignored. */

import { isMasked, sameAcl } from '../../../change/znodes/acl.ts'
import { tallyWarning } from '../../../change/znodes/findings.ts'
import { rebase, record, sameData, tally, tallyText } from '../../../change/znodes/model.ts'
import type { OpenTreeOptions } from '../../../datadir/read/open-tree.ts'
import { prefixChroot } from '../../../ensemble/session.ts'
import { secretIn } from '../../../formats/payload/secrets.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Count } from '../../../support/json-types.ts'
import type { PointInTime } from '../../../support/point-in-time.ts'
import { isWithin } from '../../../support/znode-path.ts'
import { mergeByPath, type ZnodeRecord } from '../../../znodes/stream/record.ts'
import { ZNODES_PER_UPDATE } from '../progress.ts'
import { kindOf, liveOptionsFor, type Side, type SideKind, type SideOptions, withSide } from './sides.ts'

export type DiffField = 'data' | 'acl' | 'type'

export interface Difference {
  readonly change: 'added' | 'removed' | 'changed'
  readonly path: string
  readonly fields: readonly DiffField[]
}

export interface ZnodeDifference extends Difference {
  readonly before: ZnodeRecord | null
  readonly after: ZnodeRecord | null
  /** Either value is a known secret. */
  readonly secret: boolean
}

export interface DiffSide {
  readonly kind: SideKind
  readonly name: string
  readonly path: string
  readonly zxid: bigint | null
  readonly znodes: Count
}

export interface ZnodeDiffResult {
  readonly added: Count
  readonly removed: Count
  readonly changed: Count
  /** @description Znodes that show no difference, but have a part that is redacted, masked or unreadable. */
  readonly notCompared: Count
  /** @description The first 1000 differences. --format jsonl prints all, with their values. */
  readonly differences: readonly Difference[]
  readonly sides: readonly DiffSide[]
  readonly findings: readonly Finding[]
}

export interface SideRequest {
  readonly location: string
  readonly at: PointInTime | undefined
  readonly logDir: string | undefined
}

export interface DiffOptions extends SideOptions, Pick<OpenTreeOptions, 'juteMaxbuffer' | 'progress'> {
  readonly a: SideRequest
  readonly b: SideRequest
  /** Defaults for each directory side that does not specify its own options. */
  readonly shared: Omit<SideRequest, 'location'>
  readonly path: string | undefined
  readonly pathB: string | undefined
  readonly skipsEphemerals?: boolean
  readonly onDifference: (difference: ZnodeDifference) => void
}

export async function diffZnodes(options: DiffOptions): Promise<ZnodeDiffResult> {
  const { a, b, shared } = options
  if (a.location === '-' && b.location === '-') throw new ZkopsError('usage', 'only one side can be standard input')
  const kinds = [await kindOf(a.location), await kindOf(b.location)] as const
  const misplaced = [a, b].find(({ at, logDir }, index) => kinds[index] !== 'directory' && (at ?? logDir) !== undefined)
  const isSharedUnused = !kinds.includes('directory') && (shared.at ?? shared.logDir) !== undefined
  if (misplaced !== undefined || isSharedUnused) {
    throw new ZkopsError(
      'usage',
      `cannot select a point in time or logs: ${(misplaced ?? a).location} is not a data directory`,
    )
  }

  const { juteMaxbuffer, progress, signal } = options
  const named = [a, b].find(({ location }) => /^live:[^:]+$/.test(location))?.location ?? 'live'
  const live = options.live.ensemble === undefined ? liveOptionsFor(named, options.live) : options.live
  const tree = ({ location, at = shared.at, logDir = shared.logDir }: SideRequest, other?: Side) => ({
    location,
    at: at && { ...at, chroot: other?.chroot },
    logDir,
    live,
    juteMaxbuffer,
    progress,
    signal,
  })

  // The path of a deletion is relative to the chroot of the other side, so that side is opened first.
  if (kinds[0] === 'directory' && (a.at ?? shared.at)?.beforeDelete !== undefined) {
    return withSide(kinds[1], tree(b), options, (right) =>
      withSide(kinds[0], tree(a, right), options, (left) => compare(left, right, options)),
    )
  }
  return withSide(kinds[0], tree(a), options, (left) =>
    withSide(kinds[1], tree(b, left), options, (right) => compare(left, right, options)),
  )
}

/** The subtree of one side. */
interface Subtree {
  readonly side: Side
  readonly path: string
  readonly chroot: string | null
}

function compare(a: Side, b: Side, options: DiffOptions): Promise<ZnodeDiffResult> {
  const path = options.path ?? a.root ?? b.root ?? '/'
  const isUnrelated = options.path === undefined && b.root !== undefined && !isWithin(path, b.root)
  const pathB = options.pathB ?? (isUnrelated ? b.root! : path)
  const left = { side: a, path, chroot: chrootOf(a, b) }
  const right = { side: b, path: pathB, chroot: chrootOf(b, a) }
  return new Comparison(left, right, options).run()
}

/** A directory has no chroot of its own, and is read with that of the other side. */
function chrootOf(side: Side, other: Side): string | null {
  return side.chroot === undefined ? (other.chroot ?? null) : side.chroot
}

/** Walks both subtrees in tree order. Differences are reported with the paths of the left one. */
class Comparison {
  private readonly left: Subtree
  private readonly right: Subtree
  private readonly options: DiffOptions
  private readonly counts = { added: 0, removed: 0, changed: 0 }
  private readonly znodes = { left: 0, right: 0 }
  private readonly differences = tally<Difference>()
  private readonly incomplete = tally<string>()
  /** The other side's znodes below an unreadable one are neither added nor removed. */
  private unreadablePath: string | undefined

  constructor(left: Subtree, right: Subtree, options: DiffOptions) {
    this.left = left
    this.right = right
    this.options = options
  }

  async run(): Promise<ZnodeDiffResult> {
    const { left, right, znodes } = this
    const { progress, signal } = this.options
    const recordsOf = ({ side, path, chroot }: Subtree) => side.records(path, chroot, left.path)

    progress.start(`znodes below ${left.path}`)
    for await (const [before = null, after = null] of mergeByPath(recordsOf(left), recordsOf(right))) {
      if (before !== null) {
        znodes.left++
        if (znodes.left % ZNODES_PER_UPDATE === 0) progress.update(znodes.left)
      }
      if (after !== null) znodes.right++
      signal.throwIfAborted()
      this.compareZnode(before, after)
    }
    progress.finish()

    if (znodes.left + znodes.right === 0) {
      const message = `${left.path} exists in neither ${left.side.name} nor ${right.side.name}`
      throw new ZkopsError('input.no-znode', message, { hint: 'Check the path.' })
    }
    return this.result()
  }

  private compareZnode(before: ZnodeRecord | null, after: ZnodeRecord | null): void {
    const { path } = (before ?? after)!
    if (this.unreadablePath !== undefined && isWithin(path, this.unreadablePath)) return
    if (this.options.skipsEphemerals && isAbsentOrEphemeral(before) && isAbsentOrEphemeral(after)) return
    if (before === null || after === null) {
      this.report({ change: before === null ? 'added' : 'removed', path, fields: [] }, before, after)
      return
    }

    if (before.unreadable || after.unreadable) this.unreadablePath = path
    const fields = changedFields(before, after, this.left.side.hasTypes && this.right.side.hasTypes)
    if (fields.length > 0) this.report({ change: 'changed', path, fields }, before, after)
    else if (isIncomplete(before) || isIncomplete(after)) record(this.incomplete, path)
  }

  private report(difference: Difference, before: ZnodeRecord | null, after: ZnodeRecord | null): void {
    const { left, right } = this
    const { change, path, fields } = difference
    const serverPaths = [
      Buffer.from(prefixChroot(left.chroot, path)),
      Buffer.from(prefixChroot(right.chroot, rebase(path, left.path, right.path))),
    ]
    const secret = isSecret(before, serverPaths) || isSecret(after, serverPaths)

    this.counts[change]++
    record(this.differences, difference)
    this.options.onDifference({ change, path, fields, before, after, secret })
  }

  private result(): ZnodeDiffResult {
    const { left, right, znodes, incomplete } = this
    const message = `${tallyText(incomplete)} could not be compared completely: redacted, masked or unreadable`
    return {
      ...this.counts,
      notCompared: incomplete.count,
      differences: this.differences.first,
      sides: [summaryOf(left, znodes.left), summaryOf(right, znodes.right)],
      findings: [
        ...left.side.findings,
        ...right.side.findings,
        ...tallyWarning('znode.not-compared', incomplete, message),
      ],
    }
  }
}

function summaryOf({ side: { kind, name, zxid }, path }: Subtree, znodes: number): DiffSide {
  return { kind, name, path, zxid, znodes }
}

function isSecret(znode: ZnodeRecord | null, serverPaths: readonly Buffer[]): boolean {
  return znode?.redactedBytes !== undefined || serverPaths.some((path) => secretIn(path, znode?.data) !== undefined)
}

const isAbsentOrEphemeral = (znode: ZnodeRecord | null): boolean => znode === null || znode.type === 'ephemeral'

const isIncomplete = ({ data, acl, unreadable }: ZnodeRecord): boolean =>
  unreadable === true || data === undefined || acl === undefined || isMasked(acl)

function changedFields(a: ZnodeRecord, b: ZnodeRecord, hasTypes: boolean): DiffField[] {
  const fields: DiffField[] = []
  if (valuesDiffer(a, b)) fields.push('data')
  if (a.acl === undefined || b.acl === undefined) return fields
  if (!sameAcl(a.acl, b.acl)) fields.push('acl')
  const typeOf = ({ type, ttlMs }: ZnodeRecord) => (hasTypes ? `${type} ${ttlMs}` : String(type === 'ephemeral'))
  if (typeOf(a) !== typeOf(b)) fields.push('type')
  return fields
}

/** A redacted value can be compared only by its size. */
function valuesDiffer(a: ZnodeRecord, b: ZnodeRecord): boolean {
  if (a.data !== undefined && b.data !== undefined) return !sameData(a.data, b.data)
  const sizeA = valueSize(a)
  const sizeB = valueSize(b)
  return sizeA !== undefined && sizeB !== undefined && sizeA !== sizeB
}

/** Undefined if the value is unreadable. Null data has the size -1, so that it differs from empty data. */
function valueSize({ data, redactedBytes }: ZnodeRecord): number | undefined {
  return data === undefined ? redactedBytes : (data?.length ?? -1)
}
