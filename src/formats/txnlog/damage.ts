/* Messages for a log whose records end early, keyed by the reason why a server stops reading. */

import type { Finding } from '../../support/finding.ts'
import { STOP, type StopKind } from '../kernel/stop.ts'
import type { FramingFault } from './proof.ts'
import type { Rest } from './rest.ts'

export const RESYNC =
  'If the server belongs to a running ensemble, resync it with zkops data repair, which first checks that the others have its writes.'
export const COPY_FIRST =
  'Copy the directory before starting the server: the first start overwrites the remaining data.'

export type Damage = Pick<Finding, 'code' | 'message' | 'remedy'>

export const BAD_CHECKSUM: Damage = {
  code: 'log.checksum',
  message: 'the record checksum does not match: a server refuses to start (CRC check failed)',
  remedy: `${COPY_FIRST} ${RESYNC} Never write a new checksum over these bytes: a server would apply the damage.`,
}

/** The finding for each stop kind, including how a server reacts. */
export const DAMAGE: Readonly<Record<number, (rest: Rest) => Damage>> = {
  [STOP.needMore]: () => ({
    code: 'log.length',
    message:
      'the record extends past the end of the file: a server silently drops this record and the rest of the file',
  }),
  [STOP.zeroLength]: zeroLength,
  [STOP.badLength]: badLength,
  [STOP.badEndMark]: badEndMark,
  [STOP.badChecksum]: () => BAD_CHECKSUM,
  [STOP.shortBody]: () => ({
    code: 'log.undecodable',
    message:
      'the record checksum matches, but the body is too short for its type: a server silently drops this record and the rest of the file',
  }),
  [STOP.badInnerLength]: () => ({
    code: 'log.undecodable',
    message:
      'the record checksum matches, but a length in the body is invalid: a server refuses to start (Unreasonable length)',
  }),
  [STOP.unknownType]: () => ({
    code: 'log.unknown-type',
    message: 'the record has a type that releases up to 3.10 do not know: they refuse to start (Unsupported Txn)',
    remedy: 'Start the newer release that wrote the record.',
  }),
}

function zeroLength({ hidden, stale }: Rest): Damage {
  if (hidden !== null) {
    return {
      code: 'log.zero-hole',
      message: 'a zeroed region ends the log here: a server silently drops the rest of the file',
    }
  }
  const junk = stale === null ? 'bytes that are not records' : `${stale.count} records with earlier zxids`
  return {
    code: 'log.junk-behind-end',
    message: `${junk} follow the end of the log; a server never reads them`,
    remedy: 'None needed.',
  }
}

function badEndMark({ endMark }: Rest): Damage {
  const hexByte = (endMark ?? 0).toString(16).padStart(2, '0')
  return {
    code: 'log.end-mark',
    message: `the end-of-record byte is 0x${hexByte} instead of 0x42: a server silently drops this record and the rest of the file (Last transaction was partial)`,
  }
}

function badLength(rest: Rest): Damage {
  if (rest.oversized) {
    return {
      code: 'log.length',
      message: `the record of ${rest.head?.length} bytes is intact but exceeds the limit: a server with this jute.maxbuffer refuses to start (Unreasonable length)`,
      remedy: `To read the record, start servers with -Djute.maxbuffer=${rest.head?.length} and run zkops with --jute-maxbuffer ${rest.head?.length}.`,
    }
  }
  return {
    code: 'log.length',
    message: `invalid record length ${rest.head?.length}: a server refuses to start (Unreasonable length)`,
  }
}

const SALVAGE = 'Run "zkops log salvage" to write a log that servers can read. No byte of the record is lost.'

/** The findings for a record whose checksum verifies the payload but whose framing is damaged. */
export const FRAMING_DAMAGE: Readonly<Record<FramingFault, (rest: Rest, stop: StopKind) => Damage>> = {
  length: ({ head, proof }, stop) => ({
    code: 'log.length',
    message: `the record's length field is wrong (${head?.length}, the checksum matches at length ${proof?.length}): a server ${serverReaction(stop)}`,
    remedy: SALVAGE,
  }),
  'end-mark': (rest, stop) => ({ ...DAMAGE[stop]!(rest), remedy: `The record checksum matches. ${SALVAGE}` }),
  'checksum-field': (rest, stop) => ({
    ...DAMAGE[stop]!(rest),
    remedy: `The lower half of the checksum matches; the only fault is a nonzero upper half. ${SALVAGE}`,
  }),
}

/** The stop kinds that prevent a server from starting. */
const FATAL_STOPS: ReadonlySet<StopKind> = new Set([STOP.badLength, STOP.badChecksum])

function serverReaction(stop: StopKind): string {
  return FATAL_STOPS.has(stop) ? 'refuses to start' : 'silently drops this record and the rest of the file'
}
