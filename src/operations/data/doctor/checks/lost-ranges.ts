/* Words the transactions that a start drops, for the reports that have no list of losses. */

import { dataFinding } from '../../../../datadir/startup/findings.ts'
import type { Loss } from '../../../../datadir/startup/loss.ts'
import { stepsOnMemberHost } from '../../../../support/advice.ts'
import { hex64 } from '../../../../support/bigint.ts'
import type { Finding } from '../../../../support/finding.ts'
import { quoted } from '../../../../support/shell-words.ts'
import { mergeSpans } from './peer-spans.ts'

const MAX_LISTED_RANGES = 3

/** Adjacent and overlapping ranges are merged. */
export function lostRangesText(losses: readonly Loss[]): string {
  const known = losses.flatMap(({ firstZxid, lastZxid }) =>
    firstZxid === null || lastZxid === null ? [] : [{ firstZxid, lastZxid }],
  )
  const ranges = mergeSpans(known)
  if (ranges.length === 0) return 'unknown transactions'
  const texts = ranges.slice(0, MAX_LISTED_RANGES).map((span) => `${hex64(span.firstZxid)} to ${hex64(span.lastZxid)}`)
  return `the transactions ${texts.join(', ')}${ranges.length > MAX_LISTED_RANGES ? ' and more' : ''}`
}

/** The remedy for intact records that a start has skipped in `log`. */
export function salvageRemedy(log: string): string {
  const steps = `extract the intact records with "zkops log salvage ${quoted(log)} --output salvaged", list them with "zkops log dump salvaged", and repeat those writes.`
  return `Copy both data directories now, before a purge deletes the log. ${stepsOnMemberHost(steps, 'the server')} Or restore a backup.`
}

/** `losses` are those that the start of the running server `name` has suffered. There is at least one. */
export function earlierLossFinding(losses: readonly Loss[], name: string): Finding {
  const message = `${name} has already lost ${lostRangesText(losses)}: it started without them`
  const intact = losses.findLast(({ bytes, records }) => (bytes ?? 0) > 0 && records !== null)
  if (intact === undefined) return dataFinding('data.earlier-loss', 'error', message, { file: losses[0]!.file })
  const { file, offset } = intact
  const details = { file, remedy: salvageRemedy(file) }
  const intactText = `intact records follow the damage from offset ${offset}`
  return dataFinding('data.earlier-loss', 'error', `${message}; ${intactText}`, details)
}
