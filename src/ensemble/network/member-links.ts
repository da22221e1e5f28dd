/*
 * Probes, from the host of one member, the links that it needs. A link is a connection to one port at one address of a
 * peer.
 */

import { isIP } from 'node:net'
import { loadMember } from '../../config/files/load.ts'
import { unbracketed } from '../../support/host-port.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { observerMasterPortOf } from './member-config.ts'
import type { Link, MemberProbe, PathMember } from './model.ts'
import { probeFrom } from './probe.ts'

export interface PathOptions {
  /** Whether the change needs connections from one member to the other. */
  readonly needs: (from: PathMember, to: PathMember) => boolean
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

/** The probes from one member. */
export type MemberResult =
  | { readonly kind: 'probed'; readonly probe: MemberProbe }
  | { readonly kind: 'unchecked'; readonly why: string }
  | { readonly kind: 'not-needed' }

const notChecked = (why: string): MemberResult => ({ kind: 'unchecked', why })

export async function probeMember(
  member: PathMember,
  members: readonly PathMember[],
  options: PathOptions,
): Promise<MemberResult> {
  const { needs, timeoutMs, signal } = options
  const peers = members.filter((to) => to !== member && needs(member, to))
  if (peers.length === 0) return { kind: 'not-needed' }
  if (member.executor === null) return notChecked(SETUP_GAPS.noExec)

  // An observer with observerMasterPort syncs through that port of the voters, instead of their quorum port.
  const config = member.votes ? null : await member.nextConfig()
  const masterPort = observerMasterPortOf(config === null ? null : loadMember('zoo.cfg', config).member)
  const links = peers.flatMap((to) => linksTo(member, to, masterPort))
  if (links.length === 0) return notChecked('the quorum and election ports are unknown')

  const hosts = [...member.addressesOf(member.id), ...links].map(({ host }) => host)
  const names = [...new Set(hosts)].filter((host) => isIP(unbracketed(host)) === 0)
  const result = await probeFrom(member.executor, { links, names, ownPort: member.electionPort, timeoutMs, signal })
  if (result.failed !== undefined) return notChecked(result.failed)
  if (result.listeners?.length === 0) return notChecked(SETUP_GAPS.noListener)
  if (result.links.length < links.length) return notChecked('a host name is not valid in a shell command')
  return { kind: 'probed', probe: { ...result, member } }
}

function linksTo(from: PathMember, to: PathMember, masterPort: number | undefined): readonly Link[] {
  const ends = { from: String(from.id), to: String(to.id) }
  const learnerPort: Link['port'] = masterPort === undefined ? 'quorum' : 'observer-master'
  const links: Link[] = []
  for (const { host, quorumPort, electionPort } of from.addressesOf(to.id)) {
    if (electionPort !== null) links.push({ ...ends, port: 'election', host, number: electionPort })
    if (to.votes) links.push({ ...ends, port: learnerPort, host, number: masterPort ?? quorumPort })
  }
  return links
}
