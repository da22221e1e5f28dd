/* Edits mappings in the YAML document of an inventory. An alias is refused, because other entries share its value. */

import { type Document, isMap, isScalar, type YAMLMap } from 'yaml'
import { ZkopsError } from '../../support/errors.ts'

export type Fields = Readonly<Record<string, unknown>>

export function putFields(document: Document, entry: YAMLMap, fields: Fields): void {
  for (const [key, value] of Object.entries(fields)) {
    if (value === undefined) entry.delete(key)
    else entry.set(key, document.createNode(value, { flow: true }))
  }
}

export function mapAt(document: Document, path: readonly string[]): YAMLMap {
  const node = document.getIn(path, true)
  if (isMap(node)) return node
  // YAML parses an empty entry as null.
  if (!isScalar(node) || node.value !== null) throw aliasError(path.join('.'))
  document.setIn(path, document.createNode({}))
  return document.getIn(path, true) as YAMLMap
}

export function aliasError(subject: string): ZkopsError {
  return new ZkopsError('refused.inventory-alias', `cannot update ${subject}: it is a YAML alias`, {
    hint: 'Replace the alias with its value, or edit the entry manually.',
  })
}
