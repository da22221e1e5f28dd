/* Copies taken from running members differ only in their last zxid. In that case, no wipe or znode export is needed. */

import { ascending, hex64 } from '../../../support/bigint.ts'
import type { Finding } from '../../../support/finding.ts'
import { makeFinding } from '../../../support/finding.ts'
import type { CompareDataResult } from '../compare.ts'

/** The findings that assume that all members stopped together. */
const EXPLAINED_CODES = ['compare.tail', 'compare.exclusive', 'compare.wrong-winner', 'diff.behind']

/** Merges those findings into one if each history is a prefix of the next and the most advanced voter would lead. */
export function withPrefixesExplained(result: CompareDataResult): CompareDataResult {
  const { verdict, data, truth, wouldWin, directories, findings } = result
  const rows = directories.toSorted((a, b) => ascending(a.lastZxid, b.lastZxid))
  const shortest = rows[0]!
  const longest = rows.at(-1)!
  const winner = rows.find(({ directory }) => directory === wouldWin)
  const isChain = ['identical', 'prefix'].includes(verdict) && shortest.lastZxid < longest.lastZxid
  if (!isChain || data.verdict !== 'same' || truth === null) return result
  const areAllIntact = rows.every(({ sound, loggedRecords }) => sound && loggedRecords > 0)
  const isWinnerLatest = rows.every(
    ({ role, lastZxid }) => role === 'observer' || lastZxid <= (winner?.lastZxid ?? -1n),
  )
  if (!areAllIntact || !isWinnerLatest) return result

  const message = `each history is a prefix of the next, as in copies taken at different times or on members that lag: they end at ${hex64(shortest.lastZxid)} to ${hex64(longest.lastZxid)}, and ${longest.directory} has the most`
  const finding = prefixFinding(rows, message)
  return { ...result, findings: [...findings.filter((other) => !EXPLAINED_CODES.includes(other.code)), finding] }
}

function prefixFinding(rows: CompareDataResult['directories'], message: string): Finding {
  const row = rows.findLast(({ tail }) => tail !== null)
  if (!row?.tail) return { code: 'compare.prefix', severity: 'info', message }
  const { directory, tail } = row
  return makeFinding('compare.tail', 'info', message, { file: directory, zxid: tail.fromZxid, evidence: { ...tail } })
}
