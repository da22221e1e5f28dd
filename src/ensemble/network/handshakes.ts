/*
 * Decides whether every member could open a new quorum TLS connection to every other member. Established connections
 * prove nothing: they outlive their certificates, and each uses a certificate in only one of its two roles.
 */
import type { X509Certificate } from 'node:crypto'
import { oneLine, type Side } from '../../config/security/certificate.ts'
import { isTrusted } from '../../config/security/chain.ts'
import { judgePeer } from '../../config/security/peer.ts'
import { type MemberStore, storeFor } from '../../config/security/store.ts'
import { BASIC_POLICY } from '../../config/security/tls-policy.ts'
import { allOf, type Problem, undecided, worstOf } from '../../config/security/verdict.ts'
import { groupBy } from '../../support/group.ts'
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

type Protocol = 'TLS' | 'plaintext'
type Certificates = readonly X509Certificate[]

/** One end of a connection. Null fields are unknown. */
interface Endpoint {
  readonly member: QuorumTls
  readonly restarted: boolean
  /** The protocol of its outgoing connections. */
  readonly dials: Protocol | null
  readonly accepts: readonly Protocol[] | null
  /** Why this end cannot be fully checked. */
  readonly unknown: string | undefined
}

interface PairProblem extends Omit<Problem, 'fault'> {
  readonly member: number
  readonly peer: number
}

/** Assumes that `restarted` members use their files on disk, and the others their current election port state. */
export function judgeHandshakes(
  evidence: readonly QuorumTls[],
  restarted: readonly number[],
  now: number = Date.now(),
): HandshakeReport {
  const { problems, ...report } = judgePairs(evidence, restarted, now)
  const faults = [...groupBy(problems, ({ member, why }) => `${member} ${why}`).values()].map((group) => {
    const { member, why, remedy } = group[0]!
    const peers = [...new Set(group.map(({ peer }) => peer))].sort((a, b) => a - b)
    const reportAfterRestart = judgePairs(evidence, [...restarted, member], now)
    const stores = storesOf(evidence.find(({ id }) => id === member)!)
    const areStoresKnown = stores.every((store) => store?.certificates)
    const persists = reportAfterRestart.problems.some((problem) => problem.member === member)
    return {
      member,
      peers,
      remedy,
      message: `server ${member} ${why}, so its connections with ${nameList(peers.map(String))} would fail`,
      repairedByRestart: areStoresKnown && !persists,
    }
  })
  return { ...report, faults }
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

  const liveEnds = ends.filter((end) => end.restarted || end.member.port !== null)
  const pairs = liveEnds.flatMap((from) =>
    liveEnds.filter((to) => connects(from.member, to.member)).map((to) => ({ from, to })),
  )

  const judgedPairs = pairs.map(({ from, to }) => ({ from, to, problems: problemsOf(from, to, now) }))
  const passed = judgedPairs.filter(
    ({ from, to, problems }) => problems.length === 0 && !from.unknown && !to.unknown,
  ).length
  const allProblems = judgedPairs.flatMap(({ problems }) => problems)

  const warnings = new Map<number, string>()
  for (const { member, why, remedy } of allProblems.filter(({ answer }) => answer === 'unknown')) {
    if (!unchecked.has(member)) unchecked.set(member, `it ${why}`)
    if (remedy !== undefined) warnings.set(member, `server ${member} ${why}. ${remedy}`)
  }
  return { passed, problems: allProblems.filter(({ answer }) => answer === 'no'), unchecked, warnings }
}

/** An observer with the higher id opens the connection itself, and observers do not connect to each other. */
function connects(from: QuorumTls, to: QuorumTls): boolean {
  if (from === to) return false
  return to.votes || (from.votes && to.id < from.id)
}

const AMBIGUOUS_PROTOCOL_REASON = 'with portUnification, a probe does not show whether it connects with TLS'
const UNKNOWN_ENDPOINT = { dials: null, accepts: null }

/** The key store and trust store that a member with quorum TLS needs. */
function storesOf({ disk }: QuorumTls): readonly (MemberStore | undefined)[] {
  if (disk !== null && !disk.sslQuorum && !disk.portUnification) return []
  const stores = disk?.stores ?? []
  return [storeFor(stores, 'server', 'keyStore'), storeFor(stores, 'server', 'trustStore')]
}

function restartedEndpoint(member: QuorumTls): Endpoint {
  const { disk } = member
  if (disk === null) return { ...UNKNOWN_ENDPOINT, member, restarted: true, unknown: 'its zoo.cfg cannot be read' }
  const { sslQuorum, portUnification } = disk
  const dials = sslQuorum ? 'TLS' : 'plaintext'
  const storeVerdict = worstOf(
    storesOf(member).map((store) => store?.verdict ?? undecided('missing', 'a store is not set')),
  )
  const unknown = storeVerdict.answer === 'yes' ? undefined : storeVerdict.why
  return { member, restarted: true, dials, unknown, accepts: portUnification ? ['TLS', 'plaintext'] : [dials] }
}

