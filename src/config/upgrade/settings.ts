/* How the meaning of a member's settings changes between two releases, derived from the key table. Pure. */

import type { Finding, FindingDetails } from '../../support/finding.ts'
import { runsAdminServer } from '../admin-server.ts'
import { isTrue } from '../java/values.ts'
import { defaultOf, isReadBy, KEYS } from '../keys/table.ts'
import type { KeySpec } from '../keys/types.ts'
import { DEFAULT_PROMETHEUS_PORT, lacksPrometheusPort } from '../prometheus.ts'
import { purgeIntervalOf } from '../purge-interval.ts'
import type { Release } from '../release.ts'
import { fipsEffects } from '../security/fips.ts'
import { hostKind } from '../topology.ts'
import { upgradeFinding } from './findings.ts'

/** Returns the value that a member sets for a key, in its file or by a flag. */
export type LookUp = (key: string) => string | undefined

export const JAAS_FILE = 'java.security.auth.login.config'
const ADMIN = 'admin.enableServer'
const METRICS_PORT = 'metricsProvider.httpPort'
const PURGE = 'autopurge.purgeInterval'

/** `evidence.set` is the line of zoo.cfg that keeps the old behavior. */
function keepBehavior(key: string, value: string): FindingDetails {
  const configLine = `${key}=${value}`
  return { key, evidence: { set: configLine }, remedy: `To keep the old behavior, set ${configLine}.` }
}

/** In messages, `{to}` stands for the target release. */
export function* settingChanges(from: Release, to: Release, lookUp: LookUp): Generator<Finding> {
  yield* adminChange(from, to, lookUp)
  yield* metricsChange(from, to, lookUp)
  yield* purgeChange(from, to, lookUp)
  yield* fipsChanges(from, to, lookUp)
  for (const spec of KEYS) {
    // adminChange has reported this key.
    if (spec.name === ADMIN) continue
    const value = lookUp(spec.name)
    if (value === undefined) yield* defaultChange(spec, from, to, lookUp)
    else yield* supportChange(spec, from, to, value)
  }
}

function* adminChange(from: Release, to: Release, lookUp: LookUp): Generator<Finding> {
  const hadAdmin = runsAdminServer(lookUp(ADMIN), from)
  const hasAdmin = runsAdminServer(lookUp(ADMIN), to)
  if (hadAdmin === hasAdmin) return

  const address = lookUp('admin.serverAddress') ?? '0.0.0.0'
  const message = hasAdmin
    ? `{to} starts an AdminServer on ${address}, port ${lookUp('admin.serverPort') ?? 8080}, which by default needs no login`
    : '{to} starts no AdminServer, so metrics, session lists and digests are available only through whitelisted four-letter commands'
  const isIntended = hasAdmin && (hostKind(address) === 'loopback' || isTrue(lookUp(ADMIN)))
  const supportsAdmin = to.minor > 4
  const details = supportsAdmin ? keepBehavior(ADMIN, String(hadAdmin)) : { key: ADMIN, remedy: 'Monitor with mntr.' }
  yield upgradeFinding('roll.upgrade-admin', isIntended ? 'info' : 'warning', message, details)
}

function* metricsChange(from: Release, to: Release, lookUp: LookUp): Generator<Finding> {
  if (lacksPrometheusPort(lookUp, to) && !lacksPrometheusPort(lookUp, from)) {
    const message = `{to} does not start with the Prometheus provider unless ${METRICS_PORT} or httpsPort is set`
    yield upgradeFinding(
      'roll.upgrade-metrics',
      'warning',
      message,
      keepBehavior(METRICS_PORT, DEFAULT_PROMETHEUS_PORT),
    )
  }
}

