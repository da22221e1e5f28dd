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
  if (misplaced !== undefined || (!kinds.includes('directory') && (shared.at ?? shared.logDir) !== undefined)) {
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

async function compare(a: Side, b: Side, options: DiffOptions): Promise<ZnodeDiffResult> {
  const { progress, signal } = options
  const path = options.path ?? a.root ?? b.root ?? '/'
  const unrelated = options.path === undefined && b.root !== undefined && !isWithin(path, b.root)
  const pathB = options.pathB ?? (unrelated ? b.root! : path)
  const chroots = [
    a.chroot === undefined ? (b.chroot ?? null) : a.chroot,
    b.chroot === undefined ? (a.chroot ?? null) : b.chroot,
  ] as const
  const counts = { added: 0, removed: 0, changed: 0 }
  const znodes = [0, 0]
  const differences = tally<Difference>()
  const unknown = tally<string>()
  let hidden: string | undefined
  progress.start(`znodes below ${path}`)
  for await (const [before = null, after = null] of mergeByPath(
    a.records(path, chroots[0], path),
    b.records(pathB, chroots[1], path),
  )) {
    const at = (before ?? after)!.path
    if (before !== null && ++znodes[0]! % 256 === 0) progress.update(znodes[0]!)
    if (after !== null) znodes[1]!++
    signal.throwIfAborted()
    // The other side's znodes below an unreadable one are neither added nor removed.
    if (hidden !== undefined && isWithin(at, hidden)) continue
    if (options.skipsEphemerals && [before, after].every((one) => one === null || one.type === 'ephemeral')) continue
    const both = before !== null && after !== null
    if (both && (before.unreadable || after.unreadable)) hidden = at
    const fields = both ? changedFields(before, after, a.hasTypes && b.hasTypes) : []
    if (both && fields.length === 0) {
      if ([before, after].some(isIncomplete)) record(unknown, at)
      continue
    }
    const change = both ? 'changed' : before === null ? 'added' : 'removed'
    const paths = [prefixChroot(chroots[0], at), prefixChroot(chroots[1], rebase(at, path, pathB))].map((real) =>
      Buffer.from(real),
    )
    const secret = [before, after].some(
      (one) => one?.redactedBytes !== undefined || paths.some((real) => secretIn(real, one?.data) !== undefined),
    )
    counts[change]++
    record(differences, { change, path: at, fields })
    options.onDifference({ change, path: at, fields, before, after, secret })
  }
  progress.finish()
  if (znodes[0]! + znodes[1]! === 0) {
    throw new ZkopsError('input.no-znode', `${path} exists in neither ${a.name} nor ${b.name}`, {
      hint: 'Check the path.',
    })
  }
  const message = `${tallyText(unknown)} could not be compared completely: redacted, masked or unreadable`
  return {
    ...counts,
    notCompared: unknown.count,
    differences: differences.first,
    sides: [a, b].map(({ kind, name, zxid }, index) => ({
      kind,
      name,
      path: index === 0 ? path : pathB,
      zxid,
      znodes: znodes[index]!,
    })),
    findings: [...a.findings, ...b.findings, ...tallyWarning('znode.not-compared', unknown, message)],
  }
}

const isIncomplete = ({ data, acl, unreadable }: ZnodeRecord): boolean =>
  unreadable === true || data === undefined || acl === undefined || isMasked(acl)

function changedFields(a: ZnodeRecord, b: ZnodeRecord, hasTypes: boolean): DiffField[] {
  const fields: DiffField[] = []
  const [sizeA, sizeB] = [a, b].map(({ data, redactedBytes }) =>
    data === undefined ? redactedBytes : (data?.length ?? -1),
  )
  const known = a.data !== undefined && b.data !== undefined
  if (known ? !sameData(a.data, b.data) : sizeA !== undefined && sizeB !== undefined && sizeA !== sizeB) {
    fields.push('data')
  }
  if (a.acl === undefined || b.acl === undefined) return fields
  if (!sameAcl(a.acl, b.acl)) fields.push('acl')
  const typeOf = ({ type, ttlMs }: ZnodeRecord) => (hasTypes ? `${type} ${ttlMs}` : String(type === 'ephemeral'))
  if (typeOf(a) !== typeOf(b)) fields.push('type')
  return fields
}
