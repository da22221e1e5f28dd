/* Rewrites equivalent spellings in an inventory to the form that its schema describes. */

import { durationMs } from '../../support/duration.ts'
import { isRecord } from '../../support/is-record.ts'
import { versionOf } from '../../support/version.ts'
import type { FileSchema } from './schema-messages.ts'

/** Invalid values stay as they are, so that the schema check reports them as written. */
export function normalizeInventory(value: unknown, schema: FileSchema, field = ''): unknown {
  if (typeof value === 'string') return normalizeString(value, schema, field)
  const { items, properties = {}, additionalProperties } = schema
  if (Array.isArray(value)) return items === undefined ? value : value.map((item) => normalizeInventory(item, items))
  if (!isRecord(value)) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, child]) => {
      const propertySchema = Object.hasOwn(properties, name) ? properties[name] : additionalProperties
      return [name, typeof propertySchema === 'object' ? normalizeInventory(child, propertySchema, name) : child]
    }),
  )
}

function normalizeString(text: string, { type, pattern }: FileSchema, field: string): unknown {
  const types = [type].flat()
  // Templating tools often quote every value.
  if (!types.includes('string')) return types.includes('integer') && /^\d{1,15}$/.test(text) ? Number(text) : text
  if (pattern === undefined || new RegExp(pattern, 'u').test(text)) return text
  if (field === 'zookeeper') return versionOf(text)?.name ?? text
  const ms = ['timeout', 'warn', 'critical'].includes(field) ? durationMs(text) : undefined
  return ms === undefined ? text : `${ms}ms`
}
