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
  isUnusedRestore,
  looksRestored,
  type Store,
  statOf,
  storeAt,
  subdirectories,
  VERSION_DIR,
} from './stores.ts'

/** The directories of one server. */
export interface Pair {
  readonly data: Store
  readonly log: Store | undefined
  /** Possible counterparts, if the evidence is inconclusive. */
  readonly candidates: readonly Store[]
}

const LOG_WORDS = /logs?|transactions?|txn?s?|wal|journal/gi
const NEUTRAL_WORDS = /zookeeper|zk|data|snap(shot)?s?|dir|[-_./ ]/gi
const STICKY_BIT = 0o1000

/** Groups the directories found in a volume by server. */
export function pairStores(stores: readonly Store[]): readonly Pair[] {
  const relevant = stores.filter(isRelevant)
  const named = pairByName(relevant)
  const rest = unpaired(relevant, named).filter(isInUse)
  const byContent = named.length === 0 ? pairByContent(rest) : undefined
  if (byContent !== undefined) return [byContent]
  const singles = rest.map((store) => unpairedResult(store, rest))
  const otherLogCandidates = rest.flatMap((store) => likelierLogDirs(store, rest))
  return [...named, ...singles.filter(({ data }) => !otherLogCandidates.includes(data))]
}

/** Finds the matching dataDir or dataLogDir among a directory's children, its siblings and its parent's siblings. */
export function pairOf(own: Store): Pair {
  const stores = [own, ...neighbours(own)]
  const parent = resolve(own.root, '..')
  const near = stores.filter(({ root }) => `${resolve(root)}/`.startsWith(join(parent, '/')))
  const named = pairByName(stores)
  const found = [...pairByName(near), ...named].find(({ data, log }) => data === own || log === own)
  if (found !== undefined) return found
  const rest = unpaired(stores, named).filter(isInUse)
  const pairable = rest.filter((store) => isSeparateDataDir(store) || isSeparateLogDir(store))
  const pair = pairable.includes(own) ? pairByContent(pairable) : undefined
  // The user passed only one of the two directories, so their names must also match.
  const isSupported = pair !== undefined && (hasDataName(pair.data) || hasLogName(pair.log!))
  return isSupported && !looksRestored(pair.data) ? pair : unpairedResult(own, rest)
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
  return /(data|txn?)[-_]?log/i.test(name) || (logWordCount(name) > 0 && /^\d*$/.test(stem(name)))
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

function pairByName(stores: readonly Store[]): readonly Pair[] {
  return [...groupBy(stores, stemOf).values()].flatMap((group): Pair[] => {
    const withoutLogs = group.filter(({ logs }) => logs.length === 0)
    const lowestRank = Math.min(...withoutLogs.map(logRank))
    const data = onlyOne(withoutLogs.filter((store) => logRank(store) === lowestRank))
    const log = onlyOne(group.filter((store) => logRank(store) > lowestRank && !hasDataDirFiles(store)))
    return data === undefined || log === undefined || isUnusedRestore(data, log) ? [] : [{ data, log, candidates: [] }]
  })
}

/** Lists directories whose names make them a likelier dataLogDir than `own`. 3.4.11 swaps dataDir and dataLogDir. */
function likelierLogDirs(own: Store, others: readonly Store[]): readonly Store[] {
  if (own.logs.length === 0) return []
  const mayBeSwapped = (other: Store): boolean =>
    own.snapshots.length === 0 && isSeparateDataDir(other) && hasData(other)
  return others
    .filter((other) => other.isVersioned && (isSeparateLogDir(other) || mayBeSwapped(other)))
    .filter((other) => stemOf(other) === stemOf(own) && logRank(other) > logRank(own))
}

/** Directories with data take precedence over empty ones. */
function onlyOne(stores: readonly Store[]): Store | undefined {
  const best = stores.some(hasData) ? stores.filter(hasData) : stores
  return best.length === 1 ? best[0] : undefined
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

function unpairedResult(own: Store, others: readonly Store[]): Pair {
  const candidates = others.filter((other) => {
    if (isSeparateDataDir(own)) return isSeparateLogDir(other) && !isUnusedRestore(own, other)
    return isSeparateLogDir(own) && isSeparateDataDir(other) && !looksRestored(other)
  })
  return { data: own, log: undefined, candidates: [...new Set([...likelierLogDirs(own, others), ...candidates])] }
}

function unpaired(stores: readonly Store[], pairs: readonly Pair[]): readonly Store[] {
  const taken = new Set(pairs.flatMap(({ data, log }) => [data, log]))
  return stores.filter((store) => !taken.has(store))
}

function neighbours(own: Store): readonly Store[] {
  const parent = join(own.root, '..')
  const ownStem = stemOf(own)
  const hasSameStem = (path: string): boolean => stem(resolve(path)) === ownStem
  const isComplete = own.logs.length > 0 && !isSeparateLogDir(own)
  // Entries of a shared directory such as /tmp are paired only if their names match.
  const isShared = ((statOf(parent)?.mode ?? 0) & STICKY_BIT) !== 0
  const mayBeCounterpart = (path: string): boolean => !isComplete && existsSync(join(path, VERSION_DIR))
  const mayBeSibling = (path: string): boolean => hasSameStem(path) || (!isShared && mayBeCounterpart(path))
  const namesakeIn = (path: string): string => join(path, basename(resolve(own.root)))
  const paths = [
    ...subdirectories(own.root, true, (path) => hasSameStem(path) || mayBeCounterpart(path)),
    ...[parent].filter(mayBeSibling),
    ...subdirectories(parent, true, mayBeSibling),
    ...subdirectories(join(parent, '..'), true, (path) => hasSameStem(namesakeIn(path))).map(namesakeIn),
  ].filter((path) => statOf(path)?.isDirectory())
  const distinct = new Map(paths.toReversed().map((path) => [canonical(path), path]))
  distinct.delete(canonical(own.root))
  return [...distinct.values()].sort().map(storeAt).filter(isRelevant)
}

function stem(path: string): string {
  return path.replace(LOG_WORDS, '').replace(NEUTRAL_WORDS, '')
}

function stemOf({ root }: Store): string {
  return stem(resolve(root))
}

function logRank({ root }: Store): number {
  return logWordCount(resolve(root))
}

function logWordCount(path: string): number {
  return path.match(LOG_WORDS)?.length ?? 0
}
