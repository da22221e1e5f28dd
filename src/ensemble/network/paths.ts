/*
 * Probes the quorum and election ports that a change will need, between all pairs of members. Existing connections
 * prove nothing: followers do not connect to each other's quorum ports, and firewalls keep established ones open.
 */

import { hostKind } from '../../config/topology.ts'
import { isLocalHost } from '../../hosts/member-host.ts'
import type { Executor } from '../../net/remote/command.ts'
import { clock } from '../../support/clock.ts'
import { reasonText } from '../../support/plan-phrases.ts'
import { judgeLinks, masterFaults } from './judge-links.ts'
import { type PathOptions, probeMember } from './member-links.ts'
import { misdirectedLinks } from './misdirected.ts'
import { nameList, type PathFault, type PathMember, type PathReport } from './model.ts'
import { nameFaults } from './path-names.ts'

/** The value of --accept that overrides a refusal. */
export const BLOCKED_PATH = 'blocked-path'

export const IDLE_CAVEAT = 'a firewall that rejects connections to an idle quorum port cannot be detected'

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

/** One sentence for all members that have the same problem. */
export function faultsText(faults: readonly PathFault[]): string {
  return [...Map.groupBy(faults, ({ problem }) => problem)]
    .map(([problem, group]) => `${nameList(group.map(({ from }) => String(from)))} ${problem}`)
    .join('; ')
}

export const misdirectedText = (faults: readonly PathFault[]): string =>
  `${faultsText(faults)}. Correct the server.N entries or the name resolution`

/** `server 1 (reason), servers 2, 3 (reason)`. */
export function uncheckedText(unchecked: Iterable<readonly [id: number, why: string]>): string {
  return [...Map.groupBy([...unchecked], ([, why]) => why)]
    .map(([why, group]) => `${nameList(group.map(([id]) => String(id)))} ${reasonText(why)}`)
    .join(', ')
}
