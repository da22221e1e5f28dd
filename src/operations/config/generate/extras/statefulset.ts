/* Reads the names and the memory limit of the generated StatefulSet. */

import { parseDocument } from 'yaml'
import { quoted } from '../../../../support/shell-words.ts'
import type { ReadFile } from '../output.ts'

export const STATEFUL_SET = 'kubernetes/statefulset.yaml'
const UNIT_PREFIXES = 'KMGTPE'

export interface StatefulSet {
  readonly name: string
  readonly namespace: string | undefined
  /** The name of the ZooKeeper container. */
  readonly container: string
  /** The container's memory limit, or NaN if it has none. */
  readonly memoryBytes: number
}

/**
 * Reads the names from the manifest, because a customized template may not use `ensemble`, which is only the default.
 */
export function statefulSetIn(read: ReadFile, ensemble: string): StatefulSet {
  const manifest = parseDocument(read(STATEFUL_SET) ?? '')
  const textAt = (...path: readonly (string | number)[]): string | undefined => manifest.getIn(path)?.toString()
  const containerPath = ['spec', 'template', 'spec', 'containers', 0]
  return {
    name: textAt('metadata', 'name') ?? ensemble,
    namespace: textAt('metadata', 'namespace'),
    container: textAt(...containerPath, 'name') ?? 'zookeeper',
    memoryBytes: parseQuantity(textAt(...containerPath, 'resources', 'limits', 'memory') ?? ''),
  }
}

export function kubectlFor({ namespace }: StatefulSet): string {
  return namespace === undefined ? 'kubectl' : `kubectl -n ${quoted(namespace)}`
}

/** Parses a Kubernetes quantity such as 20Gi or 1.5T. */
export function parseQuantity(quantity: string): number {
  const [, unit = '', binary] = /([a-z]?)(i?)$/i.exec(quantity.replace(/^[\d.]+/, ''))!
  const power = unit === '' ? 0 : UNIT_PREFIXES.indexOf(unit.toUpperCase()) + 1
  return Number.parseFloat(quantity) * (binary ? 1024 : 1000) ** power
}
