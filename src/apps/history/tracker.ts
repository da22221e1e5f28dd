/* The interface through which an application selects the znodes to track and derives roles from them. */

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
  /** `nodesOf` returns the znodes of another group of this tracker, by path. */
  occupants(group: string, nodes: readonly TrackedNode[], nodesOf: GroupLookup): readonly Occupant[]
  /** Selects the other groups whose occupants can change with this one. */
  dependents?(group: string): ((other: string) => boolean) | undefined
  /** Called at the end, because the znodes that identify a layout can appear after its first events. */
  confirms?(path: string): boolean
}
