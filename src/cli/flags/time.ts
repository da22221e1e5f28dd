/* Flags that take a point in time. All of them share the zone and the start time of their command line. */

import * as Flags from '@oclif/core/flags'
import { type ParsedTime, parseTime } from '../../support/time.ts'
import { parseTimeZone, type TimeZone } from '../../support/time-zone.ts'

/** A timestamp, a Unix time, or an age relative to now. Commands that use this flag also take TIME_ZONE. */
export const time = Flags.custom<ParsedTime>({
  helpValue: '<time>',
  parse: async (input, { argv }) => parseTime(input, startTimeMs(), timeZoneFromArgv(argv)),
})

export const TIME_ZONE = {
  'time-zone': Flags.custom<TimeZone>({
    summary: 'Zone of times given without one, such as Asia/Shanghai, +08:00 or local (default: UTC).',
    helpValue: '<zone>',
    parse: async (input) => parseTimeZone(input),
  })(),
}

let startedMs: number | undefined

/** The reference time for all ages on the command line. */
export function startTimeMs(): number {
  startedMs ??= Date.now()
  return startedMs
}

/** In a shell, the ages of each line count from its own start. */
export function resetStartTime(): void {
  startedMs = undefined
}

/** Reads `--time-zone` from the command line, because oclif parses each flag in isolation. */
export function timeZoneFromArgv(argv: readonly string[]): TimeZone | undefined {
  for (const [i, word] of argv.entries()) {
    if (word === '--') break
    if (word === '--time-zone') return parseTimeZone(argv[i + 1] ?? '')
    if (word.startsWith('--time-zone=')) return parseTimeZone(word.slice('--time-zone='.length))
  }
  return undefined
}
