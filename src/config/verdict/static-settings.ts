/* Reads and checks the keys of zoo.cfg, in the order of QuorumPeerConfig.parseProperties. */

import { anySocketAddress, checkPort, inetAddress, type SocketAddress } from '../java/inet.ts'
import { configError, illegalArgument, JavaError, javaPath, javaTrim } from '../java/values.ts'
import { PROMETHEUS_PROVIDER } from '../prometheus.ts'
import type { Release } from '../release.ts'
import { isGrouping } from './groups.ts'
import type { Pairs } from './membership.ts'
import type { OldMembership } from './old-membership.ts'
import { consumedAs, readStatic } from './static-keys.ts'
import type { ServerView } from './verdict.ts'

export interface StaticSettings extends StaticKeys {
  readonly clientAddress: SocketAddress | null
  readonly secureAddress: SocketAddress | null
}

interface StaticKeys {
  /** The keys that the parser consumes, each converted to the type that the key table gives it. */
  readonly values: ReadonlyMap<string, string | number | bigint | boolean>
  /** The system properties: the JVM flags, and all other keys. */
  readonly properties: ReadonlyMap<string, string>
}

export function textValue(values: StaticKeys['values'], key: string): string | undefined {
  return values.get(key) as string | undefined
}

function numberValue(values: StaticKeys['values'], key: string): number | undefined {
  return values.get(key) as number | undefined
}

/**
 * Sorts the keys into parsed values and system properties. `oldMembership` is given only for 3.4, which parses servers,
 * groups and weights in this same pass, and it collects those entries.
 */
export function readStaticKeys(
  pairs: Pairs,
  view: ServerView,
  release: Release,
  oldMembership?: OldMembership,
): StaticKeys {
  const values = new Map<string, string | number | bigint | boolean>()
  const properties = new Map(view.flags)
  const hasDynamic = pairs.some(([key]) => key === 'dynamicConfigFile')
  for (const [rawKey, rawValue] of pairs) {
    const key = javaTrim(rawKey)
    const value = javaTrim(rawValue)
    const kind = consumedAs(key, release)
    const isEntry = key.startsWith('server.') || isGrouping(key)
    if (kind !== undefined) {
      if (kind === 'directory' && release.minor > 4) checkRelativePath(value)
      values.set(key, readStatic(key, value, kind, release))
    } else if (isEntry && oldMembership !== undefined) {
      oldMembership.readEntry(key, value, { release, lookup: view.lookup })
    } else if (isEntry && hasDynamic) {
      throw configError(`parameter: ${key} must be in a separate dynamic config file`)
    } else {
      properties.set(`zookeeper.${key}`, value)
    }
  }
  return { values, properties }
}

export function checkStaticKeys(
  { values, properties }: StaticKeys,
  view: ServerView,
  release: Release,
): StaticSettings {
  checkSasl(values)
  if (!values.has('dataDir')) throw illegalArgument('dataDir is not set')
  const clientAddress = listenAddress('clientPort', values, view, release)
  const secureAddress = release.minor === 4 ? null : listenAddress('secureClientPort', values, view, release)
  if (secureAddress !== null) checkSslScheme(properties)
  checkTimes(values, release)
  if (release.minor >= 6) checkMetricsProvider(textValue(values, 'metricsProvider.className'))
  return { values, properties, clientAddress, secureAddress }
}

/** The server's warning about relative paths reads the first two characters, even if the path is shorter. */
function checkRelativePath(value: string): void {
  const path = javaPath(value)
  if (path.startsWith('/') || path.length >= 2) return
  throw new JavaError('StringIndexOutOfBoundsException', `begin 0, end 2, length ${path.length}`)
}

function checkSasl(values: StaticSettings['values']): void {
  const isEnabled = (name: string) => values.get(`quorum.auth.${name}`) === true
  const refuse = (disabledKey: string, enabledKey: string) =>
    illegalArgument(`quorum.auth.${disabledKey} is disabled, so cannot enable quorum.auth.${enabledKey}`)
  if (!isEnabled('enableSasl') && isEnabled('serverRequireSasl')) throw refuse('enableSasl', 'serverRequireSasl')
  if (!isEnabled('enableSasl') && isEnabled('learnerRequireSasl')) throw refuse('enableSasl', 'learnerRequireSasl')
  if (!isEnabled('learnerRequireSasl') && isEnabled('serverRequireSasl')) {
    throw refuse('learnerRequireSasl', 'serverRequireSasl')
  }
}

function listenAddress(
  key: 'clientPort' | 'secureClientPort',
  values: StaticSettings['values'],
  view: ServerView,
  release: Release,
): SocketAddress | null {
  const port = numberValue(values, key)
  const host = textValue(values, `${key}Address`)
  const zeroMeansUnset = release.minor < 9
  if (port === undefined || (port === 0 && zeroMeansUnset)) {
    if (release.minor === 4) throw illegalArgument('clientPort is not set')
    if (host !== undefined) throw illegalArgument(`${key}Address is set but ${key} is not set`)
    return null
  }
  if (host === undefined) return anySocketAddress(port)
  const resolvedHost = inetAddress(host, view.lookup)
  checkPort(port)
  return { ...resolvedHost, port }
}

/** A TLS authentication scheme other than x509 needs a provider (QuorumPeerConfig.configureSSLAuth). */
export function checkSslScheme(properties: StaticSettings['properties']): void {
  const scheme = properties.get('zookeeper.ssl.authProvider') ?? 'x509'
  if (scheme === 'x509' || properties.has(`zookeeper.authProvider.${scheme}`)) return
  throw configError(`No auth provider configured for the SSL authentication scheme '${scheme}'.`)
}

const DEFAULT_TICK_MS = 3000
const UNSET_TIMEOUT = -1
const MIN_SESSION_TICKS = 2
const MAX_SESSION_TICKS = 20

function checkTimes(values: StaticSettings['values'], release: Release): void {
  const tick = numberValue(values, 'tickTime') ?? DEFAULT_TICK_MS
  if (tick === 0) throw illegalArgument('tickTime is not set')
  let min = numberValue(values, 'minSessionTimeout') ?? UNSET_TIMEOUT
  let max = numberValue(values, 'maxSessionTimeout') ?? UNSET_TIMEOUT
  if (release.minor > 4) {
    // Java's int multiplication wraps around.
    if (min === UNSET_TIMEOUT) min = Math.imul(tick, MIN_SESSION_TICKS)
    if (max === UNSET_TIMEOUT) max = Math.imul(tick, MAX_SESSION_TICKS)
  }
  if (min > max) throw illegalArgument('minSessionTimeout must not be larger than maxSessionTimeout')
}

/**
 * Classes that are on every server's class path. The parser checks only that the class exists, so it also accepts JDK
 * classes that are not providers. Other classes cannot be verified from the file alone.
 */
const LOADABLE_CLASSES = [
  'org.apache.zookeeper.metrics.impl.DefaultMetricsProvider',
  'org.apache.zookeeper.metrics.impl.NullMetricsProvider',
  PROMETHEUS_PROVIDER,
  ...['Object', 'String', 'Integer', 'Long', 'Runnable', 'Thread'].map((name) => `java.lang.${name}`),
  ...['List', 'Map', 'ArrayList', 'HashMap', 'Properties'].map((name) => `java.util.${name}`),
]

function checkMetricsProvider(name: string | undefined): void {
  if (name !== undefined && !LOADABLE_CLASSES.includes(name)) {
    throw illegalArgument('metrics provider class was not found')
  }
}
