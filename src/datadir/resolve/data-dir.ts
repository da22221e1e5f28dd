/*
 * Finds the dataDir from a named directory: the dataDir itself, its dataLogDir, or a volume that contains both. A store
 * is a directory with the listing of its snapshots and logs. A pair is the data store of one server and, if one was
 * found, its separate log store.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { foreignError, foreignProduct } from '../file-kind.ts'
import { isConfigName, isMemberFile } from '../names.ts'
import { type ConfiguredPaths, configReferencing, findConfig, relocate } from './configs.ts'
import { type Fact, given, inferred, unknown } from './fact.ts'
import { type Pair, pairOf, pairStores } from './pairs.ts'
import { hasLogName } from './store-names.ts'
import { isSeparateLogDir } from './store-roles.ts'
import { hasData, isSamePath, type Store, storeAt, storesBelow, VERSION_DIR } from './stores.ts'

export interface Located extends Pair {
  readonly dataDir: Fact<string>
  /** Whether the user passed the dataLogDir, from which the dataDir was inferred. */
  readonly isFromLog?: boolean
}

const ARGUMENT = 'the argument'
/** Files that the dataDir of a server may contain before its first start. */
const SETUP_FILE = /^(\..*|lost\+found|zkops-undo|conf|java\.env|zoo\.cfg.*)$/

/**
 * Tries three readings of `directory` in order: a flag or configuration confirms it as the dataDir; it is a volume that
 * contains the dataDir; it is a dataLogDir. If none applies, it is taken as the dataDir. Throws `input.foreign` if it
 * contains only another product's data, and `input.unreadable`.
 */
export function locateDataDir(
  directory: string,
  config: ConfiguredPaths | undefined,
  logDir: string | undefined,
): Located {
  const store = storeAt(directory)
  if (logDir !== undefined && isSamePath(storeAt(logDir).root, store.root)) return asGiven(store)

  const effectiveConfig = config ?? configIfInDoubt(store)
  if (effectiveConfig !== undefined && isSamePath(effectiveConfig.dataDir, store.root)) {
    const pair = pairOf(store)
    // The configuration outranks a pairing that takes this directory for the dataLogDir.
    return pair.data === store ? { ...asGiven(store), ...pair } : asGiven(store)
  }

  const serverInVolume = isDataDirectory(store) ? undefined : searchVolume(store, logDir)
  if (serverInVolume !== undefined) return serverInVolume
  // With --log-dir naming another directory, this one cannot be the dataLogDir.
  if (logDir !== undefined) return asGiven(store)
  return locateByPairing(store, config, effectiveConfig)
}

function asGiven(store: Store): Located {
  return { data: store, log: undefined, candidates: [], dataDir: given(store.root, ARGUMENT) }
}

/** Decides whether the store is the dataDir of its server or the dataLogDir, whose dataDir may remain unknown. */
function locateByPairing(
  store: Store,
  explicitConfig: ConfiguredPaths | undefined,
  effectiveConfig: ConfiguredPaths | undefined,
): Located {
  const pair = configuredPair(store, explicitConfig) ?? pairOf(store)
  const isLogDirOfPair = pair.data !== store
  if (isLogDirOfPair) {
    return {
      ...pair,
      isFromLog: true,
      dataDir: inferred(pair.data.root, `${store.root} is its transaction log directory`),
    }
  }

  const doubt = whyConfiguredAsLogDir(store, explicitConfig) ?? whyLikelyLogDir(pair, effectiveConfig)
  if (doubt !== undefined) return { ...pair, dataDir: unknown(store.root, doubt) }
  return { ...asGiven(store), ...pair }
}

/** A configuration is searched for only if the files do not already identify a dataDir. */
function configIfInDoubt(store: Store): ConfiguredPaths | undefined {
  const looksLikeDataDir = hasData(store) && !isSeparateLogDir(store)
  return looksLikeDataDir ? undefined : findConfig(store.root, 'dataDir')
}

function whyConfiguredAsLogDir({ root }: Store, explicitConfig: ConfiguredPaths | undefined): string | undefined {
  const config = explicitConfig ?? configReferencing(root, 'dataLogDir')
  if (config === undefined) return undefined
  const isOnlyLogDir = isSamePath(config.dataLogDir ?? config.dataDir, root) && !isSamePath(config.dataDir, root)
  return isOnlyLogDir ? `${config.file} names ${root} as dataLogDir, not as dataDir` : undefined
}

