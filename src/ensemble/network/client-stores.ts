/* Opens the client TLS stores of a member's next start. A server starts without them, and then fails every handshake. */
import type { StoreRole } from '../../config/files/member-store.ts'
import { settingOf } from '../../config/member.ts'
import type { Executor } from '../../net/remote/command.ts'
import { nullOnFailure } from '../../support/errors.ts'
import { memberHost } from '../member-host.ts'
import { type Answer, no, passIfExamined } from '../preflight/answer.ts'
import { type MemberEvidence, nextStartFor } from '../preflight/judge.ts'
import { servesClientTls } from '../preflight/next-start.ts'
import { type QuorumStore, readQuorumStore } from './quorum-stores.ts'

const ROLES: readonly StoreRole[] = ['keyStore', 'trustStore']

/** Returns no answer for a member without client TLS. */
export async function checkClientStores(
  member: MemberEvidence & { readonly executor: Executor | null },
  signal: AbortSignal,
): Promise<readonly Answer[]> {
  const { id, answer, release, executor } = member
  const next = nextStartFor(member)
  if (typeof next === 'string' || !servesClientTls(next, release)) return []
  const has = (key: string): boolean => settingOf(next.config, `ssl.${key}`) !== undefined
  const host = executor?.exec == null ? null : memberHost(executor.exec, executor, signal)
  const open = async (role: StoreRole): Promise<QuorumStore> => {
    const store = await readQuorumStore(next.config, role, host, 'ssl.').catch(nullOnFailure)
    if (store?.state !== 'unusable') return store ?? { state: 'unknown', why: `cannot read ssl.${role}.location` }
    // The password may be in a JVM flag that is not visible, and another provider may not use the store.
    const isPasswordKnown = next.survey.flagsComplete || has(`${role}.password`) || has(`${role}.passwordPath`)
    return isPasswordKnown && !has('authProvider') ? store : { ...store, state: 'unknown' }
  }
  const stores = await Promise.all(ROLES.filter((role) => role === 'keyStore' || has(`${role}.location`)).map(open))
  const about = { question: 'client-tls', server: id } as const
  const [unusable] = stores.flatMap((store) => (store.state === 'unusable' ? [store.why] : []))
  if (unusable === undefined) {
    const items = stores.map((store) =>
      store.state === 'read' ? { subject: store.file } : { subject: 'a store', gap: store.why },
    )
    return [{ ...about, ...passIfExamined(items) }]
  }
  const problem = `server ${id} would fail every TLS handshake with clients: ${unusable}`
  const fault = no('client-port', problem, 'Correct the store or its password')
  // Starting a member that is down restores its vote, and takes nothing from its clients.
  return [{ ...about, ...fault, starts: true, tolerated: answer === null }]
}
