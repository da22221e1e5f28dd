/* Parses and checks the membership as 3.5 and later do. */

import { configError, illegalArgument, javaTrim, parseInt64 } from '../java/values.ts'
import { checkGroups, isGrouping, numberAfterDot, readGrouping } from './groups.ts'
import { type LineContext, parseServerLine, type ServerSpec } from './server-line.ts'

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

export function requireQuorumLimits(values: ReadonlyMap<string, unknown>): void {
  for (const key of ['initLimit', 'syncLimit']) {
    if ((values.get(key) ?? 0) === 0) throw illegalArgument(`${key} is not set`)
  }
}
