import { Ajv2020, type ValidateFunction } from 'ajv/dist/2020.js'
import { expect } from 'vitest'
import { jsonText } from '../../../src/render/common/json.ts'
import { SCHEMAS } from '../../../src/schemas/index.ts'

/** Compiling a schema takes far longer than validating a result. */
const validators = new Map<string, ValidateFunction>()

/** Validates a result, as `--json` prints it, against its published schema. */
export async function expectValid(name: string, result: unknown): Promise<void> {
  const validate = validators.get(name) ?? new Ajv2020({ allowUnionTypes: true }).compile(await SCHEMAS[name]!())
  validators.set(name, validate)
  validate(JSON.parse(jsonText(result)))
  expect(validate.errors ?? []).toEqual([])
}
