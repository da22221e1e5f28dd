/*
 * Probes the quorum and election ports that a change will need, between all pairs of members. Existing connections
 * prove nothing: followers do not connect to each other's quorum ports, and firewalls keep established ones open.
 */

import { isIP } from 'node:net'
import { loadMember } from '../../config/files/load.ts'
import { hostKind } from '../../config/topology.ts'
import type { Executor } from '../../net/remote/command.ts'
import { clock } from '../../support/clock.ts'
import { groupBy } from '../../support/group.ts'
import { hostPort, unbracketed } from '../../support/host-port.ts'
import { LIMITS, reasonText } from '../../support/plan-phrases.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { isLocalHost } from '../member-host.ts'
import { observerMasterPortOf } from './member-config.ts'
import {
  type Link,
  type MemberProbe,
  nameList,
  OUTCOME_TEXT,
  type PathFault,
  type PathMember,
  type PathReport,
  type ProbedLink,
} from './model.ts'
import { misdirectedLinks, nameFaults } from './path-names.ts'
import { probeFrom } from './probe.ts'

/** The value of --accept that overrides a refusal. */
export const BLOCKED_PATH = 'blocked-path'

export const IDLE_CAVEAT = `a firewall that rejects connections to an idle quorum port ${LIMITS.notDetectable}`