/** The trust store in memory cannot be inspected, so the one on disk is used instead. */
function runningEndpoint(member: QuorumTls): Endpoint {
  const { port, disk } = member
  const defaults = { ...UNKNOWN_ENDPOINT, member, restarted: false }
  if (port === null) return { ...defaults, unknown: 'it does not answer, or its election port is unknown' }
  const trusted = storeFor(disk?.stores ?? [], 'server', 'trustStore')?.certificates ?? null
  if (port.protocol === 'unseen') return { ...defaults, unknown: 'its election port did not answer a handshake' }
  if (port.protocol === 'plain') return { ...defaults, dials: 'plaintext', accepts: ['plaintext'], unknown: undefined }

  const unknown = trusted === null ? 'its trust store cannot be read' : undefined
  if (port.protocol === 'tls') return { ...defaults, dials: 'TLS', accepts: ['TLS'], unknown }
  // If a port accepts both TLS and plaintext, the protocol of the server's outgoing connections is unknown.
  return { ...defaults, dials: null, accepts: ['TLS', 'plaintext'], unknown: unknown ?? AMBIGUOUS_PROTOCOL_REASON }
}

const presentedChain = ({ port }: QuorumTls): Certificates | null =>
  port?.served?.state === 'tls' ? port.served.chain : null

function problemsOf(from: Endpoint, to: Endpoint, now: number): readonly PairProblem[] {
  if (from.dials !== null && to.accepts !== null && !to.accepts.includes(from.dials)) {
    // If only one end restarts, its new setting causes the mismatch. Otherwise the connecting end is blamed.
    return [to.restarted && !from.restarted ? protocolMismatch(to, from) : protocolMismatch(from, to)]
  }
  const requiresTlsAfterRestart = to.restarted && to.accepts?.includes('plaintext') === false
  const usesTls = from.dials === 'TLS' || (from.dials === null && requiresTlsAfterRestart)
  if (!usesTls) return []
  return [...certificateProblems(to, 'server', from, now), ...certificateProblems(from, 'client', to, now)]
}

function protocolMismatch(culprit: Endpoint, peer: Endpoint): PairProblem {
  const verb = culprit.restarted ? 'would use' : 'uses'
  return blame(culprit, peer, `${verb} ${culprit.dials} for quorum traffic, unlike its peers (sslQuorum)`)
}

/** The problem is certain, unless its `cause` is undecided. The cause also supplies the remedy. */
function blame(culprit: Endpoint, peer: Endpoint, why: string, cause?: Problem): PairProblem {
  return { answer: 'no', ...cause, member: culprit.member.id, peer: peer.member.id, why }
}

/** The CA certificates with which `verifier` checks the `side` certificate of a peer that now presents `currentChain`. */
function trustedBy(verifier: Endpoint, side: Side, currentChain: Certificates | null): Certificates | null {
  const ownSide = side === 'server' ? 'client' : 'server'
  const storedIssuers = storeFor(verifier.member.disk?.stores ?? [], ownSide, 'trustStore')?.certificates ?? null
  if (verifier.restarted || storedIssuers === null || currentChain === null) return storedIssuers
  // If the store on disk rejects a running peer, it is probably not the store in memory.
  return isTrusted(currentChain, storedIssuers) ? storedIssuers : null
}

/** The problems that `verifier` would find with the certificate that `owner` presents as the `side` of a handshake. */
function certificateProblems(owner: Endpoint, side: Side, verifier: Endpoint, now: number): readonly PairProblem[] {
  const stores = owner.member.disk?.stores ?? []
  const storeVerdict = allOf(owner.restarted ? stores.map(({ verdict }) => verdict) : [])
  if (storeVerdict.answer === 'no') {
    return [blame(owner, verifier, `could not load its TLS stores (${storeVerdict.why})`, storeVerdict)]
  }
  const storeDoubts =
    storeVerdict.answer === 'yes'
      ? []
      : [blame(owner, verifier, `has an unverified store, ${storeVerdict.why}`, storeVerdict)]

  const keyStore = storeFor(stores, side, 'keyStore')
  // A port does not present the separate certificate for outgoing connections.
  const currentChain = keyStore?.sides.includes('server') === false ? null : presentedChain(owner.member)
  const chain = owner.restarted ? keyStore?.certificates : currentChain
  if (chain?.[0] === undefined) return storeDoubts

  const { disk } = verifier.member
  const trusted = trustedBy(verifier, side, currentChain)
  const view = { policy: disk?.policy ?? BASIC_POLICY, trusted, peer: disk?.peers.get(owner.member.id) }
  const problem = worstOf(judgePeer(chain, side, view, now))
  if (problem.answer === 'yes') return storeDoubts
  // An untrusted certificate is blamed on the verifier if that is about to load another trust store.
  if (problem.fault === 'untrusted' && verifier.restarted) {
    return [
      blame(verifier, owner, `would load a trust store without the issuer ${oneLine(chain.at(-1)!.issuer)}`, problem),
    ]
  }
  const source = owner.restarted
    ? `would load a certificate from ${keyStore!.location.value}`
    : 'presents a certificate'
  return [...storeDoubts, blame(owner, verifier, `${source} that ${problem.why}`, problem)]
}
