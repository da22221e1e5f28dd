import { differingLists } from '../../../ensemble/overview.ts'
import { listGroups } from '../../../net/observe/server-lists.ts'
import { ASK_DIAGNOSE } from '../../../support/advice.ts'
import { groupBy } from '../../../support/group.ts'
import { idsOf, namesOf, rule } from '../rule.ts'

const ERROR_AFTER_MS = 60_000

export const configDiffers = rule(
  {
    code: 'health.config-differs',
    summary: 'Members disagree about the ensemble membership.',
    cause: 'A reconfiguration has not reached all members, or their configuration files differ.',
    evidence: 'The entries that differ, and the configuration version of each member.',
    remedy: `After a reconfiguration, wait a minute. Otherwise a member may have writes that the others lack. ${ASK_DIAGNOSE}`,
    source: 'conf, voting_view or /zookeeper/config of each member',
  },
  function* (view) {
    const { members } = view
    const byList = listGroups(members).map((group) => group.members)
    const byVersion = groupBy(members, ({ answer }) =>
      answer?.membership?.from === 'conf' ? String(answer.membership.version) : undefined,
    )
    const [common, ...others] = byList.length > 1 ? byList : [...byVersion.values()].sort((a, b) => b.length - a.length)
    const divergent = others.flat()
    if (divergent.length === 0) return
    const versions = members.map(({ answer }) => answer?.membership?.version ?? null)
    const severity = view.breach('health.config-differs', null).forMs > ERROR_AFTER_MS ? 'error' : 'warning'
    const message =
      differingLists(members) ??
      `${namesOf(divergent)} ${divergent.length === 1 ? 'has' : 'have'} a different configuration version than ${namesOf(common!)}`
    yield { severity, message, evidence: { odd: idsOf(divergent), versions } }
  },
)
