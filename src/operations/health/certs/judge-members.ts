/*
 * Finds the certificates that would be rejected in a handshake. Each chain is judged by all its verifiers, which are
 * the parties that receive it: the other members, or zkops. A verifier checks trust, key usage and the host name.
 */

import { DEFAULT_RELEASE_LINE, newestOf, releaseOf } from '../../../config/release.ts'
import { missingUsage, oneLine, type Side } from '../../../config/security/certificate.ts'
import { matchesHost, mistypedText, namesOf } from '../../../config/security/certificate-names.ts'
import { judgePeer, type Verifier } from '../../../config/security/peer.ts'
import { BASIC_POLICY } from '../../../config/security/tls-policy.ts'
import type { Problem } from '../../../config/security/verdict.ts'
import {
  callerVerifier,
  type MemberVerifier,
  quorumVerifiers,
  verifierOfCaller,
} from '../../../config/security/verifiers.ts'
import { hostKind } from '../../../config/topology.ts'
import { bySeverity, type Finding } from '../../../support/finding.ts'
import { type CertificateCheckInput, type FoundChain, isQuorum } from './found-chains.ts'
import { chainFinding, finding } from './report.ts'

/**
 * Lists who verifies a chain that is presented on the given side of a handshake. The caller, which is zkops, verifies
 * the client ports. Members verify their peers and the certificate of the caller.
 */
function verifiersOf(
  input: CertificateCheckInput,
  foundChain: FoundChain,
  side: Side,
): readonly (Verifier | MemberVerifier)[] {
  const { members, caller, release = releaseOf(DEFAULT_RELEASE_LINE)! } = input
  if (foundChain.kind === 'client' && side === 'server') {
    return [callerVerifier(caller, hostAfterRestart(input, foundChain))]
  }
  // No trust store is known for these, so only the basic policy applies.
  if (members.length === 0 || foundChain.kind === 'admin') {
    return [{ policy: BASIC_POLICY, trusted: null, peer: undefined }]
  }
  if (isQuorum(foundChain)) {
    return quorumVerifiers({ id: foundChain.member, host: foundChain.host }, side, members, release)
  }
  return members.map((member) => verifierOfCaller(member, release))
}

/** The name under which zkops reaches the member now, and for which its key store must therefore be valid. */
function hostAfterRestart({ ports, caller }: CertificateCheckInput, { member, file }: FoundChain): string | null {
  const port = ports.find((probed) => probed.member === member && probed.kind === 'client')
  if (file === null || port === undefined) return null
  const { served, host } = port
  if (served.state !== 'tls') return host
  // If the served certificate does not match either, a restart changes nothing about the name.
  const matchesNow = matchesHost(served.chain[0]!, caller.servername ?? host)
  return matchesNow ? host : null
}

/** Reports each fault of a certificate once, and an untrusted one once per verifier. Dates are reported separately. */
export function rejections(input: CertificateCheckInput, foundChains: readonly FoundChain[]): readonly Finding[] {
  const candidates = foundChains.flatMap((foundChain) =>
    [...rejectionsOf(input, foundChain)].map((rejection) => ({ rejection, leaf: foundChain.chain[0]!.fingerprint256 })),
  )
  const groups = Map.groupBy(candidates, ({ rejection, leaf }) => `${rejection.code} ${rejection.member} ${leaf}`)
  return [...groups.values()].map((group) => group.map(({ rejection }) => rejection).sort(bySeverity)[0]!)
}

function distrustOf(problem: Problem, foundChain: FoundChain, verifier: Verifier | MemberVerifier): Finding {
  const { member, where, file, chain } = foundChain
  const owner = member === null ? oneLine(chain[0]!.subject) : `server ${member}`
  const evidence = { chain: chain.map(({ subject }) => oneLine(subject)), issuer: oneLine(chain.at(-1)!.issuer) }
  const certificate = `the certificate of ${owner} (${where})`
  if (problem.fault === 'chain') {
    return chainFinding(problem, `${certificate} ${problem.why}`, { member, file, evidence })
  }
  const reason = `it ${problem.why}`
  if (!('member' in verifier)) {
    return chainFinding(problem, `--tls-ca does not trust ${certificate}: ${reason}`, { member, file, evidence })
  }
  const name = verifier.isTrustAssumed ? 'a peer with this trust store' : `server ${verifier.member ?? '?'}`
  const place = { member: verifier.member, file: verifier.file, evidence }
  return chainFinding(problem, `${name} does not trust ${certificate}: ${reason}`, place)
}

function* rejectionsOf(input: CertificateCheckInput, foundChain: FoundChain): Generator<Finding> {
  for (const side of foundChain.sides) {
    for (const verifier of verifiersOf(input, foundChain, side)) {
      const problems = judgePeer(foundChain.sent ?? foundChain.chain, side, verifier, input.now)
      yield* problems.flatMap((problem) => rejectionOf(problem, verifier, foundChain, input) ?? [])
    }
  }
  yield* hostMismatches(input, foundChain)
}

function rejectionOf(
  problem: Problem,
  verifier: Verifier | MemberVerifier,
  foundChain: FoundChain,
  { release }: CertificateCheckInput,
): Finding | undefined {
  const { answer, fault, why, remedy } = problem
  if (fault === 'usage') return leafFinding(foundChain, fault, 'error', why)
  if (fault === 'untrusted' || fault === 'chain') return distrustOf(problem, foundChain, verifier)
  if (fault !== 'host' || remedy === undefined) return undefined

  // Whether members verify names depends on their release.
  if (isQuorum(foundChain) && release === undefined) {
    const assumption = `, assuming ZooKeeper ${newestOf(DEFAULT_RELEASE_LINE)}`
    return leafFinding(foundChain, fault, 'info', why + assumption, remedy)
  }
  return leafFinding(foundChain, fault, answer === 'no' ? 'error' : 'warning', why, remedy)
}

function leafFinding(
  { member, where, file, chain, host, sides }: FoundChain,
  fault: 'host' | 'usage',
  severity: Finding['severity'],
  why: string,
  remedy?: string,
): Finding {
  const leaf = chain[0]!
  const evidence =
    fault === 'host'
      ? { host, names: namesOf(leaf) }
      : { lacks: sides.flatMap((side) => missingUsage(leaf, side) ?? []) }
  const location = file === null ? ` (${where})` : ''
  const message = `the certificate of ${oneLine(leaf.subject)} ${why}${location}`
  return finding({ code: `certs.${fault}` as const, severity, message, member, file, evidence, remedy })
}

/** Reports a server certificate that lacks the member's host name, even if no verifier checks that. */
function* hostMismatches(input: CertificateCheckInput, foundChain: FoundChain): Generator<Finding> {
  const { member, file, chain, host, sides } = foundChain
  const leaf = chain[0]!
  if (host === null || !sides.includes('server') || matchesHost(leaf, host)) return

  // A stored certificate is checked against the address of the probed port elsewhere (see `hostAfterRestart`).
  const isStoreOfProbedPort =
    file !== null && input.ports.some((port) => port.member === member && port.kind === 'client')
  // Clients do not normally connect by a loopback name.
  const isUnusedName = input.caller.servername === null && hostKind(host) === 'loopback' && mistypedText(leaf) === ''
  const isNote = !isQuorum(foundChain) && (isStoreOfProbedPort || isUnusedName)
  yield leafFinding(foundChain, 'host', isNote ? 'info' : 'warning', `is not valid for ${host}${mistypedText(leaf)}`)
}
