/* The findings for a log that does not end cleanly (tail.ts), with the reaction of each server release. */

import { hex64 } from '../../support/bigint.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'
import { decompressHint } from '../compression/other-compressors.ts'
import { BAD_CHECKSUM, COPY_FIRST, DAMAGE, FRAMING_DAMAGE, RESYNC } from './damage.ts'
import { type EndContext, endServers } from './end-servers.ts'
import type { FoundRecords, Rest } from './rest.ts'
import type { LogEnd } from './scan.ts'
import { SERVERS } from './servers.ts'
import { isCleanTail, mayBeCut, type Tail, tailOf } from './tail.ts'

/** The finding for a record that was read despite a checksum mismatch. */
export function checksumFinding(location: Location): Finding {
  const servers = SERVERS.checksum
  return { ...BAD_CHECKSUM, severity: 'error', ...location, evidence: { servers } }
}

/** The finding for a log that could be decompressed only up to `end`. */
export function decompressionFinding(file: string, { message }: Error, end: Pick<LogEnd, 'bytes'>): Finding {
  const remedy = "Use another copy of the file, or another member's log (zkops log patch)."
  const details = { file, offset: end.bytes, remedy }
  return makeFinding('log.compression', 'error', `${message}: the rest of the log is unknown`, details)
}

/** The findings for the end of a log. Empty if it ends cleanly. */
export function endFindings(end: LogEnd, context: EndContext): Finding[] {
  const tail = tailOf(end)
  if (isCleanTail(tail)) return []
  const finding = endFinding(end, tail, context)
  return [{ ...finding, evidence: { ...finding.evidence, servers: endServers(end, tail, context) } }]
}

function endFinding(end: LogEnd, tail: Tail, { file, isLast, lastZxid }: EndContext): Finding {
  if (end.kind === 'no-header') return end.bytes === 0 ? emptyLog(file, isLast) : shortHeader(file, end.bytes)
  if (end.kind === 'bad-magic') return badMagic(file, end.magic, end.rest)
  const location = { file, offset: end.offset, ...(lastZxid === null ? {} : { zxid: lastZxid }) }
  if (tail !== 'torn') return damage(location, end)
  return mayBeCut(end) ? cutTail(location, isLast) : tornTail(location, isLast)
}

type Location = Pick<Finding, 'file' | 'offset' | 'zxid'>

function emptyLog(file: string, isLast: boolean): Finding {
  const message = isLast
    ? 'the log is empty: it was never written, or the storage has lost the transactions that it had'
    : 'the log is empty, but later logs exist: a server refuses to start'
  const remedy = isLast
    ? 'Quarantine the file with zkops data repair. 3.9.3 and later delete it automatically; older servers refuse to start.'
    : `Do not just delete the file: its transactions would still be missing. ${RESYNC}`
  return makeFinding('log.empty', isLast ? 'info' : 'error', message, { file, offset: 0, remedy })
}

function shortHeader(file: string, bytes: number): Finding {
  const message = `the file ends inside its 16-byte header: a server refuses to start (EOFException)`
  const remedy = 'If this is the newest log, quarantine it with zkops data repair: it holds no transaction.'
  return makeFinding('log.header-short', 'error', message, { file, offset: 0, evidence: { bytes }, remedy })
}

function badMagic(file: string, magic: number, rest: Rest): Finding {
  const { hidden } = rest
  const message = `the file does not start with ZKLG: a server refuses to start (invalid magic number ${magic})`
  const remedy = badMagicRemedy(magic, hidden)
  const evidence = { magic, ...hiddenEvidence(rest.hidden) }
  return makeFinding('log.magic', 'error', message, { file, offset: 0, evidence, remedy })
}

function badMagicRemedy(magic: number, hidden: FoundRecords | null): string {
  if (hidden === null) return decompressHint(magic) ?? 'Check that the file is a transaction log.'
  return `${hidden.count} valid records begin at offset ${hidden.offset}, each with its own checksum. Run "zkops log salvage" to write them to a log with a header.`
}

/** The file alone does not show whether its server preallocates, so only the doctor raises the severity. */
function cutTail(location: Location, isLast: boolean): Finding {
  const consequence = isLast ? 'any later transactions are unknown' : 'a server skips to the next log'
  const message = `the file ends inside a record, without the padding that a crash normally leaves: it may have been cut, and ${consequence}`
  const remedy = isLast
    ? "If this is a copy, compare its size with the original, and copy it again. Otherwise compare its last zxid with another member's or a backup. With preAllocSize=0, a crash leaves such an end, and loses nothing."
    : 'None needed if the next log starts with the next zxid. Otherwise copy the file again, because transactions may be missing.'
  const details = { ...location, evidence: { mayBeCut: true }, remedy }
  return makeFinding('log.torn-tail', isLast ? 'info' : 'warning', message, details)
}

function tornTail(location: Location, isLast: boolean): Finding {
  const message = isLast
    ? 'the last record is incomplete, which is normal after a crash; a server ignores it'
    : 'the log ends in an incomplete record although later logs exist; a server skips to the next log'
  const remedy = isLast
    ? 'None needed: the transaction was never acknowledged.'
    : 'None needed if the next log starts with the next zxid; otherwise transactions are missing.'
  return makeFinding('log.torn-tail', isLast ? 'info' : 'warning', message, { ...location, remedy })
}

/**
 * `rest` describes the bytes after the last readable record. Its `proof` is set if the rejected record matches its
 * checksum, so that only the framing is damaged. Its `hidden` records are valid later ones that a server never reaches.
 */
function damage(location: Location, end: LogEnd & { kind: 'records' }): Finding {
  const { rest, stop } = end
  const description = rest.proof === null ? DAMAGE[stop]!(rest) : FRAMING_DAMAGE[rest.proof.wrong](rest, stop)
  const message = description.message + hiddenNote(rest.hidden)
  const remedy = description.remedy ?? `${COPY_FIRST} ${RESYNC}`
  const evidence = damageEvidence(rest)
  const severity = description.code === 'log.junk-behind-end' ? 'warning' : 'error'
  return makeFinding(description.code, severity, message, { ...location, evidence, remedy })
}

function damageEvidence({ head, proof, hidden, stale, oversized }: Rest): Record<string, unknown> {
  const headEvidence = head === null ? {} : { storedChecksum: head.checksum, length: head.length }
  const proofEvidence = proof === null ? {} : { provenLength: proof.length }
  const staleEvidence = stale === null ? {} : { staleRecords: stale.count }
  const limitEvidence = oversized ? { neededLimit: head?.length } : {}
  return { ...headEvidence, ...limitEvidence, ...proofEvidence, ...hiddenEvidence(hidden), ...staleEvidence }
}

function hiddenNote(hidden: FoundRecords | null): string {
  if (hidden === null) return ''
  const { count, offset, firstZxid, lastZxid } = hidden
  return `; ${count} valid records follow from offset ${offset} (${hex64(firstZxid)} to ${hex64(lastZxid)})`
}

function hiddenEvidence(records: FoundRecords | null): Record<string, unknown> {
  if (records === null) return {}
  const { count, offset, firstZxid, lastZxid } = records
  return { validRecordsBehind: count, validFrom: offset, firstZxid, lastZxid }
}
