/* Only the four-letter command conf reports a configuration version. Without it, each member's znode shows its own. */

import { mustAvoidWrites } from '../../ensemble/stop/write-guard.ts'
import { membershipOf } from '../../net/observe/membership.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import { configText } from './config-text.ts'
import { type SessionEnv, withMemberSession } from './sessions.ts'
import type { RollMember, RollView } from './view.ts'

/**
 * Adds the configuration of each serving member that has not reported it. A static one is not read, because the
 * leader's znode may then be outdated.
 */
export async function withStoredVersions(view: RollView, env: SessionEnv): Promise<RollView> {
  const isDynamic = env.wasDynamic === true || Boolean(view.membership?.version)
  // A session is a transaction, which would keep the data of an only member from being compared by its zxid.
  if (!isDynamic || view.members.length === 1 || mustAvoidWrites(view.members)) return view
  return { ...view, members: await Promise.all(view.members.map((member) => withStoredVersion(member, env))) }
}

async function withStoredVersion(member: RollMember, env: SessionEnv): Promise<RollMember> {
  if (!member.ready || member.config !== null || member.answer?.refusesClients) return member
  const data = await withMemberSession(member, env, (session) => session.get('/zookeeper/config')).catch(
    nullUnlessFatal,
  )
  const stored = membershipOf(data?.toString().split('\n') ?? [], 'config-znode')
  return stored === null ? member : { ...member, config: configText(stored), configVersion: stored.version }
}
