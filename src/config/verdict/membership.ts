/* Parses and checks the membership as each release does. */
import { longMapOrder } from '../java/hash-order.ts'
import { configError, illegalArgument, JavaError, javaPath, javaSplit, javaTrim, parseInt64 } from '../java/values.ts'
import { readMyId } from './identity.ts'
import { type LineContext, parseServerLine, type ServerSpec } from './server-line.ts'
import type { ServerView } from './verdict.ts'

/** Keys and values are not trimmed. */
export type Pairs = readonly (readonly [key: string, value: string])[]

export interface Membership {
  readonly servers: ReadonlyMap<bigint, ServerSpec>
  readonly voters: number
}

export interface MembershipOptions extends LineContext {
  /** The static file may have other keys than those of the membership. */
  readonly isStaticFile: boolean
  readonly standaloneEnabled: boolean
  readonly oraclePath: boolean
}

/** Parses the membership as 3.5 and later do (QuorumPeerConfig.parseDynamicConfig), and throws the server's errors. */
export function readMembership(pairs: Pairs, options: MembershipOptions): Membership {
  for (const [key] of pairs) {
    const name = javaTrim(key)
    const isMembershipKey = isGrouping(name) || name.startsWith('server.') || name === 'version'
    if (!isMembershipKey && !options.isStaticFile) throw configError(`Unrecognised parameter: ${name}`)
  }
  // With an oracle, the server counts a majority and ignores groups and weights.
  const usesGroups = isHierarchical(pairs) && !options.oraclePath
  const membership = readVerifier(pairs, usesGroups, options)
  const { servers, voters } = membership
  const observers = servers.size - voters
  if (voters === 0) {
    if (!options.standaloneEnabled) {
      throw illegalArgument('standaloneEnabled = false then number of participants should be >0')
    }
    if (observers > 0) throw illegalArgument('Observers w/o participants is an invalid configuration')
  } else if (voters === 1 && options.standaloneEnabled && observers > 0) {
    throw illegalArgument('Observers w/o quorum is an invalid configuration')
  }
  return membership
}

export function isHierarchical(pairs: Pairs): boolean {
  return pairs.some(([key]) => isGrouping(javaTrim(key)))
}

export function isGrouping(key: string): boolean {
  return key.startsWith('group') || key.startsWith('weight')
}

/** QuorumMaj, QuorumHierarchical and QuorumOracleMaj, as 3.5 and later build them. */
export function readVerifier(pairs: Pairs, usesGroups: boolean, context: LineContext): Membership {
  const servers = new Map<bigint, ServerSpec>()
  const groupByServer = new Map<bigint, bigint>()
  const weights = new Map<bigint, bigint>()
  for (const [key, value] of pairs) {
    if (key.startsWith('server.')) {
      const id = numberAfterDot(key)
      servers.set(id, parseServerLine(id, value, context))
    } else if (usesGroups && isGrouping(key)) {
      readGrouping(key, value, groupByServer, weights)
    } else if (key === 'version') {
      // The version is only validated.
      parseInt64(value, 16)
    }
  }
  if (usesGroups) checkGroups(servers, groupByServer, weights)
  const voters = [...servers.values()].filter(({ role }) => role === 'participant').length
  return { servers, voters }
}

function numberAfterDot(key: string): bigint {
  return parseInt64(key.slice(key.indexOf('.') + 1))
}

/** Parses one `group.N` or `weight.N` entry. */
function readGrouping(
  key: string,
  value: string,
  groupByServer: Map<bigint, bigint>,
  weights: Map<bigint, bigint>,
): void {
  const id = numberAfterDot(key)
  if (key.startsWith('weight')) {
    weights.set(id, parseInt64(value))
    return
  }
  for (const member of javaSplit(value, ':')) {
    const sid = parseInt64(member)
    // The server's message lacks the space too.
    if (groupByServer.has(sid)) throw configError(`Server ${sid}is in multiple groups`)
    groupByServer.set(sid, id)
  }
}

/**
 * Gives each voter without a weight the default of 1 in `weights`, and checks the groups. Ids are visited in the order
 * of Java's HashMap, so that the error names the same server.
 */
