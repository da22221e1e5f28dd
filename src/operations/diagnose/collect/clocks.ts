/* The differences between the members' clocks, and the time zone in which each member logs. */

import type { ClockReading } from '../../../hosts/survey/model.ts'
import { offsetName, timeZoneOf } from '../../../support/time-zone.ts'

/** The measurement is less precise than clock synchronization, so a difference below this is not corrected. */
const TOLERANCE_MS = 250

/**
 * How far each clock is ahead of the reference: the clock that most others agree with, this machine's included. The
 * result is 0 if the difference is not significant, and null without a reading.
 */
export function clockOffsets(readings: readonly (ClockReading | undefined)[]): readonly (number | null)[] {
  const clocks = [{ minMs: 0, maxMs: 0 }, ...readings.filter((reading) => reading !== undefined)]
  const support = (clock: ClockReading): number => clocks.filter((other) => agree(clock, other)).length
  const reference = clocks.reduce((best, clock) => (support(clock) > support(best) ? clock : best))
  return readings.map((reading) => {
    if (reading === undefined) return null
    return agree(reading, reference) ? 0 : reading.minMs - reference.minMs
  })
}

function agree(a: ClockReading, b: ClockReading): boolean {
  return a.minMs <= b.maxMs + TOLERANCE_MS && b.minMs <= a.maxMs + TOLERANCE_MS
}

/**
 * The time zone of a server's logs: the JVM's zone if one is set, or else the host's. A zone name also gives the offset
 * before a daylight saving transition, but a name from the host is used only if it matches the host's current offset.
 */
export function logZone(
  jvmZones: readonly (string | undefined)[],
  hostZones: readonly string[],
  utcOffset: string,
  nowMs: number,
): string | null {
  const currentOffset = timeZoneOf(utcOffset)?.(nowMs)
  const hasCurrentOffset = (zone: string): boolean => timeZoneOf(zone)!(nowMs) === currentOffset
  const name = validZoneNames(jvmZones)[0] ?? validZoneNames(hostZones).find(hasCurrentOffset)
  if (name !== undefined) return name === 'Etc/UTC' ? 'UTC' : name
  return currentOffset === undefined ? null : offsetName(currentOffset)
}

/** The colon that TZ may start with, or the directory of a zone file. */
const ZONE_PREFIX = /^:|^.*zoneinfo\/(?:posix\/)?/g

function validZoneNames(settings: readonly (string | undefined)[]): readonly string[] {
  return settings.map((setting = '') => setting.replace(ZONE_PREFIX, '')).filter((name) => timeZoneOf(name))
}
