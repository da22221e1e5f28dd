/*
 * A hardware profile holds the settings for a type of machine and workload. Profiles are YAML files, and one may extend
 * another and list only the differences. `accepts` lists the findings of config lint that the profile tolerates.
 */

import { ZkopsError } from '../../support/errors.ts'
import { isRecord } from '../../support/is-record.ts'
import type { Int } from '../../support/json-types.ts'
import { sizeBytes } from '../../support/size.ts'

export interface SettingWithReason {
  readonly value: string
  readonly why: string
}

export interface Profile {
  readonly name: string
  readonly summary: string
  readonly members: string
  readonly cores: Int
  readonly ramBytes: Int
  /** The heap is `share` of the memory, up to `mostBytes`. A null `startBytes` starts with the full heap. */
  readonly heap: { readonly share: number; readonly mostBytes: number; readonly startBytes: number | null }
  /** Null selects the JVM's default. */
  readonly directBytes: number | null
  readonly pauseMs: number
  readonly preTouch: boolean
  /** The recommended device for dataLogDir. `any` allows the data device, and `none` omits dataLogDir. */
  readonly logDevice: 'ssd' | 'nvme' | 'any' | 'none'
  readonly openFiles: number
  /** The minimum disk space for snapshots and for logs. */
  readonly dataSpaceBytes: number
  readonly logSpaceBytes: number
  readonly initLimitAtLeast: number
  /** Keys of zoo.cfg, in the order in which they are written. */
  readonly settings: Readonly<Record<string, SettingWithReason>>
  readonly accepts: readonly { readonly code: string; readonly why: string }[]
}

/** The validated contents of a profile file, before they are merged with the profile that it extends. */
export type ProfilePart = Readonly<Record<string, unknown>>

/** Returns what is wrong with a value, or undefined if it is valid. */
type Check = (value: unknown) => string | undefined

const checkText: Check = (value) =>
  typeof value === 'string' && /^[^\n\r]+$/.test(value) ? undefined : 'expected one line of text'
const checkInteger: Check = (value) =>
  Number.isSafeInteger(value) && Number(value) > 0 ? undefined : 'expected a positive integer'
const checkShare: Check = (value) =>
  typeof value === 'number' && value > 0 && value <= 0.75 ? undefined : 'expected a number above 0, at most 0.75'
const checkBoolean: Check = (value) => (typeof value === 'boolean' ? undefined : 'expected true or false')
const checkSize: Check = (value) =>
  typeof value === 'string' && (sizeBytes(value) ?? 0) >= 2 ** 20 ? undefined : 'expected a size such as 4GiB'
const orNull =
  (check: Check): Check =>
  (value) => {
    const problem = value === null ? undefined : check(value)
    return problem === undefined ? undefined : `${problem}, or null`
  }
const oneOf =
  (...words: readonly string[]): Check =>
  (value) =>
    words.includes(value as string) ? undefined : `expected one of ${words.join(', ')}`
const checkScalar: Check = (value) => (['number', 'boolean'].includes(typeof value) ? undefined : checkText(value))

const HEAP: Readonly<Record<string, Check>> = { share: checkShare, most: checkSize, start: orNull(checkSize) }
const SETTING: Readonly<Record<string, Check>> = { value: checkScalar, why: checkText }
const ACCEPTED: Readonly<Record<string, Check>> = { code: checkText, why: checkText }
const FIELDS: Readonly<Record<string, Check>> = {
  extends: checkText,
  summary: checkText,
  members: checkText,
  cores: checkInteger,
  ram: checkSize,
  heap: (value) => fieldProblem(value, HEAP, []),
  directMemory: orNull(checkSize),
  pauseMs: checkInteger,
  preTouch: checkBoolean,
  logDevice: oneOf('ssd', 'nvme', 'any', 'none'),
  openFiles: checkInteger,
  dataSpace: checkSize,
  logSpace: checkSize,
  initLimitAtLeast: checkInteger,
  settings: checkSettings,
  accepts: checkAccepts,
}
const REQUIRED_FIELDS = Object.keys(FIELDS).filter((field) => field !== 'extends')

