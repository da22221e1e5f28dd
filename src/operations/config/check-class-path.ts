/* Checks that the installation has the jar of a class that ZooKeeper bundles in only some of its packages. */

import { type Member, settingOf } from '../../config/member.ts'
import { MISSING_CLASS, PROMETHEUS_PROVIDER } from '../../config/prometheus.ts'
import { lintFinding } from '../../config/rules/rule.ts'
import type { Finding } from '../../support/finding.ts'

/** `listJars` returns no name if the jars are unknown. The next start may find the class elsewhere, so this is no error. */
export function checkClassPath(member: Member, listJars: () => readonly string[]): readonly Finding[] {
  const setting = settingOf(member, 'metricsProvider.className')
  if (setting?.value !== PROMETHEUS_PROVIDER) return []
  const jars = listJars()
  if (jars.length === 0 || jars.some((name) => /zookeeper.*prometheus/.test(name))) return []
  const { file, key, line } = setting
  const message = 'the installation has no zookeeper-prometheus-metrics jar, without which the server does not start'
  return [
    lintFinding('config.unknown-class', 'HIGH', message, { file, key, evidence: { line }, remedy: MISSING_CLASS }),
  ]
}
