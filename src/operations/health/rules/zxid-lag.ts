import { lagOf } from '../../../ensemble/member-status.ts'
import { stateOf } from '../../../net/observe/model.ts'
import { isSustained, memberRule } from '../rule.ts'

export const zxidLag = memberRule(
  {
    code: 'health.zxid-lag',
    summary: 'A member is far behind the leader.',
    cause: "The member's disk or network cannot keep up with the write rate.",
    evidence: 'The lag in transactions, now and in the previous run.',
    remedy:
      "Check the member's fsync times and network. If the lag exceeds commitLogCount, it will need a full snapshot after a restart.",
    source: 'zxids of the same epoch; members are queried at slightly different times',
    limits: { warn: 1000, critical: 500, unit: '' },
    storedMetrics: ['lag'],
  },
  function* (member, view, { warn, critical }) {
    const lag = lagOf(member, view)
    if (lag === null || !['following', 'observing'].includes(stateOf(member))) return
    const before = view.lastSample(member)?.metrics.lag ?? null
    const grows = before !== null && lag > before
    const isFarBehind = warn !== null && lag >= warn
    // A sample may fall between a write and its commit on this member, so only a growing lag counts.
    const mayBeLost = grows && critical !== null && lag >= critical
    if (!isFarBehind && !mayBeLost) return
    const sustained = isSustained(view, 'health.zxid-lag', member)
    const severity = mayBeLost && sustained ? 'error' : grows && isFarBehind ? 'warning' : 'info'
    yield { severity, message: `the server is ${lag} transactions behind the leader`, evidence: { lag, before } }
  },
)
