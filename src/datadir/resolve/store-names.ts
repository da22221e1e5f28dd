/*
 * Interprets the path of a directory. Log words, such as "log" and "txn", suggest a dataLogDir. Neutral words, such as
 * "zk" and "data", occur in the paths of any server. What remains without both is the stem, which identifies the
 * server.
 */

import { basename, resolve } from 'node:path'
import type { Store } from './stores.ts'

const LOG_WORDS = /logs?|transactions?|txn?s?|wal|journal/gi
const NEUTRAL_WORDS = /zookeeper|zk|data|snap(shot)?s?|dir|[-_./ ]/gi
const LOG_DIR_NAME = /(data|txn?)[-_]?log/i

/** Whether a directory has a conventional name for a dataLogDir. */
export function hasLogName({ root }: Store): boolean {
  // Docker keeps the contents of a named volume in NAME/_data.
  const name = basename(resolve(root).replace(/\/_data$/, ''))
  if (LOG_DIR_NAME.test(name)) return true
  // Accept a name such as zk-logs2, but not one with other words, such as kafka-logs.
  return logWordCount(name) > 0 && /^\d*$/.test(stem(name))
}

export function hasDataName({ root }: Store): boolean {
  const name = basename(resolve(root))
  return /data|snap/i.test(name) && logWordCount(name) === 0
}

/** What identifies the server in a path: "1" for both /zk1/data and /zk1/txlog. */
export function stem(path: string): string {
  return path.replace(LOG_WORDS, '').replace(NEUTRAL_WORDS, '')
}

export function stemOf({ root }: Store): string {
  return stem(resolve(root))
}

/** Among directories with the same stem, a higher rank suggests the dataLogDir. */
export function logRank({ root }: Store): number {
  return logWordCount(resolve(root))
}

function logWordCount(path: string): number {
  return path.match(LOG_WORDS)?.length ?? 0
}
