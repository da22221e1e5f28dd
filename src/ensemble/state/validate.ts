/* Checks the shape of a parsed state file, which may be damaged or edited. Pure. */

import type { HealthState, StoredRun } from './state.ts'

/**
 * When a fault first began, last began, last began or ended, was last seen, was last critical, and was last reported.
 * The values are epoch milliseconds, or 0 for never.
 */
export const ALERT_TIMES = ['since', 'beganAt', 'turnedAt', 'seenAt', 'errorAt', 'toldAt'] as const

export function isValidState({ places, trend = [], jobs = [], ...latest }: Partial<HealthState>): boolean {
  return (
    isMapOf(places, isMap) && isListOf(trend, isPoint) && [latest, ...jobs].every(isValidRun) && Array.isArray(jobs)
  )
}

function isValidRun(run: Partial<StoredRun>): boolean {
  const { job, at, members, breaches, leaderChanges, events = [], alerts = [] } = run
  const hasValidMaps = job !== null && isMapOf(members, isStoredSample) && isMapOf(breaches, isBreach)
  const hasValidLists = Array.isArray(leaderChanges) && isListOf(events, isEvent) && isListOf(alerts, isAlert)
  return hasValidMaps && hasValidLists && isTimestamp(at)
}

const isAlert = (value: unknown): boolean =>
  isMap(value) && [...ALERT_TIMES, 'times', 'runs'].every((name) => /^\d+$/.test(JSON.stringify(value[name])))

const isMap = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null

const isMapOf = (value: unknown, isValid: (element: unknown) => boolean): boolean =>
  isMap(value) && Object.values(value).every(isValid)

const isListOf = (value: unknown, isValid: (element: unknown) => boolean): boolean =>
  Array.isArray(value) && value.every(isValid)

const isTimestamp = (value: unknown): boolean => typeof value === 'string' && !Number.isNaN(Date.parse(value))

function isStoredSample(value: unknown): boolean {
  if (!isMap(value) || !isMap(value.metrics)) return false
  const { at, grown = {} } = value
  if ((at !== undefined && !isTimestamp(at)) || !isMapOf(grown, isGrowth)) return false
  return value.highestZxid === null || /^0x[0-9a-f]{1,16}$/.test(String(value.highestZxid))
}

const isGrowth = (value: unknown): boolean =>
  isListOf(value, (growth) => isMap(growth) && isTimestamp(growth.since) && typeof growth.by === 'number')

const isPoint = (value: unknown): boolean => isMap(value) && isTimestamp(value.at) && isMapOf(value.members, isMap)

function isEvent(value: unknown): boolean {
  if (!isMap(value) || !isTimestamp(value.at)) return false
  if (value.severity !== 'warning' && value.severity !== 'error') return false
  return [value.code, value.message, value.member ?? '', value.remedy ?? ''].every((text) => typeof text === 'string')
}

const isBreach = (value: unknown): boolean => isMap(value) && isTimestamp(value.since) && typeof value.runs === 'number'
