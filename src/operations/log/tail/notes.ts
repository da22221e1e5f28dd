/* Findings that are printed between the records of followed logs. */

import { GAP_CODES } from '../../../datadir/read/order-findings.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import type { TAIL_FINDINGS } from './findings.ts'
import type { FileState, LiveLog } from './live-log.ts'

export function waitingFinding(path: string): Finding {
  const message = `${path} contains no transaction logs (log.<zxid>) yet: waiting for the first`
  const remedy = 'Press Ctrl-C if this is the wrong directory.'
  return makeFinding('tail.waiting', 'info', message, { file: path, remedy })
}

/** Downgrades a gap to a warning, because the snapshot that covers it may be in another directory. */
export function jumpFinding(finding: Finding): Finding {
  if (!GAP_CODES.has(finding.code) || finding.severity !== 'error') return finding
  const { previous } = finding.evidence as { readonly previous: bigint }
  return {
    ...finding,
    code: 'tail.jump',
    severity: 'warning',
    message: `the zxids jump from ${hex64(previous)} to ${hex64(finding.zxid!)}: the server received a snapshot (SNAP sync), or transactions are missing`,
    remedy: 'Compare with another member: zkops log diff.',
  }
}

const CHANGES: Readonly<Record<Exclude<FileState, 'same'>, string>> = {
  cut: 'the log was truncated',
  removed: 'the newest log was removed',
  rewritten: 'the log was rewritten and is printed from the start',
}

export function changeFinding(
  before: LiveLog,
  fileState: Exclude<FileState, 'same'>,
  lastRemainingZxid: bigint | null,
): Finding {
  const printed = hex64(before.lastZxid!)
  const remainingText =
    lastRemainingZxid === null ? 'no records remain' : `the logs now end at ${hex64(lastRemainingZxid)}`
  const lostText =
    fileState === 'rewritten'
      ? `the records read earlier, up to ${printed},`
      : `the last zxid read was ${printed} and ${remainingText}; the records in between`
  return {
    code: `tail.${fileState}` satisfies keyof typeof TAIL_FINDINGS,
    severity: 'warning',
    message: `${CHANGES[fileState]}: ${lostText} are gone, as after a truncation (TRUNC) or a resync`,
    file: before.log.file,
    offset: before.offset,
    zxid: before.lastZxid!,
    evidence: { readTo: before.lastZxid, nowEndsAt: lastRemainingZxid },
    remedy: 'Discard these transactions from the output. They were never committed, unless a majority lost its data.',
  }
}
