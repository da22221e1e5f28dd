import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { DAY_MS } from '../../../support/duration.ts'
import { rounded, rule, severityOf } from '../rule.ts'

const ZXID_COUNTER_LIMIT = 2 ** 32

export const zxidRollover = rule(
  {
    code: 'health.zxid-rollover',
    summary: 'The zxid counter is close to overflow.',
    cause: 'The counter has 32 bits. On overflow the leader steps down, causing an unplanned election.',
    evidence: 'The counter, and the days left at the rate since the previous run.',
    remedy: 'Run zkops roll restart off-peak. A new epoch resets the counter to 0.',
    source: 'ZOOKEEPER-1277, Leader.propose',
    limits: { warn: 80, critical: 95, unit: '%' },
    storedMetrics: ['counter', 'epoch'],
  },
  function* (view, limits) {
    const { leader } = view
    const zxid = leader?.answer?.zxid ?? null
    if (leader === null || zxid === null) return
    const counter = Number(counterOf(zxid))
    const percent = (counter * 100) / ZXID_COUNTER_LIMIT
    const previous = view.lastSample(leader)?.metrics
    const elapsedMs = view.elapsedMs(leader) ?? 0
    const sameEpoch = previous?.epoch === Number(epochOf(zxid))
    const increase = sameEpoch && elapsedMs > 0 ? counter - (previous?.counter ?? counter) : 0
    const daysLeft = increase > 0 ? ((ZXID_COUNTER_LIMIT - counter) / increase) * (elapsedMs / DAY_MS) : null
    const forecastSeverity = daysLeft === null ? null : daysLeft < 1 ? 'error' : daysLeft < 7 ? 'warning' : null
    const severity =
      severityOf(percent, limits) === 'error' ? 'error' : (forecastSeverity ?? severityOf(percent, limits))
    if (severity === null) return
    const days = daysLeft === null ? '' : `; ${rounded(daysLeft)} days are left at the current rate`
    // Round down, because the counter never reaches 100%.
    const reached = Math.floor(percent * 100) / 100
    const message = `the zxid counter has reached ${reached}%${days}`
    yield { severity, message, evidence: { counter, percent: reached, daysLeft } }
  },
)
