/*
 * Lists the directories near a dataDir or dataLogDir that may be its other half. A directory qualifies by having a
 * version-2, or by having the same stem: the part of a path that identifies the server.
 */

import { existsSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { stem, stemOf } from './store-names.ts'
import { isRelevant, isSeparateLogDir } from './store-roles.ts'
import { canonical, type Store, statOf, storeAt, subdirectories, VERSION_DIR } from './stores.ts'

const STICKY_BIT = 0o1000

export function neighbours(origin: Store): readonly Store[] {
  const parent = join(origin.root, '..')
  const ownStem = stemOf(origin)
  const hasSameStem = (path: string): boolean => stem(resolve(path)) === ownStem
  // A directory that has both logs and the files of a dataDir needs no other half, so only a name can suggest one.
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
  return distinctDirectories(paths, origin.root).map(storeAt).filter(isRelevant)
}

/** Links can give a directory several paths. Returns the first path of each directory other than `excluded`, sorted. */
function distinctDirectories(paths: readonly string[], excluded: string): readonly string[] {
  const pathsByRealPath = new Map<string, string>()
  for (const path of paths) pathsByRealPath.getOrInsert(canonical(path), path)
  pathsByRealPath.delete(canonical(excluded))
  return [...pathsByRealPath.values()].sort()
}
