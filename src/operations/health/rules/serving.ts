/* Members that respond, but do not serve their clients. */

import { memberKey } from '../../../ensemble/overview.ts'
import { sessionTimeoutOf, stateOf } from '../../../net/observe/model.ts'
import { ASK_DIAGNOSE } from '../../../support/advice.ts'
import { secondsText } from '../../../support/duration.ts'
import { plural } from '../../../support/plural.ts'
import { memberRule, type Rule, rule } from '../rule.ts'

const ERROR_AFTER_MS = 30_000

export const noSession: Rule = memberRule({
  code: 'health.no-session',
  summary: 'A member reports that it is serving but does not accept client sessions.',
  cause:
    'A transaction log device hangs, the leader is hung or partitioned and the member has not noticed yet, or the ensemble is overloaded.',
  evidence: 'The time waited and the state that the member reports.',
  remedy: 'Check the leader first, then the disks and JVM pauses of all voters. Writes are blocked meanwhile.',
  source:
    'a client session, opened only if requests are outstanding and the zxid does not advance, or if conf, voting_view and mntr do not report the membership',
  expectedInMaintenance: false,
  *check(member, { progress }) {
    const timeoutFailure = sessionTimeoutOf(member)
    const state = stateOf(member)
    if (timeoutFailure !== undefined) {
      yield { severity: 'error', message: `the server is ${state}, but ${timeoutFailure.message}`, evidence: { state } }
    }
    const own = progress?.get(memberKey(member))
    if (own?.kind !== 'stalled') return
    const { waitedMs, outstanding } = own
    yield {
      severity: 'error',
      message: `the server makes no progress: with ${plural(outstanding, 'request')} outstanding, it completed no write and granted no session in ${secondsText(waitedMs)}`,
      evidence: { state, waitedMs, outstanding },
      remedy:
        state === 'standalone' ? 'Check the transaction log device for hung I/O, and take a thread dump.' : undefined,
    }
  },
})

export const SERVING_RULES: readonly Rule[] = [
  rule({
    code: 'health.not-serving',
    summary: 'A member responds but is not serving requests.',
    cause:
      'The member is in leader election, is still loading or syncing, or has lost a critical thread. A leader with leaderServes=no gives the same response, and is recognized only by its AdminServer or if the other members can be queried.',
    evidence: 'The duration and, if reported, the ZAB state.',
    remedy: `Wait if it is receiving a snapshot, because a restart begins the transfer again. ${ASK_DIAGNOSE}`,
    source: 'ZooKeeperServer.isRunning; four-letter commands return "not currently serving requests"',
    perMember: true,
    *check(view) {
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
  }),
  noSession,
  memberRule({
    code: 'health.read-only',
    summary: 'A member is partitioned and serves only reads.',
    cause: 'The member has lost contact with the quorum, and readonlymode.enabled is set.',
    evidence: 'The server mode.',
    remedy: 'Find out why the member cannot reach the others. Its data may be stale.',
    source: 'ReadOnlyZooKeeperServer',
    *check(member) {
      if (stateOf(member) !== 'read-only') return
      yield { severity: 'error', message: 'the server has lost the quorum and is read-only; its data may be stale' }
    },
  }),
]
