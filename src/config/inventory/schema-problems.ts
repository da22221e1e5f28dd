/* Validates an inventory with the code that Ajv generates at build time, and locates each error in the document. */

import { validate } from '../../schemas/generated/validate-inventory.ts'
import { ascending } from '../../support/bigint.ts'
import { describeError, type SchemaProblem } from './schema-messages.ts'

type AjvError = NonNullable<typeof validate.errors>[number]
/** Caches the position of each key, by the mapping or list that contains it. */
type KeyPositions = Map<unknown, Map<string, number>>

interface LocatedProblem {
  readonly problem: SchemaProblem
  /** A text that sorts by position in the document. */
  readonly order: string
}

/** Returns the problems in document order. */
export function schemaProblems(document: unknown): readonly SchemaProblem[] {
  if (validate(document)) return []
  const positions: KeyPositions = new Map()
  return withoutRedundant(validate.errors!)
    .map((error) => locateProblem(error, document, positions))
    .sort((a, b) => ascending(a.order, b.order))
    .map(({ problem }) => problem)
}

function withoutRedundant(errors: readonly AjvError[]): AjvError[] {
  const mistypedPaths = new Set(errors.filter((error) => error.keyword === 'type').map((error) => error.instancePath))
  return errors.filter(({ keyword, schemaPath, instancePath }) => {
    // propertyNames repeats the error of its subschema, and semantic-problems.ts reports "servers or connect" (anyOf).
    if (keyword === 'propertyNames' || schemaPath.includes('/anyOf')) return false
    // For a value of the wrong type, only the type error is reported.
    return keyword === 'type' || !mistypedPaths.has(instancePath)
  })
}

function locateProblem(error: AjvError, document: unknown, positions: KeyPositions): LocatedProblem {
  const { keyword, instancePath, parentSchema, params, propertyName } = error
  // Ajv reports an invalid or unknown key at its parent mapping, so the key is appended to the path.
  const offendingKey = propertyName ?? params.additionalProperty
  const names = offendingKey === undefined ? splitPointer(instancePath) : [...splitPointer(instancePath), offendingKey]
  const { path, order, value } = locate(document, names, positions)
  // If `propertyName` is set, the key itself is the invalid value.
  const problem = describeError(keyword, parentSchema, propertyName ?? value, params.missingProperty ?? offendingKey)
  return { order, problem: { ...problem, path } }
}

/** Splits and unescapes a JSON Pointer (RFC 6901). */
function splitPointer(pointer: string): readonly string[] {
  const parts = pointer.split('/').slice(1)
  return parts.map((part) => part.replaceAll('~1', '/').replaceAll('~0', '~'))
}

/** The position at each level is padded to this width, so that the joined positions sort as text. */
const POSITION_DIGITS = 8

/** Follows the keys in `names` to a value. In the returned path, the indexes of lists are numbers. */
function locate(document: unknown, names: readonly string[], positions: KeyPositions) {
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
