import { memberKey } from '../../../ensemble/overview.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { stateOf } from '../../../net/observe/model.ts'
import { ASK_DIAGNOSE, SET_ASIDE } from '../../../support/advice.ts'
import { groupBy } from '../../../support/group.ts'
import { idsOf, namesOf, rule } from '../rule.ts'

export const twoLeaders = rule(
  {
    code: 'health.two-leaders',
    summary: 'More than one member claims to be the leader.',
    cause:
      'Members with different server lists or duplicate ids have formed two ensembles (split brain), or an old leader has not noticed yet that it was replaced.',
    evidence: 'The leaders and their epochs.',
    remedy: `One of them serves outside the quorum. ${SET_ASIDE} ${ASK_DIAGNOSE}`,
    source: 'two members in the leading state in two consecutive samples',
    expectedInMaintenance: false,
  },
  function* ({ members }) {
    // Responses with the same id, epoch and membership come from one server, which health.same-id reports.
    const servers = groupBy(members, (member) => {
      if (stateOf(member) !== 'leading') return undefined
      const { zxid, membership } = member.answer!
      return `${member.answer!.id ?? memberKey(member)} ${epochOf(zxid ?? 0n)} ${membership?.text}`
    })
    const leaders = [...servers.values()].map(([first]) => first!)
    if (leaders.length < 2) return
    const epochs = leaders.map(({ answer }) => (answer?.zxid == null ? null : Number(epochOf(answer.zxid))))
    const same = new Set(epochs).size < epochs.length
    const message = `${namesOf(leaders)} each claim to be the leader${same ? ', in the same epoch' : ''}`
    yield { severity: 'error', message, evidence: { leaders: idsOf(leaders), epochs } }
  },
)
