/* Converts the filter flags of log dump, log stat and log tail to a transaction filter. */

import type { HistoryWindow } from '../../datadir/history/read-history.ts'
import type { TxnFilter } from '../../formats/txnlog/filter.ts'
import { OP } from '../../formats/txnlog/ops.ts'
import { didYouMean } from '../../support/did-you-mean.ts'
import { ZkopsError } from '../../support/errors.ts'
import { pathGlob } from '../../support/path-glob.ts'

/** The filter flags of the command line. */
export interface DumpSelection extends HistoryWindow, Pick<TxnFilter, 'session' | 'errors' | 'minBytes'> {
  readonly path?: string | undefined
  readonly type?: readonly string[] | undefined
}

/** Throws `usage` for an unknown transaction type. */
export function dumpFilter(selection: DumpSelection): TxnFilter {
  const { fromZxid, toZxid, since, until, path, type, session, errors, minBytes } = selection
  const range = { fromZxid, toZxid, sinceMs: since?.getTime(), untilMs: until?.getTime() }
  const glob = path === undefined ? undefined : pathGlob(path)
  const types = type === undefined ? undefined : new Set(type.map(parseOpCode))
  // A filter's unset conditions are undefined, so `errors: false` is converted.
  return { ...range, path: glob, types, session, errors: errors || undefined, minBytes }
}

/** Returns null for "unknown", which in a filter matches every type that no release defines. */
function parseOpCode(name: string): number | null {
  if (name.toLowerCase() === 'unknown') return null
  const entry = Object.entries(OP).find(([op]) => op.toLowerCase() === name.toLowerCase())
  if (entry !== undefined) return entry[1]
  const nearest = didYouMean(name, Object.keys(OP))
  throw new ZkopsError('usage', `unknown transaction type "${name}"`, {
    hint: nearest === undefined ? `Types: ${Object.keys(OP).join(', ')}, unknown.` : `Did you mean ${nearest}?`,
  })
}
