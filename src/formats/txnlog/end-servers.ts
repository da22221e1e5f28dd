/* Predicts how each release reacts to a log that does not end cleanly, by choosing among the cases of servers.ts. */

import { STOP, type StopKind } from '../kernel/stop.ts'
import { OP } from './ops.ts'
import type { LogEnd } from './scan.ts'
import { oldPayloadLimit, refusedByOlder, SERVERS, type Servers } from './servers.ts'
import type { Tail } from './tail.ts'

export interface EndContext {
  readonly file: string
  /** Whether this is the last log in zxid order, the only one in which a torn tail is normal. */
  readonly isLast: boolean
  readonly lastZxid: bigint | null
  /** The servers' `jute.maxbuffer` in bytes. */
  readonly juteMaxbuffer: number
}

/** Stop kinds at which a server has validated only the length field. */
const LENGTH_ONLY_STOPS: ReadonlySet<StopKind> = new Set([STOP.needMore, STOP.badEndMark])

/** How each release reacts to this end of a log. */
export function endServers(end: LogEnd, tail: Tail, { isLast, juteMaxbuffer }: EndContext): Servers {
  if (end.kind === 'bad-magic') return SERVERS.magic
  if (end.kind === 'no-header') {
    if (end.bytes > 0) return SERVERS['header-short']
    return isLast ? SERVERS.empty : SERVERS['empty.before-others']
  }
  const servers = stopServers(end, tail, isLast)
  // Older releases have a lower limit for lengths, so they fail on some records that newer ones take for the end.
  const tooLong = (end.rest.head?.length ?? 0) > oldPayloadLimit(juteMaxbuffer)
  const olderRejectLength = tooLong && LENGTH_ONLY_STOPS.has(end.stop)
  const olderRejectBody = end.rest.rejectedByOlderReleases && end.stop === STOP.shortBody
  return olderRejectLength || olderRejectBody ? refusedByOlder(servers) : servers
}

function stopServers({ stop, rest }: LogEnd & { readonly kind: 'records' }, tail: Tail, isLast: boolean): Servers {
  switch (stop) {
    case STOP.badLength:
      return rest.head?.length === -1 ? SERVERS['length.-1'] : SERVERS.length
    case STOP.badChecksum:
      return SERVERS.checksum
    case STOP.badInnerLength:
      return rest.head?.type === OP.closeSession ? SERVERS['inner-length.close-session'] : SERVERS['inner-length']
    case STOP.unknownType:
      return SERVERS['unknown-type']
  }

  // At any other stop, a server treats the file as ended.
  if (tail === 'torn') return isLast ? SERVERS['torn-tail'] : SERVERS['torn-tail.before-others']
  const losesNoRecord = rest.hidden === null && rest.proof === null
  if (stop === STOP.zeroLength && losesNoRecord) return SERVERS['junk-behind-end']
  return isLast ? SERVERS.drops : SERVERS['drops.before-others']
}