function checkGroups(
  servers: ReadonlyMap<bigint, ServerSpec>,
  groupByServer: ReadonlyMap<bigint, bigint>,
  weights: Map<bigint, bigint>,
): void {
  for (const id of longMapOrder(servers.keys())) {
    if (servers.get(id)!.role !== 'participant') continue
    // The server's message lacks the space too.
    if (!groupByServer.has(id)) throw configError(`Server ${id}is not in a group`)
    if (!weights.has(id)) weights.set(id, 1n)
  }
  checkGroupWeights(groupByServer, weights)
}

/**
 * Repeats the sums of QuorumHierarchical.computeGroupWeight only to fail as it does. An id that is in a group but has
 * no weight causes a NullPointerException: during the addition if the group has other members, and otherwise when the
 * sums are read. The two have different messages.
 */
function checkGroupWeights(groupByServer: ReadonlyMap<bigint, bigint>, weights: ReadonlyMap<bigint, bigint>): void {
  const sums = new Map<bigint, bigint | undefined>()
  const nullLong = (method: string) =>
    new JavaError(
      'NullPointerException',
      `Cannot invoke "java.lang.Long.longValue()" because the return value of "${method}" is null`,
    )
  for (const id of longMapOrder(groupByServer.keys())) {
    const group = groupByServer.get(id)!
    const weight = weights.get(id)
    if (!sums.has(group)) {
      sums.set(group, weight)
      continue
    }
    const sum = sums.get(group)
    if (weight === undefined || sum === undefined) throw nullLong('java.util.HashMap.get(Object)')
    sums.set(group, BigInt.asIntN(64, weight + sum))
  }
  if ([...sums.values()].includes(undefined)) throw nullLong('java.util.Iterator.next()')
}

export function requireQuorumLimits(values: ReadonlyMap<string, unknown>): void {
  for (const key of ['initLimit', 'syncLimit']) {
    if ((values.get(key) ?? 0) === 0) throw illegalArgument(`${key} is not set`)
  }
}

/** The only electionAlg that needs no election port. */
const UDP_ELECTION = 0

/** 3.4 reads servers, groups and weights with the other keys, checks them last, and reads myid only in an ensemble. */
export class OldMembership {
  private readonly voters = new Map<bigint, ServerSpec>()
  private readonly observers = new Map<bigint, ServerSpec>()
  private readonly groupByServer = new Map<bigint, bigint>()
  private readonly weights = new Map<bigint, bigint>()

  readEntry(key: string, value: string, context: Pick<LineContext, 'release' | 'lookup'>): void {
    if (isGrouping(key)) {
      readGrouping(key, value, this.groupByServer, this.weights)
      return
    }
    const id = numberAfterDot(key)
    const server = parseServerLine(id, value, { ...context, multiAddress: false, canonicalize: false })
    const members = server.role === 'observer' ? this.observers : this.voters
    members.set(id, server)
  }

  check(values: ReadonlyMap<string, unknown>, myid: ServerView['myid']): void {
    if (this.voters.size < 2) {
      if (this.observers.size === 0) return
      const subject = this.voters.size === 0 ? 'participants' : 'quorum'
      throw illegalArgument(`Observers w/o ${subject} is an invalid configuration`)
    }

    requireQuorumLimits(values)
    if (values.get('electionAlg') !== UDP_ELECTION) this.checkElectionPorts()
    if (this.groupByServer.size > 0) this.checkGroups()

    const dataDir = values.get('dataDir') as string
    const myidFile = myid(dataDir)
    if (myidFile === 'missing' || myidFile === 'hidden') {
      throw illegalArgument(`${javaPath(`${dataDir}/myid`)} file is missing`)
    }
    // The id is only validated.
    readMyId(myidFile, dataDir)
  }

  private checkElectionPorts(): void {
    for (const id of longMapOrder(this.voters.keys())) {
      if (this.voters.get(id)!.addresses[0]!.electionPort !== null) continue
      throw illegalArgument(`Missing election port for server: ${id}`)
    }
  }

  private checkGroups(): void {
    if (this.voters.size !== this.groupByServer.size) throw configError('Every server must be in exactly one group')
    for (const id of this.voters.keys()) {
      if (!this.weights.has(id)) this.weights.set(id, 1n)
    }
    checkGroupWeights(this.groupByServer, this.weights)
  }
}
