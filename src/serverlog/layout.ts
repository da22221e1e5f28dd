/*
 * Parses a log line: first the wrapper that a log collector added, then the server's own layout.
 *
 *   stock      2026-01-02 03:04:05,678 [myid:1] - WARN  [thread:Class@12] - message
 *   Kafka      [2026-01-02 03:04:05,678] WARN message (org.apache.zookeeper.Class)
 *   journald   Jan 02 03:04:05 host unit[12]: LINE, with an ISO time in place of the first three fields, or JSON
 *   kubectl    [pod/zk-0/zookeeper] 2026-01-02T03:04:05.678901234Z LINE, where both prefixes are optional
 *   CRI        2026-01-02T03:04:05.678901234Z stdout F LINE
 *   Docker     {"log":"LINE\n","stream":"stdout","time":"…"}, or "service-1  | LINE" from Compose
 *
 * Any other prefix is left to prefixes.ts.
 */

import { attempt } from '../support/errors.ts'
import { OPENING_BRACE, TAB } from './ascii.ts'
import type { Prefixes } from './prefixes.ts'
import { syslogDate, type YearOf } from './syslog-date.ts'
import { clockAt, log4jClock, offsetOf } from './timestamps.ts'

export interface LogLine {
  /** The origin given in the wrapper, such as a pod or a host and process. Empty if there is none. */
  readonly tag: string
  /** The line as the server wrote it. */
  readonly text: string
  /** The clock reading in milliseconds as if it were UTC, or NaN. */
  readonly clock: number
  /** The UTC offset of `clock` in milliseconds, or NaN if the line does not specify one. */
  readonly offset: number
  /** Whether the server's layout starts with a time, which marks the first line of a record. */
  readonly isStamped: boolean
}

const QUARTER_HOUR_MS = 900_000
const MAX_OFFSET_MS = 14 * 3_600_000
/** A larger value is not a plausible time in milliseconds. */
const MAX_TIME_MS = 1e14
const ISO = String.raw`\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?`
const ZONE = String.raw`Z|[+-]\d\d:?\d\d`
const PROCESS = String.raw`(?<host>[\w.-]+ [\w@./-]+(?:\[\d+\])?):(?: |$)`
/** After the time that kubectl adds, "Caused by:" looks like a host and a process. */
const NOT_PROSE = String.raw`(?![A-Z][a-z]+ [a-z]+:|(?:INFO|WARN|ERROR) |\S+ \S*(?:Exception|Error):)`
const BYTE_ORDER_MARK_OR_ZEROS = /^(?:\xef\xbb\xbf|\0+)/
const COLORS = /\x1b\[[\d;]*[A-Za-z]/g
/** "[pod/zk-0/zookeeper] " from kubectl, or "service-1  | " from Compose. */
const ORIGIN = /^(?:\[(pod\/[^\]\s]+)\] |([A-Za-z][\w.-]*) +\|(?: |$))/
const ZONED_PREFIX = new RegExp(`^(?<time>${ISO})(?<zone>${ZONE}) (?:std(?:out|err) [FP] ?|${NOT_PROSE}${PROCESS})?`)
const SYSLOG_PREFIX = new RegExp(
  String.raw`^(?<month>[A-Z][a-z]{2}) +(?<day>\d\d?) (?<time>\d\d:\d\d:\d\d(?:\.\d+)?) ${PROCESS}`,
)
const JOURNAL_FULL_PREFIX = new RegExp(String.raw`^[A-Z][a-z]{2} (?<time>${ISO}) (?<zone>\S+) ${PROCESS}`)
/** The server's timestamp, which may follow a file name and line number from grep, and a level. */
const STAMP = new RegExp(
  String.raw`^(?:[^\s\d]\S{0,200}?[:-]|\s*)(?:\d+[:-])?(?:\[?[A-Z]{4,5} *\]? +)?\[?(${ISO})(${ZONE})?`,
)
const SHORT_YEAR = /^(\d\d)\/(\d\d)\/(\d\d) (\d\d:\d\d:\d\d) /
const PREFIX_TIME = new RegExp(`(${ISO})(${ZONE})`)
const LEADING_LEVEL = /^ *(?:TRACE|DEBUG|INFO|WARN|ERROR|FATAL) /

export function parseLine(raw: string, yearOf: YearOf, prefixes?: Prefixes): LogLine {
  // The common lines skip the patterns of the wrappers: a record that starts with the server's timestamp, and a stack
  // frame. A leading timestamp is not trusted while it may be part of a custom prefix.
  const mayHaveTimePrefix = prefixes?.startsWithTime || prefixes?.isSampling
  const clock = mayHaveTimePrefix ? Number.NaN : log4jClock(raw)
  if (!Number.isNaN(clock)) return { tag: '', text: raw, clock, offset: Number.NaN, isStamped: true }
  if (raw.charCodeAt(0) === TAB) return parseServerLayout('', raw, Number.NaN, Number.NaN)
  if (raw.charCodeAt(0) === OPENING_BRACE) {
    return parseJson(raw) ?? stripCustomPrefix('', raw, Number.NaN, Number.NaN, prefixes)
  }
  return parseWrapped(raw, yearOf, prefixes)
}

