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
import { opName } from '../../formats/txnlog/ops.ts'
import { hex64 } from '../../support/bigint.ts'
import type { CsvOptions } from '../common/csv.ts'
import { plainJsonLine } from '../common/json.ts'
import { printable } from '../common/style.ts'
import { eventCsv, HISTORY_CSV_HEADER } from './history-csv.ts'
import { changeDiff } from './history-diff.ts'
import { eventJson, type HistoryJsonOptions } from './history-json.ts'
import { dayAndClock, type TxnTextOptions, ZXID_WIDTH } from './txn-text.ts'

export interface HistoryRenderOptions extends TxnTextOptions, CsvOptions {
  readonly format: 'text' | 'jsonl' | 'csv'
}

/** Includes the decoder that was delivered with the events. */
type EventOptions = HistoryRenderOptions & HistoryJsonOptions

/** Returns a function that writes each batch of events as text, JSON Lines or CSV. A CSV header is written at once. */
export function historyRenderer(
  options: HistoryRenderOptions,
  write: (text: string) => void,
): (part: HistoryEvents) => void {
  const formatEvent = createEventFormatter(options)
  if (options.format === 'csv') write(HISTORY_CSV_HEADER)
  return ({ events, decode }) => {
    const eventOptions = { ...options, decode }
    for (const event of events) write(formatEvent(event, eventOptions))
  }
}

function createEventFormatter({
  format,
  style,
}: HistoryRenderOptions): (event: HistoryEvent, options: EventOptions) => string {
  if (format === 'jsonl') return (event, options) => plainJsonLine(eventJson(event, options))
  if (format === 'csv') return eventCsv

  // The heading names the file and the day, and is printed only when it changes.
  let previousHeading = ''
  return (event, options) => {
    const { head: heading, clock } = dayAndClock(event.file, event.timeMs)
    const title = heading === previousHeading ? '' : style.color.bold(heading)
    previousHeading = heading
    return title + eventText(event, clock, options)
  }
}

const CHANGE_COLORS = { created: 'green', data: 'cyan', acl: 'cyan', deleted: 'magenta' } as const
const INDENT = '    '

function eventText(event: HistoryEvent, clock: string, options: EventOptions): string {
  const { color } = options.style
  const change = color[CHANGE_COLORS[event.change]](event.change.padEnd('created'.length))
  const title = `${color.dim(`${clock} ${hex64(event.zxid).padEnd(ZXID_WIDTH)}`)} ${change} ${printable(event.path)}`
  let text = `${title}\n`
  for (const line of [originText(event), auditText(event), unrecordedDeletionText(event), versionChangeText(event)]) {
    if (line !== '') text += `${INDENT}${line}\n`
  }
  for (const { sign, text: line } of changeDiff(event, options)) {
    text += `${INDENT}${color[sign === '-' ? 'red' : 'green'](`${sign} ${line}`)}\n`
  }
  return text
}

/** Describes what made the change: a client's request, the end of a session, or a cleanup by the servers. */
function originText(event: ZnodeEvent): string {
  const { session, cxid, type, inMulti, cause, kind, ttlMs } = event
  if (cause !== undefined && cause !== 'explicit' && cause !== 'multi') return causeText(cause, event)

  let text = `session ${hex64(session)}, cxid ${cxid}: ${opName(type)}`
  if (inMulti) text += ' in a multi'
  if (event.withParent) text += ' that also deleted its parent'
  if (event.change !== 'created') return text
  if (kind !== 'persistent') text += `, ${kind ?? ''}`
  if (ttlMs !== undefined) text += `, ${ttlMs} ms`
  return text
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

function unrecordedDeletionText({ unrecordedEnd }: ZnodeEvent): string {
  return unrecordedEnd ? 'the znode already existed according to these logs, so its deletion was not recorded' : ''
}

/** Describes the change in version and size. */
function versionChangeText({ change, before, after }: ZnodeEvent): string {
  if (change === 'data') {
    const version = transitionText(before?.version, after?.version, '')
    const isUnchanged = before?.data !== undefined && after?.data !== undefined && isSameValue(before.data, after.data)
    return `version ${version}, ${transitionText(before?.dataBytes, after?.dataBytes, ' B')}${isUnchanged ? ', the same data' : ''}`
  }
  if (change === 'acl') return `aversion ${transitionText(before?.aversion, after?.aversion, '')}`
  return ''
}

function isSameValue(before: Uint8Array | null, after: Uint8Array | null): boolean {
  return before === null || after === null ? before === after : Buffer.compare(before, after) === 0
}

/** Formats `before -> after`. Undefined, which the logs do not record, is shown as `?`. Null stands for null data. */
function transitionText(before: number | null | undefined, after: number | null | undefined, unit: string): string {
  const formatValue = (value: number | null | undefined) => {
    if (value === undefined) return '?'
    return value === null ? 'null' : `${value}${unit}`
  }
  return `${formatValue(before)} -> ${formatValue(after)}`
}
