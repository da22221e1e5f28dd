/* The zoo.cfg requirements of the Prometheus metrics provider. See PrometheusMetricsProvider.configure. */
import { isSince, type Release } from './release.ts'

export const PROMETHEUS_PROVIDER = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider'

/** The remedy if a server lacks a configured class. The packages of Debian and Kafka lack this provider. */
export const MISSING_CLASS =
  'Add the jar of that class and its dependencies to the class path, or remove the setting from zoo.cfg, on every member that has it.'

/** The default up to 3.9. Later releases have none. */
export const DEFAULT_PROMETHEUS_PORT = '7000'

/** The provider's message when `lacksPrometheusPort` applies. */
export const NO_PROMETHEUS_PORT = 'Either httpPort or httpsPort must be configured for Prometheus exporter.'

/** Whether a server exits because the provider has no port. `lookUp` returns the value of a key of zoo.cfg. */
export function lacksPrometheusPort(lookUp: (key: string) => string | undefined, release: Release): boolean {
  const setting = (name: string): string | undefined => lookUp(`metricsProvider.${name}`)?.trim()
  if (!isSince(release, '3.10.0') || setting('className') !== PROMETHEUS_PROVIDER) return false
  return ['httpPort', 'httpsPort'].every((name) => (setting(name) ?? '-1') === '-1')
}
