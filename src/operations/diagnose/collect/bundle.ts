/* The format of a diagnostic bundle (docs/formats.md). Collected data is always diagnosed from a bundle. */

import { lstatSync } from 'node:fs'
import { join } from 'node:path'
import { attempt, ZkopsError } from '../../../support/errors.ts'
import { type Finding, SEVERITIES } from '../../../support/finding.ts'
import { isRecord } from '../../../support/is-record.ts'
import { LIMITS, readBounded, readTextFile, type SizeLimit } from '../../../support/limits.ts'
import type { HealthStatus } from '../../health/judge.ts'
import { BUNDLE_MANIFEST } from '../inputs.ts'
import type { ObservedState } from '../present.ts'
import type { StoredMember } from './problems.ts'
import type { CollectedMember, Collection } from './result.ts'

export const BUNDLE_VERSION = 1

export const MEMBER_FILES = ['config', 'dynamic', 'myid', 'currentEpoch', 'acceptedEpoch'] as const
export type MemberFile = (typeof MEMBER_FILES)[number]

export interface SavedHealth {
  readonly status: HealthStatus
  readonly findings: readonly Finding[]
  /** `hasQuorum` and `members` are absent in bundles from earlier releases. */
  readonly hasQuorum?: boolean | null
  readonly members?: readonly ObservedState[]
}

export interface Manifest extends Collection {
  readonly zkopsBundle: typeof BUNDLE_VERSION
  /** The release in the inventory. */
  readonly zookeeper: string | null
  readonly members: readonly StoredMember[]
  readonly health: SavedHealth
}

export interface Bundle extends Manifest {
  readonly directory: string
}

const COPIES: Readonly<Partial<Record<MemberFile, string>>> = { config: 'zoo.cfg', dynamic: 'zoo.cfg.dynamic' }

export function memberDirectory(id: number): string {
  return `server-${id}`
}

/** The path of a member's file in the bundle. */
export function copyOf(id: number, kind: MemberFile): string {
  return `${memberDirectory(id)}/${COPIES[kind] ?? kind}`
}

/** The text of myid or an epoch file. Throws `input.too-long`. */
export function contentOf(
  { directory }: Bundle,
  { id, files }: CollectedMember,
  wanted: MemberFile,
): string | undefined {
  const isRead = files.some(({ kind, status }) => kind === wanted && status === 'read')
  const limit: SizeLimit = wanted === 'myid' ? LIMITS.myid : { ...LIMITS.myid, subject: 'an epoch file' }
  return isRead ? readBounded(join(directory, copyOf(id, wanted)), limit).toString('latin1') : undefined
}

/** The ls output for the data directories, or an empty string. Throws `input.too-long`. */
export function listingOf({ directory }: Bundle, { id }: CollectedMember): string {
  const file = join(directory, memberDirectory(id), 'data-files.txt')
  return lstatSync(file, { throwIfNoEntry: false })?.isFile() ? readTextFile(file, LIMITS.state) : ''
}

/** Validating a record also deletes its unknown fields, so that no unvalidated value is used. */
type Check = (value: unknown) => boolean

const text: Check = (value) => typeof value === 'string'
const flag: Check = (value) => typeof value === 'boolean'
const count: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0
const offset: Check = (value) => Number.isSafeInteger(value) && Math.abs(value as number) < 1e13
const matching =
  (pattern: RegExp): Check =>
  (value) =>
    typeof value === 'string' && pattern.test(value)
const time: Check = (value) => matching(/^\d{4}-[\d-]{5}T[\d:]{8}\.\d{3}Z$/)(value) && Date.parse(value as string) >= 0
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
  platform: optional(record({ state: oneOf('down', 'missing', 'running', 'unknown'), reason: text, remedy: text })),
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

/** Throws `input.bundle`. */
export function readBundle(directory: string): Bundle {
  const file = join(directory, BUNDLE_MANIFEST)
  const damaged = (problem: string): ZkopsError =>
    new ZkopsError('input.bundle', `${directory} is a damaged diagnostic bundle: ${problem}`, {
      file,
      hint: `Collect it again, or pass its logs, such as ${join(directory, 'server-1/logs')}.`,
    })

  const content = readTextFile(file, LIMITS.state)
  const json: unknown = attempt(() => JSON.parse(content))
  if (!isRecord(json) || json.zkopsBundle === undefined) throw damaged(`${BUNDLE_MANIFEST} is not a manifest`)
  if (json.zkopsBundle !== BUNDLE_VERSION) {
    const version = JSON.stringify(json.zkopsBundle).slice(0, 40)
    throw new ZkopsError(
      'input.bundle',
      `${directory} has bundle format version ${version}, but this zkops supports only version ${BUNDLE_VERSION}`,
      { file, hint: 'Use the version of zkops that wrote the bundle, or a later one.' },
    )
  }

  const invalid = Object.keys(FIELDS).find((name) => !FIELDS[name]!(json[name]))
  if (invalid !== undefined) throw damaged(`invalid field "${invalid}" in ${BUNDLE_MANIFEST}`)

  const manifest = json as unknown as Manifest
  const copies = manifest.members.flatMap(({ id, files, logs }) => [
    ...files.flatMap(({ kind, status }) => (status === 'read' ? copyOf(id, kind) : [])),
    ...logs.map((log) => log.file),
  ])
  const missing = copies.find((copy) => !lstatSync(join(directory, copy), { throwIfNoEntry: false })?.isFile())
  if (missing !== undefined) throw damaged(`${missing} is missing`)

  const findings = manifest.health.findings.map((finding) =>
    finding.zxid === undefined ? finding : { ...finding, zxid: BigInt(finding.zxid) },
  )
  return { ...manifest, health: { ...manifest.health, findings }, directory }
}
