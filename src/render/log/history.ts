/*
 * Znode changes as text:
 *
 *     # version-2/log.100  2026-11-24 (UTC)
 *     13:22:48.145 0x3b        created /app/members/expiring
 *         session 0x100007ffb860004, cxid 1: create, ephemeral
 *         + null
 *     13:22:52.145 0x3c        deleted /app/members/expiring
 *         its session 0x100007ffb860004 expired (closed by the servers)
 */

import type { HistoryEvent, HistoryEvents } from '../../datadir/history/log-history.ts'
import type { Cause, ZnodeEvent } from '../../datadir/history/znode-events.ts'
import { publicFields } from '../../formats/payload/secrets.ts'
import { opName } from '../../formats/txnlog/ops.ts'
import type { AclList } from '../../formats/txnlog/types.ts'
import { hex64 } from '../../support/bigint.ts'
import { type DiffLine, lineDiff } from '../../support/line-diff.ts'
import type { CsvOptions } from '../common/csv.ts'
import { decodedLines } from '../common/decoded-text.ts'
import { jsonLine } from '../common/json.ts'
import { isRedacted } from '../common/redaction.ts'
import { printable } from '../common/style.ts'
import { dataDiff, dataSide, decodedDiff } from '../data/diff.ts'
import { eventCsv, eventJson, HISTORY_CSV_HEADER, type HistoryJsonOptions } from './history-json.ts'
import { aclEntries, dayAndClock, type TxnTextOptions } from './txn-text.ts'

export interface HistoryRenderOptions extends TxnTextOptions, CsvOptions {
  readonly format: 'text' | 'jsonl' | 'csv'
}

/** Includes the decoder that was delivered with the events. */
type EventOptions = HistoryRenderOptions & HistoryJsonOptions

/** Writes events one by one. */
export function historyRenderer(
  options: HistoryRenderOptions,
  write: (text: string) => void,
): (part: HistoryEvents) => void {
  const text = eventWriter(options)
  if (options.format === 'csv') write(HISTORY_CSV_HEADER)
  return ({ events, decode }) => {
    for (const event of events) write(text(event, { ...options, decode }))
  }
}

function eventWriter({ format, style }: HistoryRenderOptions): (event: HistoryEvent, options: EventOptions) => string {
  if (format === 'jsonl') return (event, options) => jsonLine(eventJson(event, options))
  if (format === 'csv') return eventCsv
  let head = ''
  return (event, options) => {
    const { head: newHead, clock } = dayAndClock(event.file, event.timeMs)
    const title = newHead === head ? '' : style.color.bold(newHead)
    head = newHead
    return title + eventText(event, clock, options)
  }
}

const CHANGE_COLORS = { created: 'green', data: 'cyan', acl: 'cyan', deleted: 'magenta' } as const
const INDENT = '    '

function eventText(event: HistoryEvent, clock: string, options: EventOptions): string {
  const { color } = options.style
  const change = color[CHANGE_COLORS[event.change]](event.change.padEnd(7))
  const title = `${color.dim(`${clock} ${hex64(event.zxid).padEnd(11)}`)} ${change} ${printable(event.path)}`
  const lines = changeDiff(event, options).map(({ sign, text }) =>
    color[sign === '-' ? 'red' : 'green'](`${sign} ${text}`),
  )
  return [
    title,
    ...[originText(event), auditText(event), unrecordedText(event), versionChangeText(event), ...lines]
      .filter((line) => line !== '')
      .map((line) => INDENT + line),
    '',
  ].join('\n')
}

function originText(event: ZnodeEvent): string {
  const { session, cxid, type, inMulti, cause, kind, ttlMs } = event
  if (cause !== undefined && cause !== 'explicit' && cause !== 'multi') return causeText(cause, event)
  const traits = [
    `${opName(type)}${inMulti ? ' in a multi' : ''}${event.withParent ? ' that also deleted its parent' : ''}`,
    event.change === 'created' && kind !== 'persistent' && kind,
    event.change === 'created' && ttlMs !== undefined && `${ttlMs} ms`,
  ]
  return `session ${hex64(session)}, cxid ${cxid}: ${traits.filter((trait) => trait !== false).join(', ')}`
}

