import { type JsonSchema, SCHEMAS } from '../../schemas/index.ts'
import { suggestionFor } from '../../support/did-you-mean.ts'
import { ZkopsError } from '../../support/errors.ts'

/** Names of all published schemas, sorted. */
export function listSchemas(): readonly string[] {
  return Object.keys(SCHEMAS).sort()
}

/** The JSON Schema of a result. `log verify`, `log-verify` and `log:verify` name the same schema. */
export async function findSchema(words: readonly string[]): Promise<JsonSchema> {
  const name = words.join('-').replaceAll(/[: ]/g, '-')
  const load = Object.hasOwn(SCHEMAS, name) ? SCHEMAS[name] : undefined
  if (load !== undefined) return load()
  throw new ZkopsError('usage.unknown-schema', `unknown schema "${name}"`, {
    hint: suggestionFor(name, listSchemas()) ?? 'Run "zkops schema" to list the schemas.',
  })
}
