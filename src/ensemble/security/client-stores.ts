/* The preflight check of client TLS. The caller is zkops itself, whose TLS settings stand for those of a client. */

import type { Member } from '../../config/member.ts'
import { judgePeer } from '../../config/security/peer.ts'
import { type MemberStore, storeFor } from '../../config/security/store.ts'
import { allOf, undecided, type Verdict } from '../../config/security/verdict.ts'
import { type Caller, callerVerifier, verifierOfCaller } from '../../config/security/verifiers.ts'
import { isUnknownStart } from '../../hosts/survey/next-start.ts'
import { type ObservedMember, tlsFailureOf } from '../../net/observe/model.ts'
import { tlsMaterial } from '../access.ts'
import type { Target } from '../inventory/target.ts'
import type { Answer } from '../preflight/answer.ts'
import { nextStartFor } from '../preflight/judge.ts'
import { servesClientTls } from '../preflight/start-files.ts'
import { callerOf } from './caller.ts'
import { type HostedMember, type SecurityOutcome, timeoutOf, verdictToOutcome } from './next-start.ts'
import { readStores, remoteHost } from './stores.ts'

/**
 * Checks the client TLS stores of the next start. A server starts with unusable client stores, and then fails every
 * handshake.
 */
export async function checkClientStores(
  member: HostedMember & { readonly observed: ObservedMember },
  { tls }: Pick<Target, 'tls'>,
  signal: AbortSignal,
): Promise<readonly Answer[]> {
  const { id, release, answer, observed } = member
  const nextStart = nextStartFor(member)
  if (isUnknownStart(nextStart) || !servesClientTls(nextStart, release)) return []

  const stores = await readStores(nextStart.config, release, remoteHost(member.executor, signal), 'ssl.')
  const caller = callerOf(await tlsMaterial(tls))
  const verdict = judgeClientHandshake(member, nextStart.config, stores, caller)

  const timeoutFault = verdict.answer === 'no' ? undefined : timeoutOf(id, stores, 'client-port')
  const outcome = timeoutFault ?? handshakeOutcome(id, verdict)
  if (outcome.answer !== 'no') return [{ ...outcome, question: 'client-tls', server: id }]

  // The fault is tolerated only if the member is down. Some servers read their stores for each connection, so a member
  // that fails the TLS handshake may still be serving, and does not count as down.
  const isDown = answer === null && tlsFailureOf(observed) === undefined
  return [{ ...outcome, starts: true, tolerated: isDown, question: 'client-tls', server: id }]
}

function handshakeOutcome(id: number, verdict: Verdict): SecurityOutcome {
  const isAboutCaller = verdict.answer === 'no' && ['untrusted', 'host'].includes(verdict.fault)
  const clients = isAboutCaller ? 'clients that have the TLS settings of zkops' : 'clients'
  return verdictToOutcome(id, verdict, 'client-port', ` would fail every TLS handshake with ${clients}`)
}

/** Whether the stores load, and whether the member and zkops would accept each other's certificates. */
function judgeClientHandshake(
  { id, release, observed }: HostedMember & { readonly observed: ObservedMember },
  config: Member,
  stores: readonly MemberStore[],
  caller: Caller,
): Verdict {
  const keyStore = storeFor(stores, 'server', 'keyStore')
  const serverVerifier = verifierOfCaller({ id, config, stores }, release)
  return allOf([
    keyStore?.verdict ?? undecided('missing', 'ssl.keyStore.location is not set'),
    ...stores.map((store) => store.verdict),
    ...serverCertificateProblems(keyStore, caller, observed),
    ...callerCertificateProblems(caller, serverVerifier),
  ])
}

function serverCertificateProblems(
  keyStore: MemberStore | undefined,
  caller: Caller,
  { address }: ObservedMember,
): readonly Verdict[] {
  if (!keyStore?.certificates) return []
  const problems = judgePeer(keyStore.certificates, 'server', callerVerifier(caller, address.host), Date.now())
  return problems.map((problem) => ({
    ...problem,
    why: `the certificate in ${keyStore.location.value} ${problem.why}`,
  }))
}

/** Reports only a lack of trust. The other faults of the caller's certificate do not depend on the member's files. */
function callerCertificateProblems(
  { chain }: Caller,
  verifier: ReturnType<typeof verifierOfCaller>,
): readonly Verdict[] {
  if (chain.length === 0) return []
  return judgePeer(chain, 'client', verifier, Date.now())
    .filter(({ fault }) => fault === 'untrusted')
    .map((problem) => ({ ...problem, why: `with ${verifier.file}, the client certificate of zkops ${problem.why}` }))
}
