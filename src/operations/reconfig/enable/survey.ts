/* Collects each member's reconfig-related settings from its files, its process and its ports. */

import { surveyOf } from '../../../change/restart/failed-start.ts'
import type { RollMember } from '../../../change/restart/view.ts'
import { keysOf } from '../../../config/file-membership.ts'
import { type Membership, membershipOf } from '../../../net/observe/membership.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { readConfig } from '../../roll/member-config.ts'
import { reportedProperties } from '../../roll/runtime.ts'
import type { RollEnv } from '../../roll/work.ts'
import { readCommittedConfig } from '../observe.ts'
import { inconclusive, probeReconfigEnabled, probeWriteAccess, type Sessions } from '../sessions.ts'

export interface MemberSurvey {
  readonly member: RollMember
  /** The settings in zoo.cfg, or null without access to the file. */
  readonly file: ReadonlyMap<string, string> | null
  /** The system properties that concern a superuser, by their zoo.cfg keys. */
  readonly properties: ReadonlyMap<string, string>
  /** The running JVM was inspected, so a property that is absent is not set. */
  readonly propertiesSeen: boolean
  /** The server list that the member will start with, as far as it is known. */
  readonly membership: Membership | null
  /** Whether the login may write /zookeeper/config through this member; null if unknown. */
  readonly writable: boolean | null
}

export interface Survey {
  readonly members: readonly MemberSurvey[]
  /** Whether the leader accepts reconfig requests; null if unknown. */
  readonly enabled: boolean | null
}

const SUPERUSER_FLAG = /^-Dzookeeper\.(?:DigestAuthenticationProvider\.|(?:X509AuthenticationProvider\.)?superUser)/

export const toObservedMember = ({ address, answer }: RollMember): ObservedMember => ({ address, answer, failures: [] })

/** Without an `env`, only the members' ports are used. */
export async function surveyMembers(
  members: readonly RollMember[],
  sessions: Sessions,
  env: RollEnv | null,
): Promise<Survey> {
  const survey = async (member: RollMember): Promise<MemberSurvey> => {
    const file = env === null ? null : keysOf(await readConfig(member, env))
    const host = env === null ? undefined : await surveyOf(member, env)
    const running = host?.process === undefined ? undefined : host.flags
    const reported = await reportedProperties(member, sessions.access).catch(inconclusive)
    const reportedFlags = Object.entries(reported ?? {}).map(([key, value]) => `-D${key}=${value}`)
    const flags = [...reportedFlags, ...(host?.launcherFlags ?? []), ...(running ?? [])].filter((line) =>
      SUPERUSER_FLAG.test(line),
    )
    const properties = keysOf(Buffer.from(flags.map((flag) => flag.slice('-Dzookeeper.'.length)).join('\n')))
    const live = await sessions
      .at(toObservedMember(member), async (session) => ({
        writable: await probeWriteAccess(session),
        committed: await readCommittedConfig(session),
      }))
      .catch(inconclusive)
    const configLines = [...(file ?? [])].map(([key, value]) => `${key}=${value}`)
    return {
      member,
      file,
      properties,
      propertiesSeen: reported !== null || (running?.every((flag) => !flag.startsWith('@')) ?? false),
      membership:
        membershipOf(configLines, 'file') ?? membershipOf(live?.committed?.text.split('\n') ?? [], 'config-znode'),
      writable: live?.writable ?? null,
    }
  }
  return { members: await Promise.all(members.map(survey)), enabled: await leaderAccepts(members, sessions) }
}

/** Returns whether the leader accepts reconfig requests, or null if unknown. */
export async function leaderAccepts(members: readonly RollMember[], sessions: Sessions): Promise<boolean | null> {
  const leader = members.find(({ state }) => state === 'leading')
  if (leader === undefined) return members.some(({ state }) => state === 'standalone') ? false : null
  return sessions
    .at(toObservedMember(leader), async (session) =>
      probeReconfigEnabled(session, (await readCommittedConfig(session))?.version ?? 0n),
    )
    .catch(inconclusive)
}