export interface PathOptions {
  /** Whether the change needs connections from one member to the other. */
  readonly needs: (from: PathMember, to: PathMember) => boolean
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

const FIRST_TIMEOUT_MS = 2000
const RETRY_MS = 1000

/** A fault must occur twice, because packets get lost and servers reopen their election port after a reconfig. */
export async function probePaths(members: readonly PathMember[], options: PathOptions): Promise<PathReport> {
  const first = await probeOnce(members, { ...options, timeoutMs: Math.min(options.timeoutMs, FIRST_TIMEOUT_MS) })
  if (first.faults.length + first.misdirected.length === 0) return first
  await clock.sleep(RETRY_MS, options.signal)
  const second = await probeOnce(members, options)
  // If exec fails on the second attempt, the faults from the first attempt are kept.
  const isUnconfirmed = ({ from }: PathFault): boolean => second.unchecked.has(from) && !first.unchecked.has(from)
  const merged = (kind: 'faults' | 'misdirected'): PathFault[] => [
    ...second[kind],
    ...first[kind].filter(isUnconfirmed),
  ]
  return { ...second, faults: merged('faults'), misdirected: merged('misdirected') }
}

/** A member without an `exec` can be probed from this machine if it runs here and its peers do not. */
export function executorOf(server: Executor | undefined): Executor | null {
  if (server === undefined) return null
  if (server.exec !== null) return server
  // A loopback name would mean that the peers run here too.
  return isLocalHost(server.host) && hostKind(server.host) === 'other' ? server : null
}

async function probeOnce(members: readonly PathMember[], options: PathOptions): Promise<PathReport> {
  const unchecked = new Map<number, string>()
  const results = await Promise.all(members.map((member) => probeMember(member, members, options)))
  const probes = results.filter((result) => result.kind === 'probed').map((result) => result.probe)
  for (const [i, result] of results.entries()) {
    if (result.kind === 'unchecked') unchecked.set(members[i]!.id, result.why)
  }

  const { passed, faults, inconclusive } = judgeLinks(probes, members, results)
  for (const [id, why] of inconclusive) unchecked.set(id, why)

  const resolutionFaults = await nameFaults(probes)
  const misdirected = await misdirectedLinks(probes, resolutionFaults, options.signal)
  return { passed, faults: [...faults, ...masterFaults(probes, members), ...resolutionFaults], misdirected, unchecked }
}

interface LinkVerdicts extends Pick<PathReport, 'passed' | 'faults'> {
  /** The members that have a link without a verdict, with the reason. */
  readonly inconclusive: ReadonlyMap<number, string>
}

/** `results` has one entry for each of `members`, in the same order. */
function judgeLinks(
  probes: readonly MemberProbe[],
  members: readonly PathMember[],
  results: readonly MemberResult[],
): LinkVerdicts {
  const triedLinks = probes.flatMap(({ links }) => links)
  const passed: ProbedLink[] = []
  const faults: PathFault[] = []
  const inconclusive = new Map<number, string>()
  // One working address is enough for a member that has several.
  for (const links of groupBy(triedLinks, ({ from, to, port }) => `${from} ${to} ${port}`).values()) {
    const link = links[0]!
    const index = members.findIndex(({ id }) => String(id) === link.to)
    const from = Number(link.from)
    const to = members[index]!
    const workingLink = links.find((candidate) => isUsable(candidate, to))
    if (workingLink !== undefined) {
      passed.push(workingLink)
    } else if (link.outcome === 'failed') {
      inconclusive.set(from, `the probe failed: ${link.detail}`)
    } else if (mayHaveOtherAddresses(to, triedLinks)) {
      inconclusive.set(from, `server ${to.id} does not report its addresses, and those in zkops.yaml do not respond`)
    } else {
      faults.push(faultOf(link, results[index]!))
    }
  }

  return { passed, faults, inconclusive }
}

/** If addresses come only from the inventory and no member reaches them, the inventory may be wrong, not the network. */
function mayHaveOtherAddresses({ id, assumed }: PathMember, links: readonly ProbedLink[]): boolean {
  if (!assumed) return false
  return !links.some(({ to, outcome }) => to === String(id) && outcome === 'open')
}

/** Only a leader listens on its quorum port, and only some followers are observer masters, so refusals are expected. */
function isUsable({ port, outcome }: ProbedLink, to: PathMember): boolean {
  return outcome === 'open' || (outcome === 'refused' && !to.listening.includes(port))
}

/** An observer tries the voters in turn, so it needs one that listens. */
function masterFaults(probes: readonly MemberProbe[], members: readonly PathMember[]): readonly PathFault[] {
  return probes.flatMap(({ member, links }) => {
    const masters = links.filter(({ port }) => port === 'observer-master')
    const isProbed = ({ id }: PathMember): boolean => masters.some(({ to }) => to === String(id))
    const allRefuse = masters.every(({ outcome }) => outcome === 'refused')
    const voters = members.filter(({ votes }) => votes)
    const everyVoterRefuses = voters.every((voter) => isProbed(voter) && allRefuse)
    if (masters.length === 0 || !everyVoterRefuses) return []
    const problem = `finds no observer master: every voter refuses port ${masters[0]!.number}`
    return [{ from: member.id, to: member.id, problem, unbound: false }]
  })
}

function faultOf({ from, to, port, host, number, outcome }: ProbedLink, target: MemberResult): PathFault {
  const onLoopback =
    target.kind === 'probed' && target.probe.listeners?.every((address) => hostKind(address) === 'loopback')
  const lacksListener = (target.kind === 'unchecked' && target.why === SETUP_GAPS.noListener) || onLoopback === true
  const unbound = port === 'election' && outcome === 'refused' && lacksListener
  const listenerState = onLoopback ? 'is bound to a loopback address' : 'is not listening'
  const cause = unbound ? ` (server ${to} ${listenerState})` : ''
  const problem = `cannot reach the ${port} port ${hostPort({ host, port: number })}: ${OUTCOME_TEXT[outcome]}${cause}`
  return { from: Number(from), to: Number(to), problem, unbound }
}

/** The probes from one member. */
type MemberResult =
  | { readonly kind: 'probed'; readonly probe: MemberProbe }
  | { readonly kind: 'unchecked'; readonly why: string }
  | { readonly kind: 'not-needed' }

const notChecked = (why: string): MemberResult => ({ kind: 'unchecked', why })

async function probeMember(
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

/** One sentence for all members that have the same problem. */
export function faultsText(faults: readonly PathFault[]): string {
  return [...groupBy(faults, ({ problem }) => problem)]
    .map(([problem, group]) => `${nameList(group.map(({ from }) => String(from)))} ${problem}`)
    .join('; ')
}

export const misdirectedText = (faults: readonly PathFault[]): string =>
  `${faultsText(faults)}. Correct the server.N entries or the name resolution`

/** `server 1 (reason), servers 2, 3 (reason)`. */
export function uncheckedText(unchecked: Iterable<readonly [id: number, why: string]>): string {
  return [...groupBy([...unchecked], ([, why]) => why)]
    .map(([why, group]) => `${nameList(group.map(([id]) => String(id)))} ${reasonText(why)}`)
    .join(', ')
}
