/*
 * Parses the members, groups and weights in a file, and computes quorums and comparable forms of a membership. Any
 * syntax that some release accepts is accepted.
 */

import { attemptUnless } from '../support/errors.ts'
import { hostPort, unbracketed } from '../support/host-port.ts'
import { ipv4, ipv6 } from './java/inet.ts'
import { JavaError, parseInt64 } from './java/values.ts'
import type { Setting } from './member.ts'
import { hasQuorum, quorumMargin, type VotingGroup, votingGroups } from './quorum.ts'
import { NEWEST_RELEASE_LINE, type Release, releaseOf } from './release.ts'
import { parseServerLine, type ServerSpec } from './verdict/server-line.ts'

export interface ServerLine extends ServerSpec {
  readonly setting: Setting
}

export interface Ensemble {
  readonly servers: ReadonlyMap<bigint, ServerLine>
  /** Server, group and weight entries that no release can parse. */
  readonly unreadable: readonly Setting[]
  /** Member ids by group id. */
  readonly groups: ReadonlyMap<bigint, readonly bigint[]>
  readonly weights: ReadonlyMap<bigint, bigint>
}

/** Whether the key is a server, group or weight entry of the membership. */
export const isEntryKey = (key: string): boolean => /^(server\.|group|weight)/.test(key)

export function readEnsemble(settings: Iterable<Setting>): Ensemble {
  const servers = new Map<bigint, ServerLine>()
  const groups = new Map<bigint, readonly bigint[]>()
  const weights = new Map<bigint, bigint>()
  const unreadable: Setting[] = []
  for (const setting of settings) {
    const { key, value } = setting
    if (!isEntryKey(key)) continue
    try {
      const id = parseInt64(key.slice(key.indexOf('.') + 1))
      if (key.startsWith('server.')) servers.set(id, parseServerEntry(id, setting))
      else if (key.startsWith('group')) groups.set(id, parseGroupMembers(value))
      else weights.set(id, parseInt64(value))
    } catch (error) {
      if (!(error instanceof JavaError)) throw error
      unreadable.push(setting)
    }
  }
  return { servers, groups, weights, unreadable }
}

function parseGroupMembers(value: string): readonly bigint[] {
  return value.match(/[^:]+/g)?.map((id) => parseInt64(id)) ?? []
}

const NEWEST = releaseOf(NEWEST_RELEASE_LINE)!
const OLDEST = releaseOf('3.4')!

/** Parses an entry with the syntax of the newest release, or else of the oldest. Throws `JavaError` if both fail. */
function parseServerEntry(id: bigint, setting: Setting): ServerLine {
  // Only the syntax matters here, so every host lookup reports a failure instead of using DNS.
  const context = { lookup: (host: string) => ({ error: host }), multiAddress: true, canonicalize: false }
  const parse = (release: Release) => parseServerLine(id, setting.value, { ...context, release })
  return { ...(attemptUnless(JavaError, () => parse(NEWEST)) ?? parse(OLDEST)), setting }
}

export function votersOf({ servers }: Ensemble): readonly ServerLine[] {
  return [...servers.values()].filter(({ role }) => role === 'participant')
}

export function isQuorum(ensemble: Ensemble, ids: ReadonlySet<bigint>): boolean {
  return hasQuorum(votingGroupsOf(ensemble), (id) => ids.has(id))
}

/** Returns how many of `ids` can fail in the worst case without losing quorum. A negative result is the shortfall. */
export function spareVoters(ensemble: Ensemble, ids: ReadonlySet<bigint>): number {
  return quorumMargin(votingGroupsOf(ensemble), (id) => ids.has(id))
}

function votingGroupsOf(ensemble: Ensemble): readonly VotingGroup<bigint>[] {
  const { groups, weights } = ensemble
  const voters = votersOf(ensemble).map(({ id }) => id)
  return votingGroups({ voters, groups: groups.values(), weights })
}

/** Normalizes an entry for comparison: sorted addresses, an explicit role, and the client address if there is one. */
export function canonicalServer({ addresses, role, client, secureClient }: Omit<ServerLine, 'setting'>): string {
  const peers = `${addresses.map(peerAddress).sort().join('|')}:${role}`
  const plainAddress = client === null ? '' : addressText(client)
  if (secureClient != null) return `${peers};${plainAddress};${addressText(secureClient)}`
  return client === null ? peers : `${peers};${plainAddress}`
}

/** The servers, groups and weights in a sorted form that is equal for equivalent memberships. */
export function canonicalEntries({ servers, groups, weights }: Ensemble): readonly string[] {
  return [
    ...[...servers].map(([id, line]) => `server.${id}=${canonicalServer(line)}`),
    ...[...groups].map(([id, ids]) => `group.${id}=${ids.toSorted().join(':')}`),
    // A weight of 1 is the default, so it is omitted.
    ...[...weights].flatMap(([id, weight]) => (weight === 1n ? [] : [`weight.${id}=${weight}`])),
  ].sort()
}

/**
 * Scores how likely two memberships belong to the same ensemble. The score is positive if most of their common ids
 * share an address. Entries with a wildcard host are skipped, because a member uses that to refer to itself.
 */
export function similarity(ensemble: Ensemble, other: Ensemble): number {
  let score = 0
  for (const [id, { addresses }] of ensemble.servers) {
    const otherAddresses = other.servers.get(id)?.addresses
    if (otherAddresses === undefined || [...addresses, ...otherAddresses].some(({ host }) => isWildcard(host))) continue
    const otherEndpoints = new Set(otherAddresses.map(peerAddress))
    score += addresses.some((address) => otherEndpoints.has(peerAddress(address))) ? 1 : -1
  }
  return score
}

/** Formats `host:quorum:election` for a server entry. */
export function peerAddress({ host, quorumPort, electionPort }: ServerSpec['addresses'][number]): string {
  return `${addressText({ host, port: quorumPort })}:${electionPort ?? ''}`
}

/** IPv6 literals are put in brackets, as the server requires. */
const addressText = ({ host, port }: { readonly host: string; readonly port: number }): string =>
  hostPort({ host: normalizeHost(host), port })

function isWildcard(host: string): boolean {
  return ['0.0.0.0', '::', normalizeHost('::')].includes(normalizeHost(host))
}

/** Normalizes a host: names become lower case, and IP literals are expanded. */
export function normalizeHost(host: string): string {
  return ipv4(host) ?? ipv6(unbracketed(host)) ?? host.toLowerCase()
}
