/*
 * Pairs a dataDir with its dataLogDir when no configuration is available to link them.
 *
 * 1. By name: the paths differ only in words such as "data" and "log" (data + datalog, zk1/data + zk1/txlog).
 * 2. By content: exactly one directory has snapshots and one has logs, with no other candidate nearby.
 *
 * Content takes precedence over names: a separate dataDir has no logs, and a dataLogDir has only logs. A directory
 * with both belongs to another server, or is a copy, and is never paired.
 */

import { existsSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { groupBy } from '../../support/group.ts'
import {
  canonical,
  hasData,
  looksRestored,
  type Store,
  statOf,
  storeAt,
  subdirectories,
  VERSION_DIR,
} from './stores.ts'
import { isUnusedRestore } from './unused-restore.ts'

/** The directories of one server. */
export interface Pair {
  readonly data: Store
  readonly log: Store | undefined
  /** Possible counterparts, if the evidence is inconclusive. */
  readonly candidates: readonly Store[]
}

const LOG_WORDS = /logs?|transactions?|txn?s?|wal|journal/gi
const NEUTRAL_WORDS = /zookeeper|zk|data|snap(shot)?s?|dir|[-_./ ]/gi
const LOG_DIR_NAME = /(data|txn?)[-_]?log/i
const STICKY_BIT = 0o1000

/** Groups the directories found in a volume by server. */
export function pairStores(stores: readonly Store[]): readonly Pair[] {
  const relevantStores = stores.filter(isRelevant)
  const pairsByName = pairByName(relevantStores)
  const unpairedStores = unpaired(relevantStores, pairsByName).filter(isInUse)
  const byContent = pairsByName.length === 0 ? pairByContent(unpairedStores) : undefined
  if (byContent !== undefined) return [byContent]
  const singles = unpairedStores.map((store) => unpairedResult(store, unpairedStores))
  // A directory that is already a candidate for another's dataLogDir does not count as a server of its own.
  const otherLogCandidates = unpairedStores.flatMap((store) => likelierLogDirs(store, unpairedStores))
  return [...pairsByName, ...singles.filter(({ data }) => !otherLogCandidates.includes(data))]
}

/** Finds the matching dataDir or dataLogDir among a directory's children, its siblings and its parent's siblings. */
export function pairOf(origin: Store): Pair {
  const stores = [origin, ...neighbours(origin)]
  const parent = resolve(origin.root, '..')
  const nearbyStores = stores.filter(({ root }) => `${resolve(root)}/`.startsWith(join(parent, '/')))
  const pairsByName = pairByName(stores)
  // A pair within the parent directory is preferred, because more distant namesakes can make the match ambiguous.
  const matchingPair = [...pairByName(nearbyStores), ...pairsByName].find(
    ({ data, log }) => data === origin || log === origin,
  )
  if (matchingPair !== undefined) return matchingPair
  const unpairedStores = unpaired(stores, pairsByName).filter(isInUse)
  const pairableStores = unpairedStores.filter((store) => isSeparateDataDir(store) || isSeparateLogDir(store))
  const pair = pairableStores.includes(origin) ? pairByContent(pairableStores) : undefined
  // The user passed only one of the two directories, so at least one must also have a conventional name.
  const hasConventionalName = pair !== undefined && (hasDataName(pair.data) || hasLogName(pair.log!))
  return hasConventionalName && !looksRestored(pair.data) ? pair : unpairedResult(origin, unpairedStores)
}

/** Whether a directory contains logs but no snapshots, epoch files or myid. */
export function isSeparateLogDir(store: Store): boolean {
  return store.logs.length > 0 && !hasDataDirFiles(store)
}

function hasDataDirFiles({ snapshots, hasEpochs, hasMyid }: Store): boolean {
  return snapshots.length > 0 || hasEpochs || hasMyid
}

/** Whether a directory has a conventional name for a dataLogDir. */
export function hasLogName({ root }: Store): boolean {
  // Docker keeps the contents of a named volume in NAME/_data.
  const name = basename(resolve(root).replace(/\/_data$/, ''))
  if (LOG_DIR_NAME.test(name)) return true
  // Accept a name such as zk-logs2, but not one with other words, such as kafka-logs.
  return logWordCount(name) > 0 && /^\d*$/.test(stem(name))
}

function hasDataName({ root }: Store): boolean {
  const name = basename(resolve(root))
  return /data|snap/i.test(name) && logWordCount(name) === 0
}

/** A dataDir that has lost its snapshots is still recognised by its myid or its name. */
function isSeparateDataDir(store: Store): boolean {
  if (store.logs.length > 0) return false
  if (hasData(store)) return true
  return store.isVersioned && (store.hasMyid || hasDataName(store))
}

function isInUse(store: Store): boolean {
  return hasData(store) || isSeparateDataDir(store)
}

function isRelevant(store: Store): boolean {
  if (store.error !== undefined) return true
  if (hasData(store) || store.isVersioned || store.hasMyid) return true
  const isEmpty = store.names.every((name) => name === 'lost+found')
  return isEmpty && hasDataName(store)
}

/**
 * Within the directories of one stem, the dataDir is the one without logs that has the fewest log words in its path.
 * The dataLogDir must have more: /zk1/data has none, and /zk1/txlog has two. An ambiguous group yields no pair.
 */
function pairByName(stores: readonly Store[]): readonly Pair[] {
  return [...groupBy(stores, stemOf).values()].flatMap((group): Pair[] => {
    const withoutLogs = group.filter(({ logs }) => logs.length === 0)
    const lowestRank = Math.min(...withoutLogs.map(logRank))
    const data = soleCandidate(withoutLogs.filter((store) => logRank(store) === lowestRank))
    const log = soleCandidate(group.filter((store) => logRank(store) > lowestRank && !hasDataDirFiles(store)))
    return data === undefined || log === undefined || isUnusedRestore(data, log) ? [] : [{ data, log, candidates: [] }]
  })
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
function unpairedResult(origin: Store, others: readonly Store[]): Pair {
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

function neighbours(origin: Store): readonly Store[] {
  const parent = join(origin.root, '..')
  const ownStem = stemOf(origin)
  const hasSameStem = (path: string): boolean => stem(resolve(path)) === ownStem
  const isSelfContained = origin.logs.length > 0 && !isSeparateLogDir(origin)
  // Entries of a shared directory such as /tmp are paired only if their names match.
  const isShared = ((statOf(parent)?.mode ?? 0) & STICKY_BIT) !== 0
  const mayBeCounterpart = (path: string): boolean => !isSelfContained && existsSync(join(path, VERSION_DIR))
  const mayBeSibling = (path: string): boolean => hasSameStem(path) || (!isShared && mayBeCounterpart(path))
  const namesakeIn = (path: string): string => join(path, basename(resolve(origin.root)))
  const directoriesIn = (path: string, isWanted: (path: string) => boolean) =>
    subdirectories(path, { followLinks: true, isWanted })

  const children = directoriesIn(origin.root, (path) => hasSameStem(path) || mayBeCounterpart(path))
  const parents = mayBeSibling(parent) ? [parent] : []
  const siblings = directoriesIn(parent, mayBeSibling)
  // Cousins have the same name under another parent, such as /data/zookeeper and /log/zookeeper.
  const cousins = directoriesIn(join(parent, '..'), (path) => hasSameStem(namesakeIn(path))).map(namesakeIn)
  const paths = [...children, ...parents, ...siblings, ...cousins].filter((path) => statOf(path)?.isDirectory())

  // Later entries overwrite earlier ones, so the reversal keeps the first path that leads to each directory.
  const pathsByRealPath = new Map(paths.toReversed().map((path) => [canonical(path), path]))
  pathsByRealPath.delete(canonical(origin.root))
  return [...pathsByRealPath.values()].sort().map(storeAt).filter(isRelevant)
}

/** What identifies the server in a path: "1" for both /zk1/data and /zk1/txlog. */
function stem(path: string): string {
  return path.replace(LOG_WORDS, '').replace(NEUTRAL_WORDS, '')
}

function stemOf({ root }: Store): string {
  return stem(resolve(root))
}

/** Among directories with the same stem, a higher rank suggests the dataLogDir. */
function logRank({ root }: Store): number {
  return logWordCount(resolve(root))
}

function logWordCount(path: string): number {
  return path.match(LOG_WORDS)?.length ?? 0
}
