/* Describes each server from its log and its data directory. */

import { SWAPS_DIRECTORIES } from '../../config/patch-releases.ts'
import type { Fact } from '../../datadir/resolve/fact.ts'
import { numberedName } from '../../serverlog/member-names.ts'
import type { Member } from '../../serverlog/members.ts'
import type { ExaminedDirectory } from './directories.ts'
import { type DiagnosedClient, type DiagnosedServer, isoOrNull } from './result.ts'

const ROLE = /leading|following|observing/

export function describeServers(
  members: readonly Member[],
  examined: readonly ExaminedDirectory[],
): readonly DiagnosedServer[] {
  const directoryOf = (member: Member): ExaminedDirectory | undefined =>
    examined.find((directory) => directory.member === member)
  return [
    ...members.map((member) => serverOf(member, directoryOf(member))),
    ...examined.filter(({ member }) => member === undefined).map((directory) => serverOf({}, directory)),
  ]
}

export function describeClient({ name, events, files }: Member): DiagnosedClient {
  const addresses = events.filter(({ kind }) => kind.startsWith('client-')).flatMap(({ subject }) => subject || [])
  return { name, addresses: [...new Set(addresses)], files }
}

/** What the log does not show is taken from the data directory. */
function serverOf(member: Partial<Member>, examined: ExaminedDirectory | undefined): DiagnosedServer {
  const { id = examined?.server ?? null, version, role, states = [], lastTime = Number.NaN, files = [] } = member
  // In an ensemble, this release uses each of the two directories in place of the other.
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

/** For a member that serves in a role, the role is the more informative state. */
function lastState(states: Member['states']): string | undefined {
  return states.findLast(({ kind }, i) => kind !== 'serving' || !ROLE.test(states[i - 1]?.kind ?? ''))?.kind
}
