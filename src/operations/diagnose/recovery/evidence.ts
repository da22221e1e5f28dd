/* What the recovery is planned from, arranged by member. Pure. */

import type { Target } from '../../../config/inventory/target.ts'
import { type CommandTarget, memberCommand } from '../../../ensemble/member-command.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { containerOf } from '../../../net/platform/container.ts'
import { numberedName } from '../../../serverlog/member-names.ts'
import type { Member } from '../../../serverlog/members.ts'
import { attemptUnless, ZkopsError } from '../../../support/errors.ts'
import type { CollectedMember } from '../collect/result.ts'
import type { Draft } from '../draft.ts'
import type { ObservedState } from '../live/present.ts'
import type { DiagnosedServer, MemberCondition, Present } from '../result.ts'

export interface HostFacts extends Pick<CollectedMember, 'id' | 'access' | 'platform' | 'readReason' | 'fileFaults'> {
  /** The program that has printed the log of a container, such as kubectl. */
  readonly container: string | undefined
  /** How to correct the settings of a container of Compose that is down. */
  readonly composeRemedy?: string | undefined
  /** The content of currentEpoch, or NaN. */
  readonly epoch: number
  /** The highest epoch in the name of a snapshot or log. */
  readonly dataEpoch: number
  /** The last transaction in its files, if the ensemble has no leader and they were read. */
  readonly lastZxid: bigint | undefined
  /** Whether any file has transactions. */
  readonly hasData: boolean | undefined
  readonly logCount: number | undefined
}

export interface Evidence {
  readonly present: Present | undefined
  readonly observed: readonly ObservedState[]
  readonly servers: readonly DiagnosedServer[]
  readonly hosts: readonly HostFacts[]
  /** The number of server.N entries in each member's configuration, by its id. */
  readonly listed: ReadonlyMap<number, number> | undefined
  /** The members that may still have the writes of a quorum whose history has been replaced. */
  readonly overruled?: readonly (number | null)[]
  /** The members whose logged paths lead to another server on this machine. No command may contain them. */
  readonly foreign?: readonly Member[]
  /** The flags with which a saved bundle was collected, without credentials. Undefined without such a bundle. */
  readonly savedFlags: string | undefined
  /** The ensemble that was queried. It is also `collected` if its hosts were read in this run. */
  readonly target: Pick<Target, 'servers' | 'given' | 'selector'> | undefined
  readonly collected: CommandTarget | undefined
}

/** A bundle shows that zkops can reach the hosts. Without one, the operator must work on each host. */
export function hasHostAccess({ collected, savedFlags }: Evidence): boolean {
  return collected !== undefined || savedFlags !== undefined
}

export interface MemberFacts extends Partial<Omit<HostFacts, 'id'>>, ObservedState {
  readonly name: string
  readonly condition: MemberCondition
  readonly logged: DiagnosedServer | undefined
  /** Whether its configuration lacks the other members. Undefined if that was not read. */
  readonly listsNoPeer: boolean | undefined
  readonly isOverruled: boolean
  readonly faults: readonly Draft[]
}

/** Without a health check, the members are those that the logs and the findings name. */
export function memberFacts(faults: readonly Draft[], evidence: Evidence): readonly MemberFacts[] {
  const { present, observed, servers, hosts, listed: entryCounts, overruled = [] } = evidence
  const members = present?.members ?? servers.map(({ id, name }) => ({ id, host: name, condition: 'unknown' }) as const)
  // A configuration without peers is a fault only if that of another member shows that they form an ensemble.
  const isReplicated = members.length > 1 && [...(entryCounts?.values() ?? [])].some((entries) => entries > 1)
  return members.map((member, i) => {
    const { id, host } = member
    const entries = entryCounts?.get(id!)
    // A standalone server reports no id.
    const ownFaults = faults.filter((fault) => members.length === 1 || isFaultOf(String(id), fault))
    const hostFacts = hosts.find((candidate) => candidate.id === id)
    const wereFilesListed = hostFacts?.hasData !== undefined
    const epochsFromLog = wereFilesListed ? undefined : loggedEpochs(ownFaults)
    return {
      // Later sources override earlier ones. `observed` has the same order as the members.
      state: undefined,
      ...hostFacts,
      ...observed[i],
      ...member,
      ...epochsFromLog,
      name: id === null ? host : numberedName(id),
      logged: servers.find((server) => server.id === id || members.length === 1),
      listsNoPeer: entries === undefined ? undefined : isReplicated && entries <= 1,
      isOverruled: overruled.includes(id) && member.condition !== 'serving',
      faults: ownFaults,
    }
  })
}

/** A fault that several members have logged is one finding, which belongs to each of them. */
const isFaultOf = (id: string, { member, sharedBy = [] }: Draft): boolean => member === id || sharedBy.includes(id)

/** ZooKeeper's own message for `data.epoch-behind`. The epoch is hexadecimal, and the zxid decimal. */
const EPOCH_BEHIND = /The current epoch, ([\da-f]+), is older than the last zxid, (\d+)/

/** The files of a pod in a crash loop cannot be listed, but its failed start may name their epochs. */
function loggedEpochs(faults: readonly Draft[]): Pick<HostFacts, 'epoch' | 'dataEpoch' | 'hasData'> | undefined {
  const failure = faults.find(({ code, source }) => code === 'data.epoch-behind' && source === 'log')
  const [, epoch, zxid] = EPOCH_BEHIND.exec(failure?.excerpt ?? '') ?? []
  if (epoch === undefined || zxid === undefined) return undefined
  return { epoch: Number.parseInt(epoch, 16), dataEpoch: Number(epochOf(BigInt(zxid))), hasData: true }
}

export const isError = ({ severity }: Pick<Draft, 'severity'>): boolean => severity === 'error'

export function isPod(id: number | null, { collected, hosts }: Evidence): boolean {
  const server = collected?.servers.find((candidate) => candidate.id === id)
  const container = server && attemptUnless(ZkopsError, () => containerOf(server))
  return container?.platform === 'kubernetes' || hosts.some((host) => host.id === id && host.container === 'kubectl')
}

/**
 * --hold keeps a pod running without its server. A repair always needs that, and a purge only if the container keeps
 * exiting.
 */
export function holdFlag(id: number | null, command: string, evidence: Evidence): string {
  const isServing = evidence.present?.members.some((member) => member.id === id && member.condition === 'serving')
  const needsHold = command === 'data repair' || (command === 'data purge' && !isServing)
  return needsHold && isPod(id, evidence) ? ' --hold' : ''
}

/** Undefined unless the member's host was read in this run. `flags` start with a space. */
export function commandOn(id: number | null, command: string, evidence: Evidence, flags = ''): string | undefined {
  const commandLine = memberCommand(command + flags, evidence.collected, id)
  return commandLine === undefined ? undefined : commandLine + holdFlag(id, command, evidence)
}
