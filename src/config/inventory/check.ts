/* Converts the problems of an inventory to findings, each with the path and the line of its field. */

import { type Finding, findingFactory } from '../../support/finding.ts'
import { INVENTORY_FINDINGS } from './findings.ts'
import type { SchemaProblem } from './schema-messages.ts'
import { type InventoryCode, semanticProblems } from './semantic-problems.ts'
import type { YamlPath } from './yaml.ts'

export interface InventoryProblem {
  readonly path: YamlPath
  readonly finding: Finding
}

/** Converts the problems from the schema validation to findings, and adds those that the schema cannot express. */
export function inventoryProblems(
  file: string,
  inventory: unknown,
  schemaProblems: readonly SchemaProblem[],
  lineOf: (path: YamlPath) => number,
): readonly InventoryProblem[] {
  const createProblem = (
    code: InventoryCode,
    path: YamlPath,
    message: string,
    evidence: Readonly<Record<string, unknown>> = {},
  ): InventoryProblem => {
    const severity = code === 'inventory.unknown-field' ? 'warning' : 'error'
    const text = path.length === 0 ? message : `${pathText(path)}: ${message}`
    const details = { file, key: pathText(path), evidence: { line: lineOf(path), ...evidence } }
    return { path, finding: findingFactory(INVENTORY_FINDINGS)(code, severity, text, details) }
  }
  const fromSchemaProblem = ({ kind, path, message, suggestedField }: SchemaProblem): InventoryProblem => {
    if (kind === 'unknown' && /^password$/i.test(String(path.at(-1)))) {
      return createProblem('inventory.password', path, 'passwords are not allowed in the inventory')
    }
    const code = kind === 'wrong' ? 'inventory.wrong-value' : (`inventory.${kind}-field` as const)
    if (suggestedField === undefined) return createProblem(code, path, message)
    return createProblem(code, path, `${message}; did you mean ${suggestedField}?`, { didYouMean: suggestedField })
  }
  return [
    ...schemaProblems.map(fromSchemaProblem),
    ...[...semanticProblems(inventory)].map((problem) => createProblem(...problem)),
  ]
}

/** Formats a path such as `ensembles.prod.servers[0].ports`. */
function pathText(path: YamlPath): string {
  const steps = path.map((step, i) => {
    if (typeof step === 'number') return `[${step}]`
    return i === 0 ? step : `.${step}`
  })
  return steps.join('')
}
