/* Compares the znodes of two open sides, and reports each difference. */

import { isMasked, sameAcl } from '../../../change/znodes/acl.ts'
import { tallyWarning } from '../../../change/znodes/findings.ts'
import { rebase, sameData } from '../../../change/znodes/model.ts'
import { record, tally, tallyText } from '../../../change/znodes/tally.ts'
import { prefixChroot } from '../../../ensemble/session.ts'
import { secretIn } from '../../../formats/payload/secrets.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { isWithin } from '../../../support/znode-path.ts'
import { mergeByPath, type ZnodeRecord } from '../../../znodes/stream/record.ts'
import { ZNODES_PER_UPDATE } from '../progress.ts'
import type { Difference, DiffField, DiffOptions, DiffSide, ZnodeDiffResult } from './diff.ts'
import type { Side } from './sides.ts'

/** The subtree of one side. */
interface Subtree {
  readonly side: Side
  readonly path: string
  readonly chroot: string | null
}

/** Walks both subtrees in tree order. Differences are reported with the paths of the left one. */
export class Comparison {
  private readonly left: Subtree
  private readonly right: Subtree
  private readonly options: DiffOptions
  private readonly counts = { added: 0, removed: 0, changed: 0 }
  private readonly znodes = { left: 0, right: 0 }
  private readonly differences = tally<Difference>()
  private readonly incomplete = tally<string>()
  /** The latest znode that one side cannot read. Its descendants are skipped, or they would seem added or removed. */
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
    // Secrets are recognized by their path on the server, which can differ between the sides. Either path counts.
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
  // A record without an ACL is incomplete, so its type is not compared either.
  if (a.acl === undefined || b.acl === undefined) return fields
  if (!sameAcl(a.acl, b.acl)) fields.push('acl')
  if (typesDiffer(a, b, hasTypes)) fields.push('type')
  return fields
}

/** Without `hasTypes`, a side reports containers and TTL znodes as persistent, so only ephemerals can be told apart. */
function typesDiffer(a: ZnodeRecord, b: ZnodeRecord, hasTypes: boolean): boolean {
  if (hasTypes) return a.type !== b.type || a.ttlMs !== b.ttlMs
  return (a.type === 'ephemeral') !== (b.type === 'ephemeral')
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
