/*
 * Decides whether every member could open a new quorum TLS connection to every other member. Established connections
 * prove nothing: they outlive their certificates, and each uses a certificate in only one of its two roles.
 */

import { type Endpoint, restartedEndpoint, runningEndpoint, storesOf } from './handshake-endpoint.ts'
import { handshakeProblems, type PairProblem } from './handshake-problems.ts'
import { nameList } from './model.ts'
import type { QuorumTls } from './quorum-tls.ts'

export interface HandshakeFault {
  /** The member whose certificate, store or setting is at fault. */
  readonly member: number
  /** The members whose connections with it would fail. */
  readonly peers: readonly number[]
  readonly message: string
  readonly remedy?: string | undefined
  /** The files on the member's disk do not have the fault. */
  readonly repairedByRestart: boolean
}

export interface HandshakeReport {
  /** The number of ordered pairs whose handshake would succeed. */
  readonly passed: number
  readonly faults: readonly HandshakeFault[]
  /** The members that could not be fully checked, with the reason. */
  readonly unchecked: ReadonlyMap<number, string>
  /** The likely faults among the unchecked members, with their remedies. */
  readonly warnings: ReadonlyMap<number, string>
}

/** Assumes that `restarted` members use their files on disk, and the others their current election port state. */
export function judgeHandshakes(
  evidence: readonly QuorumTls[],
  restarted: readonly number[],
  now: number = Date.now(),
): HandshakeReport {
  const { problems, ...report } = judgePairs(evidence, restarted, now)
  const groups = [...Map.groupBy(problems, ({ member, why }) => `${member} ${why}`).values()]
  const faults = groups.map((group): HandshakeFault => {
    const { member, why, remedy } = group[0]!
    const peers = [...new Set(group.map(({ peer }) => peer))].sort((a, b) => a - b)
    const message = `server ${member} ${why}, so its connections with ${nameList(peers.map(String))} would fail`
    return { member, peers, remedy, message, repairedByRestart: isRepairedByRestart(member, evidence, restarted, now) }
  })
  return { ...report, faults }
}

/** Whether the member's stores on disk are known, and no problem would be blamed on it once it has loaded them. */
function isRepairedByRestart(
  member: number,
  evidence: readonly QuorumTls[],
  restarted: readonly number[],
  now: number,
): boolean {
  const { problems } = judgePairs(evidence, [...restarted, member], now)
  const stores = storesOf(evidence.find(({ id }) => id === member)!)
  const areStoresKnown = stores.every((store) => store?.certificates)
  return areStoresKnown && !problems.some((problem) => problem.member === member)
}

type PairReport = Omit<HandshakeReport, 'faults'> & { readonly problems: readonly PairProblem[] }

function judgePairs(evidence: readonly QuorumTls[], restarted: readonly number[], now: number): PairReport {
  const ends = evidence.map((member) =>
    restarted.includes(member.id) ? restartedEndpoint(member) : runningEndpoint(member),
  )
  const unchecked = new Map<number, string>()
  for (const { member, unknown } of ends) {
    if (unknown) unchecked.set(member.id, unknown)
  }

  let passed = 0
  const allProblems: PairProblem[] = []
  for (const { from, to } of connectingPairs(ends)) {
    const problems = handshakeProblems(from, to, now)
    allProblems.push(...problems)
    if (problems.length === 0 && !from.unknown && !to.unknown) passed++
  }

  const warnings = new Map<number, string>()
  for (const { member, why, remedy } of allProblems.filter(({ answer }) => answer === 'unknown')) {
    if (!unchecked.has(member)) unchecked.set(member, `it ${why}`)
    if (remedy !== undefined) warnings.set(member, `server ${member} ${why}. ${remedy}`)
  }
  return { passed, problems: allProblems.filter(({ answer }) => answer === 'no'), unchecked, warnings }
}

/** The connections between the members that answer now or are going to be restarted. */
function connectingPairs(ends: readonly Endpoint[]): readonly { readonly from: Endpoint; readonly to: Endpoint }[] {
  const liveEnds = ends.filter((end) => end.restarted || end.member.port !== null)
  return liveEnds.flatMap((from) =>
    liveEnds.filter((to) => connects(from.member, to.member)).map((to) => ({ from, to })),
  )
}

/** An observer with the higher id opens the connection itself, and observers do not connect to each other. */
function connects(from: QuorumTls, to: QuorumTls): boolean {
  if (from === to) return false
  return to.votes || (from.votes && to.id < from.id)
}
