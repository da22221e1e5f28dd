/*
 * Predicts whether a server accepts a configuration file, and its error message if not, by following
 * QuorumPeerConfig.parse step by step. Other files and name lookups are accessed through ServerView.
 */

import { attemptUnless } from '../../support/errors.ts'
import { getOrInsert } from '../../support/group.ts'
import { propertiesOrder } from '../java/hash-order.ts'
import {
  anySocketAddress,
  checkPort,
  inetAddress,
  type Resolved,
  type SocketAddress,
  socketAddress,
} from '../java/inet.ts'
import { lastEntries, type PropertiesFile } from '../java/properties.ts'
import { configError, illegalArgument, isTrue, JavaError, javaPath, javaTrim, parseInt64 } from '../java/values.ts'
import { lacksPrometheusPort, NO_PROMETHEUS_PORT } from '../prometheus.ts'
import type { Release } from '../release.ts'
import { checkOwnClientAddress, readMyId } from './identity.ts'
import {
  isGrouping,
  isHierarchical,
  OldMembership,
  type Pairs,
  readMembership,
  readVerifier,
  requireQuorumLimits,
} from './membership.ts'
import type { LineContext } from './server-line.ts'
import { consumedAs, readStatic } from './static-keys.ts'

/** `hidden` means that permissions prevent checking whether the file exists. */
export type Problem = 'missing' | 'hidden' | 'directory' | 'denied' | 'special'

/** The files, JVM flags and name lookups that the parser uses. */
export interface ServerView {
  /** Parses a properties file, or returns why it cannot be read. */
  properties(path: string): PropertiesFile | Problem
  /** The first line of the myid file of a dataDir; null when the file is empty. */
  myid(dataDir: string): { readonly line: string | null } | Problem
  lookup(host: string): Resolved
  /** `-D` flags of the JVM, by full name. */
  readonly flags: ReadonlyMap<string, string>
  /** Whether files can be created in the directory of the configuration file. */
  writable(path: string): boolean
}

export interface Verdict {
  readonly accepted: boolean
  /** The exception's message, without the wrapper `Error processing <file>`. */
  readonly serverError: string | null
}

export function predictVerdict(path: string, view: ServerView, release: Release): Verdict {
  try {
    const { values } = parse(path, view, release)
    // The provider starts directly after the parser, and its failure also ends the process.
    if (lacksPrometheusPort((key) => values.get(key)?.toString(), release)) {
      return { accepted: false, serverError: NO_PROMETHEUS_PORT }
    }
    return { accepted: true, serverError: null }
  } catch (error) {
    if (!(error instanceof JavaError)) throw error
    return { accepted: false, serverError: error.message }
  }
}

/** The result of parsing the static keys. */
interface StaticSettings {
  readonly values: ReadonlyMap<string, string | number | bigint | boolean>
  readonly properties: ReadonlyMap<string, string>
  readonly clientAddress: SocketAddress | null
  readonly secureAddress: SocketAddress | null
}

function parse(path: string, view: ServerView, release: Release): StaticSettings {
  const file = view.properties(path)
  if (file === 'missing' || file === 'hidden') throw illegalArgument(`${javaPath(path)} file is missing`)
  const pairs = pairsOf(requireLoaded(file, path))
  const old = release.minor === 4 ? new OldMembership() : undefined
  const staticSettings = checkStaticKeys(readStaticKeys(pairs, view, release, old), view, release)
  if (old !== undefined) {
    old.check(staticSettings.values, (dataDir) => view.myid(dataDir))
    return staticSettings
  }

  const dynamicFile = staticSettings.values.get('dynamicConfigFile') as string | undefined
  if (dynamicFile === undefined) {
    const distributed = setupQuorumConfig(pairs, true, staticSettings, view, release)
    if (distributed && staticSettings.values.get('reconfigEnabled') === true && !view.writable(path)) {
      throw new JavaError('FileNotFoundException', `${javaPath(path)}.bak.tmp (Permission denied)`)
    }
    return staticSettings
  }

  setupQuorumConfig(dynamicPairs(dynamicFile, view), false, staticSettings, view, release)
  const next = view.properties(`${path}.dynamic.next`)
  if (typeof next === 'string') return staticSettings
  const nextPairs = pairsOf(requireLoaded(next, path))
  readVerifier(nextPairs, isHierarchical(nextPairs), lineContext(staticSettings, view, release))
  return staticSettings
}

const PROBLEMS: Readonly<Record<Problem, string>> = {
  missing: 'No such file or directory',
  hidden: 'Permission denied',
  directory: 'Is a directory',
  denied: 'Permission denied',
  special: 'Not a regular file',
}

function requireLoaded(file: PropertiesFile | Problem, path: string): PropertiesFile {
  if (typeof file === 'string') {
    throw new JavaError('FileNotFoundException', `${javaPath(path)} (${PROBLEMS[file]})`)
  }
  if (file.error !== null) throw illegalArgument(file.error.message)
  return file
}

const ORDERED = new WeakMap<PropertiesFile, Pairs>()

/** Returns the entries in Java's iteration order. The result is cached, because it is the same for every release. */
function pairsOf(file: PropertiesFile): Pairs {
  return getOrInsert(ORDERED, file, () => {
    const entries = lastEntries(file)
    return propertiesOrder(entries.keys()).map((key) => [key, entries.get(key)!.value] as const)
  })
}

function dynamicPairs(path: string, view: ServerView): Pairs {
  const file = requireLoaded(view.properties(path), path)
  const entries = lastEntries(file)
  if (entries.has('version')) throw configError("dynamic file shouldn't have version inside")
  const pairs = pairsOf(file)
  const version = versionOfName(path)
  return version === null ? pairs : [...pairs, ['version', version]]
}

