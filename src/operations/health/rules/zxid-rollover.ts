/* Warns before the zxid counter overflows, by the share that is used and by the days left at the current rate. */

import { counterOf, epochOf } from '../../../formats/zxid.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { DAY_MS } from '../../../support/duration.ts'
import type { Severity } from '../../../support/finding.ts'
import { ensembleNeed, inEnsemble, leaderNeed, stateFile } from '../coverage.ts'
import { ZXID_DAYS } from '../forecast/forecast.ts'
import { ZXID_COUNTER_LIMIT } from '../forecast/inputs.ts'
import { type Rule, rounded, rule, severityOf } from '../rule.ts'
import type { HealthView } from '../view.ts'

export const zxidRollover: Rule = rule({
  code: 'health.zxid-rollover',
  summary: 'The zxid counter is close to overflow.',
  cause: 'The counter has 32 bits. On overflow the leader steps down, causing an unplanned election.',
  evidence: 'The counter, and the days left at the rate since the previous run.',
  remedy: ({ restart }) => `Run "${restart}" off-peak. A new epoch resets the counter to 0.`,
  source: 'ZOOKEEPER-1277, Leader.propose',
  needs: inEnsemble(
    leaderNeed(({ answer }) => answer!.zxid !== null),
    stateFile,
    ensembleNeed('history', ({ leader, lastSample }) => leader === null || lastSample(leader) !== null),
  ),
  limits: { warn: 80, critical: 95, unit: '%' },
  *check(view, limits) {
    const { leader } = view
    const zxid = leader?.answer?.zxid ?? null
    if (leader === null || zxid === null) return
    const counter = Number(counterOf(zxid))
    const percent = (counter * 100) / ZXID_COUNTER_LIMIT
    const daysLeft = daysToRollover(leader, zxid, view)
    const severity = rolloverSeverity(severityOf(percent, limits), daysLeft)
    if (severity === null) return

    const days = daysLeft === null ? '' : `; ${rounded(daysLeft)} days are left at the current rate`
    // Round down, because the counter never reaches 100%.
    const shownPercent = Math.floor(percent * 100) / 100
    const message = `the zxid counter has reached ${shownPercent}%${days}`
    yield { severity, message, evidence: { counter, percent: shownPercent, daysLeft } }
  },
})

/** Extrapolates the write rate since the previous run. Null if it is unknown or zero. */
function daysToRollover(leader: ObservedMember, zxid: bigint, view: HealthView): number | null {
  const counter = Number(counterOf(zxid))
  const previousMetrics = view.lastSample(leader)?.metrics
  const elapsedMs = view.elapsedMs(leader) ?? 0
  const sameEpoch = previousMetrics?.epoch === Number(epochOf(zxid))
  if (!sameEpoch) return null
  const increase = elapsedMs > 0 ? counter - (previousMetrics?.counter ?? counter) : 0
  return increase > 0 ? ((ZXID_COUNTER_LIMIT - counter) / increase) * (elapsedMs / DAY_MS) : null
}

function rolloverSeverity(byPercent: Severity | null, daysLeft: number | null): Severity | null {
  if (byPercent === 'error' || daysLeft === null) return byPercent
  if (daysLeft < ZXID_DAYS.critical) return 'error'
  return daysLeft < ZXID_DAYS.warn ? 'warning' : byPercent
}
