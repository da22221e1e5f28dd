/* The preflight's answers on the client stores and the logins that members would start with. */
import { readBytes } from '../../config/files/server-view.ts'
import { parseJaas } from '../../config/java/jaas.ts'
import { jaasPath, judgeLogins, type LoginEvidence } from '../../config/security/login.ts'
import { BASIC_POLICY, judgePeer } from '../../config/security/peer.ts'
import { storeFor } from '../../config/security/store.ts'
import { undecided, type Verdict, withFlags, worstOf } from '../../config/security/verdict.ts'
import type { Executor } from '../../net/remote/command.ts'
import { nullOnFailure } from '../../support/errors.ts'
import { type Answer, type Fault, no, type Outcome, passIfExamined } from '../preflight/answer.ts'
import { type MemberEvidence, nextStartFor } from '../preflight/judge.ts'
import { servesClientTls } from '../preflight/next-start.ts'
import { readStores, remoteHost } from './stores.ts'

export type HostedMember = MemberEvidence & { readonly executor: Executor | null }

function outcomeOf(
  { id, answer }: HostedMember,
  verdict: Verdict,
  fault: Fault,
  context: string,
  isRequired = true,
): Outcome {
  const subject = `server ${id}`
  if (verdict.answer === 'yes') return passIfExamined([{ subject }])
  const { why, remedy } = verdict
  if (verdict.answer === 'unknown')
    return passIfExamined([{ subject, gap: why }], remedy && `${subject}: ${why}. ${remedy}`)
  const failure = no(fault, `${subject}${context}: ${why}`, remedy ?? 'Correct the file or its settings')
  // Starting a member that is down restores its vote, and takes nothing from its clients.
  return { ...failure, starts: fault !== 'login' || !isRequired, tolerated: answer === null || !isRequired }
}

/** Completes the command in an answer's remedy with the flags that select the ensemble. */
export function forEnsemble(one: Answer, flags: string | undefined): Answer {
  if (one.answer === 'no') return { ...one, remedy: withFlags(one.remedy, flags) }
  return { ...one, warning: one.warning && withFlags(one.warning, flags) }
}

/** A server starts with unusable client stores, and then fails every handshake. */
export async function checkClientStores(member: HostedMember, signal: AbortSignal): Promise<readonly Answer[]> {
  const next = nextStartFor(member)
  if (typeof next === 'string' || !servesClientTls(next, member.release)) return []
  const stores = await readStores(next.config, member.release, remoteHost(member.executor, signal), 'ssl.')
  const keyStore = storeFor(stores, 'server', 'keyStore')
  const client = { policy: BASIC_POLICY, trusted: null, peer: undefined }
  const problems = keyStore?.certificates ? judgePeer(keyStore.certificates, 'server', client, Date.now()) : []
  const verdict = worstOf([
    keyStore?.verdict ?? undecided('missing', 'ssl.keyStore.location is not set'),
    ...stores.map((store) => store.verdict),
    ...problems.map((one) => ({ ...one, why: `the certificate in ${keyStore!.location.value} ${one.why}` })),
  ])
  const outcome = outcomeOf(member, verdict, 'client-port', ' would fail every TLS handshake with clients')
  return [{ ...outcome, question: 'client-tls', server: member.id }]
}

/** Judges the members in `ids`, and compares their passwords with those of all `members`. */
export async function checkLogins(
  members: readonly HostedMember[],
  ids: readonly number[],
  signal: AbortSignal,
): Promise<readonly Answer[]> {
  const all = ids.length === 0 ? [] : await Promise.all(members.map((member) => loginEvidence(member, signal)))
  return members.flatMap((member, i) => {
    const own = all[i]
    if (own === undefined || !ids.includes(member.id)) return []
    const peers = all.filter((one) => one !== own).map((one) => one ?? { ...own, jaas: undefined })
    const outcomes = judgeLogins(own, peers).map((one) => outcomeOf(member, one, 'login', '', one.isRequired))
    return outcomes.map((outcome): Answer => ({ ...outcome, question: 'logins', server: member.id }))
  })
}

async function loginEvidence(member: HostedMember, signal: AbortSignal): Promise<LoginEvidence | undefined> {
  const next = nextStartFor(member)
  if (typeof next === 'string') return undefined
  const path = jaasPath(next.config)
  const read = async (file: string) => remoteHost(member.executor, signal)?.read(file) ?? readBytes(file)
  const bytes = path?.startsWith('/') ? await read(path).catch(nullOnFailure) : null
  const jaas = Buffer.isBuffer(bytes) ? parseJaas(bytes.toString(), true) : undefined
  return { config: next.config, release: member.release, jaas }
}
