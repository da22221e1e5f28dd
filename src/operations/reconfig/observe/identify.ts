/* Completes the observation of a server through a client session. */

import type { Session } from '../../../net/client/session.ts'
import { serverOf } from '../../../net/observe/from-client.ts'
import { membershipOf } from '../../../net/observe/membership.ts'
import { type ObservedMember, servesInEnsemble } from '../../../net/observe/model.ts'
import { ignoreCodes } from '../../../support/errors.ts'
import { inconclusive, type Sessions } from '../sessions.ts'

/**
 * Determines a server's id and configuration when its four-letter commands do not report them; by default only srvr is
 * allowed. A session id contains the server id, and each server reads /zookeeper/config from its own memory.
 * Returns the member unchanged if it already reports both, or accepts no session.
 */
export async function identifyMember(member: ObservedMember, sessions: Pick<Sessions, 'at'>): Promise<ObservedMember> {
  const { answer } = member
  if (answer === null || !servesInEnsemble(answer.state)) return member
  // The voting view omits observers, groups and weights, so it cannot be compared with the configuration.
  const fullMembership = answer.membership?.from === 'voting-view' ? null : answer.membership
  if (answer.id !== null && fullMembership !== null) return member
  const identity = await sessions.at(member, readIdentity).catch(inconclusive)
  if (identity === null) return member
  const membership = fullMembership ?? identity.membership ?? answer.membership
  return { ...member, answer: { ...answer, id: answer.id ?? identity.id, membership } }
}

async function readIdentity(session: Session) {
  const id = serverOf(session)
  const config = await session.config().catch(ignoreCodes('server.no-node', 'server.no-auth', 'server.answer'))
  return { id, membership: membershipOf(config?.text.split('\n') ?? [], 'config-znode') }
}
