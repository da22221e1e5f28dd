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

/**
 * An ACL change shows only the ACL. Any other change shows the value, unless values are turned off. A creation also
 * shows its ACL, unless that is the default open ACL.
 */
export function changeDiff(event: ZnodeEvent, options: DiffOptions): readonly DiffLine[] {
  const { change, before, after } = event
  if (change === 'acl') return aclDiff(before?.acl, after!.acl!)
  const hasCustomAcl = change === 'created' && !isOpenAcl(after?.acl)
  const acl = hasCustomAcl ? aclDiff(before?.acl, after!.acl!) : []
  if (!options.data || options.dataWidth === 0) return acl
  return [...valueDiff(event, options), ...acl]
}

function valueDiff(event: ZnodeEvent, options: DiffOptions): readonly DiffLine[] {
  const { dataWidth } = options
  const path = Buffer.from(event.path)
  const before: Value = event.before?.data
  const isDeleted = event.after === null
  const after: Value = isDeleted ? undefined : (event.after.data ?? null)
  const wasSecret = isRedacted(path, before, options)
  const isSecret = isRedacted(path, after, options)
  const decodedBefore = wasSecret ? redactedLines(before!, options) : decodedValueLines(path, before, options)
  const decodedAfter = isSecret ? redactedLines(after!, options) : decodedValueLines(path, after, options)

  const isOnlyOneDecoded = (decodedBefore === null) !== (decodedAfter === null)
  if (before === undefined || after === undefined || wasSecret || isSecret || isOnlyOneDecoded) {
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

/** If decoding is on, the fields of a redacted value that are not secret are still shown. */
function redactedLines(value: Uint8Array, { decode }: DiffOptions): readonly string[] {
  const fields = decode === undefined ? null : publicFields(value)
  return (fields && decodedLines(fields)) ?? ['(redacted)']
}

/** The lines that are shown instead of the raw value, or null to show it as it is. */
function decodedValueLines(path: Uint8Array, value: Value, { decode }: DiffOptions): readonly string[] | null {
  const payload = value ? decode?.(path, value) : null
  // Text and JSON need no decoding, because their lines can be compared directly.
  if (!payload || payload.kind === 'text' || payload.kind === 'json') return null
  return decodedLines(payload)
}

/** `before` is undefined if there is no known earlier ACL. Every entry is then shown as added. */
function aclDiff(before: AclList | undefined, after: AclList): DiffLine[] {
  const entries = (acl: AclList) => (acl === null ? ['(null)'] : aclEntries(acl))
  return lineDiff(before === undefined ? [] : entries(before), entries(after)).map(({ sign, text }) => ({
    sign,
    text: `acl ${text}`,
  }))
}

/** Events share their ACLs. */
const isOpenByAcl = new WeakMap<object, boolean>()

/** Whether the ACL is known and is the default one, which grants every permission to every client. */
function isOpenAcl(acl: AclList | undefined): boolean {
  if (!acl) return false
  return isOpenByAcl.getOrInsertComputed(acl, () => aclEntries(acl).join() === 'world:anyone:cdrwa')
}
