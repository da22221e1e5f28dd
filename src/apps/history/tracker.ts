/* The interface through which an application selects the znodes to track and derives roles from them. */
import { parentPath } from '../../support/znode-path.ts'

/** The state of a znode at the current point of the replay. */
export interface TrackedNode {
  readonly path: string
  /** The owner of an ephemeral znode; otherwise null. */
  readonly session: bigint | null
  /** The session that created the znode; null if it was created before the start of the logs. */
  readonly creator: bigint | null
  readonly czxid: bigint
  readonly ctimeMs: number
  readonly data: Uint8Array | null
}

/** A `single` role has one occupant at a time, so its vacancies can be measured. */
export const ROLES = {
  holder: 'lock',
  leader: 'single',
  controller: 'single',
  master: 'single',
  active: 'single',
  overseer: 'single',
  primary: 'single',
  auditor: 'single',
  broker: 'member',
  'region-server': 'member',
  worker: 'member',
  instance: 'member',
  node: 'member',
  replica: 'member',
  member: 'member',
  bookie: 'member',
} as const

export type Role = keyof typeof ROLES

export interface Occupant {
  /** The subcommand of the application. */
  readonly kind: string
  /** The path of the application. */
  readonly path: string
  /** The part of the application that the role is for, such as a shard. */
  readonly part?: string | undefined
  readonly role: Role
  readonly node: TrackedNode
  readonly who: string | null
  /** True while the occupant is waiting for the role. */
  readonly waiting: boolean
  /** Set if the role is derived from several znodes, so `node` does not show when it started or who ended it. */
  readonly derived?: true
  /** The reason that the application recorded, if the role ends at `timeMs`. */
  reasonAt?(timeMs: number): string | null
  /** The reason that the application recorded for granting the role. */
  readonly electedBy?: string | undefined
}

export type GroupLookup = (group: string) => ReadonlyMap<string, TrackedNode> | undefined

export interface Tracker {
  /** Called with the path of every znode that exists at the start or is created later. */
  observe?(path: string): void
  /** Maps a path to its group, whose znodes are evaluated together. Must be cheap. Undefined for an untracked znode. */
  groupOf(path: string, isEphemeral: boolean, dataBytes: number): string | undefined
  /** Returns false to ignore a new znode because of its data. */
  accepts?(node: TrackedNode): boolean
  /** Set if `occupants` follows recipes/wait-queue.ts. It then gets only the znodes whose role may have changed. */
  readonly hasWaitQueue?: boolean
  /** `nodesOf` returns the znodes of another group of this tracker, by path. */
  occupants(group: string, nodes: readonly TrackedNode[], nodesOf: GroupLookup): readonly Occupant[]
  /** Selects the other groups whose occupants can change with this one. */
  dependents?(group: string): ((other: string) => boolean) | undefined
  /** Called at the end, because the znodes that identify a layout can appear after its first events. */
  confirms?(path: string): boolean
}

export const EMPTY = new Uint8Array()

/** Confirms an application once its root has had a child that ends in one of `suffixes`. */
export function markedBy(...suffixes: readonly string[]): Required<Pick<Tracker, 'observe' | 'confirms'>> {
  const roots = new Set<string>()
  return {
    observe(path) {
      for (const suffix of suffixes) if (path.endsWith(suffix)) roots.add(parentPath(path))
    },
    confirms: (path) => roots.has(path),
  }
}

interface SingleZnodeOptions extends Pick<Occupant, 'kind' | 'role'> {
  /** The number of levels between the application's path and the znode. */
  readonly levels: number
  matches(path: string, isEphemeral: boolean, dataBytes: number): boolean
  /** Returns null if the znode does not identify a holder. */
  holderName(data: Uint8Array, path: string): string | null
  part?(path: string): string
}

/** Tracks a role that is determined by a single znode. */
export function singleZnodeTracker({ kind, role, levels, matches, holderName, part }: SingleZnodeOptions): Tracker {
  return {
    groupOf: (path, isEphemeral, dataBytes) => (matches(path, isEphemeral, dataBytes) ? path : undefined),
    occupants: (group, nodes) =>
      nodes.flatMap((node) => {
        const name = holderName(node.data ?? EMPTY, node.path)
        let path = group
        for (let level = 0; level < levels; level++) path = parentPath(path)
        return name === null ? [] : [{ kind, path, part: part?.(group), role, node, who: name, waiting: false }]
      }),
  }
}