function causeText(cause: Exclude<Cause, 'explicit' | 'multi'>, { session, cxid, ttlMs }: ZnodeEvent): string {
  switch (cause) {
    case 'session-closed':
      return `owner session ${hex64(session)} was closed by the client (cxid ${cxid})`
    case 'session-expired':
      return `owner session ${hex64(session)} expired (closed by the servers)`
    case 'container':
      return 'container cleanup: no children remained'
    case 'ttl':
      return `TTL cleanup: unchanged and without children for ${ttlMs} ms`
    case 'container-or-ttl':
      return 'container or TTL cleanup; the znode was created before these logs, so its type is unknown'
  }
}

function auditText({ audited }: HistoryEvent): string {
  if (audited === undefined) return ''
  const { user, ip, match, ambiguous } = audited
  if (match === 'none') return 'audit: no match'
  const inferredNote = match === 'session' ? ' (inferred from other entries of the session)' : ''
  return `audit: ${printable(user ?? 'no user')} from ${printable(ip ?? 'no address')}${inferredNote}${ambiguous ? '; other matches are possible' : ''}`
}

function unrecordedText({ unrecordedEnd }: ZnodeEvent): string {
  return unrecordedEnd ? 'the znode already existed according to these logs, so its deletion was not recorded' : ''
}

/** Describes the change in version and size. */
function versionChangeText({ change, before, after }: ZnodeEvent): string {
  if (change === 'data') {
    const version = fromTo(before?.version, after?.version, '')
    const same = before?.data !== undefined && after?.data !== undefined && isSame(before.data, after.data)
    return `version ${version}, ${fromTo(before?.dataBytes, after?.dataBytes, ' B')}${same ? ', the same data' : ''}`
  }
  if (change === 'acl') return `aversion ${fromTo(before?.aversion, after?.aversion, '')}`
  return ''
}

function isSame(before: Uint8Array | null, after: Uint8Array | null): boolean {
  return before === null || after === null ? before === after : Buffer.compare(before, after) === 0
}

function fromTo(before: number | null | undefined, after: number | null | undefined, unit: string): string {
  const formatValue = (value: number | null | undefined) => {
    if (value === undefined) return '?'
    return value === null ? 'null' : `${value}${unit}`
  }
  return `${formatValue(before)} -> ${formatValue(after)}`
}

function changeDiff(event: ZnodeEvent, options: EventOptions): readonly DiffLine[] {
  const { change, before, after } = event
  const acl = change === 'acl' || (change === 'created' && !isOpen(after?.acl)) ? aclDiff(before?.acl, after!.acl!) : []
  if (change === 'acl') return acl
  if (!options.data || options.dataWidth === 0) return acl
  return [...dataLines(event, options), ...acl]
}

function dataLines(event: ZnodeEvent, { decode, dataWidth, showSecrets }: EventOptions): readonly DiffLine[] {
  const before = event.before?.data
  const after = event.after === null ? undefined : (event.after.data ?? null)
  const path = Buffer.from(event.path)
  const redacted = [before, after].some((data) => isRedacted(path, data, { showSecrets }))
  const decodedLinesOf = (data: Uint8Array | null | undefined): readonly string[] | null => {
    if (isRedacted(path, data, { showSecrets })) {
      const fields = decode && publicFields(data!)
      return (fields && decodedLines(fields)) ?? ['(redacted)']
    }
    const value = data ? decode?.(path, data) : undefined
    // Text and JSON need no decoding, because their lines can be compared directly.
    return value && value.kind !== 'text' && value.kind !== 'json' ? decodedLines(value) : null
  }
  const left = decodedLinesOf(before)
  const right = decodedLinesOf(after)

  const hasBothValues = before !== undefined && after !== undefined
  const areDecodedAlike = (left === null) === (right === null)
  if (!redacted && hasBothValues && areDecodedAlike) {
    const lines = left === null || right === null ? [] : decodedDiff(left, right, dataWidth)
    // If the decoded values are equal, compare the raw bytes instead.
    return lines.length > 0 ? lines : dataDiff(before, after, dataWidth)
  }
  return [...dataSide('-', before, left, dataWidth), ...dataSide('+', after, right, dataWidth)]
}

function aclDiff(before: AclList | undefined, after: AclList): DiffLine[] {
  const entries = (acl: AclList) => (acl === null ? ['(null)'] : aclEntries(acl))
  return lineDiff(before === undefined ? [] : entries(before), entries(after)).map(({ sign, text }) => ({
    sign,
    text: `acl ${text}`,
  }))
}

/** The default open ACL is not printed. */
function isOpen(acl: AclList | undefined): boolean {
  return acl !== undefined && acl !== null && aclEntries(acl).join() === 'world:anyone:cdrwa'
}
