/* Describes the servers and clients of a diagnosis from their logs and data directories. */

import { SWAPS_DIRECTORIES } from '../../config/patch-releases.ts'
import type { Fact } from '../../datadir/resolve/fact.ts'
import { numberedName } from '../../serverlog/member-names.ts'
import type { Member } from '../../serverlog/members.ts'
import type { ExaminedDirectory } from './inputs/directories.ts'
import { type DiagnosedClient, type DiagnosedServer, isoOrNull } from './result.ts'

const ROLE_STATE = /leading|following|observing/

/** Lists the servers that have a log, followed by those of which only a data directory was examined. */
export function describeServers(
  members: readonly Member[],
  examined: readonly ExaminedDirectory[],
): readonly DiagnosedServer[] {
  const findDirectory = (member: Member): ExaminedDirectory | undefined =>
    examined.find((directory) => directory.member === member)
  return [
    ...members.map((member) => describeServer(member, findDirectory(member))),
    ...examined.filter(({ member }) => member === undefined).map((directory) => describeServer({}, directory)),
  ]
}

export function describeClient({ name, events, files }: Member): DiagnosedClient {
  const addresses = events.filter(({ kind }) => kind.startsWith('client-')).flatMap(({ subject }) => subject || [])
  return { name, addresses: [...new Set(addresses)], files }
}

/** What the log does not show is taken from the data directory. `member` is empty for a server without a log. */
function describeServer(member: Partial<Member>, examined: ExaminedDirectory | undefined): DiagnosedServer {
  const { id = examined?.server ?? null, version, role, states = [], lastTime = Number.NaN, files = [] } = member
  // In an ensemble, the release SWAPS_DIRECTORIES uses dataDir and dataLogDir in place of each other, so the logged
  // values are swapped to show the actual use.
  const isSwapped = version === SWAPS_DIRECTORIES && role === 'quorum' && member.dataLogDir !== undefined
  const dataDir = isSwapped ? member.dataLogDir : member.dataDir
  const dataLogDir = isSwapped ? member.dataDir : member.dataLogDir
  const evidence = examined?.result.evidence
  const valueIfKnown = <T>(fact: Fact<T> | undefined): T | null =>
    fact && fact.status !== 'unknown' ? fact.value : null
  const defaultName = id === null ? `the server of ${examined?.directory}` : numberedName(id)
  return {
    id,
    name: member.name ?? defaultName,
    version: version ?? null,
    dataDir: dataDir ?? valueIfKnown(evidence?.dataDir),
    dataLogDir: dataLogDir ?? valueIfKnown(evidence?.dataLogDir),
    config: member.config ?? null,
    role: role ?? valueIfKnown(evidence?.role),
    state: lastState(states) ?? null,
    lastTime: isoOrNull(lastTime),
    files,
  }
}

/** Returns the last state. If that is `serving` and follows a role, the role is returned, because it says more. */
function lastState(states: Member['states']): string | undefined {
  return states.findLast(({ kind }, i) => kind !== 'serving' || !ROLE_STATE.test(states[i - 1]?.kind ?? ''))?.kind
}
