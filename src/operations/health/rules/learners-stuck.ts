import { memberName } from '../../../ensemble/overview.ts'
import { stateOf } from '../../../net/observe/model.ts'
import { metric, rule } from '../rule.ts'

export const learnersStuck = rule(
  {
    code: 'health.learners-stuck',
    summary: 'The leader has learners that are not synced.',
    cause: 'A member is loading a snapshot from the leader, possibly repeatedly because initLimit is too short.',
    evidence: 'The number of learners and of synced learners.',
    remedy:
      'If this lasts longer than initLimit, check the link to the leader for packet loss and a wrong MTU. If the tree is large, raise initLimit first.',
    source: 'learners, synced_followers and synced_observers of the leader',
  },
  function* (view) {
    const { leader, members } = view
    if (leader === null) return
    const learners = metric(leader, 'learners')
    const followers = metric(leader, 'synced_followers')
    if (learners === null || followers === null) return
    // 3.4 and 3.5 count observers as learners but do not report how many are synced. Any member that was not queried
    // may be a synced observer.
    const possibleObservers = members.filter((member) => ['observing', 'unknown'].includes(stateOf(member))).length
    const unlistedLearners = Math.max(0, learners + 1 - members.length)
    const synced = followers + (metric(leader, 'synced_observers') ?? possibleObservers + unlistedLearners)
    if (learners <= synced) return
    const { forMs } = view.breach('health.learners-stuck', null)
    const message = `${learners - synced} of ${learners} learners of ${memberName(leader)} are not synced`
    const severity = forMs > view.initLimitMs() ? 'warning' : 'info'
    yield { severity, message, evidence: { learners, synced, forMs } }
  },
)
