/*
 * Decides whether every member could open a new quorum TLS connection to every other member. Established connections
 * prove nothing: they outlive their certificates, and each uses a certificate in only one of its two roles.
 */
import type { X509Certificate } from 'node:crypto'
import { groupBy } from '../../support/group.ts'
import { certificationPath, dateProblem, isTrusted, isValidForRole, oneLine } from '../certificate.ts'
import { nameList } from './model.ts'
import type { QuorumTls } from './quorum-tls.ts'

export interface HandshakeFault {
  /** The member whose certificate, store or setting is at fault. */
  readonly member: number
  /** The members whose connections with it would fail. */
  readonly peers: readonly number[]
  readonly message: string
  /** The files on the member's disk do not have the fault. */
  readonly repairedByRestart: boolean
}

export interface HandshakeReport {
  /** The number of ordered pairs whose handshake would succeed. */
  readonly passed: number
  readonly faults: readonly HandshakeFault[]
  /** The members that could not be fully checked, with the reason. */
  readonly unchecked: ReadonlyMap<number, string>
}

type Protocol = 'TLS' | 'plaintext'
type Certificates = readonly X509Certificate[]

/** One end of a connection. Null fields are unknown. */
interface Endpoint {
  readonly member: QuorumTls
  readonly restarted: boolean
  readonly dials: Protocol | null
  readonly accepts: readonly Protocol[] | null
  readonly chain: Certificates | null
  /** Describes the origin of the chain in messages. */
  readonly source: string
  readonly trusted: Certificates | null
  readonly unusable: string | undefined
  readonly unknown: string | undefined
}

interface Problem {
  readonly member: number
  readonly peer: number
  readonly text: string
}

/** Assumes that `restarted` members use their files on disk, and the others their current election port state. */
export function judgeHandshakes(
  evidence: readonly QuorumTls[],
  restarted: readonly number[],
  now: number = Date.now(),
): HandshakeReport {
  const { passed, problems, unchecked } = judgePairs(evidence, restarted, now)
  const faults = [...groupBy(problems, ({ member, text }) => `${member} ${text}`).values()].map((group) => {
    const { member, text } = group[0]!
    const peers = [...new Set(group.map(({ peer }) => peer))].sort((a, b) => a - b)
    const after = judgePairs(evidence, [...restarted, member], now)
    return {
      member,
      peers,
      message: `server ${member} ${text}, so its connections with ${nameList(peers.map(String))} would fail`,
      repairedByRestart: !after.unchecked.has(member) && !after.problems.some((one) => one.member === member),
    }
  })
  return { passed, faults, unchecked }
}

function judgePairs(evidence: readonly QuorumTls[], restarted: readonly number[], now: number) {
  const ends = evidence.map((member) => (restarted.includes(member.id) ? afterRestart(member) : running(member)))
  const unchecked = new Map(ends.flatMap(({ member, unknown }) => (unknown ? [[member.id, unknown] as const] : [])))
  const live = ends.filter((end) => end.restarted || end.member.port !== null)
  const pairs = live.flatMap((from) =>
    live.filter((to) => connects(from.member, to.member)).map((to) => ({ from, to })),
  )
  const judged = pairs.map(({ from, to }) => ({ from, to, problems: problemsOf(from, to, now) }))
  const passed = judged.filter(({ from, to, problems }) => problems.length === 0 && !from.unknown && !to.unknown).length
  return { passed, problems: judged.flatMap(({ problems }) => problems), unchecked }
}

/** An observer with the higher id opens the connection itself, and observers do not connect to each other. */
const connects = (from: QuorumTls, to: QuorumTls): boolean =>
  from !== to && (to.votes || (from.votes && to.id < from.id))

const AMBIGUOUS_PROTOCOL_REASON = 'with portUnification, a probe does not show whether it connects with TLS'
const UNKNOWN_ENDPOINT = { dials: null, accepts: null, chain: null, source: '', trusted: null, unusable: undefined }

