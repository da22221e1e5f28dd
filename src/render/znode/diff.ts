/* The differences between two subtrees, one znode per line, in the style of "snapshot diff". */

import type { NodeKind } from '../../formats/snapshot/node.ts'
import type { Difference, ZnodeDifference, ZnodeDiffResult } from '../../operations/znode/diff/diff.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Count } from '../../support/json-types.ts'
import type { ZnodeRecord } from '../../znodes/stream/record.ts'
import { countText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { jsonLine } from '../common/json.ts'
import { printable, type Style } from '../common/style.ts'
import type { AclJson, DataValue, OmittedDataJson } from '../log/json-types.ts'
import { dataValue, permsText } from '../log/txn-json.ts'
import type { TxnTextOptions } from '../log/txn-text.ts'
import { dataText } from '../log/value-text.ts'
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

export function differenceLine(difference: ZnodeDifference, options: DiffStyle): string {
  const hidesSecret = difference.secret && !options.showSecrets
  if (options.format === 'jsonl') return jsonLine(differenceJson(difference, hidesSecret, options.data))

  const details = detailTexts(difference, hidesSecret, options)
  const [sign, color] = SIGNS[difference.change]
  return `${options.style.color[color](sign)} ${printable(difference.path)}  ${details.join('  ')}\n`
}

/** A changed znode shows `old -> new` for each differing field. An added or removed one shows its only side. */
function detailTexts({ fields, before, after }: ZnodeDifference, hidesSecret: boolean, options: DiffStyle): string[] {
  if (before === null || after === null) return contentTexts((before ?? after)!, hidesSecret, options)
  return fields.map((field) => {
    if (field === 'type') return `${typeText(before)} -> ${typeText(after)}`
    if (field === 'acl') return `${aclText(before)} -> ${aclText(after)}`
    const oldValue = valueText(before, hidesSecret, options, after.data)
    const newValue = valueText(after, hidesSecret, options, before.data)
    return `${oldValue} -> ${newValue}`
  })
}

/** The type, the value, and the ACL unless it is the open one. */
function contentTexts(znode: ZnodeRecord, hidesSecret: boolean, options: DiffStyle): string[] {
  const texts = [typeText(znode), valueText(znode, hidesSecret, options)]
  const acl = aclText(znode)
  if (acl !== `acl ${OPEN_ACL}`) texts.push(acl)
  return texts
}

function typeText({ type, ttlMs }: ZnodeRecord): string {
  return type === 'ttl' ? `ttl ${ttlMs} ms` : type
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
  otherValue?: ZnodeRecord['data'],
): string {
  if (data === undefined) return redactedBytes === undefined ? '(unreadable)' : `(redacted) ${redactedBytes} B`
  if (hidesSecret && data !== null) return `(redacted) ${data.length} B`
  return dataText({ path: null, data }, options, otherValue)
}

function differenceJson(difference: ZnodeDifference, hidesSecret: boolean, showsData: boolean): DifferenceLine {
  const { change, path, fields, before, after } = difference
  const sideJson = (side: ZnodeRecord | null) => (side === null ? null : contentJson(side, hidesSecret, showsData))
  return { change, path, fields, before: sideJson(before), after: sideJson(after) }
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
  const caveat = notCompared === 0 ? '' : `, ${countText(notCompared)} not compared`
  const counts = `${countText(added)} added, ${countText(removed)} removed, ${countText(changed)} changed${caveat}`
  const paint = added + removed + changed + notCompared === 0 ? style.color.green : style.color.yellow
  return `${findingsText(findings, style)}${paint(counts)}: ${sides.map(sideText).join(' and ')}\n`
}

function sideText({ name, path, zxid, znodes }: ZnodeDiffResult['sides'][number]): string {
  const zxidPrefix = zxid === null ? '' : `${hex64(zxid)}, `
  return `${printable(path)} in ${printable(name)} (${zxidPrefix}${countText(znodes)} znodes)`
}