function checkSettings(settings: unknown): string | undefined {
  if (!isRecord(settings)) return 'expected a mapping of zoo.cfg keys'
  // Null removes an inherited setting.
  const present = Object.entries(settings).filter(([, setting]) => setting !== null)
  return firstProblem(present.map(([key, setting]) => [key, fieldProblem(setting, SETTING, ['value', 'why'])]))
}

function checkAccepts(accepts: unknown): string | undefined {
  if (!Array.isArray(accepts)) return 'expected a list'
  return firstProblem(accepts.map((entry, i) => [String(i), fieldProblem(entry, ACCEPTED, ['code', 'why'])]))
}

function firstProblem(checked: readonly (readonly [string, string | undefined])[]): string | undefined {
  const found = checked.find(([, problem]) => problem !== undefined)
  return found === undefined ? undefined : `${found[0]}: ${found[1]}`
}

function fieldProblem(
  value: unknown,
  fields: Readonly<Record<string, Check>>,
  required: readonly string[],
): string | undefined {
  if (!isRecord(value)) return `expected fields ${Object.keys(fields).join(', ')}`
  const missing = required.find((field) => !Object.hasOwn(value, field))
  if (missing !== undefined) return `the field ${missing} is missing`
  return firstProblem(
    Object.entries(value).map(([field, fieldValue]) => {
      const check = Object.hasOwn(fields, field) ? fields[field] : undefined
      if (check === undefined) return [field, `unknown field (expected ${Object.keys(fields).join(', ')})`]
      return [field, check(fieldValue)]
    }),
  )
}

/** Throws `input.malformed` with the name of the invalid field. */
export function checkProfilePart(raw: unknown, file: string): ProfilePart {
  const problem = fieldProblem(raw, FIELDS, [])
  if (problem === undefined) return raw as ProfilePart
  throw new ZkopsError('input.malformed', `invalid profile ${file}: ${problem}`, {
    file,
    hint: 'Run "zkops config profiles show medium" to see the fields of a profile.',
  })
}

/** Merges two profiles, with `overrides` taking precedence. Settings are overridden individually. */
export function mergeProfileParts(parent: ProfilePart, overrides: ProfilePart): ProfilePart {
  const mergeField = (field: string) => ({ ...(parent[field] as object), ...(overrides[field] as object) })
  const lists = [...((parent.accepts as object[]) ?? []), ...((overrides.accepts as object[]) ?? [])]
  return { ...parent, ...overrides, heap: mergeField('heap'), settings: mergeField('settings'), accepts: lists }
}

/** Throws `input.malformed` if a required field is missing from the merged profile. */
export function profileOf(name: string, part: ProfilePart, file: string): Profile {
  const missing = [
    ...REQUIRED_FIELDS.filter((field) => !Object.hasOwn(part, field)),
    ...['share', 'most'].flatMap((field) => (Object.hasOwn(part.heap as object, field) ? [] : [`heap.${field}`])),
  ]
  if (missing.length > 0) {
    throw new ZkopsError('input.malformed', `invalid profile ${file}: missing ${missing.join(', ')}`, {
      file,
      hint: 'Add the missing fields, or extend another profile with "extends: medium".',
    })
  }
  const heap = part.heap as { share: number; most: string; start?: string | null }
  const settings = part.settings as Readonly<Record<string, { value: unknown; why: string } | null>>
  return {
    name,
    summary: part.summary as string,
    members: part.members as string,
    cores: part.cores as number,
    ramBytes: bytesOf(part.ram),
    heap: { share: heap.share, mostBytes: bytesOf(heap.most), startBytes: heap.start ? bytesOf(heap.start) : null },
    directBytes: part.directMemory === null ? null : bytesOf(part.directMemory),
    pauseMs: part.pauseMs as number,
    preTouch: part.preTouch as boolean,
    logDevice: part.logDevice as Profile['logDevice'],
    openFiles: part.openFiles as number,
    dataSpaceBytes: bytesOf(part.dataSpace),
    logSpaceBytes: bytesOf(part.logSpace),
    initLimitAtLeast: part.initLimitAtLeast as number,
    settings: Object.fromEntries(
      Object.entries(settings).flatMap(([key, setting]) =>
        setting === null ? [] : [[key, { value: String(setting.value), why: setting.why }] as const],
      ),
    ),
    accepts: part.accepts as Profile['accepts'],
  }
}

function bytesOf(size: unknown): number {
  return sizeBytes(size as string)!
}
