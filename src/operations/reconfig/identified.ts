/*
 * Determines a server's id and configuration when its four-letter commands do not report them; by default only srvr is
 * allowed. A session id contains the server id, and each server reads /zookeeper/config from its own memory.
 */
import type { Session } from '../../net/client/session.ts'
import { serverOf } from '../../net/observe/from-client.ts'
import { membershipOf } from '../../net/observe/membership.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { ignoreCodes } from '../../support/attempt.ts'
import { inconclusive } from './access-probes.ts'
import type { Sessions } from './sessions.ts'

const SERVING_STATES: readonly string[] = ['leading', 'following', 'observing', 'serving']

/** Returns the member unchanged if it already reports both, or accepts no session. */
export async function identifyMember(member: ObservedMember, sessions: Pick<Sessions, 'at'>): Promise<ObservedMember> {
  const { answer } = member
  if (answer === null || !SERVING_STATES.includes(answer.state)) return member
  // The voting view omits observers, groups and weights, so it cannot be compared with the configuration.
  const complete = answer.membership?.from === 'voting-view' ? null : answer.membership
  if (answer.id !== null && complete !== null) return member
  const own = await sessions.at(member, readIdentity).catch(inconclusive)
  if (own === null) return member
  const membership = complete ?? own.membership ?? answer.membership
  return { ...member, answer: { ...answer, id: answer.id ?? own.id, membership } }
}

async function readIdentity(session: Session) {
  const id = serverOf(session)
  const config = await session.config().catch(ignoreCodes('server.no-node', 'server.no-auth', 'server.answer'))
  return { id, membership: membershipOf(config?.text.split('\n') ?? [], 'config-znode') }
}
