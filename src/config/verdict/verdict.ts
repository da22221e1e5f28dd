/*
 * Predicts whether a server accepts a configuration file, and its error message if not, by following
 * QuorumPeerConfig.parse step by step. Other files and name lookups are accessed through ServerView.
 */

import { attemptUnless } from '../../support/errors.ts'
import { getOrInsert } from '../../support/group.ts'
import { isProblem } from '../files/problem.ts'
import { propertiesOrder } from '../java/hash-order.ts'
import { type Resolved, socketAddress } from '../java/inet.ts'
import { lastEntries, type PropertiesFile } from '../java/properties.ts'
import { configError, illegalArgument, isTrue, JavaError, javaPath, parseInt64 } from '../java/values.ts'
import { UNSET_SERVER_ID } from '../member.ts'
import { lacksPrometheusPort, NO_PROMETHEUS_PORT } from '../prometheus.ts'
import type { Release } from '../release.ts'
import { checkOwnClientAddress, readMyId } from './identity.ts'
import {
  isHierarchical,
  OldMembership,
  type Pairs,
  readMembership,
  readVerifier,
  requireQuorumLimits,
} from './membership.ts'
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
    return { accepted: false, serverError: error.message }
  }
}

/** Checks the static keys, and then the membership. Throws the JavaError at which the server would stop. */
function parseLikeServer(path: string, view: ServerView, release: Release): StaticSettings {
  const file = view.properties(path)
  if (file === 'missing' || file === 'hidden') throw illegalArgument(`${javaPath(path)} file is missing`)
  const pairs = pairsInJavaOrder(requireLoaded(file, path))

  // 3.4 has no dynamic file, and collects its membership while it reads the other keys.
  const oldMembership = release.minor === 4 ? new OldMembership() : undefined
  const staticSettings = checkStaticKeys(readStaticKeys(pairs, view, release, oldMembership), view, release)
  if (oldMembership !== undefined) {
    oldMembership.check(staticSettings.values, (dataDir) => view.myid(dataDir))
    return staticSettings
  }

  const dynamicFile = textValue(staticSettings.values, 'dynamicConfigFile')
  if (dynamicFile === undefined) {
    const isDistributed = setupQuorumConfig(pairs, 'static', staticSettings, view, release)
    // With reconfig enabled, the server writes a backup of the static file.
    if (isDistributed && staticSettings.values.get('reconfigEnabled') === true && !view.writable(path)) {
      throw new JavaError('FileNotFoundException', `${javaPath(path)}.bak.tmp (Permission denied)`)
    }
    return staticSettings
  }

  setupQuorumConfig(readDynamicPairs(dynamicFile, view), 'dynamic', staticSettings, view, release)

  // The server also parses the pending membership of an unfinished reconfiguration, if that file can be read.
  const nextFile = view.properties(`${path}.dynamic.next`)
  if (isProblem(nextFile)) return staticSettings
  const nextPairs = pairsInJavaOrder(requireLoaded(nextFile, path))
  readVerifier(nextPairs, isHierarchical(nextPairs), lineContext(staticSettings, view, release))
  return staticSettings
}

const PROBLEM_MESSAGES: Readonly<Record<Problem, string>> = {
  missing: 'No such file or directory',
  hidden: 'Permission denied',
  directory: 'Is a directory',
  denied: 'Permission denied',
  special: 'Not a regular file',
}

function requireLoaded(file: PropertiesFile | Problem, path: string): PropertiesFile {
  if (isProblem(file)) {
    throw new JavaError('FileNotFoundException', `${javaPath(path)} (${PROBLEM_MESSAGES[file]})`)
  }
  if (file.error !== null) throw illegalArgument(file.error.message)
  return file
}

const PAIRS_CACHE = new WeakMap<PropertiesFile, Pairs>()

/** Returns the entries in Java's iteration order. The result is cached, because it is the same for every release. */
function pairsInJavaOrder(file: PropertiesFile): Pairs {
  return getOrInsert(PAIRS_CACHE, file, () => {
    const entries = lastEntries(file)
    return propertiesOrder(entries.keys()).map((key) => [key, entries.get(key)!.value] as const)
  })
}

function readDynamicPairs(path: string, view: ServerView): Pairs {
  const file = requireLoaded(view.properties(path), path)
  const entries = lastEntries(file)
  if (entries.has('version')) throw configError("dynamic file shouldn't have version inside")
  const pairs = pairsInJavaOrder(file)
  const version = versionOfName(path)
  return version === null ? pairs : [...pairs, ['version', version]]
}

/** Returns the hexadecimal version suffix of a dynamic file's name as the server would write it, or null. */
export function versionOfName(path: string): string | null {
  const text = path.slice(path.lastIndexOf('.') + 1)
  if (!path.includes('.') || !/^[+-]?[0-9a-fA-F]+$/.test(text)) return null
  return attemptUnless(JavaError, () => BigInt.asUintN(64, parseInt64(text, 16)).toString(16)) ?? null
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
    if (id === UNSET_SERVER_ID) throw illegalArgument('myid file is missing')
  }
  return isDistributed
}

function readServerId(dataDir: string, view: ServerView): bigint {
  const myid = view.myid(dataDir)
  // Anything that is not a file counts as missing.
  const isAbsent = myid === 'missing' || myid === 'hidden' || myid === 'directory'
  return isAbsent ? UNSET_SERVER_ID : readMyId(myid, dataDir)
}
