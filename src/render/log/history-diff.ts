/* The diff of the value and the ACL that `log history` prints below a change. */

import type { ZnodeEvent } from '../../datadir/history/znode-events.ts'
import { publicFields } from '../../formats/payload/secrets.ts'
import type { AclList } from '../../formats/txnlog/types.ts'
import { type DiffLine, lineDiff } from '../../support/line-diff.ts'
import { decodedLines } from '../common/decoded-text.ts'
import { isRedacted } from '../common/redaction.ts'
import { dataDiff, dataSide, decodedDiff } from '../data/diff.ts'
import type { BodyOptions } from './txn-json.ts'
import { aclEntries, type TxnTextOptions } from './txn-text.ts'

type DiffOptions = TxnTextOptions & BodyOptions

/** Null is null data. Undefined means that the znode does not exist, or that the logs do not record its value. */
type Value = Uint8Array | null | undefined

export function changeDiff(event: ZnodeEvent, options: DiffOptions): readonly DiffLine[] {
  const { change, before, after } = event
  if (change === 'acl') return aclDiff(before?.acl, after!.acl!)
  const hasCustomAcl = change === 'created' && !isOpenAcl(after?.acl)
  const acl = hasCustomAcl ? aclDiff(before?.acl, after!.acl!) : []
  if (!options.data || options.dataWidth === 0) return acl
  return [...dataLines(event, options), ...acl]
}

function dataLines(event: ZnodeEvent, options: DiffOptions): readonly DiffLine[] {
  const { dataWidth } = options
  const path = Buffer.from(event.path)
  const before: Value = event.before?.data
  const isDeleted = event.after === null
  const after: Value = isDeleted ? undefined : (event.after.data ?? null)
  const decodedBefore = decodedValueLines(path, before, options)
  const decodedAfter = decodedValueLines(path, after, options)

  const hasSecret = isRedacted(path, before, options) || isRedacted(path, after, options)
  const isOnlyOneDecoded = (decodedBefore === null) !== (decodedAfter === null)
  if (before === undefined || after === undefined || hasSecret || isOnlyOneDecoded) {
    // The two sides cannot be compared, so each is shown in full.
    return [...dataSide('-', before, decodedBefore, dataWidth), ...dataSide('+', after, decodedAfter, dataWidth)]
  }

  if (decodedBefore !== null && decodedAfter !== null) {
    const lines = decodedDiff(decodedBefore, decodedAfter, dataWidth)
    // Values that decode to the same lines may still differ in their bytes.
    if (lines.length > 0) return lines
  }
  return dataDiff(before, after, dataWidth)
}

/** The lines that are shown instead of the raw value, or null to show it as it is. */
function decodedValueLines(path: Uint8Array, value: Value, options: DiffOptions): readonly string[] | null {
  const { decode } = options
  if (isRedacted(path, value, options)) {
    const fields = decode === undefined ? null : publicFields(value!)
    const publicLines = fields === null ? null : decodedLines(fields)
    return publicLines ?? ['(redacted)']
  }

  const payload = value ? decode?.(path, value) : null
  // Text and JSON need no decoding, because their lines can be compared directly.
  if (!payload || payload.kind === 'text' || payload.kind === 'json') return null
  return decodedLines(payload)
}

function aclDiff(before: AclList | undefined, after: AclList): DiffLine[] {
  const entries = (acl: AclList) => (acl === null ? ['(null)'] : aclEntries(acl))
  return lineDiff(before === undefined ? [] : entries(before), entries(after)).map(({ sign, text }) => ({
    sign,
    text: `acl ${text}`,
  }))
}

/** The default open ACL is not printed. */
function isOpenAcl(acl: AclList | undefined): boolean {
  return acl !== undefined && acl !== null && aclEntries(acl).join() === 'world:anyone:cdrwa'
}
