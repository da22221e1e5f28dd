/* Compares the writes in a member's files with the trees of running servers. */

import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { memberName } from '../../../ensemble/overview.ts'
import { hasEmptyTree } from '../../../ensemble/stop/files.ts'
import { idOf, type ObservedMember } from '../../../net/observe/model.ts'
import type { HistoryComparison, MissingWrite } from '../../../tree/verdict/history.ts'
import { checkMemberData } from '../../../znodes/members/gate.ts'
import { TREES_COMMAND } from '../../../znodes/members/remedies.ts'
import { saveCommands, znodesText } from '../compare/exclusive.ts'
import { applicationPaths, type MemberTree } from '../member-tree.ts'
import { accessWithoutPrompt, historyOnServer } from './server-session.ts'

export interface Objection {
  readonly evidence: string
  /** A command for the ensemble belongs here: it gets the target of the run in a remedy, but not in a message. */
  readonly remedy?: string | undefined
  /** Set if the server is verified to have every write except these. */
  readonly lacking?: readonly MissingWrite[] | undefined
}

/** Returns a reason for each server that is not known to have the member's writes. Throws `server.*`, `input.*`. */
export async function objectionsTo(
  servers: readonly ObservedMember[],
  tree: MemberTree,
  myid: number,
  lastZxid: bigint,
  target: Target,
  work: ReadOptions,
): Promise<ReadonlyMap<ObservedMember, Objection>> {
  const access = await accessWithoutPrompt(target)
  const agreement = await checkMemberData({
    target,
    members: servers,
    auth: access.auth,
    leaving: [],
    joiningOrPromoted: [],
    signal: work.signal,
  })

  const { answer, difference, differing: differingIds } = agreement
  const objections = new Map<ObservedMember, Objection>()
  for (const server of servers) {
    // If the servers differ and the check cannot say which of them is wrong, none is trusted.
    const mayDiffer = answer === 'no' && (differingIds.length === 0 || differingIds.includes(idOf(server)!))
    if (mayDiffer) {
      const evidence = `the other members do not have the same data: ${difference}`
      objections.set(server, { evidence, remedy: `To compare their znodes first, run "${TREES_COMMAND}".` })
      continue
    }
    const history = await historyOnServer(tree, server, access, work)
    const objection =
      missingWritesObjection(history, server, tree, myid) ?? unrelatedHistoryObjection(history, server, tree, lastZxid)
    if (objection !== undefined) objections.set(server, objection)
  }
  return objections
}

const hasOnlyLogs = (tree: MemberTree): boolean => tree.restored === null

function missingWritesObjection(
  { lacking }: HistoryComparison,
  server: ObservedMember,
  tree: MemberTree,
  myid: number,
): Objection | undefined {
  const paths = [...new Set(lacking.map(({ path }) => path))].sort()
  if (paths.length === 0) return undefined
  const evidence = missingWritesText(server, paths, saveCommands(tree, paths, `saved-${myid}`).join('; '))
  // Without a loadable snapshot, only the writes in the logs are known, so the list of missing ones is incomplete.
  return { evidence, lacking: hasOnlyLogs(tree) ? undefined : lacking }
}

/** A comparison of logs alone proves nothing unless a znode links the two histories. */
function unrelatedHistoryObjection(
  { isLinked }: HistoryComparison,
  server: ObservedMember,
  tree: MemberTree,
  lastZxid: bigint,
): Objection | undefined {
  const needsLink = hasOnlyLogs(tree) && lastZxid > 0n
  if (!needsLink || isLinked) return undefined
  const evidence = `no snapshot of this member can be loaded, and ${memberName(server)} has no znode that its logs write`
  return { evidence }
}

function missingWritesText(server: ObservedMember, paths: readonly string[], commands: string): string {
  const next = commands === '' ? 'This member lacks them, and may have deleted them' : `To save them, run "${commands}"`
  return `${memberName(server)} is not proven to have the writes of this member in ${znodesText(paths)}. The logs may settle this: run "zkops data compare DIR COPY" with this directory and copies of the other members' directories. ${next}`
}

/** The znodes with writes of a member that were not found on the leader. */
export interface OwnWrites {
  /** These are from another history. */
  readonly conflicts: readonly string[]
  /** These are from the end of the member's last epoch, which may never have been committed. */
  readonly tail: readonly string[]
}

/** Throws `server.*`. */
export async function writesNotOn(
  leader: ObservedMember,
  tree: MemberTree,
  target: Target,
  work: ReadOptions,
): Promise<OwnWrites> {
  const access = await accessWithoutPrompt(target)
  const { lacking: missingWrites, differs, isLinked } = await historyOnServer(tree, leader, access, work)
  const isAhead = tree.znodes.zxid > (leader.answer?.zxid ?? tree.znodes.zxid)
  const isLeaderEmptied = !isLinked && hasEmptyTree(leader.answer)
  const isOtherHistory = differs || isAhead || isLeaderEmptied
  const applicationZnodes = new Set(missingWrites.length === 0 ? [] : applicationPaths(tree))
  const paths = [...new Set(missingWrites.map(({ path }) => path))].filter((path) => applicationZnodes.has(path)).sort()
  return isOtherHistory ? { conflicts: paths, tail: [] } : { conflicts: [], tail: paths }
}
