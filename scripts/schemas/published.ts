/* Converts the generator's draft-07 output to the published form: draft 2020-12, with simple unions collapsed. */
import { isDeepStrictEqual } from 'node:util'

export interface Schema {
  type?: string | string[]
  anyOf?: Schema[]
  properties?: Record<string, Schema>
  required?: string[]
  definitions?: Record<string, Schema>
  [keyword: string]: unknown
}

/** `forms` are the alternative outputs of one command. */
export function published(title: string, forms: readonly Schema[]): Schema {
  // Only recursive types become definitions. Their @title tag names them.
  const definitions: Record<string, Schema> = Object.assign({}, ...forms.map((form) => form.definitions))
  const names = new Map(Object.entries(definitions).map(([id, one], i) => [id, String(one.title ?? `type${i}`)]))
  const root = union(forms.map((form) => convert(form, names)))
  const $defs = Object.fromEntries([...names].map(([id, name]) => [name, convert(definitions[id]!, names)]))
  return { $schema: 'https://json-schema.org/draft/2020-12/schema', title, ...root, ...(names.size > 0 && { $defs }) }
}

function convert(source: Schema, names: ReadonlyMap<string, string>): Schema {
  const { $schema, definitions, title, asType, closed, ...schema } = source
  const nested = (one: unknown): Schema => reference(one as Schema, names) ?? convert(one as Schema, names)
  const { $ref, description, properties, items, additionalProperties } = schema
  if (schema.$comment !== undefined) throw new Error(`${schema.$comment} has no JSON form`)
  if (asType !== undefined) schema.type = asType as string
  if (typeof $ref === 'string') schema.$ref = `#/$defs/${names.get($ref.replace('#/definitions/', ''))}`
  if (typeof description === 'string') schema.description = description.replace(/\s+/g, ' ')
  if (properties) schema.properties = Object.fromEntries(Object.entries(properties).map(([k, v]) => [k, nested(v)]))
  // Objects are open unless tagged @closed, because later releases may add fields.
  if (additionalProperties === false && !closed) delete schema.additionalProperties
  if (typeof additionalProperties === 'object') schema.additionalProperties = nested(additionalProperties)
  if (Array.isArray(items)) Object.assign(schema, { prefixItems: items.map(nested), items: undefined })
  else if (items) schema.items = nested(items)
  const { anyOf, ...rest } = schema
  return anyOf === undefined ? schema : { ...union(anyOf.map(nested)), ...rest }
}

/** The generator inlines the outermost use of a recursive type. This refers to the definition instead. */
function reference({ title }: Schema, names: ReadonlyMap<string, string>): Schema | undefined {
  return [...names.values()].includes(title as string) ? { $ref: `#/$defs/${title}` } : undefined
}

function union(members: readonly Schema[]): Schema {
  const flat = members.flatMap((one) => (one.anyOf && Object.keys(one).length === 1 ? one.anyOf : [one]))
  const anyOf: Schema[] = []
  // `{ not: {} }` stands for undefined, which is never printed.
  for (const member of flat.filter((one) => one.not === undefined)) {
    const i = anyOf.findIndex((one) => merged(one, member) !== undefined)
    if (i === -1) anyOf.push(member)
    else anyOf[i] = merged(anyOf[i]!, member)!
  }
  return anyOf.length === 1 ? anyOf[0]! : { anyOf }
}

/** Returns one schema for "a or b", if there is one. */
function merged(a: Schema, b: Schema): Schema | undefined {
  if (isDeepStrictEqual(a, b)) return a
  if (b.type === 'null' && a.type !== undefined && a.const === undefined) {
    const type = [...new Set([a.type, 'null'].flat())]
    return { ...a, type, ...(Array.isArray(a.enum) && { enum: [...new Set([...a.enum, null])] }) }
  }
  return extended(a, b)
}

/**
 * Objects are open, so in "a or b" where b extends a, the fields of b would never be checked. They become optional
 * fields of a instead, of which the required ones appear together. The result of a change extends its plan this way.
 */
function extended(a: Schema, b: Schema): Schema | undefined {
  const { properties: own, required = [] } = a
  if (own === undefined || b.properties === undefined || a.type !== b.type) return undefined
  if (!Object.keys(own).every((name) => isDeepStrictEqual(own[name], b.properties![name]))) return undefined
  const added = (b.required ?? []).filter((name) => !required.includes(name))
  if (added.length === 0 || added.length + required.length !== b.required!.length) return undefined
  const dependentRequired = Object.fromEntries(added.map((name) => [name, added.filter((other) => other !== name)]))
  return { ...a, properties: b.properties, dependentRequired }
}
