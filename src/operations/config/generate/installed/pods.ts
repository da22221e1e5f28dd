/* What differs for an ensemble of pods: its default name, and that no cron job can reach its members. */

import { isMap, parseDocument, visit } from 'yaml'
import type { TargetBase } from '../../../../config/inventory/build-target.ts'
import type { InventoryServer } from '../../../../config/inventory/inventory.ts'
import { containerOf } from '../../../../net/platform/container.ts'
import { sha256 } from '../../../../support/sha256.ts'
import { isCronFile } from '../extras/jobs.ts'
import type { NewFile } from '../files.ts'

const MAX_NAME_LENGTH = 40
const HASH_LENGTH = 6
/** The alerts on the results of the metrics job. */
const JOB_ALERT = /^ZooKeeperCheck/

export const arePods = (servers: readonly InventoryServer[]): boolean =>
  servers.every((server) => containerOf(server)?.platform === 'kubernetes')

/** NAMESPACE-STATEFULSET, because one Prometheus scrapes all namespaces. Undefined unless the members are pods. */
export function nameOfPods({ servers, scopes }: Pick<TargetBase, 'servers' | 'scopes'>): string | undefined {
  if (servers.length === 0 || !arePods(servers)) return undefined
  const pod = containerOf(servers[0]!)!
  const parts = [pod.options.namespace ?? scopes?.[0]?.namespace, pod.name.replace(/^.*\/|-\d+$/g, '')]
  const name = parts
    .filter(Boolean)
    .join('-')
    .replaceAll(/[^a-z\d-]/g, '-')
    .replace(/^(?![a-z])/, 'zk-')
  if (name.length <= MAX_NAME_LENGTH) return name
  return name.slice(0, MAX_NAME_LENGTH - HASH_LENGTH) + sha256(name).slice(0, HASH_LENGTH)
}

export function withoutMetricsJob(files: readonly NewFile[]): readonly NewFile[] {
  return files
    .filter((file) => !isCronFile(file))
    .map((file) => (file.name === 'prometheus/alerts.yml' ? { ...file, text: withoutJobAlerts(file.text) } : file))
}

/** Editing the rendered rules also covers ejected templates. */
function withoutJobAlerts(rules: string): string {
  const document = parseDocument(rules)
  if (document.errors.length > 0) return rules
  visit(document, (_, node) => (isMap(node) && JOB_ALERT.test(String(node.get('alert'))) ? visit.REMOVE : undefined))
  return document.toString({ lineWidth: 120 })
}