/** A directory with only logs may be a dataDir that has lost its snapshots, so a second sign is required. */
function whyLikelyLogDir({ data, candidates }: Pair, config: ConfiguredPaths | undefined): string | undefined {
  if (!isSeparateLogDir(data) || !data.isVersioned) return undefined
  const configuresLogDir = config?.dataLogDir !== undefined && config.dataLogDir !== config.dataDir
  const isLikely = config === undefined ? hasLogName(data) || candidates.length > 0 : configuresLogDir
  return isLikely ? `${data.root} contains only transaction logs and appears to be a dataLogDir` : undefined
}

/** A renamed version-2 still marks the directory that a server uses. */
function isDataDirectory(store: Store): boolean {
  return (
    hasData(store) || store.isVersioned || store.hasMyid || store.names.some((name) => name.startsWith(VERSION_DIR))
  )
}

/** Returns the pair for a directory that a configuration names as dataLogDir. */
function configuredPair(log: Store, explicitConfig: ConfiguredPaths | undefined): Pair | undefined {
  if (!isSeparateLogDir(log)) return undefined
  const config = explicitConfig ?? findConfig(log.root, 'dataLogDir')
  if (config?.dataLogDir === undefined || config.dataLogDir === config.dataDir) return undefined
  const { dataDir, dataLogDir } = config
  const data = storeAt(isSamePath(dataLogDir, log.root) ? dataDir : relocate(dataDir, dataLogDir, log.root))
  return existsSync(data.root) && data.logs.length === 0 ? { data, log, candidates: [] } : undefined
}

/** Returns undefined for the empty directory of a new server. */
function searchVolume(volume: Store, logDir: string | undefined): Located | undefined {
  const { stores, isComplete } = storesBelow(volume.root)
  const logRoot = logDir === undefined ? undefined : storeAt(logDir).root
  const candidateStores = stores.filter(({ root }) => logRoot === undefined || !isSamePath(root, logRoot))
  const pairs = findServerPairs(candidateStores)
  const undecided = (why: string): Located => {
    const candidates = pairs.map(({ data }) => data)
    return { data: volume, log: undefined, candidates, dataDir: unknown(volume.root, why) }
  }
  if (pairs.length > 1) return undecided(`${volume.root} contains ${pairs.length} data directories`)
  if (!isComplete) return undecided(`${volume.root} has too many subdirectories to search`)
  const [pair] = pairs
  const unreadableStore = [volume, ...stores].find(({ error }) => error !== undefined)
  if (pair !== undefined) {
    const qualifier = unreadableStore === undefined ? 'only' : 'only readable'
    return locateOnlyServer(pair, logDir, `the ${qualifier} data directory in ${volume.root}`)
  }

  if (unreadableStore !== undefined) throw unreadableStore.error
  rejectForeignData([volume, ...stores])
  const isNew = volume.names.every((name) => SETUP_FILE.test(name) || isMemberFile(name) || isConfigName(name))
  if (isNew || logDir !== undefined) return undefined
  return undecided(`${volume.root} contains no snapshots or transaction logs`)
}

/** If the volume has only logs, their dataDir may be outside it. */
function locateOnlyServer(pair: Pair, logDir: string | undefined, source: string): Located {
  if (pair.log === undefined && isSeparateLogDir(pair.data)) {
    const fromLogDir = locateDataDir(pair.data.root, undefined, logDir)
    // The status 'given' means that the search found nothing better than the directory itself.
    if (fromLogDir.dataDir.status !== 'given') return fromLogDir
  }
  return { ...pair, dataDir: inferred(pair.data.root, source) }
}

function rejectForeignData(stores: readonly Store[]): void {
  for (const { path, names } of stores) {
    const name = names.find((entry) => foreignProduct(entry) !== undefined)
    if (name !== undefined) throw foreignError(join(path, name), foreignProduct(name)!)
  }
}

/** Prefers servers' directories with data, then their empty directories, and last loose copies of their files. */
function findServerPairs(stores: readonly Store[]): readonly Pair[] {
  const isLooseCopy = (store: Store): boolean => hasData(store) && !store.isVersioned && !store.hasMyid
  const usableStores = stores.filter((store) => !isLooseCopy(store))
  const pairs = pairStores(usableStores)
  if (pairs.length > 0) return pairs
  // A myid next to a zoo.cfg is part of a configuration directory.
  const emptyStores = usableStores.filter((store) => isDataDirectory(store) && !store.names.some(isConfigName))
  if (emptyStores.length > 0) return emptyStores.map((data) => ({ data, log: undefined, candidates: [] }))

  return pairStores(stores)
}