function afterRestart(member: QuorumTls): Endpoint {
  const { disk } = member
  if (disk === null) return { ...UNKNOWN_ENDPOINT, member, restarted: true, unknown: 'its zoo.cfg cannot be read' }
  const { sslQuorum, portUnification, keyStore, trustStore } = disk
  const dials = sslQuorum ? 'TLS' : 'plaintext'
  const stores = sslQuorum || portUnification ? [keyStore, trustStore] : []
  const [unusable, unknown] = (['unusable', 'unknown'] as const).map(
    (state) => stores.flatMap((store) => (store.state === state ? store.why : []))[0],
  )
  return {
    member,
    restarted: true,
    dials,
    unusable,
    unknown,
    accepts: portUnification ? ['TLS', 'plaintext'] : [dials],
    chain: keyStore.state === 'read' ? keyStore.certificates : null,
    source: keyStore.state === 'read' ? `would load a certificate from ${keyStore.file}` : '',
    trusted: trustStore.state === 'read' ? trustStore.certificates : null,
  }
}

/** The trust store in memory cannot be inspected, so the one on disk is used instead. */
function running(member: QuorumTls): Endpoint {
  const { port, disk } = member
  const known = { ...UNKNOWN_ENDPOINT, member, restarted: false }
  if (port === null) return { ...known, unknown: 'it does not answer, or its election port is unknown' }
  const trusted = disk?.trustStore.state === 'read' ? disk.trustStore.certificates : null
  if (port.protocol === 'unseen') return { ...known, trusted, unknown: 'its election port did not answer a handshake' }
  if (port.protocol === 'plain') return { ...known, dials: 'plaintext', accepts: ['plaintext'], unknown: undefined }
  return {
    ...known,
    trusted,
    chain: presented(member),
    source: 'presents a certificate',
    // If a port accepts both TLS and plaintext, the protocol of the server's outgoing connections is unknown.
    dials: port.protocol === 'tls' ? 'TLS' : null,
    accepts: port.protocol === 'tls' ? ['TLS'] : ['TLS', 'plaintext'],
    unknown:
      trusted === null
        ? 'its trust store cannot be read'
        : port.protocol === 'both'
          ? AMBIGUOUS_PROTOCOL_REASON
          : undefined,
  }
}

const presented = ({ port }: QuorumTls): Certificates | null =>
  port?.served?.state === 'tls' ? port.served.chain : null

function problemsOf(from: Endpoint, to: Endpoint, now: number): readonly Problem[] {
  if (from.dials !== null && to.accepts !== null && !to.accepts.includes(from.dials)) {
    const [mismatched, other] = to.restarted && !from.restarted ? [to, from] : [from, to]
    const text = `${mismatched.restarted ? 'would use' : 'uses'} ${mismatched.dials} for quorum traffic, unlike its peers (sslQuorum)`
    return [blame(mismatched, other, text)]
  }
  if (from.dials === 'plaintext' || (from.dials === null && !to.restarted)) return []
  if (from.dials === null && to.accepts?.includes('plaintext') !== false) return []
  const checksClient = to.member.disk?.verifiesClients !== false && from.member.disk?.hasClientStore !== true
  return [...verify(to, 'server', from, now), ...(checksClient ? verify(from, 'client', to, now) : [])]
}

const blame = (culprit: Endpoint, peer: Endpoint, text: string): Problem => ({
  member: culprit.member.id,
  peer: peer.member.id,
  text,
})

/** Checks what Java's trust manager checks, except host names and revocation. */
function verify(owner: Endpoint, role: 'server' | 'client', verifier: Endpoint, now: number): readonly Problem[] {
  const { chain, source, unusable } = owner
  if (unusable !== undefined) return [blame(owner, verifier, `could not load its TLS stores (${unusable})`)]
  if (chain?.[0] === undefined) return []
  const trusted = effectiveTrustStore(verifier, owner)
  if (trusted !== null && !isTrusted(chain, trusted)) {
    const issuer = oneLine(chain.at(-1)!.issuer)
    return verifier.restarted
      ? [blame(verifier, owner, `would load a trust store without the issuer ${issuer}`)]
      : [blame(owner, verifier, `${source} whose issuer ${issuer} is not trusted`)]
  }
  const [outdated] = certificationPath(chain, trusted).flatMap((one) => dateProblem(one, now) ?? [])
  if (outdated !== undefined) return [blame(owner, verifier, `${source} that ${outdated}`)]
  return isValidForRole(chain[0], role)
    ? []
    : [blame(owner, verifier, `${source} without the extended key usage ${role}Auth`)]
}

/** If the store on disk rejects a running peer, it is probably not the store in memory. */
function effectiveTrustStore({ restarted, trusted }: Endpoint, owner: Endpoint): Certificates | null {
  const current = presented(owner.member)
  return restarted || trusted === null || current === null || isTrusted(current, trusted) ? trusted : null
}
