/* Gives each line of a log its time and level. */

import { logRedactor } from '../../../config/redact-log.ts'
import { utf8 } from '../../../net/remote/frame.ts'
import { type LogLine, parseLine } from '../../../serverlog/layout.ts'
import { levelOf } from '../../../serverlog/record.ts'
import { isContinuation, startsRecord } from '../../../serverlog/record-boundary.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { TimeZone } from '../../../support/time-zone.ts'
import { ownRecords } from '../collect/own-records.ts'
import type { LogSource } from './source.ts'

export const LEVELS = ['debug', 'info', 'warning', 'error'] as const
export type Level = (typeof LEVELS)[number]

/** Accepts the spellings of the logging libraries. Throws `usage`. */
export function parseLevel(input: string): Level {
  const level = /^[a-z]+$/i.test(input) ? levelOf(input.toUpperCase()) : undefined
  if (level === undefined) {
    throw new ZkopsError('usage', `invalid level "${input}": expected debug, info, warn or error`)
  }
  return level
}

export interface ServerLine {
  readonly member: number
  readonly source: string
  /** The lines of a stack trace have the time and the level of their record. */
  readonly timeMs: number
  readonly level: Level
  readonly text: string
  /** If probes are omitted, the number of their lines that were read from the source before this one. */
  readonly omittedBefore?: number
}

export type Batches = AsyncIterable<readonly ServerLine[]>

export interface LineContext {
  readonly member: number
  /** The zone of timestamps that state none. */
  readonly zone: TimeZone
  readonly secrets: readonly string[]
}

/** The JVM, the launcher and systemd report failures without a level. */
const FAILURE = /Error\b|Exception\b|fatal error|\bFAIL|\b[Ff]ailed\b/
/** A time zone changes its offset only at a quarter of an hour, so one lookup serves for 15 minutes. */
const ZONE_STEP_MS = 900_000

/** Returns a function that converts a line's `clock`, the local time that it shows, to an instant. */
function timeConverter(zone: TimeZone): (line: LogLine) => number {
  // Looking a named zone up takes far longer than parsing a line.
  let offsetCache = { step: Number.NaN, offset: 0 }
  return ({ clock, offset }: LogLine): number => {
    if (!Number.isNaN(offset)) return clock - offset
    const step = Math.floor(clock / ZONE_STEP_MS)
    // `zone` expects an instant, which the inner call estimates from the local time.
    if (step !== offsetCache.step) offsetCache = { step, offset: zone(clock - zone(clock)) }
    return clock - offsetCache.offset
  }
}

/** Most logs are ASCII without carriage returns, which is far quicker to test than to convert. */
function decodedLines(bytes: string): string[] {
  const text = Buffer.byteLength(bytes) === bytes.length ? bytes : utf8(bytes)
  return (text.includes('\r') ? text.replace(/\r$/gm, '') : text).split('\n')
}

/** Returns a function that redacts and parses the consecutive parts of a log. */
export function lineParser(source: LogSource, { member, zone, secrets }: LineContext): (text: string) => ServerLine[] {
  const year = new Date().getUTCFullYear()
  const yearOf = (): number => year
  const timeOf = timeConverter(zone)
  const redact = logRedactor(secrets)
  const ownPrograms = new Set<string>()
  let previousLine: LogLine | undefined
  // The time and the level of the current record, which can continue in the next part.
  let timeMs: number | undefined
  let level: Level = 'info'

  const beginRecord = (line: LogLine): void => {
    if (!Number.isNaN(line.clock)) timeMs = timeOf(line)
    // A line without any time is the rest of a message.
    const defaultLevel = Number.isNaN(line.clock) ? level : 'info'
    level = levelOf(line.text) ?? (FAILURE.test(line.text) ? 'error' : defaultLevel)
  }

  return (part) => {
    const withoutLastLineFeed = part.slice(0, -1)
    // A source that was only guessed, such as the syslog, may also have the records of other programs.
    const serverText = source.isCertain ? withoutLastLineFeed : ownRecords(withoutLastLineFeed, ownPrograms)
    if (serverText === '') return []
    const lines = decodedLines(redact(serverText)).map((raw) => parseLine(raw, yearOf))
    // The lines before the first timestamp of the log get that timestamp.
    const firstDatedLine = timeMs === undefined ? lines.find(({ clock }) => !Number.isNaN(clock)) : undefined
    if (firstDatedLine !== undefined) timeMs = timeOf(firstDatedLine)
    return lines.map((line) => {
      if (previousLine === undefined || !isContinuation(line) || startsRecord(line, previousLine)) {
        beginRecord(line)
      }
      previousLine = line
      return { member, source: source.name, timeMs: timeMs ?? source.modifiedMs ?? Date.now(), level, text: line.text }
    })
  }
}
