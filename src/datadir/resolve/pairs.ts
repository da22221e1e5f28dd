/*
 * Pairs a dataDir with its dataLogDir when no configuration is available to link them.
 *
 * 1. By name: the paths differ only in words such as "data" and "log" (data + datalog, zk1/data + zk1/txlog).
 * 2. By content: exactly one directory has snapshots and one has logs, with no other candidate nearby.
 *
 * Content takes precedence over names: a separate dataDir has no logs, and a dataLogDir has only logs. A directory
 * with both belongs to another server, or is a copy, and is never paired.
 */

import { join, resolve } from 'node:path'
import { neighbours } from './neighbours.ts'
import { hasDataName, hasLogName, logRank, stemOf } from './store-names.ts'
import { hasDataDirFiles, isInUse, isRelevant, isSeparateDataDir, isSeparateLogDir } from './store-roles.ts'
import { hasData, looksRestored, type Store } from './stores.ts'
import { isUnusedRestore } from './unused-restore.ts'

/** The directories of one server. */
export interface Pair {
  readonly data: Store
  readonly log: Store | undefined
  /** Possible counterparts, if the evidence is inconclusive. */
  readonly candidates: readonly Store[]
}

/** Groups the directories found in a volume by server. */
export function pairStores(stores: readonly Store[]): readonly Pair[] {
  const relevantStores = stores.filter(isRelevant)
  const pairsByName = pairByName(relevantStores)
  const unpairedStores = unpaired(relevantStores, pairsByName).filter(isInUse)
  const byContent = pairsByName.length === 0 ? pairByContent(unpairedStores) : undefined
  if (byContent !== undefined) return [byContent]

  const singles = unpairedStores.map((store) => singleWithCandidates(store, unpairedStores))
  // A directory that is already a candidate for another's dataLogDir does not count as a server of its own.
  const otherLogCandidates = unpairedStores.flatMap((store) => likelierLogDirs(store, unpairedStores))
  return [...pairsByName, ...singles.filter(({ data }) => !otherLogCandidates.includes(data))]
}

/** Finds the matching dataDir or dataLogDir among a directory's children, its siblings and its parent's siblings. */
export function pairOf(origin: Store): Pair {
  const stores = [origin, ...neighbours(origin)]
  const pairsByName = pairByName(stores)
  // A pair within the parent directory is preferred, because more distant namesakes can make the match ambiguous.
  const nearbyPairs = pairByName(withinParentOf(origin, stores))
  const matchingPair = [...nearbyPairs, ...pairsByName].find(({ data, log }) => data === origin || log === origin)
  if (matchingPair !== undefined) return matchingPair

  const unpairedStores = unpaired(stores, pairsByName).filter(isInUse)
  return pairOriginByContent(origin, unpairedStores) ?? singleWithCandidates(origin, unpairedStores)
}

function withinParentOf(origin: Store, stores: readonly Store[]): readonly Store[] {
  const parentPrefix = join(resolve(origin.root, '..'), '/')
  return stores.filter(({ root }) => `${resolve(root)}/`.startsWith(parentPrefix))
}

function pairOriginByContent(origin: Store, stores: readonly Store[]): Pair | undefined {
  const pairableStores = stores.filter((store) => isSeparateDataDir(store) || isSeparateLogDir(store))
  if (!pairableStores.includes(origin)) return undefined
  const pair = pairByContent(pairableStores)
  if (pair === undefined || looksRestored(pair.data)) return undefined

  // The user passed only one of the two directories, so at least one must also have a conventional name.
  return hasDataName(pair.data) || hasLogName(pair.log!) ? pair : undefined
}

/** Pairs the directories whose paths identify the same server. */
function pairByName(stores: readonly Store[]): readonly Pair[] {
  const groups = [...Map.groupBy(stores, stemOf).values()]
  return groups.map(pairWithinGroup).filter((pair) => pair !== undefined)
}

/**
 * The dataDir is the directory without logs that has the fewest log words in its path. The dataLogDir must have more:
 * /zk1/data has none, and /zk1/txlog has two. An ambiguous group yields no pair.
 */
function pairWithinGroup(group: readonly Store[]): Pair | undefined {
  const withoutLogs = group.filter(({ logs }) => logs.length === 0)
  const lowestRank = Math.min(...withoutLogs.map(logRank))
  const data = soleCandidate(withoutLogs.filter((store) => logRank(store) === lowestRank))
  const log = soleCandidate(group.filter((store) => logRank(store) > lowestRank && !hasDataDirFiles(store)))
  if (data === undefined || log === undefined || isUnusedRestore(data, log)) return undefined
  return { data, log, candidates: [] }
}

/** Lists directories whose names make them a likelier dataLogDir than `origin`. 3.4.11 swaps dataDir and dataLogDir. */
function likelierLogDirs(origin: Store, others: readonly Store[]): readonly Store[] {
  if (origin.logs.length === 0) return []
  const mayBeSwapped = (other: Store): boolean =>
    origin.snapshots.length === 0 && isSeparateDataDir(other) && hasData(other)
  return others
    .filter((other) => other.isVersioned && (isSeparateLogDir(other) || mayBeSwapped(other)))
    .filter((other) => stemOf(other) === stemOf(origin) && logRank(other) > logRank(origin))
}

/** Undefined if the choice is ambiguous. Directories with data take precedence over empty ones. */
function soleCandidate(stores: readonly Store[]): Store | undefined {
  const preferredStores = stores.some(hasData) ? stores.filter(hasData) : stores
  return preferredStores.length === 1 ? preferredStores[0] : undefined
}

function pairByContent(stores: readonly Store[]): Pair | undefined {
  const data = stores.find(isSeparateDataDir)
  const log = stores.find(isSeparateLogDir)
  if (stores.length !== 2 || data === undefined || log === undefined) return undefined
  if (isUnusedRestore(data, log)) return undefined
  // Different numbers, as in data1 and log2, suggest different members.
  const digitsOf = ({ root }: Store): string => resolve(root).replace(/\D/g, '')
  return digitsOf(data) === digitsOf(log) ? { data, log, candidates: [] } : undefined
}

/** Treats `origin` as a dataDir on its own, and lists the directories that might be its other half. */
function singleWithCandidates(origin: Store, others: readonly Store[]): Pair {
  const candidates = others.filter((other) => {
    if (isSeparateDataDir(origin)) return isSeparateLogDir(other) && !isUnusedRestore(origin, other)
    return isSeparateLogDir(origin) && isSeparateDataDir(other) && !looksRestored(other)
  })
  return { data: origin, log: undefined, candidates: [...new Set([...likelierLogDirs(origin, others), ...candidates])] }
}

function unpaired(stores: readonly Store[], pairs: readonly Pair[]): readonly Store[] {
  const pairedStores = new Set(pairs.flatMap(({ data, log }) => [data, log]))
  return stores.filter((store) => !pairedStores.has(store))
}
