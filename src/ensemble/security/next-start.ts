/* The preflight's answers on the client stores and the logins that members would start with. */

import { readBytes } from '../../config/files/server-view.ts'
import { parseJaas } from '../../config/java/jaas.ts'
import type { Member } from '../../config/member.ts'
import { judgeLogins, type LoginEvidence } from '../../config/security/login.ts'
import { jaasPath } from '../../config/security/login-section.ts'
import { judgePeer } from '../../config/security/peer.ts'
import { type MemberStore, storeFor } from '../../config/security/store.ts'
import { allOf, undecided, type Verdict, withFlags } from '../../config/security/verdict.ts'
import { type Caller, callerVerifier, verifierOfCaller } from '../../config/security/verifiers.ts'
import { type ObservedMember, tlsFailureOf } from '../../net/observe/model.ts'
import type { Executor } from '../../net/remote/command.ts'
import { nullOnFailure } from '../../support/errors.ts'
import { tlsMaterial } from '../access.ts'
import type { Target } from '../inventory/target.ts'
import { type Answer, type Fault, type FaultOutcome, no, type Outcome, passIfExamined } from '../preflight/answer.ts'
import { type MemberEvidence, nextStartFor } from '../preflight/judge.ts'
import { isUnknownStart } from '../preflight/next-start.ts'
import { servesClientTls } from '../preflight/start-files.ts'
import { callerOf } from './caller.ts'
import { readStores, remoteHost } from './stores.ts'

export type HostedMember = MemberEvidence & { readonly executor: Executor | null }

/**
 * Converts a verdict to a preflight outcome. In the message of a fault, `consequence` follows the server's name.
 * `isRequired` is false for a login that the member does not need to start, join or serve.
 */
function verdictToOutcome(
  { id, answer }: HostedMember,
  verdict: Verdict,
  fault: Fault,
  consequence: string,
  isRequired = true,
): Outcome & Pick<Answer, 'cause'> {
  const subject = `server ${id}`
  if (verdict.answer === 'yes') return passIfExamined([{ subject }])
  const { why, remedy, cause } = verdict
  if (verdict.answer === 'unknown') {
    // An unknown verdict has a remedy only if a failure is likely, and only then does it cause a warning.
    const warning = remedy ? `${subject}: ${why}. ${remedy}` : remedy
    return { ...passIfExamined([{ subject, gap: why }], warning), cause }
  }
  const failure = no(fault, `${subject}${consequence}: ${why}`, remedy ?? 'Correct the file or its settings')
  // Only a required login keeps the member from starting. A fault is tolerated if the login is optional, or if the
  // member is down (`answer` is null): starting it restores its vote, and takes nothing from its clients.
  return { ...failure, cause, starts: fault !== 'login' || !isRequired, tolerated: answer === null || !isRequired }
}

/** Completes the command in an answer's remedy with the flags that select the ensemble. */
export function forEnsemble(outcome: Answer, flags: string | undefined): Answer {
  if (outcome.answer === 'no') return { ...outcome, remedy: withFlags(outcome.remedy, flags) }
  return { ...outcome, warning: outcome.warning && withFlags(outcome.warning, flags) }
}

/**
 * Returns a fault if the check of a store has timed out. Other unknown answers let a change proceed, but a timeout is
 * not a limit of the setup, so the change is refused.
 */
export function timeoutOf(id: number, stores: readonly MemberStore[], fault: Fault): FaultOutcome | undefined {
  const verdict = stores
    .map((store) => store.verdict)
    .find((storeVerdict) => storeVerdict.answer !== 'yes' && storeVerdict.fault === 'timeout')
  if (verdict?.answer !== 'unknown') return undefined
  return { ...no(fault, `a store of server ${id} was not checked: ${verdict.why}`, verdict.remedy!), starts: true }
}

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
  const isAboutCaller = verdict.answer === 'no' && ['untrusted', 'host'].includes(verdict.fault)
  const clients = isAboutCaller ? 'clients that have the TLS settings of zkops' : 'clients'
  const outcome =
    timeoutFault ?? verdictToOutcome(member, verdict, 'client-port', ` would fail every TLS handshake with ${clients}`)
  // The fault is tolerated only if the member is down. Some servers read their stores for each connection, so a member
  // that fails the TLS handshake may still be serving, and does not count as down.
  const isDown = answer === null && tlsFailureOf(observed) === undefined
  const finalOutcome = outcome.answer === 'no' ? { ...outcome, tolerated: isDown } : outcome
  return [{ ...finalOutcome, question: 'client-tls', server: id }]
}

/** Whether the stores load, and whether the member and zkops would accept each other's certificates. */
function judgeClientHandshake(
  { id, release, observed }: HostedMember & { readonly observed: ObservedMember },
  config: Member,
  stores: readonly MemberStore[],
  caller: Caller,
): Verdict {
  const keyStore = storeFor(stores, 'server', 'keyStore')
  const chain = keyStore?.certificates
  const serverVerifier = verifierOfCaller({ id, config, stores }, release)
  const serverProblems = chain
    ? judgePeer(chain, 'server', callerVerifier(caller, observed.address.host), Date.now())
    : []
  const callerProblems = caller.chain.length > 0 ? judgePeer(caller.chain, 'client', serverVerifier, Date.now()) : []
  return allOf([
    keyStore?.verdict ?? undecided('missing', 'ssl.keyStore.location is not set'),
    ...stores.map((store) => store.verdict),
    ...serverProblems.map((problem) => ({
      ...problem,
      why: `the certificate in ${keyStore!.location.value} ${problem.why}`,
    })),
    // The other faults of the caller's certificate do not depend on the member's files.
    ...callerProblems
      .filter(({ fault }) => fault === 'untrusted')
      .map((problem) => ({
        ...problem,
        why: `with ${serverVerifier.file}, the client certificate of zkops ${problem.why}`,
      })),
  ])
}

/** Judges the members in `ids`, and compares their passwords with those of all `members`. */
export async function checkLogins(
  members: readonly HostedMember[],
  ids: readonly number[],
  signal: AbortSignal,
): Promise<readonly Answer[]> {
  if (ids.length === 0) return []
  const logins = await Promise.all(members.map((member) => readLoginEvidence(member, signal)))
  return members.flatMap((member, i) => {
    const ownLogin = logins[i]
    if (ownLogin === undefined || !ids.includes(member.id)) return []
    // A peer whose configuration is unknown counts as one whose JAAS file cannot be read.
    const peers = logins.filter((peer) => peer !== ownLogin).map((peer) => peer ?? { ...ownLogin, jaas: undefined })
    const outcomes = judgeLogins(ownLogin, peers).map((verdict) =>
      verdictToOutcome(member, verdict, 'login', '', verdict.isRequired),
    )
    return outcomes.map((outcome): Answer => ({ ...outcome, question: 'logins', server: member.id }))
  })
}

/** Undefined if the next start's configuration is unknown. `jaas` is undefined if no JAAS file could be read. */
async function readLoginEvidence(member: HostedMember, signal: AbortSignal): Promise<LoginEvidence | undefined> {
  const nextStart = nextStartFor(member)
  if (isUnknownStart(nextStart)) return undefined
  const path = jaasPath(nextStart.config)
  const read = async (file: string) => remoteHost(member.executor, signal)?.read(file) ?? readBytes(file)
  const bytes = path?.startsWith('/') ? await read(path).catch(nullOnFailure) : null
  const jaas = Buffer.isBuffer(bytes) ? parseJaas(bytes.toString(), true) : undefined
  return { config: nextStart.config, release: member.release, jaas }
}
