import { javaPath } from '../java/values.ts'
import { keySpec } from './table.ts'

/** Normalizes a value, so that values that the server treats as equal compare equal. */
export function normalizeSettingValue(key: string, value: string): string {
  const type = keySpec(key)?.type
  const isInteger = type === 'int' || type === 'long' || type === 'port'
  if (isInteger && /^[+-]?\d+$/.test(value)) {
    return String(BigInt(value.replace('+', '')))
  }
  if (type === 'boolean') return value.toLowerCase()
  if (type === 'path') return javaPath(value)
  if (type !== 'list') return value
  const items = key.startsWith('group.') ? (value.match(/[^:]+/g) ?? []).map(Number) : listItems(value)
  return items.toSorted().join(',')
}

export function listItems(value = ''): readonly string[] {
  return value
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '')
}