/** Parses a line that may begin with the prefix of journald, kubectl, CRI or Compose. */
function parseWrapped(raw: string, yearOf: YearOf, prefixes: Prefixes | undefined): LogLine {
  // A log that was rotated by truncation can start with a run of zero bytes.
  const plainText = (raw.includes('\x1b') ? raw.replace(COLORS, '') : raw).replace(BYTE_ORDER_MARK_OR_ZEROS, '')
  const origin = ORIGIN.exec(plainText)
  const rest = origin === null ? plainText : plainText.slice(origin[0].length)
  const wrapper = ZONED_PREFIX.exec(rest) ?? SYSLOG_PREFIX.exec(rest) ?? JOURNAL_FULL_PREFIX.exec(rest)
  const { time, zone, host = '', month, day } = wrapper?.groups ?? {}
  const tag = origin?.[1] ?? origin?.[2] ?? host
  if (wrapper === null) return stripCustomPrefix(tag, rest, Number.NaN, Number.NaN, prefixes)

  const date = month === undefined ? '' : `${syslogDate(month, Number(day), yearOf)} `
  const text = rest.slice(wrapper[0].length)
  const line = stripCustomPrefix(tag, text, clockAt(`${date}${time}`, 0), offsetOf(zone), prefixes)
  // A time directly before a level belongs to the layout itself, as in Spring Boot, which pads the level on the left.
  const isOwnTime = !line.isStamped && wrapper[0] === `${time}${zone} ` && LEADING_LEVEL.test(text)
  return isOwnTime ? { ...line, text: line.text.trimStart(), isStamped: true } : line
}

/** Strips a custom prefix that follows the wrapper or replaces it. */
function stripCustomPrefix(
  tag: string,
  text: string,
  clock: number,
  offset: number,
  prefixes: Prefixes | undefined,
): LogLine {
  const prefixedLine = text.charCodeAt(0) === TAB ? undefined : prefixes?.split(text)
  if (prefixedLine === undefined) return parseServerLayout(tag, text, clock, offset)
  // A time in the prefix is used only if the wrapper had none.
  const time = Number.isNaN(clock) ? PREFIX_TIME.exec(prefixedLine.prefix) : null
  const origin = joinTags(prefixedLine.tag, tag)
  if (time === null) return parseServerLayout(origin, prefixedLine.text, clock, offset)
  return parseServerLayout(origin, prefixedLine.text, clockAt(time[1]!, 0), offsetOf(time[2]))
}

function joinTags(prefixTag: string, wrapperTag: string): string {
  if (prefixTag === '') return wrapperTag
  if (wrapperTag === '') return prefixTag
  return `${prefixTag} ${wrapperTag}`
}

/** Prefers the server's timestamp, and infers its UTC offset from the wrapper's timestamp if that has one. */
function parseServerLayout(tag: string, text: string, outerClock: number, outerOffset: number): LogLine {
  let clock = log4jClock(text)
  let offset = Number.NaN
  if (Number.isNaN(clock) && text.charCodeAt(0) !== TAB) {
    const stamp = STAMP.exec(text)
    const shortYearStamp = stamp === null ? SHORT_YEAR.exec(text) : null
    if (stamp !== null) {
      clock = clockAt(stamp[1]!, 0)
      offset = offsetOf(stamp[2])
    } else if (shortYearStamp !== null) {
      clock = clockAt(`20${shortYearStamp[1]}-${shortYearStamp[2]}-${shortYearStamp[3]} ${shortYearStamp[4]}`, 0)
    }
  }
  if (Number.isNaN(clock)) return { tag, text, clock: outerClock, offset: outerOffset, isStamped: false }

  // Both timestamps show nearly the same instant: 12:00:00 inside a wrapper of 10:00:01Z means +02:00. Rounding removes
  // the collector's delay. Without the wrapper's time or zone, the result is NaN and is not used.
  const inferredOffset = Math.round((clock - outerClock + outerOffset) / QUARTER_HOUR_MS) * QUARTER_HOUR_MS
  // Adding 0 turns -0 into 0.
  if (Number.isNaN(offset) && Math.abs(inferredOffset) <= MAX_OFFSET_MS) offset = inferredOffset + 0
  return { tag, text, clock, offset, isStamped: true }
}

/** Parses a line from Docker, `journalctl -o json` or a structured logger, which each name the fields differently. */
function parseJson(raw: string): LogLine | undefined {
  const fields: Readonly<Record<string, unknown>> | undefined = attempt(() => JSON.parse(raw))
  if (fields === undefined) return undefined
  const field = (...names: readonly string[]): string | undefined =>
    names.map((name) => fields[name]).find((value) => typeof value === 'string')
  const text = field('log', 'MESSAGE', 'message')
  if (text === undefined) return undefined

  const host = field('_HOSTNAME')
  const pid = field('_PID')
  const micros = field('__REALTIME_TIMESTAMP')
  const pidSuffix = pid ? `[${pid}]` : ''
  const tag = host === undefined ? '' : `${host} ${field('SYSLOG_IDENTIFIER') ?? ''}${pidSuffix}`
  const time = micros === undefined ? Date.parse(field('time', '@timestamp', 'timestamp') ?? '') : Number(micros) / 1000
  const level = field('level', 'log.level', 'severity')
  const logger = field('logger_name', 'loggerName', 'logger', 'log.logger')
  // A structured logger keeps the level and the class outside the message.
  const message = level && logger ? `${level.toUpperCase()} ${text} (${logger})` : text.trimEnd()
  const trace = field('stack_trace', 'stacktrace', 'error.stack_trace', 'exception', 'throwable')
  const fullText = trace === undefined ? message : `${message}\n${trace}`
  const utcClock = Math.abs(time) < MAX_TIME_MS ? Math.floor(time) : Number.NaN
  return parseServerLayout(tag, fullText, utcClock, 0)
}