/** Since 3.10, a long purge interval overflows when the server converts it to milliseconds. */
function* purgeChange(from: Release, to: Release, lookUp: LookUp): Generator<Finding> {
  const interval = purgeIntervalOf(lookUp(PURGE) ?? '0')
  const overflows = interval !== undefined && interval.writtenMs !== interval.effectiveMs
  if (from.minor < 10 && to.minor >= 10 && overflows) {
    const message = `${PURGE} overflows in {to}, which can stop purging`
    yield upgradeFinding('roll.upgrade-purge', 'warning', message, { key: PURGE })
  }
}

function* fipsChanges(from: Release, to: Release, lookUp: LookUp): Generator<Finding> {
  const key = 'fips-mode'
  const before = fipsEffects(lookUp(key), from)
  const after = fipsEffects(lookUp(key), to)
  if (after.refusesDigest && !before.refusesDigest && lookUp(JAAS_FILE) !== undefined) {
    const message = 'if the JAAS file uses DigestLoginModule, {to} refuses its DIGEST-MD5 logins unless fips-mode=false'
    yield upgradeFinding('roll.upgrade-sasl', 'warning', message, keepBehavior(key, 'false'))
  }
  if (before.skipsHosts === after.skipsHosts) return
  const message = `unlike ${from.name}, {to} ${after.skipsHosts ? 'skips' : 'applies'} host name verification in quorum TLS`
  const severity = after.skipsHosts && isTrue(lookUp('sslQuorum')) ? 'warning' : 'info'
  const details = after.skipsHosts
    ? keepBehavior(key, 'false')
    : { key, remedy: 'Check that certificates name their hosts.' }
  yield upgradeFinding('roll.upgrade-defaults', severity, message, details)
}

/** Reports a key that the member sets, and that only one of the releases reads. */
function* supportChange(spec: KeySpec, from: Release, to: Release, value: string): Generator<Finding> {
  const { name: key, implied: impliedValue } = spec
  const isRead = isReadBy(spec, to)
  if (isRead === isReadBy(spec, from)) return
  // A release that does not read the key behaves as if it had this value, so nothing changes.
  if (value === (impliedValue ?? spec.default)) return

  // A key that ZooKeeper has not retired is ignored only because the target release lacks the feature.
  const losesFeature = !isRead && spec.until === null
  const message = `{to} ${isRead ? 'applies' : 'ignores'} ${key}, unlike ${from.name}`
  yield upgradeFinding('roll.upgrade-defaults', losesFeature ? 'warning' : 'info', message, { key })
}

/** Reports a key that the member does not set, and whose effective value differs between the releases. */
function* defaultChange(spec: KeySpec, from: Release, to: Release, lookUp: LookUp): Generator<Finding> {
  const { name: key, implied: impliedValue } = spec
  const before = isReadBy(spec, from) ? defaultOf(spec, from) : impliedValue
  const after = isReadBy(spec, to) ? defaultOf(spec, to) : impliedValue
  const hasChanged = before != null && after != null && before !== after
  const isUnused = key.startsWith('metricsProvider.') && lookUp('metricsProvider.className') === undefined
  if (!hasChanged || isUnused) return

  const message = `the default of ${key} changes from "${before}" in ${from.name} to "${after}" in {to}`
  if (key === '4lw.commands.whitelist' && after === 'srvr') {
    const effect = `${message}, which refuses other four-letter commands such as ruok and mntr`
    const configLine = `${key}=srvr,mntr,ruok,conf,isro`
    const remedy = `Allow the commands that your monitoring uses, as in ${configLine}.`
    yield upgradeFinding('roll.upgrade-words', 'warning', effect, { key, evidence: { set: configLine }, remedy })
  } else {
    yield upgradeFinding('roll.upgrade-defaults', 'info', message, keepDefault(spec, before, to))
  }
}

function keepDefault(spec: KeySpec, oldDefault: string, to: Release): FindingDetails {
  const key = spec.name
  if (!isReadBy(spec, to)) return { key }
  if (spec.place === 'flag') {
    return { key, remedy: `To keep the old behavior, pass the JVM flag -D${key}=${oldDefault}.` }
  }
  return keepBehavior(key, oldDefault)
}
