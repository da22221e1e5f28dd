import { memberKey } from '../../../ensemble/overview.ts'
import { purgeRemedy } from '../host-remedies.ts'
import { memberRule } from '../rule.ts'

const HOUR_MS = 3_600_000

const ADVICE = 'Run zkops roll restart if autopurge was enabled after the member started; otherwise check its log.'

export const purge = memberRule(
  {
    code: 'health.purge',
    summary: 'Autopurge has not removed old snapshots.',
    cause: 'Autopurge was enabled after the server started, fails (permissions), or does not count corrupt snapshots.',
    evidence: 'The number of snapshots older than two purge intervals, and the number that autopurge retains.',
    remedy: ADVICE,
    source: 'autopurge.* in zoo.cfg and the snapshot modification times, with exec or --local; DatadirCleanupManager',
  },
  function* (member, view) {
    const { at, local } = view
    const facts = local.get(memberKey(member))
    const purging = facts?.config?.purge ?? null
    if (facts === undefined || purging === null || facts.startedAtMs === null) return
    // Allow two intervals, because one may have just ended.
    const due = at.getTime() - 2 * purging.hours * HOUR_MS
    const old = facts.snapshotsAtMs.filter((time) => time < due).length
    if (facts.startedAtMs > due || old <= purging.keep) return
    const message = `${old} snapshots are older than two autopurge intervals, but only ${purging.keep} should be retained`
    yield { severity: 'warning', message, remedy: purgeRemedy(ADVICE, member, view), evidence: { old, ...purging } }
  },
)
