/* Phrases a violation of the inventory's JSON Schema for the user. */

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

/** `keyword` is the schema keyword that has failed. `field` is the name of the missing or unknown field, if any. */
export function describeError(
  keyword: string,
  schema: FileSchema,
  value: unknown,
  field = '',
): Omit<SchemaProblem, 'path'> {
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
