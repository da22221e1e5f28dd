/* Pre-checks of the network paths between the members that must form a quorum after a membership change. */

import { normalizeHost, type ServerLine } from '../../config/ensemble.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { memberHost } from '../../ensemble/member-host.ts'
import {
  type Link,
  nameList,
  OUTCOME_TEXT,
  type PathMember,
  type PathReport,
  type PortKind,
} from '../../ensemble/network/model.ts'
import {
  BLOCKED_PATH,
  executorOf,
  faultsText,
  IDLE_CAVEAT,
  misdirectedText,
  probePaths,
  uncheckedText,
} from '../../ensemble/network/paths.ts'
import { idOf, type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { reach } from '../../net/reach.ts'
import type { Executor } from '../../net/remote/command.ts'
import type { ParsedMembership } from '../../quorum/membership.ts'
import { nullOnFailure } from '../../support/errors.ts'
import { plural } from '../../support/plural.ts'
import { notChecked, type PreCheck, passed, refused } from './check-result.ts'
import type { PlannedChange } from './ensemble-checks.ts'
import type { EnsembleObservation, JoinerObservation } from './observe.ts'

type Change = Pick<PlannedChange, 'committed' | 'path' | 'joiners'>

/** Returns one check per joiner and one for the paths between the other members, or no checks if there is no plan. */
export async function pathChecks(
  seen: Pick<EnsembleObservation, 'target' | 'overview'>,
  { committed, path, joiners }: Change,
  accept: readonly string[],
  signal: AbortSignal,
): Promise<readonly PreCheck[]> {
  const before = committed.membership
  const after = path.at(-1)
  if (after === undefined) return []
  const { target, overview } = seen
  const { members, unchecked } = futureMembers(seen, joiners, before, after, signal)

  const movedPortsOf = (id: number): readonly PortKind[] => movedPorts(before.lines.get(id), after.lines.get(id)!)
  const isChanged = ({ id }: PathMember): boolean =>
    before.servers.get(id) !== after.servers.get(id) || movedPortsOf(id).length > 0
  // After a handover, observers have to connect to the new leader.
  const handover = overview.leader !== null && after.servers.get(idOf(overview.leader)!) !== 'participant'
  // Paths between voters are always probed, those between observers never, and the others if the change affects them.
  const needsPath = (from: PathMember, to: PathMember): boolean => {
    if (from.votes && to.votes) return true
    if (from.votes) return isChanged(to)
    return to.votes && (handover || isChanged(from))
  }
  const report = await probePaths(members, { needs: needsPath, timeoutMs: target.timeoutMs, signal })

  const fullReport = { ...report, unchecked: new Map([...report.unchecked, ...unchecked]) }
  const probedJoiners = joiners.filter(({ id }) => members.some((member) => member.id === id))
  const checks = await Promise.all(probedJoiners.map((joiner) => joinerCheck(joiner, fullReport, target, signal)))
  checks.push(memberCheck(fullReport, new Set(probedJoiners.map(({ id }) => id))), ...nameChecks(report))
  return checks.map((check) => applyAccepted(check, accept))
}

/** The members of `after` that can be probed, and for each other voter the reason why it cannot. */
function futureMembers(
  { target, overview }: Pick<EnsembleObservation, 'target' | 'overview'>,
  joiners: readonly JoinerObservation[],
  before: ParsedMembership,
  after: ParsedMembership,
  signal: AbortSignal,
): { readonly members: readonly PathMember[]; readonly unchecked: ReadonlyMap<number, string> } {
  const observed = [...joiners.map(({ member }) => member), ...overview.members]
  const unchecked = new Map<number, string>()
  const movedPortsOf = (id: number): readonly PortKind[] => movedPorts(before.lines.get(id), after.lines.get(id)!)
  const members: PathMember[] = []
  for (const [id, line] of after.lines) {
    const member = observed.find((candidate) => idOf(candidate) === id)
    const isPending = joiners.some((joiner) => joiner.id === id && joiner.isPending)
    if (!isPending && member?.answer == null) {
      if (after.servers.get(id) === 'participant') unchecked.set(id, 'not responding')
      continue
    }
    // Only the leader listens on its quorum port. A pending joiner is not installed yet, and listens on nothing.
    const openPorts: readonly PortKind[] = stateOf(member!) === 'leading' ? ['election', 'quorum'] : ['election']
    const executor = executorOf(listedExecutor(id, line, target))
    const currentLine = before.lines.get(id) ?? line
    const electionPort = currentLine.addresses[0]?.electionPort ?? undefined
    members.push({
      id,
      votes: line.role === 'participant',
      listening: isPending ? [] : openPorts.filter((port) => !movedPortsOf(id).includes(port)),
      electionPort: isPending ? undefined : electionPort,
      assumed: false,
      executor,
      addressesOf: (serverId) => after.lines.get(serverId)!.addresses,
      hasChanged: (serverId) => !isPending && (!before.lines.has(serverId) || movedPortsOf(serverId).length > 0),
      nextConfig: () => readConfig(executor, signal),
    })
  }

  return { members, unchecked }
}

/** Turns a refusal into a warning if its risk is accepted, and otherwise names the flag that accepts it. */
function applyAccepted(check: PreCheck, accept: readonly string[]): PreCheck {
  if (check.result !== 'refused') return check
  const risk = check.code === 'refused.membership' ? 'membership' : BLOCKED_PATH
  if (!accept.includes(risk)) return { ...check, detail: `${check.detail} (to proceed anyway, pass --accept ${risk})` }
  return { ...check, result: 'warned', code: risk === BLOCKED_PATH ? 'reconfig.blocked-path' : 'reconfig.accepted' }
}

/** Refuses if the host name of an entry leads to another server. */
function nameChecks({ misdirected }: PathReport): readonly PreCheck[] {
  if (misdirected.length === 0) return []
  return [refused('names', 'each entry leads to its server', misdirectedText(misdirected), 'refused.membership')]
}

/** The ports that open only after the change. */
function movedPorts(old: ServerLine | undefined, line: ServerLine): readonly PortKind[] {
  if (old === undefined) return []
  return (['election', 'quorum'] as const).filter((port) => {
    const text = ({ addresses }: ServerLine): string =>
      addresses.map((address) => `${address.host}:${address[`${port}Port`]}`).join()
    return text(old) !== text(line)
  })
}

/** A server that the inventory does not list is reached like the others, if they share one `exec` with `{host}`. */
export function listedExecutor(id: number, line: ServerLine | undefined, { servers }: Target): Executor | undefined {
  const inventoryServer = servers.find((server) => server.id === id)
  if (inventoryServer !== undefined) return inventoryServer
  const addresses = line?.addresses ?? []
  const [exec, ...others] = new Set(servers.map((server) => server.exec))
  if (others.length > 0 || !exec?.includes('{host}') || addresses.length === 0) return undefined
  return { id, host: addresses[0]!.host, exec, zone: null, dataDir: null, dataLogDir: null, config: null }
}

async function readConfig(executor: Executor | null, signal: AbortSignal): Promise<Uint8Array | null> {
  if (executor?.config == null) return null
  const bytes = await memberHost(executor.exec, executor, signal).read(executor.config).catch(nullOnFailure)
  return bytes === 'missing' || bytes === 'denied' ? null : bytes
}

async function joinerCheck(
  joiner: JoinerObservation,
  report: PathReport,
  target: Target,
  signal: AbortSignal,
): Promise<PreCheck> {
  const check = `joiner ${joiner.id}`
  const faults = report.faults.filter(({ from, to }) => from === joiner.id || to === joiner.id)
  if (faults.length > 0) return refused(check, JOINER_PORTS, faultsText(faults), 'refused.joiner-unreachable')

  const electionLinks = report.passed.filter(({ port }) => port === 'election')
  const inbound = electionLinks.filter(({ to }) => to === String(joiner.id))
  const outbound = electionLinks.filter(({ from }) => from === String(joiner.id))
  const needsLocalProbe = inbound.length === 0 && !joiner.isPending
  const localProbe = needsLocalProbe ? await joinerPortsFromHere(check, joiner, target.timeoutMs, signal) : null
  if (localProbe?.result === 'refused') return localProbe

  const state = joiner.isPending ? 'is not filtered' : 'accepts connections'
  let detail =
    localProbe?.detail ?? `${electionPorts(inbound)} ${state} from ${nameList(inbound.map(({ from }) => from))}`
  if (outbound.length > 0) detail += `; server ${joiner.id} reaches ${nameList(outbound.map(({ to }) => to))}`
  if (report.unchecked.size === 0) return passed(check, JOINER_PORTS, detail)
  return notChecked(check, JOINER_PORTS, `${detail}; not checked from ${uncheckedText(report.unchecked)}`)
}

function memberCheck({ passed: links, faults, unchecked }: PathReport, joiners: ReadonlySet<number>): PreCheck {
  const check = 'network'
  const about = 'quorum and election ports between the members'
  const memberFaults = faults.filter(({ from, to }) => !joiners.has(from) && !joiners.has(to))
  if (memberFaults.length > 0) return refused(check, about, faultsText(memberFaults), 'refused.blocked-path')
  const uncheckedMembers = [...unchecked].filter(([id]) => !joiners.has(id))
  if (uncheckedMembers.length > 0) return notChecked(check, about, `not probed from ${uncheckedText(uncheckedMembers)}`)
  const count = links.filter(({ from, to }) => !joiners.has(Number(from)) && !joiners.has(Number(to))).length
  return passed(check, about, `${plural(count, 'path')} probed; ${IDLE_CAVEAT}`)
}

const JOINER_PORTS = 'ports reachable from the members'
const MAX_TIMEOUT_MS = 2000

/**
 * Probes the election port of a joiner from this machine, if no member can run the probe.
 * This machine is not a member, so only a refused connection is conclusive.
 */
async function joinerPortsFromHere(
  check: string,
  { id, line, member }: JoinerObservation,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<PreCheck> {
  const ports = line.addresses.flatMap(({ host, electionPort: number }) => (number === null ? [] : [{ host, number }]))
  const options = { timeoutMs: Math.min(timeoutMs, MAX_TIMEOUT_MS), routes: null, signal }
  const probes = await Promise.all(ports.map(({ host, number }) => reach(host, number, options)))
  const where = electionPorts(ports)
  const unknown = (detail: string): PreCheck => notChecked(check, JOINER_PORTS, detail)
  if (probes.length === 0) return unknown('the entry has no election port')
  if (probes.some(({ outcome }) => outcome === 'open')) return unknown(`${where} accepts connections from this host`)
  const { outcome } = probes[0]!
  if (outcome !== 'refused') return unknown(`${where} is unreachable from this host (${OUTCOME_TEXT[outcome]})`)
  return isForwarded(member, line)
    ? unknown(`the election port is closed from here, but server ${id} is reached through another address`)
    : refused(check, JOINER_PORTS, `no listener on ${where}`, 'refused.joiner-unreachable')
}

/** A server that responds at an address other than its entry's may be on a network that this machine cannot reach. */
function isForwarded({ address, answer }: ObservedMember, { addresses, client }: ServerLine): boolean {
  if (answer === null) return false
  const otherPort = client !== null && address.clientPort !== null && client.port !== address.clientPort
  return otherPort || addresses.every(({ host }) => normalizeHost(host) !== normalizeHost(address.host))
}

function electionPorts(links: readonly Pick<Link, 'host' | 'number'>[]): string {
  return [...new Set(links.map(({ host, number }) => `${host}:${number}`))].join(', ')
}
