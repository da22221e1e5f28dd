/*
 * Reads all sessions and their ephemerals from one member, with the AdminServer or four-letter command `dump`.
 *
 *   SessionTracker dump:
 *   Session Sets (2)/(3):                          leader and standalone server; 3.4 omits /(3)
 *   1 expire at Thu Nov 26 02:20:00 UTC 2026:      3.4 prints times of its internal clock, counted from 1970
 *   <tab>0x100004bec300000
 *   Global Sessions(3):                            followers and observers, 3.5 on
 *   0x100004bec300000<tab>10000ms
 *   ephemeral nodes dump:
 *   Sessions with Ephemerals (1):
 *   0x100004bec300000:
 *   <tab>/app/members/a
 *   Connections dump:                              3.5 on
 *
 * A dump is expensive on a large server. All members have the same ephemerals, so only one is queried.
 */

import { DAY_MS } from '../../support/duration.ts'
import { id64From, linesOf } from './fields.ts'
import type { ObservedMember } from './model.ts'
import { type QueryOptions, queryMember, type Report } from './query.ts'

export interface DumpedSession {
  /** When the session expires if idle. Only the leader's four-letter command reports it. Null if it is not in UTC. */
  readonly expiresAt: Date | null
  /** Reported only by followers and observers. */
  readonly timeoutMs: number | null
}

export interface Dump {
  readonly sessions: ReadonlyMap<bigint, DumpedSession>
  readonly ephemerals: ReadonlyMap<bigint, readonly string[]>
}

export interface DumpReport extends Report {
  readonly dump: Dump | null
}

export async function readDump(member: ObservedMember, options: QueryOptions): Promise<DumpReport> {
  const query = { command: 'dump', fourLetterWord: 'dump', preferFourLetter: true }
  const { answer, unreported } = await queryMember(query, member, options)
  if (answer === null) return { via: null, dump: null, unreported }
  const dump = answer.via === 'admin' ? dumpOfBody(answer.body) : dumpOfText(answer.ports[0]!.text)
  if (dump !== null) return { via: answer.via, dump, unreported }
  return { via: null, dump: null, unreported: [{ why: 'the response to dump is incomplete', setting: null }] }
}

/** Far more lines than the dump of any working server has. */
const MAX_LINES = 2_000_000

/** The lines after `SessionTracker dump:`. */
class SessionSection {
  readonly sessions = new Map<bigint, DumpedSession>()
  #expiresAt: Date | null = null

  add(line: string): void {
    const bucket = /^\d+ expire at (.{1,100}):$/.exec(line)
    if (bucket !== null) {
      this.#expiresAt = dateFrom(bucket[1]!)
      return
    }

    const session = /^\t?(0x[0-9a-f]{1,16})(?:\t(\d{1,10})ms)?$/.exec(line)
    if (session === null) return
    const [, id, timeoutDigits] = session
    const timeoutMs = timeoutDigits === undefined ? null : Number(timeoutDigits)
    // A line with a timeout belongs to "Global Sessions", and not to the last "expire at" heading.
    const expiresAt = timeoutMs === null ? this.#expiresAt : null
    this.sessions.set(BigInt(id!), { expiresAt, timeoutMs })
  }
}

/** The lines after `ephemeral nodes dump:`. */
class EphemeralSection {
  readonly ephemerals = new Map<bigint, string[]>()
  #declaredCount: number | undefined
  #paths: string[] | undefined

  get isComplete(): boolean {
    return this.#declaredCount === this.ephemerals.size
  }

  add(line: string): void {
    const head = /^Sessions with Ephemerals \((\d{1,10})\):$/.exec(line)
    const owner = /^(0x[0-9a-f]{1,16}):$/.exec(line)
    if (head !== null) {
      this.#declaredCount = Number(head[1])
    } else if (owner !== null) {
      this.#paths = []
      this.ephemerals.set(BigInt(owner[1]!), this.#paths)
    } else if (line.startsWith('\t/')) {
      this.#paths?.push(line.slice(1))
    }
  }
}

/** Returns null if the text is not a complete dump. */
export function dumpOfText(text: string): Dump | null {
  const sessionSection = new SessionSection()
  const ephemeralSection = new EphemeralSection()
  let current: SessionSection | EphemeralSection | undefined
  let lineCount = 0
  for (const line of linesOf(text)) {
    lineCount++
    if (lineCount > MAX_LINES) return null
    if (line === 'Connections dump:') break

    if (line === 'SessionTracker dump:') current = sessionSection
    else if (line === 'ephemeral nodes dump:') current = ephemeralSection
    else current?.add(line)
  }
  if (!ephemeralSection.isComplete) return null
  return { sessions: sessionSection.sessions, ephemerals: ephemeralSection.ephemerals }
}

/** Reads the JSON of the AdminServer's dump. Returns null if one of its two maps is missing. */
export function dumpOfBody(body: Readonly<Record<string, unknown>>): Dump | null {
  const { expiry_time_to_session_ids: expiry, session_id_to_ephemeral_paths: owned } = body
  if (typeof expiry !== 'object' || typeof owned !== 'object' || owned === null) return null
  const noTimes = { expiresAt: null, timeoutMs: null }
  const ids = Object.values(expiry ?? {}).flatMap((list) => (Array.isArray(list) ? list : []))
  const sessions = ids.flatMap((value) => id64From(value) ?? []).map((id) => [id, noTimes] as const)
  const ephemerals = Object.entries(owned).flatMap(([key, list]: [string, unknown]) => {
    const id = id64From(key)
    const paths = Array.isArray(list) ? list.filter((path) => typeof path === 'string') : []
    return id === null ? [] : [[id, paths] as const]
  })
  return { sessions: new Map(sessions), ephemerals: new Map(ephemerals) }
}

const MAX_DISTANCE_MS = 30 * DAY_MS

/** Parses `Thu Nov 26 02:20:00 UTC 2026`. Null for other zones, whose names are ambiguous, and times far from now. */
function dateFrom(text: string): Date | null {
  const match = /^\w{3} (\w{3} \d{1,2}) (\d\d:\d\d:\d\d) (?:UTC|GMT) (\d{4})$/.exec(text)
  if (match === null) return null
  const ms = Date.parse(`${match[1]} ${match[3]} ${match[2]} GMT`)
  return Math.abs(ms - Date.now()) < MAX_DISTANCE_MS ? new Date(ms) : null
}
