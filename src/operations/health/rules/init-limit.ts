import { SYNC_SAFETY_FACTOR } from '../../../tree/needs.ts'
import { treeForecasts } from '../forecast/of-tree.ts'
import { rounded, rule, severityOf } from '../rule.ts'

export const initLimit = rule(
  {
    code: 'health.init-limit',
    summary: 'A full snapshot sync may not finish within initLimit.',
    cause: 'The data tree has grown, but initLimit was not raised.',
    evidence: 'The estimated time to send, write and load the snapshot, and its percentage of initLimit.',
    remedy:
      'Raise initLimit on all members, one at a time, before any other restart. A follower that times out starts over, and elections repeat after a full restart.',
    source:
      'the size of the data tree at the rates of zkops health forecast, compared with initLimit ticks; Learner.syncWithLeader',
    limits: { warn: 33, critical: 67, unit: '%' },
  },
  function* (view, limits) {
    const sync = treeForecasts(view, []).given.find(({ what }) => what === 'init-limit')
    if (sync === undefined) return
    const percent = (sync.value * 100) / (sync.limit * SYNC_SAFETY_FACTOR)
    const severity = severityOf(percent, limits)
    if (severity === null) return
    const message = `a follower needs about ${Math.ceil(sync.value / 1000)} s to sync a full snapshot, ${rounded(percent)}% of initLimit`
    yield { severity, message, evidence: { syncMs: sync.value, percent: rounded(percent) } }
  },
)
