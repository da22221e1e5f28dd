/* The preflight checks that need no probe, for each running member whose host was surveyed. */

import { isOn } from '../../config/member.ts'
import { DEFAULT_RELEASE_LINE, nearestRelease } from '../../config/release.ts'
import type { CommandTarget } from '../../ensemble/member-command.ts'
import { memberKey, type Overview } from '../../ensemble/overview.ts'
import { type Answer, unknown } from '../../ensemble/preflight/answer.ts'
import { judgeMember, nextStartFor } from '../../ensemble/preflight/judge.ts'
import { votingMembers } from '../../ensemble/quorum.ts'
import type { Survey } from '../../ensemble/survey/model.ts'
import { isKeeper } from '../../net/observe/keeper.ts'
import { idOf } from '../../net/observe/model.ts'

/** Both maps are keyed by `memberKey`. `target` selects the ensemble in a printed command. */
export function judgeNextStarts(
  { members, membership }: Overview,
  surveys: ReadonlyMap<string, Survey>,
  target: CommandTarget,
): ReadonlyMap<string, readonly Answer[]> {
  const voters = votingMembers(members, membership)
  const known = members.flatMap((member) => {
    const { answer } = member
    const isStandalone = answer?.state === 'standalone'
    // A standalone server has the id 0, which srvr does not report.
    const [id, key] = [idOf(member) ?? (isStandalone ? 0 : null), memberKey(member)]
    if (id === null || isKeeper(member)) return []
    const survey = surveys.get(key)
    const reported = nearestRelease(answer?.version ?? '')
    const release = reported ?? nearestRelease(DEFAULT_RELEASE_LINE)!
    const next = nextStartFor({ id, survey })
    const enables = (setting: string): boolean =>
      typeof next !== 'string' && release.minor > 4 && !isStandalone && isOn(next.config, setting, release)
    return {
      id,
      key,
      answer,
      release,
      survey,
      hasRelease: reported !== undefined,
      votes: isStandalone || voters.includes(member),
      expected: answer?.membership ?? membership,
      storesMembership: enables('reconfigEnabled'),
      usesTls: enables('sslQuorum'),
    }
  })
  const judged = known.flatMap((member): (readonly [string, readonly Answer[]])[] => {
    if (member.survey === undefined) return []
    const answers = judgeMember(member, known, target)
    // A member that does not serve reports no release, but may still have the only copy.
    if (!member.hasRelease) return [[member.key, answers.filter((one) => one.answer === 'no' && one.stop)]]
    const tls: Answer = { ...unknown('a handshake is a probe'), question: 'quorum-tls', server: member.id }
    return [[member.key, member.usesTls ? [...answers, tls] : answers]]
  })
  return new Map(judged)
}
