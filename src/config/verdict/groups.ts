/* Parses and checks the `group.N` and `weight.N` entries as QuorumHierarchical does, and throws its errors. */

import { longMapOrder } from '../java/hash-order.ts'
import { configError, JavaError, javaSplit, parseInt64 } from '../java/values.ts'
import type { ServerSpec } from './server-line.ts'

export function isGrouping(key: string): boolean {
  return key.startsWith('group') || key.startsWith('weight')
}

export function numberAfterDot(key: string): bigint {
  return parseInt64(key.slice(key.indexOf('.') + 1))
}

/** Parses one `group.N` or `weight.N` entry. */
export function readGrouping(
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
export function checkGroups(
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
export function checkGroupWeights(
  groupByServer: ReadonlyMap<bigint, bigint>,
  weights: ReadonlyMap<bigint, bigint>,
): void {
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
