/* Reads the membership from the files of the running members, which do not report it while they have no leader. */

import { votersOf } from '../config/ensemble.ts'
import { surveyMember } from '../hosts/survey/member.ts'
import type { Survey } from '../hosts/survey/model.ts'
import { isUnknownStart, nextStartOf, predatesConfig } from '../hosts/survey/next-start.ts'
import type { Membership } from '../net/observe/membership.ts'
import { idOf, type ObservedMember } from '../net/observe/model.ts'
import { execTimeoutMs } from '../net/remote/time-limit.ts'
import type { Target } from './inventory/target.ts'

/** Null if no list can be read through `exec`, or if the lists do not decide. Throws `interrupted`. */
export async function storedMembership(
  members: readonly ObservedMember[],
  { servers, timeoutMs }: Target,
  signal: AbortSignal,
): Promise<Membership | null> {
  const lists = members.map(async (member): Promise<readonly Membership[]> => {
    const server = servers.find(({ id }) => id === idOf(member))
    if (member.answer === null || server?.exec == null) return []
    const survey = await surveyMember(member, server, execTimeoutMs(timeoutMs), signal)
    const list = 'why' in survey ? undefined : storedList(server.id, survey)
    return list === undefined ? [] : [list]
  })
  return newestList((await Promise.all(lists)).flat())
}

/** The server list in a member's files, with the version in the name of its dynamic file. */
export function storedList(id: number, survey: Survey): Membership | undefined {
  const next = nextStartOf(id, survey)
  if (isUnknownStart(next) || next.list == null) return undefined
  // A process does not see later edits of a static list, whereas it writes its dynamic files itself.
  if (next.dynamic === null && predatesConfig(survey)) return undefined
  const version = /\.dynamic\.([0-9a-f]+)$/.exec(next.config.dynamic?.file ?? '')?.[1]
  return { ...next.list, version: version === undefined ? null : BigInt(`0x${version}`) }
}

/** Members adopt the highest version in an election. Null if lists of that version have different voters. */
export function newestList(lists: readonly Membership[]): Membership | null {
  const newest = lists.filter(({ version }) => lists.every((other) => (other.version ?? 0n) <= (version ?? 0n)))
  const voters = newest.map((list) => votersOf(list).map(({ id }) => id))
  return new Set(voters.map((ids) => ids.sort().join())).size === 1 ? newest[0]! : null
}
