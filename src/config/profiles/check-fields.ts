/* Validates the YAML of a hardware profile. The first problem is reported, after the names of its enclosing fields. */

import { isRecord } from '../../support/is-record.ts'
import { sizeBytes } from '../../support/size.ts'

/** Returns what is wrong with a value, or undefined if it is valid. */
type Check = (value: unknown) => string | undefined

const MAX_HEAP_SHARE = 0.75
const MIN_SIZE_BYTES = 2 ** 20

function checkText(value: unknown): string | undefined {
  const isValid = typeof value === 'string' && /^[^\n\r]+$/.test(value)
  return isValid ? undefined : 'expected one line of text'
}

function checkInteger(value: unknown): string | undefined {
  const isValid = Number.isSafeInteger(value) && Number(value) > 0
  return isValid ? undefined : 'expected a positive integer'
}

function checkShare(value: unknown): string | undefined {
  const isValid = typeof value === 'number' && value > 0 && value <= MAX_HEAP_SHARE
  return isValid ? undefined : `expected a number above 0, at most ${MAX_HEAP_SHARE}`
}

function checkSize(value: unknown): string | undefined {
  const isValid = typeof value === 'string' && (sizeBytes(value) ?? 0) >= MIN_SIZE_BYTES
  return isValid ? undefined : 'expected a size such as 4GiB'
}

const checkBoolean: Check = (value) => (typeof value === 'boolean' ? undefined : 'expected true or false')

const checkScalar: Check = (value) => (['number', 'boolean'].includes(typeof value) ? undefined : checkText(value))

function orNull(check: Check): Check {
  return (value) => {
    const problem = value === null ? undefined : check(value)
    return problem === undefined ? undefined : `${problem}, or null`
  }
}

function oneOf(...words: readonly string[]): Check {
  return (value) => (words.includes(value as string) ? undefined : `expected one of ${words.join(', ')}`)
}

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
export const REQUIRED_FIELDS = Object.keys(FIELDS).filter((field) => field !== 'extends')

/** No field is required here, because the file may inherit it from another profile. */
export function profileProblem(contents: unknown): string | undefined {
  return fieldProblem(contents, FIELDS, [])
}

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
