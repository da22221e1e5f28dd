/* Helpers shared by the Solr checks: access to znodes that may be unreadable, live nodes and election candidates. */

import { ascending } from '../../support/bigint.ts'
import { ageOf, type Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { parseElectionName } from './formats.ts'

/** Undefined if the descendant does not exist, and null if that is unknown because a znode is unreadable. */
export function descendant(start: TreeNode, ...names: readonly string[]): TreeNode | null | undefined {
  let node: TreeNode | undefined = start
  for (const name of names) {
    if (node.unreadable) return null
    node = node.child(name)
    if (node === undefined) return undefined
  }
  return node.unreadable ? null : node
}

export type Absence = 'missing' | 'unreadable'

/** Names the reason why `descendant` or `readIfPresent` has no result. */
export const orAbsence = <T>(result: T | null | undefined): T | Absence =>
  result === undefined ? 'missing' : (result ?? 'unreadable')

export interface LiveNodes {
  readonly names: ReadonlySet<string>
  /** Null if the owner of a live node is unreadable. */
  readonly sessions: ReadonlySet<bigint | null> | null
}

/** Null if the directory is unreadable. */
export function liveNodesOf(root: TreeNode): LiveNodes | null {
  const directory = descendant(root, 'live_nodes')
  if (directory === null) return null
  const nodes = directory?.sortedChildren() ?? []
  const sessions = nodes.flatMap(({ session }) => session ?? [])
  return {
    names: new Set(nodes.map(({ name }) => name)),
    sessions: nodes.some(({ unreadable }) => unreadable) ? null : new Set(sessions),
  }
}

export interface Candidate {
  readonly node: TreeNode
  readonly name: string
}

/** Sorted as in Solr. A candidate that joins at the head reuses a sequence number, so the name breaks ties. */
export function candidatesOf(election: TreeNode | null | undefined): readonly Candidate[] {
  return [...(election?.children() ?? [])]
    .flatMap((node) => {
      const electionName = parseElectionName(node.name)
      return electionName === null ? [] : [{ node, name: electionName.candidate, sequence: electionName.sequence }]
    })
    .sort((a, b) => a.sequence - b.sequence || ascending(a.node.name, b.node.name))
}

/**
 * A node joins the overseer's election up to a minute before it registers as live, so a new candidate gets this time.
 */
const STARTUP_GRACE_MS = 180_000

/** The first candidate that no live node owns, if it blocks the election now or will once it reaches the head. */
export function blockerOf(
  candidates: readonly Candidate[],
  liveNodes: LiveNodes | null,
  context: Context,
): Candidate | undefined {
  const liveSessions = liveNodes?.sessions
  // Without the sessions of all live nodes, no candidate can be shown to be stale.
  if (!liveSessions) return undefined
  return candidates.find(({ node }, index) => {
    if (node.unreadable || liveSessions.has(node.session)) return false
    return index === 0 || (ageOf(node, context).ageMs ?? 0) > STARTUP_GRACE_MS
  })
}
