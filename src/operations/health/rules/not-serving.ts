import { memberKey } from '../../../ensemble/overview.ts'
import { stateOf } from '../../../net/observe/model.ts'
import { ASK_DIAGNOSE } from '../../../support/advice.ts'
import { rule } from '../rule.ts'

const ERROR_AFTER_MS = 30_000

export const notServing = rule(
  {
    code: 'health.not-serving',
    summary: 'A member responds but is not serving requests.',
    cause:
      'The member is in leader election, is still loading or syncing, or has lost a critical thread. A leader with leaderServes=no gives the same response, and is recognized only by its AdminServer or if the other members can be queried.',
    evidence: 'The duration and, if reported, the ZAB state.',
    remedy: `Wait if it is receiving a snapshot, because a restart begins the transfer again. ${ASK_DIAGNOSE}`,
    source: 'ZooKeeperServer.isRunning; four-letter commands return "not currently serving requests"',
    perMember: true,
  },
  function* (view) {
    for (const member of view.members) {
      if (stateOf(member) !== 'looking') continue
      const { forMs } = view.breach('health.not-serving', memberKey(member))
      const isOverdue = forMs > Math.max(ERROR_AFTER_MS, view.initLimitMs())
      const zab = member.answer?.zabState ?? null
      const since = forMs === 0 ? '' : ` for at least ${Math.round(forMs / 1000)} s`
      const phaseText = zab === null || zab === '' ? '' : ` (${zab})`
      const message = `the server responds but is not serving requests${since}${phaseText}`
      yield { severity: isOverdue ? 'error' : 'warning', member, message, evidence: { forMs, zabState: zab } }
    }
  },
)
