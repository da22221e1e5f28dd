/* Validates an inventory with the code that Ajv generates at build time, and formats the errors for the user. */
import { validate } from '../../schemas/generated/validate-inventory.ts'
import { didYouMean } from '../../support/did-you-mean.ts'

const TYPE_LABELS = {
  null: 'null',
  boolean: 'true or false',
  integer: 'an integer',
  number: 'a number',
  string: 'a string',
  array: 'a list',
  object: 'a mapping',
}
type TypeName = keyof typeof TYPE_LABELS

/** The schema keywords that are used for error messages and normalization. */
export interface FileSchema {
  readonly type?: TypeName | readonly TypeName[]
  readonly enum?: readonly string[]
  readonly pattern?: string
  readonly minimum?: number
  readonly maximum?: number
  readonly properties?: Readonly<Record<string, FileSchema>>
  readonly additionalProperties?: boolean | FileSchema
  readonly items?: FileSchema
  readonly examples?: readonly unknown[]
}

export interface SchemaProblem {
  /** `unknown`: a field that the schema does not have. It has no effect, whereas the other kinds are errors. */
  readonly kind: 'unknown' | 'missing' | 'wrong'
  readonly path: readonly (string | number)[]
  /** The error message, without the path. */
  readonly message: string
  /** The field that was probably meant. */
  readonly suggestedField?: string | undefined
}

/** Returns the problems in document order. */
export function schemaProblems(document: unknown): readonly SchemaProblem[] {
  if (validate(document)) return []

  const mistypedPaths = new Set(
    validate.errors!.filter((error) => error.keyword === 'type').map((error) => error.instancePath),
  )
  const errors = validate.errors!.filter(({ keyword, schemaPath, instancePath }) => {
    // propertyNames repeats the error of its subschema, and check.ts reports "servers or connect" (anyOf).
    if (keyword === 'propertyNames' || schemaPath.includes('/anyOf')) return false
    // For a value of the wrong type, only the type error is reported.
    return keyword === 'type' || !mistypedPaths.has(instancePath)
  })

  const positions = new Map<unknown, Map<string, number>>()
  const problems = errors.map(({ keyword, instancePath, parentSchema, params, propertyName }) => {
    // Ajv reports an invalid or unknown key at its parent mapping, so the key is appended to the path.
    const offendingKey = propertyName ?? params.additionalProperty
    const names =
      offendingKey === undefined ? splitPointer(instancePath) : [...splitPointer(instancePath), offendingKey]
    const { path, order, value } = locate(document, names, positions)
    // If `propertyName` is set, the key itself is the invalid value.
    const problem = describeError(keyword, parentSchema, propertyName ?? value, params.missingProperty ?? offendingKey)
    return { order, problem: { ...problem, path } }
  })
  return problems.sort(inDocumentOrder).map(({ problem }) => problem)
}

function inDocumentOrder(a: { readonly order: string }, b: { readonly order: string }): number {
  if (a.order === b.order) return 0
  return a.order < b.order ? -1 : 1
}

/** Splits and unescapes a JSON Pointer (RFC 6901). */
function splitPointer(pointer: string): readonly string[] {
  const parts = pointer.split('/').slice(1)
  return parts.map((part) => part.replaceAll('~1', '/').replaceAll('~0', '~'))
}

/** The position at each level is padded to this width, so that the joined positions sort as text. */
const POSITION_DIGITS = 8

/** Follows a path. `order` sorts by position in the document; `positions` caches the key order of each parent. */
function locate(document: unknown, names: readonly string[], positions: Map<unknown, Map<string, number>>) {
  const path: (string | number)[] = []
  let order = ''
  let value = document
  for (const name of names) {
    if (!positions.has(value)) positions.set(value, new Map(Object.keys(value as object).map((key, i) => [key, i])))
    path.push(Array.isArray(value) ? Number(name) : name)
    order += String(positions.get(value)!.get(name)).padStart(POSITION_DIGITS, '0')
    value = (value as Record<string, unknown>)[name]
  }
  return { path, order, value }
}

/** `keyword` is the schema keyword that has failed. `field` is the name of the missing or unknown field, if any. */
function describeError(keyword: string, schema: FileSchema, value: unknown, field = ''): Omit<SchemaProblem, 'path'> {
  if (keyword === 'required') return { kind: 'missing', message: `${field} is missing` }
  if (keyword !== 'additionalProperties') {
    return { kind: 'wrong', message: wrongValueMessage(keyword, schema, formatValue(value)) }
  }
  const suggestion = didYouMean(field, Object.keys(schema.properties ?? {}))
  return { kind: 'unknown', message: 'unknown field', suggestedField: suggestion }
}

function wrongValueMessage(keyword: string, schema: FileSchema, actualText: string): string {
  const { type = [], minimum, maximum, examples } = schema
  const types = [type].flat().map((name) => TYPE_LABELS[name])
  if (keyword === 'type' || keyword === 'enum') {
    return `expected ${(schema.enum ?? types).join(' or ')}, found ${actualText}`
  }
  if (keyword === 'minimum' || keyword === 'maximum') {
    return `expected a number from ${minimum} to ${maximum}, found ${actualText}`
  }
  if (keyword === 'minItems') return 'expected at least one entry'
  return `invalid value ${actualText}${examples === undefined ? '' : `: expected a value such as ${examples[0]}`}`
}

const MAX_SHOWN_LENGTH = 60

function formatValue(value: unknown): string {
  if (typeof value === 'object' && value !== null) return Array.isArray(value) ? 'a list' : 'a mapping'
  const text = typeof value === 'string' ? JSON.stringify(value) : String(value)
  return text.length > MAX_SHOWN_LENGTH ? `${text.slice(0, MAX_SHOWN_LENGTH)}…` : text
}
