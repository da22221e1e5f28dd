/* Validates the manifest of a bundle, which may be damaged or come from another release. */

import { SEVERITIES } from '../../../support/finding.ts'
import { isRecord } from '../../../support/is-record.ts'

export const MEMBER_FILES = ['config', 'dynamic', 'myid', 'currentEpoch', 'acceptedEpoch'] as const

/** Validating a record also deletes its unknown fields, so that no unvalidated value is used. */
type Check = (value: unknown) => boolean

/** About 300 years. The limit keeps every corrected time within the range of a Date. */
const MAX_CLOCK_OFFSET_MS = 1e13

const ISO_TIME = /^\d{4}-[\d-]{5}T[\d:]{8}\.\d{3}Z$/

const text: Check = (value) => typeof value === 'string'

const flag: Check = (value) => typeof value === 'boolean'

const count: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0

const offset: Check = (value) => Number.isSafeInteger(value) && Math.abs(value as number) < MAX_CLOCK_OFFSET_MS

const matching =
  (pattern: RegExp): Check =>
  (value) =>
    typeof value === 'string' && pattern.test(value)

const time: Check = (value) => matching(ISO_TIME)(value) && Date.parse(value as string) >= 0

const oneOf =
  (...values: readonly unknown[]): Check =>
  (value) =>
    values.includes(value)

const nullable =
  (check: Check): Check =>
  (value) =>
    value === null || check(value)

const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined || check(value)

const list =
  (check: Check): Check =>
  (value) =>
    Array.isArray(value) && value.every(check)

const record =
  (fields: Readonly<Record<string, Check>>): Check =>
  (value) => {
    if (!isRecord(value)) return false
    for (const name of Object.keys(value)) if (!Object.hasOwn(fields, name)) Reflect.deleteProperty(value, name)
    return Object.entries(fields).every(([name, check]) => check(value[name]))
  }

const zxid = matching(/^0x[0-9a-f]{1,16}$/)

const FINDING = record({
  code: matching(/^[a-z][a-z\d.-]{0,79}$/),
  evidence: optional(isRecord),
  severity: oneOf(...SEVERITIES),
  message: text,
  zxid: optional(zxid),
  ...Object.fromEntries(['file', 'path', 'key', 'member', 'remedy'].map((name) => [name, optional(text)])),
})

const MEMBER = record({
  id: count,
  host: text,
  hostname: nullable(text),
  process: oneOf('running', 'suspended', 'absent', 'unknown'),
  platform: optional(
    record({
      state: oneOf('down', 'held', 'missing', 'running', 'unknown'),
      isCrashLoop: optional(flag),
      isNodeSilent: optional(flag),
      isMissing: optional(flag),
      reason: text,
      remedy: text,
    }),
  ),
  unit: optional(
    record({
      name: text,
      state: oneOf('active', 'stopped', 'inactive', 'failed', 'crash-loop', 'start-limit'),
      restarts: count,
    }),
  ),
  startedAt: optional(time),
  restart: optional(
    record({
      kind: oneOf('oom-killed', 'exited', 'unrecorded'),
      restarts: optional(count),
      exitCode: optional(offset),
      endedAt: optional(time),
      reason: text,
      remedy: text,
    }),
  ),
  heapDump: optional(record({ path: text, bytes: count, writtenAt: time })),
  installedVersion: optional(text),
  startFaults: optional(list(FINDING)),
  readReason: optional(oneOf('not-running', 'failed-write', 'damage', 'kill', 'unlogged-start')),
  fileFaults: optional(list(FINDING)),
  answered: flag,
  clockOffsetMs: nullable(offset),
  timeZone: nullable(text),
  jvmFlags: list(text),
  disks: list(record({ directory: text, totalBytes: count, freeBytes: count })),
  directories: optional(
    list(
      record({
        setting: oneOf('dataDir', 'dataLogDir'),
        path: text,
        status: oneOf('present', 'missing', 'denied'),
        owner: nullable(text),
      }),
    ),
  ),
  access: optional(list(FINDING)),
  lastZxid: optional(zxid),
  stalePidFile: optional(text),
  files: list(record({ kind: oneOf(...MEMBER_FILES), source: text, status: oneOf('read', 'missing', 'denied') })),
  logs: list(
    record({
      file: matching(/^server-\d+\/logs\/\w[\w.-]*$/),
      source: text,
      timeZone: nullable(text),
      truncated: flag,
      older: flag,
    }),
  ),
  composeRemedy: optional(text),
  problems: list(text),
  // A kind that a later release has added is accepted, and has no remedy.
  problemCauses: optional(list(record({ kind: text, execFailed: optional(flag) }))),
})

const MEMBER_STATE = /^(?:leading|following|observing|standalone|read-only|looking|serving|unknown|down)$/

const FIELDS: Readonly<Record<string, Check>> = {
  ensemble: text,
  collectedAt: time,
  since: time,
  zookeeper: nullable(text),
  selector: optional(
    record({ inventory: optional(text), ensemble: optional(text), connect: optional(text), sudo: optional(flag) }),
  ),
  members: list(MEMBER),
  health: record({
    status: oneOf('ok', 'warning', 'critical', 'unknown'),
    findings: list(FINDING),
    hasQuorum: optional(nullable(flag)),
    members: optional(
      list(
        record({
          id: nullable(count),
          host: text,
          state: matching(MEMBER_STATE),
          isClientPortClosed: optional(flag),
          outsider: optional(flag),
          emptyTree: optional(flag),
          failure: optional(oneOf('refused', 'unresolved', 'relay')),
        }),
      ),
    ),
  }),
}

/** The name of the first invalid field, if any. Deletes the unknown fields of nested records. */
export function firstInvalidField(manifest: Readonly<Record<string, unknown>>): string | undefined {
  return Object.keys(FIELDS).find((name) => !FIELDS[name]!(manifest[name]))
}