/** Returns the hexadecimal version suffix of a dynamic file's name as the server would write it, or null. */
export function versionOfName(path: string): string | null {
  const text = path.slice(path.lastIndexOf('.') + 1)
  if (!path.includes('.') || !/^[+-]?[0-9a-fA-F]+$/.test(text)) return null
  return attemptUnless(JavaError, () => BigInt.asUintN(64, parseInt64(text, 16)).toString(16)) ?? null
}

type StaticKeys = Pick<StaticSettings, 'values' | 'properties'>

function readStaticKeys(pairs: Pairs, view: ServerView, release: Release, old: OldMembership | undefined): StaticKeys {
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
    } else if (isEntry && old !== undefined) {
      old.line(key, value, { release, lookup: view.lookup })
    } else if (isEntry && hasDynamic) {
      throw configError(`parameter: ${key} must be in a separate dynamic config file`)
    } else {
      properties.set(`zookeeper.${key}`, value)
    }
  }
  return { values, properties }
}

function checkStaticKeys({ values, properties }: StaticKeys, view: ServerView, release: Release): StaticSettings {
  checkSasl(values)
  if (!values.has('dataDir')) throw illegalArgument('dataDir is not set')
  const clientAddress = listener('clientPort', values, view, release)
  const secureAddress = release.minor === 4 ? null : listener('secureClientPort', values, view, release)
  if (secureAddress !== null) checkSslScheme(properties)
  checkTimes(values, release)
  if (release.minor >= 6) checkMetricsProvider(values.get('metricsProvider.className') as string | undefined)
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

function listener(
  key: 'clientPort' | 'secureClientPort',
  values: StaticSettings['values'],
  view: ServerView,
  release: Release,
): SocketAddress | null {
  const port = values.get(key) as number | undefined
  const host = values.get(`${key}Address`) as string | undefined
  if (port === undefined || (port === 0 && release.minor < 9)) {
    if (release.minor === 4) throw illegalArgument('clientPort is not set')
    if (host !== undefined) throw illegalArgument(`${key}Address is set but ${key} is not set`)
    return null
  }
  if (host === undefined) return anySocketAddress(port)
  const found = inetAddress(host, view.lookup)
  checkPort(port)
  return { ...found, port }
}

/** configureSSLAuth. */
function checkSslScheme(properties: StaticSettings['properties']): void {
  const scheme = properties.get('zookeeper.ssl.authProvider') ?? 'x509'
  if (scheme === 'x509' || properties.has(`zookeeper.authProvider.${scheme}`)) return
  throw configError(`No auth provider configured for the SSL authentication scheme '${scheme}'.`)
}

function checkTimes(values: StaticSettings['values'], release: Release): void {
  const tick = (values.get('tickTime') ?? 3000) as number
  if (tick === 0) throw illegalArgument('tickTime is not set')
  let min = (values.get('minSessionTimeout') ?? -1) as number
  let max = (values.get('maxSessionTimeout') ?? -1) as number
  if (release.minor > 4) {
    // Java's int multiplication wraps around.
    if (min === -1) min = Math.imul(tick, 2)
    if (max === -1) max = Math.imul(tick, 20)
  }
  if (min > max) throw illegalArgument('minSessionTimeout must not be larger than maxSessionTimeout')
}

/** Classes that are on every server's class path. Other classes cannot be verified from the file alone. */
const METRICS_PROVIDERS =
  /^(org\.apache\.zookeeper\.metrics\.(impl\.(Default|Null)MetricsProvider|prometheus\.PrometheusMetricsProvider)|java\.(lang\.(Object|String|Integer|Long|Runnable|Thread)|util\.(List|Map|ArrayList|HashMap|Properties)))$/

function checkMetricsProvider(name: string | undefined): void {
  if (name !== undefined && !METRICS_PROVIDERS.test(name)) {
    throw illegalArgument('metrics provider class was not found')
  }
}

function lineContext({ properties }: StaticSettings, view: ServerView, release: Release): LineContext {
  return {
    release,
    lookup: view.lookup,
    multiAddress: isTrue(properties.get('zookeeper.multiAddress.enabled')),
    canonicalize: isTrue(properties.get('zookeeper.kerberos.canonicalizeHostNames')),
    onSecureClient: () => checkSslScheme(properties),
  }
}

/** QuorumPeerConfig.UNSET_SERVERID. */
const UNSET_ID = -1n

/** setupQuorumPeerConfig. Returns whether the server is an ensemble member. */
function setupQuorumConfig(
  pairs: Pairs,
  compatible: boolean,
  staticSettings: StaticSettings,
  view: ServerView,
  release: Release,
): boolean {
  const { values } = staticSettings
  const standaloneEnabled = values.get('standaloneEnabled') !== false
  const membership = readMembership(pairs, {
    ...lineContext(staticSettings, view, release),
    compatible,
    standaloneEnabled,
    oraclePath: values.has('oraclePath'),
  })

  const state = view.myid(values.get('dataDir') as string)
  // Anything that is not a file counts as missing.
  const absent = state === 'missing' || state === 'hidden' || state === 'directory'
  const id = absent ? UNSET_ID : readMyId(state, values.get('dataDir') as string)
  const own = id === UNSET_ID ? undefined : membership.servers.get(id)
  for (const [kind, address, part] of [
    ['client', staticSettings.clientAddress, own?.client],
    ['secure client', staticSettings.secureAddress, own?.secureClient],
  ] as const) {
    if (part == null || address === null) continue
    checkOwnClientAddress(kind, id, address, socketAddress(part.host, part.port, view.lookup))
  }

  const distributed = !standaloneEnabled || membership.voters > 1
  if (distributed) {
    requireQuorumLimits(values)
    if (id === UNSET_ID) throw illegalArgument('myid file is missing')
  }
  return distributed
}
