/*
 * Classifies a directory by its files. A dataDir or dataLogDir is called separate if it has only its own half of the
 * files of a server: the dataDir has no logs, and the dataLogDir has nothing else.
 */

import { hasDataName } from './store-names.ts'
import { hasData, type Store } from './stores.ts'

/** Whether a directory contains logs but no snapshots, epoch files or myid. */
export function isSeparateLogDir(store: Store): boolean {
  return store.logs.length > 0 && !hasDataDirFiles(store)
}

/** A dataDir that has lost its snapshots is still recognised by its myid or its name. */
export function isSeparateDataDir(store: Store): boolean {
  if (store.logs.length > 0) return false
  if (hasData(store)) return true
  return store.isVersioned && (store.hasMyid || hasDataName(store))
}

export function hasDataDirFiles({ snapshots, hasEpochs, hasMyid }: Store): boolean {
  return snapshots.length > 0 || hasEpochs || hasMyid
}

export function isInUse(store: Store): boolean {
  return hasData(store) || isSeparateDataDir(store)
}

/** Whether a directory may belong to a server, even if it is unreadable or still empty. */
export function isRelevant(store: Store): boolean {
  if (store.error !== undefined) return true
  if (hasData(store) || store.isVersioned || store.hasMyid) return true
  const isEmpty = store.names.every((name) => name === 'lost+found')
  return isEmpty && hasDataName(store)
}
