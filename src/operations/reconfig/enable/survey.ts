/* Collects each member's reconfig-related settings from its files, its process and its ports. */

import { surveyOf } from '../../../change/restart/member-survey.ts'
import type { RollMember } from '../../../change/restart/view.ts'
import { keysOf } from '../../../config/file-membership.ts'
import { type Membership, membershipOf } from '../../../net/observe/membership.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { readConfig } from '../../roll/drafts/member-config.ts'
import { reportedProperties } from '../../roll/members/runtime.ts'
import type { RollEnv } from '../../roll/work.ts'
import { readCommittedConfig } from '../observe/observe.ts'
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
  const surveys = await Promise.all(members.map((member) => surveyMember(member, sessions, env)))
  return { members: surveys, enabled: await leaderAccepts(members, sessions) }
}

/**
 * Reads the member's zoo.cfg and system properties, and then probes it through a session. `inconclusive` turns a failed
 * query into null, so the affected facts are reported as unknown.
 */
async function surveyMember(member: RollMember, sessions: Sessions, env: RollEnv | null): Promise<MemberSurvey> {
  const file = env === null ? null : keysOf(await readConfig(member, env))
  const hostSurvey = env === null ? undefined : await surveyOf(member, env)
  const processFlags = hostSurvey?.process === undefined ? undefined : hostSurvey.flags
  const adminProperties = await reportedProperties(member, sessions.access).catch(inconclusive)
  const adminFlags = Object.entries(adminProperties ?? {}).map(([key, value]) => `-D${key}=${value}`)
  const properties = superuserProperties([...adminFlags, ...(hostSurvey?.launcherFlags ?? []), ...(processFlags ?? [])])
  // An @argfile can contain flags that the command line does not show.
  const seesAllFlags = processFlags?.every((flag) => !flag.startsWith('@')) ?? false

  const probe = await sessions
    .at(toObservedMember(member), async (session) => ({
      writable: await probeWriteAccess(session),
      committed: await readCommittedConfig(session),
    }))
    .catch(inconclusive)
  const fileLines = [...(file ?? [])].map(([key, value]) => `${key}=${value}`)
  const znodeLines = probe?.committed?.text.split('\n') ?? []
  return {
    member,
    file,
    properties,
    propertiesSeen: adminProperties !== null || seesAllFlags,
    membership: membershipOf(fileLines, 'file') ?? membershipOf(znodeLines, 'config-znode'),
    writable: probe?.writable ?? null,
  }
}

/** Parses the flags that concern a superuser as lines of zoo.cfg. A later flag overrides an earlier one. */
function superuserProperties(flags: readonly string[]): ReadonlyMap<string, string> {
  const lines = flags.filter((flag) => SUPERUSER_FLAG.test(flag)).map((flag) => flag.slice('-Dzookeeper.'.length))
  return keysOf(Buffer.from(lines.join('\n')))
}

/** Returns whether the leader accepts reconfig requests, or null if unknown. */
export async function leaderAccepts(members: readonly RollMember[], sessions: Sessions): Promise<boolean | null> {
  const leader = members.find(({ state }) => state === 'leading')
  // A standalone server cannot be reconfigured. An ensemble without a leader cannot be probed.
  if (leader === undefined) return members.some(({ state }) => state === 'standalone') ? false : null
  return sessions
    .at(toObservedMember(leader), async (session) =>
      probeReconfigEnabled(session, (await readCommittedConfig(session))?.version ?? 0n),
    )
    .catch(inconclusive)
}
