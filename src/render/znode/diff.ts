/* The differences between two subtrees, one znode per line, in the style of "snapshot diff". */

import type { NodeKind } from '../../formats/snapshot/node.ts'
import type { Difference, DiffField, ZnodeDifference, ZnodeDiffResult } from '../../operations/znode/diff/diff.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Count } from '../../support/json-types.ts'
import type { ZnodeRecord } from '../../znodes/stream/record.ts'
import { countText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { jsonLine } from '../common/json.ts'
import { printable, type Style } from '../common/style.ts'
import type { AclJson, DataValue, OmittedDataJson } from '../log/json-types.ts'
import { dataValue, permsText } from '../log/txn-json.ts'
import { dataText, type TxnTextOptions } from '../log/txn-text.ts'
import { SIGNS } from '../snapshot/diff.ts'

export interface ContentJson extends OmittedDataJson {
  type: NodeKind
  ttlMs?: Count
  /** @description Absent if it is omitted, redacted or unreadable. Null data is distinct from empty data. */
  data?: DataValue | null
  /** @description Null if it may not be read. */
  acl: AclJson
}

export interface DifferenceLine extends Difference {
  before: ContentJson | null
  after: ContentJson | null
}

export interface DiffStyle extends TxnTextOptions {
  readonly format: 'text' | 'jsonl'
  readonly showSecrets: boolean
}

const OPEN_ACL = 'world:anyone:cdrwa'

/**
 * A changed znode shows `old -> new` for each differing field. An added or removed znode has only one side, and shows
 * its type, its value, and its ACL unless that is the open one.
 */
export function differenceLine(difference: ZnodeDifference, options: DiffStyle): string {
  const { change, path, fields, before, after } = difference
  const hidesSecret = difference.secret && !options.showSecrets
  if (options.format === 'jsonl') {
    const sideJson = (side: ZnodeRecord | null) => (side === null ? null : contentJson(side, hidesSecret, options.data))
    return jsonLine({ change, path, fields, before: sideJson(before), after: sideJson(after) } satisfies DifferenceLine)
  }

  const fieldText = (field: DiffField, side: ZnodeRecord, otherSide?: ZnodeRecord): string => {
    if (field === 'data') return valueText(side, hidesSecret, options, otherSide?.data)
    if (field === 'acl') return aclText(side)
    return side.type === 'ttl' ? `ttl ${side.ttlMs} ms` : side.type
  }

  let parts: string[]
  if (before !== null && after !== null) {
    parts = fields.map((field) => `${fieldText(field, before, after)} -> ${fieldText(field, after, before)}`)
  } else {
    const znode = (before ?? after)!
    const acl = aclText(znode)
    parts = [fieldText('type', znode), fieldText('data', znode)]
    if (acl !== `acl ${OPEN_ACL}`) parts.push(acl)
  }
  const [sign, color] = SIGNS[change]
  return `${options.style.color[color](sign)} ${printable(path)}  ${parts.join('  ')}\n`
}

function aclText({ acl }: ZnodeRecord): string {
  if (!acl) return 'acl (unreadable)'
  const entries = acl.map(({ scheme, id, perms }) => printable(`${scheme}:${id}:${permsText(perms)}`))
  return `acl ${entries.join(',')}`
}

/**
 * `data` is undefined if the source has no value: it was already redacted there if `redactedBytes` is set, and is
 * otherwise unreadable. A long value is shown from just before its first difference from `otherValue`.
 */
function valueText(
  { data, redactedBytes }: ZnodeRecord,
  hidesSecret: boolean,
  options: DiffStyle,
  otherValue: ZnodeRecord['data'],
): string {
  if (data === undefined) return redactedBytes === undefined ? '(unreadable)' : `(redacted) ${redactedBytes} B`
  if (hidesSecret && data !== null) return `(redacted) ${data.length} B`
  return dataText({ path: null, data }, options, otherValue)
}

/** The JSON counterpart of `valueText`. An unreadable value has no fields. */
function dataFields(
  { data, redactedBytes }: ZnodeRecord,
  hidesSecret: boolean,
  showsData: boolean,
): Pick<ContentJson, 'data' | 'dataBytes' | 'redacted'> {
  if (data === undefined) return redactedBytes === undefined ? {} : { dataBytes: redactedBytes, redacted: true }
  if (hidesSecret && data !== null) return { dataBytes: data.length, redacted: true }
  return showsData ? { data: dataValue(data) } : { dataBytes: data?.length ?? null }
}

function contentJson(record: ZnodeRecord, hidesSecret: boolean, showsData: boolean): ContentJson {
  const { type, ttlMs, acl } = record
  return {
    type,
    ...(ttlMs === undefined ? {} : { ttlMs }),
    ...dataFields(record, hidesSecret, showsData),
    acl: acl?.map(({ perms, scheme, id }) => ({ perms: permsText(perms), scheme, id })) ?? null,
  }
}

export function diffSummaryText(
  { added, removed, changed, notCompared, sides, findings }: ZnodeDiffResult,
  style: Style,
): string {
  const sideDescriptions = sides.map(
    ({ name, path, zxid, znodes }) =>
      `${printable(path)} in ${printable(name)} (${zxid === null ? '' : `${hex64(zxid)}, `}${countText(znodes)} znodes)`,
  )
  const caveat = notCompared === 0 ? '' : `, ${countText(notCompared)} not compared`
  const counts = `${countText(added)} added, ${countText(removed)} removed, ${countText(changed)} changed${caveat}`
  const paint = added + removed + changed + notCompared === 0 ? style.color.green : style.color.yellow
  return `${findingsText(findings, style)}${paint(counts)}: ${sideDescriptions.join(' and ')}\n`
}
