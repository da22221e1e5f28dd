/* Reads the contenders of a lock or an election: the znodes with which clients hold it or wait for it. */

import { hex64 } from '../../support/bigint.ts'
import type { DataValue } from '../../support/data-value.ts'
import type { Count, Int } from '../../support/json-types.ts'
import { type Age, ageOf, type Context, redactedData } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { type ContenderName, type Library, parseContender } from './names.ts'
import type { WaitQueueEntry } from './wait-queue.ts'

export interface Contender extends WaitQueueEntry {
  readonly node: TreeNode
}

export interface Participant extends Age {
  /** @description The path of the participant's znode. */
  readonly node: string
  /** @description Null for a persistent or unreadable znode. */
  readonly session: bigint | null
  /** @description Curator writes the client's IP address unless the application gives an id. */
  readonly data: DataValue | null
  /** @description The czxid of the znode. */
  readonly fencingToken: bigint | null
  readonly sessionTimeoutMs: Int | null
  /** @description The address and port of the session's connection. Known only live. */
  readonly client: string | null
  /** @description The number of other sessions that watch the znode. Known only live. */
  readonly watchers: Count | null
}

/** `certain` names are unique to a library, `strong` ones follow a documented recipe, and `weak` ones are generic. */
export type Confidence = 'certain' | 'strong' | 'weak'

export function confidenceOf({ library, role }: ContenderName): Confidence {
  if (library === 'unknown') return 'weak'
  return library === 'documented' || (library === 'zookeeper' && role === 'election') ? 'strong' : 'certain'
}

export const LIBRARY_NAMES: Readonly<Record<Library, string>> = {
  curator: 'Curator',
  kazoo: 'kazoo',
  zookeeper: 'ZooKeeper',
  documented: 'generic',
  unknown: 'probable',
}

const contendersByDirectory = new WeakMap<TreeNode, readonly Contender[]>()

/**
 * Returns the children whose names have this role. A name alone proves little, so the result is empty unless one of
 * them is ephemeral, is unreadable, or is a kazoo lock, which can be persistent.
 */
export function contendersIn(directory: TreeNode | undefined, role: ContenderName['role']): readonly Contender[] {
  if (directory === undefined) return []
  if (!contendersByDirectory.has(directory)) contendersByDirectory.set(directory, parseChildren(directory))
  const contenders = contendersByDirectory.get(directory)!.filter((contender) => contender.role === role)
  const isGenuine = ({ session, node, library }: Contender): boolean =>
    session !== null || node.unreadable || (library === 'kazoo' && role === 'lock')
  return contenders.some(isGenuine) ? contenders : []
}

function parseChildren(directory: TreeNode): readonly Contender[] {
  const contenders: Contender[] = []
  for (const node of directory.children()) {
    const name = parseContender(node.name)
    if (name === undefined) continue
    contenders.push({
      ...name,
      node,
      session: node.session,
      get czxid() {
        return node.znode?.stat.czxid ?? 0n
      },
    })
  }
  return contenders
}

/** The data of the znodes that still exist. */
export async function readData(
  nodes: readonly TreeNode[],
  context: Context,
): Promise<ReadonlyMap<TreeNode, DataValue | null>> {
  const data = new Map<TreeNode, DataValue | null>()
  const paths = nodes.map(({ path }) => path)
  await context.values.each(paths, (value, index) => {
    if (value === 'unreadable') context.report.unreadable(paths[index]!)
    if (value !== 'missing') data.set(nodes[index]!, redactedData(context.serverPath(paths[index]!), value))
  })
  return data
}

export function participant(node: TreeNode, data: DataValue | null, context: Context): Participant {
  const { session, path } = node
  const watchers = context.sessions.watchers(path)
  return {
    node: path,
    session,
    data,
    ...ageOf(node, context),
    fencingToken: node.znode?.stat.czxid ?? null,
    sessionTimeoutMs: session === null ? null : context.sessions.timeoutMs(session),
    client: session === null ? null : context.sessions.client(session),
    watchers: watchers === null ? null : [...watchers].filter((watcher) => watcher !== session).length,
  }
}

const SHORT_TEXT = /^[^\p{Cc}]{1,60}$/u

/** A short name for summaries: the data if it is text, otherwise the session. */
export function participantName({ data, session }: Pick<Participant, 'data' | 'session'>): string {
  if (data?.encoding === 'utf8' && SHORT_TEXT.test(data.value)) return data.value
  return session === null ? 'a persistent znode' : hex64(session)
}
