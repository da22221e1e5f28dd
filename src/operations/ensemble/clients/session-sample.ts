/*
 * Queries the two sources of sessions: the connections of every member, and the dump of one. The dump lists all
 * sessions and ephemeral znodes of the ensemble.
 */

import type { FromMember, MemberConnections, QueryableEnsemble } from '../../../ensemble/clients/query-all.ts'
import { readConnections } from '../../../net/observe/connections.ts'
import { type DumpReport, readDump } from '../../../net/observe/ephemerals.ts'
import { stateOf } from '../../../net/observe/model.ts'

type MemberDump = FromMember<DumpReport>

export interface SessionSample {
  /** The connections before the dump. Without a dump, these are the same as `reports`. */
  readonly firstReports: readonly MemberConnections[]
  /** Null if no member was queried for a dump. */
  readonly dumpAttempt: MemberDump | null
  /** The latest connections. */
  readonly reports: readonly MemberConnections[]
}

const DUMP_PREFERENCE = ['leading', 'standalone', 'following', 'observing', 'serving', 'unknown']

export async function sampleSessions(ensemble: QueryableEnsemble, wantsDump: boolean): Promise<SessionSample> {
  const firstReports = await ensemble.all(readConnections)
  const dumpAttempt = wantsDump ? await fetchDump(ensemble) : null
  // A client that is moving to another member can be missing from one round, so a second round follows the dump.
  const reports = dumpAttempt?.dump ? await ensemble.all(readConnections) : firstReports
  return { firstReports, dumpAttempt, reports }
}

/** Returns the first successful dump, or the last failure. The leader comes first, as its dump has the most data. */
async function fetchDump(ensemble: QueryableEnsemble): Promise<MemberDump | null> {
  const candidates = ensemble.members
    .filter((member) => DUMP_PREFERENCE.includes(stateOf(member)))
    .sort((a, b) => DUMP_PREFERENCE.indexOf(stateOf(a)) - DUMP_PREFERENCE.indexOf(stateOf(b)))
  let lastDump: MemberDump | null = null
  for (const member of candidates) {
    lastDump = await ensemble.one(member, readDump)
    if (lastDump.dump !== null) return lastDump
  }
  return lastDump
}
