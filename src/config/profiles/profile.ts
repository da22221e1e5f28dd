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
export type ProfilePart = Partial<Omit<ProfileFile, 'heap'>> & {
  readonly extends?: string
  readonly heap?: Partial<ProfileFile['heap']>
}

type VerbatimField =
  | 'summary'
  | 'members'
  | 'cores'
  | 'pauseMs'
  | 'preTouch'
  | 'logDevice'
  | 'openFiles'
  | 'initLimitAtLeast'
  | 'accepts'

/** A complete profile as it is written in YAML, where sizes are text such as `4GiB`. */
interface ProfileFile extends Pick<Profile, VerbatimField> {
  readonly ram: string
  readonly heap: { readonly share: number; readonly most: string; readonly start?: string | null }
  readonly directMemory: string | null
  readonly dataSpace: string
  readonly logSpace: string
  readonly settings: Readonly<Record<string, { readonly value: unknown; readonly why: string } | null>>
}

/** Returns what is wrong with a value, or undefined if it is valid. */
type Check = (value: unknown) => string | undefined

const MAX_HEAP_SHARE = 0.75
const MIN_SIZE_BYTES = 2 ** 20

const checkText: Check = (value) =>
  typeof value === 'string' && /^[^\n\r]+$/.test(value) ? undefined : 'expected one line of text'
const checkInteger: Check = (value) =>
  Number.isSafeInteger(value) && Number(value) > 0 ? undefined : 'expected a positive integer'
const checkShare: Check = (value) =>
  typeof value === 'number' && value > 0 && value <= MAX_HEAP_SHARE
    ? undefined
    : `expected a number above 0, at most ${MAX_HEAP_SHARE}`
const checkBoolean: Check = (value) => (typeof value === 'boolean' ? undefined : 'expected true or false')
const checkSize: Check = (value) =>
  typeof value === 'string' && (sizeBytes(value) ?? 0) >= MIN_SIZE_BYTES ? undefined : 'expected a size such as 4GiB'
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

const HEAP_FIELDS: Readonly<Record<string, Check>> = { share: checkShare, most: checkSize, start: orNull(checkSize) }
const SETTING_FIELDS: Readonly<Record<string, Check>> = { value: checkScalar, why: checkText }
const ACCEPTS_FIELDS: Readonly<Record<string, Check>> = { code: checkText, why: checkText }
const FIELDS: Readonly<Record<string, Check>> = {
  extends: checkText,
  summary: checkText,
  members: checkText,
  cores: checkInteger,
  ram: checkSize,
  heap: (value) => fieldProblem(value, HEAP_FIELDS, []),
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
  const keptSettings = Object.entries(settings).filter(([, setting]) => setting !== null)
  return firstProblem(
    keptSettings.map(([key, setting]) => [key, fieldProblem(setting, SETTING_FIELDS, ['value', 'why'])]),
  )
}

function checkAccepts(accepts: unknown): string | undefined {
  if (!Array.isArray(accepts)) return 'expected a list'
  return firstProblem(accepts.map((entry, i) => [String(i), fieldProblem(entry, ACCEPTS_FIELDS, ['code', 'why'])]))
}

function firstProblem(results: readonly (readonly [string, string | undefined])[]): string | undefined {
  for (const [field, problem] of results) {
    if (problem !== undefined) return `${field}: ${problem}`
  }
  return undefined
}

function fieldProblem(
  value: unknown,
  fields: Readonly<Record<string, Check>>,
  required: readonly string[],
): string | undefined {
  if (!isRecord(value)) return `expected fields ${Object.keys(fields).join(', ')}`
  const missingField = required.find((field) => !Object.hasOwn(value, field))
  if (missingField !== undefined) return `the field ${missingField} is missing`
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
  return {
    ...parent,
    ...overrides,
    heap: { ...parent.heap, ...overrides.heap },
    settings: { ...parent.settings, ...overrides.settings },
    accepts: [...(parent.accepts ?? []), ...(overrides.accepts ?? [])],
  }
}

function assertComplete(part: ProfilePart, file: string): asserts part is ProfileFile {
  const missingFields = [
    ...REQUIRED_FIELDS.filter((field) => !Object.hasOwn(part, field)),
    ...['share', 'most'].filter((field) => !Object.hasOwn(part.heap!, field)).map((field) => `heap.${field}`),
  ]
  if (missingFields.length > 0) {
    throw new ZkopsError('input.malformed', `invalid profile ${file}: missing ${missingFields.join(', ')}`, {
      file,
      hint: 'Add the missing fields, or extend another profile with "extends: medium".',
    })
  }
}

/** Throws `input.malformed` if a required field is missing from the merged profile. */
export function profileOf(name: string, part: ProfilePart, file: string): Profile {
  assertComplete(part, file)
  const { heap, settings } = part
  return {
    name,
    summary: part.summary,
    members: part.members,
    cores: part.cores,
    ramBytes: bytesOf(part.ram),
    heap: { share: heap.share, mostBytes: bytesOf(heap.most), startBytes: heap.start ? bytesOf(heap.start) : null },
    directBytes: part.directMemory === null ? null : bytesOf(part.directMemory),
    pauseMs: part.pauseMs,
    preTouch: part.preTouch,
    logDevice: part.logDevice,
    openFiles: part.openFiles,
    dataSpaceBytes: bytesOf(part.dataSpace),
    logSpaceBytes: bytesOf(part.logSpace),
    initLimitAtLeast: part.initLimitAtLeast,
    settings: Object.fromEntries(
      Object.entries(settings).flatMap(([key, setting]) =>
        setting === null ? [] : [[key, { value: String(setting.value), why: setting.why }] as const],
      ),
    ),
    accepts: part.accepts,
  }
}

function bytesOf(size: string): number {
  return sizeBytes(size)!
}
