/*
 * Predicts whether a server accepts a configuration file, and its error message if not, by following
 * QuorumPeerConfig.parse step by step. Other files and name lookups are accessed through ServerView.
 *
 * With this model, `config lint` needs no JVM.
 *
 * - With several faults, a server reports the first in hash table order. That order is computed as in Java 9 and
 *   later.
 * - JVM flags are part of the input: for example, only a flag allows several addresses in a `server.N` entry.
 * - Host names are resolved only where the parser needs them: static client addresses, the client address of the
 *   server's own entry if there is a static one to compare, and all hosts with `kerberos.canonicalizeHostNames`. The
 *   verdict is computed once to collect the names, which are resolved concurrently, and then again.
 * - A metrics provider that is not part of ZooKeeper counts as missing from the class path.
 * - A test compares the key tables with the string constants in each release's classes, in both directions.
 */

import { isProblem } from '../files/problem.ts'
import { type Resolved, socketAddress } from '../java/inet.ts'
import type { PropertiesFile } from '../java/properties.ts'
import { illegalArgument, isTrue, JavaError, javaPath } from '../java/values.ts'
import { UNSET_SERVER_ID } from '../member.ts'
import { lacksPrometheusPort, NO_PROMETHEUS_PORT } from '../prometheus.ts'
import type { Release } from '../release.ts'
import { checkOwnClientAddress, MissingMyidError, readMyId } from './identity.ts'
import { isHierarchical, type Pairs, readMembership, readVerifier, requireQuorumLimits } from './membership.ts'
import { OldMembership } from './old-membership.ts'
import { pairsInJavaOrder, readDynamicPairs, requireLoaded } from './read-pairs.ts'
import type { LineContext } from './server-line.ts'
import { checkSslScheme, checkStaticKeys, readStaticKeys, type StaticSettings, textValue } from './static-settings.ts'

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
  /** Present if the file is rejected because the member has no myid file. */
  readonly lacksMyid?: true
}

export function predictVerdict(path: string, view: ServerView, release: Release): Verdict {
  try {
    const { values } = parseLikeServer(path, view, release)
    // The metrics provider starts right after the parser and its failure ends the process, so it counts as a rejection.
    if (lacksPrometheusPort((key) => values.get(key)?.toString(), release)) {
      return { accepted: false, serverError: NO_PROMETHEUS_PORT }
    }
    return { accepted: true, serverError: null }
  } catch (error) {
    if (!(error instanceof JavaError)) throw error
    return {
      accepted: false,
      serverError: error.message,
      ...(error instanceof MissingMyidError && { lacksMyid: true }),
    }
  }
}

/** Checks the static keys, and then the membership. Throws the JavaError at which the server would stop. */
function parseLikeServer(path: string, view: ServerView, release: Release): StaticSettings {
  const file = view.properties(path)
  if (file === 'missing' || file === 'hidden') throw illegalArgument(`${javaPath(path)} file is missing`)
  const pairs = pairsInJavaOrder(requireLoaded(file, path))
  return release.minor === 4 ? parse34(pairs, view, release) : parseSince35(path, pairs, view, release)
}

/** 3.4 has no dynamic file, and collects its membership while it reads the other keys. */
function parse34(pairs: Pairs, view: ServerView, release: Release): StaticSettings {
  const membership = new OldMembership()
  const settings = checkStaticKeys(readStaticKeys(pairs, view, release, membership), view, release)
  membership.check(settings.values, (dataDir) => view.myid(dataDir))
  return settings
}

function parseSince35(path: string, pairs: Pairs, view: ServerView, release: Release): StaticSettings {
  const settings = checkStaticKeys(readStaticKeys(pairs, view, release), view, release)
  const dynamicFile = textValue(settings.values, 'dynamicConfigFile')
  if (dynamicFile === undefined) {
    const isDistributed = setupQuorumConfig(pairs, 'static', settings, view, release)
    if (isDistributed) checkBackupWritable(path, settings, view)
  } else {
    setupQuorumConfig(readDynamicPairs(dynamicFile, view), 'dynamic', settings, view, release)
    checkPendingMembership(path, settings, view, release)
  }
  return settings
}

/** With reconfig enabled, the server writes a backup of the static file. */
function checkBackupWritable(path: string, { values }: StaticSettings, view: ServerView): void {
  if (values.get('reconfigEnabled') === true && !view.writable(path)) {
    throw new JavaError('FileNotFoundException', `${javaPath(path)}.bak.tmp (Permission denied)`)
  }
}

/** The server also parses the membership of an unfinished reconfiguration, if that file can be read. */
function checkPendingMembership(path: string, settings: StaticSettings, view: ServerView, release: Release): void {
  const file = view.properties(`${path}.dynamic.next`)
  if (isProblem(file)) return
  const pairs = pairsInJavaOrder(requireLoaded(file, path))
  readVerifier(pairs, isHierarchical(pairs), lineContext(settings, view, release))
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

/**
 * Checks the membership, myid and the server's own client addresses, as QuorumPeerConfig.setupQuorumPeerConfig does.
 * Returns whether the server is an ensemble member.
 */
function setupQuorumConfig(
  pairs: Pairs,
  sourceFile: 'static' | 'dynamic',
  staticSettings: StaticSettings,
  view: ServerView,
  release: Release,
): boolean {
  const { values } = staticSettings
  const standaloneEnabled = values.get('standaloneEnabled') !== false
  const membership = readMembership(pairs, {
    ...lineContext(staticSettings, view, release),
    isStaticFile: sourceFile === 'static',
    standaloneEnabled,
    oraclePath: values.has('oraclePath'),
  })

  const id = readServerId(textValue(values, 'dataDir')!, view)
  const ownEntry = id === UNSET_SERVER_ID ? undefined : membership.servers.get(id)
  for (const [kind, address, entryAddress] of [
    ['client', staticSettings.clientAddress, ownEntry?.client],
    ['secure client', staticSettings.secureAddress, ownEntry?.secureClient],
  ] as const) {
    // An address can conflict only if both zoo.cfg and the server's own entry specify it.
    if (entryAddress == null || address === null) continue
    checkOwnClientAddress(kind, id, address, socketAddress(entryAddress.host, entryAddress.port, view.lookup))
  }

  const isDistributed = !standaloneEnabled || membership.voters > 1
  if (isDistributed) {
    requireQuorumLimits(values)
    if (id === UNSET_SERVER_ID) throw new MissingMyidError('myid')
  }
  return isDistributed
}

function readServerId(dataDir: string, view: ServerView): bigint {
  const myid = view.myid(dataDir)
  // Anything that is not a file counts as missing.
  const isAbsent = myid === 'missing' || myid === 'hidden' || myid === 'directory'
  return isAbsent ? UNSET_SERVER_ID : readMyId(myid, dataDir)
}
