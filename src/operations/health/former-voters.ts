import { accessOf } from '../../ensemble/access.ts'
import { storedLogin } from '../../ensemble/assess.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { formerVoters } from '../../ensemble/split-off.ts'
import { epochOf } from '../../formats/zxid.ts'
import { readConfig } from '../../net/observe/config-reader.ts'
import { isKeeper } from '../../net/observe/keeper.ts'
import { type ObservedMember, stateOf } from '../../net/observe/model.ts'
import type { DetailOptions } from './details.ts'

/** Only a leader raises the epoch, so a server in epoch 0 was never in an ensemble, and needs no session. */
const mayHaveSplitOff = (member: ObservedMember): boolean =>
  stateOf(member) === 'standalone' && !isKeeper(member) && epochOf(member.answer!.zxid ?? 0n) > 0

/** The voters that a lone standalone server stores. Empty for any other target, and null if they cannot be read. */
export async function readFormerVoters(
  members: readonly ObservedMember[],
  target: Target,
  { rules, avoidsSessions, signal }: DetailOptions,
): Promise<readonly number[] | null> {
  if (!rules.some(({ code }) => code === 'health.standalone')) return []
  const [member] = members
  if (members.length !== 1 || !mayHaveSplitOff(member!)) return []
  if (avoidsSessions) return null
  const stored = await readConfig(member!, { ...(await accessOf(target)), login: () => storedLogin(target), signal })
  return stored === null ? null : formerVoters(stored.membership)
}
