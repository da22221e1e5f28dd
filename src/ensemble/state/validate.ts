/* Checks the shape of a parsed state file, which may be damaged or edited. Pure. */

import type { HealthState, StoredRun } from './state.ts'

/**
 * When a fault first began, last began, last began or ended, was last seen, was last critical, and was last reported.
 * The values are epoch milliseconds, or 0 for never.
 */
export const ALERT_TIMES = ['since', 'beganAt', 'turnedAt', 'seenAt', 'errorAt', 'toldAt'] as const

/** The verdicts of a message, from best to worst. An outage is a critical status without a quorum. */
export const VERDICTS = ['ok', 'warning', 'unknown', 'critical', 'outage'] as const

/** The fields of the latest run are at the top level of a state, and each entry of `jobs` has the same fields. */
export function isValidState({ places, trend = [], jobs = [], ...latestRun }: Partial<HealthState>): boolean {
  return (
    isRecordOf(places, isObject) &&
    isListOf(trend, isTrendPoint) &&
    [latestRun, ...jobs].every(isValidRun) &&
    Array.isArray(jobs)
  )
}

function isValidRun(run: Partial<StoredRun>): boolean {
  const { job, at, members, breaches, leaderChanges, events = [], alerts = [], lastMessage } = run
  // `job` is optional, so only an explicit null is invalid.
  const hasValidMaps = job !== null && isRecordOf(members, isStoredSample) && isRecordOf(breaches, isBreach)
  const hasValidLists = Array.isArray(leaderChanges) && isListOf(events, isEvent) && isListOf(alerts, isAlert)
  const hasValidMessage = lastMessage === undefined || VERDICTS.includes(lastMessage.verdict)
  const hasValidTotals = isBackupLag(run.backupLag) && Number.isFinite(run.netDeletions ?? 0)
  return hasValidMaps && hasValidLists && hasValidMessage && isTimestamp(at) && hasValidTotals
}

const isZxid = (value: unknown): boolean => /^0x[0-9a-f]{1,16}$/.test(String(value))

const isBackupLag = (value: unknown): boolean =>
  value === undefined || (isObject(value) && isZxid(value.zxid) && isTimestamp(value.since))

/** Each time and counter must be a non-negative integer. Testing the JSON text also rejects a string of digits. */
const isAlert = (value: unknown): boolean =>
  isObject(value) && [...ALERT_TIMES, 'times', 'runs'].every((name) => /^\d+$/.test(JSON.stringify(value[name])))

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null

const isRecordOf = (value: unknown, isValid: (element: unknown) => boolean): boolean =>
  isObject(value) && Object.values(value).every(isValid)

const isListOf = (value: unknown, isValid: (element: unknown) => boolean): boolean =>
  Array.isArray(value) && value.every(isValid)

const isTimestamp = (value: unknown): boolean => typeof value === 'string' && !Number.isNaN(Date.parse(value))

function isStoredSample(value: unknown): boolean {
  if (!isObject(value) || !isObject(value.metrics)) return false
  const { at, grown = {}, reachedPorts = [], assessment = { pending: [] } } = value
  if (!Array.isArray(reachedPorts)) return false
  if (!isObject(assessment) || !isListOf(assessment.pending, isObject)) return false
  if ((at !== undefined && !isTimestamp(at)) || !isRecordOf(grown, isGrowthList)) return false
  return value.highestZxid === null || isZxid(value.highestZxid)
}

const isGrowthList = (value: unknown): boolean =>
  isListOf(value, (growth) => isObject(growth) && isTimestamp(growth.since) && typeof growth.by === 'number')

const isTrendPoint = (value: unknown): boolean =>
  isObject(value) && isTimestamp(value.at) && isRecordOf(value.members, isObject)

function isEvent(value: unknown): boolean {
  if (!isObject(value) || !isTimestamp(value.at)) return false
  if (value.severity !== 'warning' && value.severity !== 'error') return false
  return [value.code, value.message, value.member ?? '', value.remedy ?? ''].every((text) => typeof text === 'string')
}

const isBreach = (value: unknown): boolean =>
  isObject(value) && isTimestamp(value.since) && typeof value.runs === 'number'
