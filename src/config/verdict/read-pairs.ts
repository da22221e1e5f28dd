/*
 * Reads the static and the dynamic file into pairs of key and value, and throws the server's errors. The pairs are in
 * Java's order, because that decides which of several errors a server reports.
 */

import { javaHexLong } from '../../support/bigint.ts'
import { isProblem } from '../files/problem.ts'
import { propertiesOrder } from '../java/hash-order.ts'
import { lastEntries, type PropertiesFile } from '../java/properties.ts'
import { configError, illegalArgument, JavaError, javaPath } from '../java/values.ts'
import type { Pairs } from './membership.ts'
import type { Problem, ServerView } from './verdict.ts'

const PROBLEM_MESSAGES: Readonly<Record<Problem, string>> = {
  missing: 'No such file or directory',
  hidden: 'Permission denied',
  directory: 'Is a directory',
  denied: 'Permission denied',
  special: 'Not a regular file',
}

export function requireLoaded(file: PropertiesFile | Problem, path: string): PropertiesFile {
  if (isProblem(file)) {
    throw new JavaError('FileNotFoundException', `${javaPath(path)} (${PROBLEM_MESSAGES[file]})`)
  }
  if (file.error !== null) throw illegalArgument(file.error.message)
  return file
}

const PAIRS_CACHE = new WeakMap<PropertiesFile, Pairs>()

/** Returns the entries in Java's iteration order. The result is cached, because it is the same for every release. */
export function pairsInJavaOrder(file: PropertiesFile): Pairs {
  return PAIRS_CACHE.getOrInsertComputed(file, () => {
    const entries = lastEntries(file)
    return propertiesOrder(entries.keys()).map((key) => [key, entries.get(key)!.value] as const)
  })
}

export function readDynamicPairs(path: string, view: ServerView): Pairs {
  const file = requireLoaded(view.properties(path), path)
  const entries = lastEntries(file)
  if (entries.has('version')) throw configError("dynamic file shouldn't have version inside")
  const pairs = pairsInJavaOrder(file)
  const version = versionOfName(path)
  return version === null ? pairs : [...pairs, ['version', version]]
}

/** Returns the hexadecimal version suffix of a dynamic file's name as the server would write it, or null. */
export function versionOfName(path: string): string | null {
  const version = path.includes('.') ? javaHexLong(path.slice(path.lastIndexOf('.') + 1)) : undefined
  return version === undefined ? null : BigInt.asUintN(64, version).toString(16)
}
