/** The kinds that describe what a member is doing. */
export const STATE_KINDS = [
  'start',
  'start-failed',
  'looking',
  'leading',
  'following',
  'observing',
  'serving',
  'exited',
] as const

export type StateKind = (typeof STATE_KINDS)[number]

export type SymptomKind =
  | 'bind-failed'
  | 'client-ahead'
  | 'client-connected'
  | 'client-error'
  | 'client-mismatch'
  | 'connection-limit'
  | 'data-error'
  | 'digest-mismatch'
  | 'disk-full'
  | 'duplicate-id'
  | 'election-stalled'
  | 'fatal-error'
  | 'flood'
  | 'foreign-protocol'
  | 'join-failed'
  | 'jvm-pause'
  | 'leader-epoch-behind'
  | 'leader-lost'
  | 'listening'
  | 'not-serving'
  | 'open-files'
  | 'out-of-memory'
  | 'oversized-packet'
  | 'peer-unreachable'
  | 'peer-unresolved'
  | 'port-in-use'
  | 'quorum-lost'
  | 'sasl-failure'
  | 'session-expired'
  | 'session-invalid'
  | 'slow-fsync'
  | 'sync-timeout'
  | 'syncing'
  | 'ticket-expiry'
  | 'tls-failure'
  | 'unknown-error'
  | 'unknown-warning'
  | 'unlisted-peer'

export type EventKind = StateKind | SymptomKind

/** Matches that produce no event, but update what is known about a member or suppress a later rule. */
export type MarkerKind =
  'banner' | 'client' | 'fact' | 'noise' | 'peer-start' | 'session' | 'standalone' | 'synced' | 'unmatched' | 'vote'

/** One entry in the message table. If several rules match the lines of a record, the first one applies. */
export interface Rule {
  /** Text that the line must contain. JSON encoders must leave it unchanged, so it has no quotes, slashes or brackets. */
  readonly literal: string
  readonly kind: EventKind | MarkerKind
  /** The finding code that the message indicates. */
  readonly code?: string
  /** Other codes that can cause the same message. */
  readonly alternatives?: readonly string[]
  /** The code to use if the error aborts startup. */
  readonly startCode?: string
  /**
   * Must match the first line of the record, followed by the line with the literal if that is a different line. The
   * groups `subject`, `address` and `value` go into the event; others, such as `id` and `dataDir`, describe the member.
   */
  readonly pattern?: RegExp
  /** Must match the whole record, including its stack trace. */
  readonly trace?: RegExp
  readonly accepts?: (value: number) => boolean
  /** Any Java program can log this, so it does not identify a ZooKeeper server. */
  readonly isGeneric?: boolean
  /** A start script or the Java launcher prints this. A `possible` failure counts only if no log record follows. */
  readonly launch?: 'fatal' | 'possible'
}

/** Returns one rule for each literal. */
export function rules(literals: readonly string[], rest: Omit<Rule, 'literal'>): readonly Rule[] {
  return literals.map((literal) => ({ literal, ...rest }))
}
