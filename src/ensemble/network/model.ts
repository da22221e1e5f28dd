/* The members, the links between their ports, and the results of probing them. */

import type { MemberState } from '../../net/observe/model.ts'
import type { Reach } from '../../net/reach.ts'
import type { Executor } from '../../net/remote/command.ts'
import type { Count } from '../../support/json-types.ts'
import type { ProbeResult } from './probe.ts'

export type PortKind = 'client' | 'quorum' | 'election' | 'observer-master'

export interface PeerAddress {
  readonly host: string
  readonly quorumPort: Count
  /** Null if there is no election port (3.4 with electionAlg=0). */
  readonly electionPort: Count | null
}

export interface NetworkMember {
  /** @description The member's id, or the address that was queried. */
  readonly name: string
  readonly id: Count | null
  readonly role: 'participant' | 'observer' | null
  readonly state: MemberState
  /** The plaintext or TLS client address. Null if it is unknown. */
  readonly client: { readonly host: string; readonly port: Count } | null
  /** @description The addresses at which other members connect; empty if unknown. */
  readonly peers: readonly PeerAddress[]
  /** @description How the queries failed, if the member accepts connections but does not respond. */
  readonly silent: string | null
  /** @description Present for an observer that connects to observer masters: their port, or null if that is unknown. */
  readonly observerMasterPort?: Count | null
}

/** The source of probes from this machine. Other sources are the names of members. */
export const HERE = 'here'

export interface Link {
  /** @description A member, or "here" for the machine that runs zkops. */
  readonly from: string
  readonly to: string
  readonly port: PortKind
  readonly host: string
  readonly number: Count
}

export interface ProbedLink extends Link, Reach {}

export type LinkVerdict = 'ok' | 'idle' | 'fault' | 'unjudged'

export interface JudgedLink extends ProbedLink {
  /**
   * @description idle: the quorum port of a member that is not the leader, or an observer master port that is not in
   * use. unjudged: the link is not needed, or the member is down.
   */
  readonly verdict: LinkVerdict
}

/** The addresses of names as one host resolves them. Null if the lookup could not be run. */
export interface ResolvedNames {
  readonly from: string
  readonly names: ReadonlyMap<string, readonly string[] | null>
}

/** A member whose network paths are checked before a change. */
export interface PathMember {
  readonly id: number
  /** Whether the member is a voter after the change, and so may become the leader. */
  readonly votes: boolean
  /** The ports that must accept connections now. On the others, a refused connection shows that the path is open. */
  readonly listening: readonly PortKind[]
  /** The election port that the member currently listens on, if known. */
  readonly electionPort: number | undefined
  /** Whether the member's addresses come from the inventory, because no server reports them. */
  readonly assumed: boolean
  readonly executor: Executor | null
  /** The addresses that this member will use for a server, or bind for itself. */
  addressesOf(id: number): readonly PeerAddress[]
  /** Whether this member's addresses for a server may differ from those that it uses now. */
  hasChanged(id: number): boolean
  /** The zoo.cfg for the member's next start, or null if it cannot be read. */
  nextConfig(): Promise<Uint8Array | null>
}

export interface MemberProbe extends ProbeResult {
  readonly member: PathMember
}

export interface PathFault {
  readonly from: number
  /** Equal to `from` if the fault is in the resolution of the member's own host name. */
  readonly to: number
  /** The predicate of a sentence whose subject is `from`. */
  readonly problem: string
  /** The destination has not bound its election port properly, which a restart can repair. */
  readonly unbound: boolean
}

export interface PathReport {
  readonly passed: readonly ProbedLink[]
  readonly faults: readonly PathFault[]
  /** The entries whose address is open, but does not lead to their server. */
  readonly misdirected: readonly PathFault[]
  /** The members from which some paths were not probed, with the reason. */
  readonly unchecked: ReadonlyMap<number, string>
}

export const OUTCOME_TEXT = {
  open: 'open',
  refused: 'connection refused',
  timeout: 'timed out',
  unreachable: 'no route to host',
  unresolved: 'cannot resolve the host name',
  failed: 'the test could not be run',
} as const

export const nameList = (names: readonly string[]): string =>
  `server${names.length === 1 ? '' : 's'} ${names.join(', ')}`
