import { memberKey } from '../../../ensemble/overview.ts'
import { sessionTimeoutOf, stateOf } from '../../../net/observe/model.ts'
import { secondsText } from '../../../support/duration.ts'
import { plural } from '../../../support/plural.ts'
import { memberRule } from '../rule.ts'

export const noSession = memberRule(
  {
    code: 'health.no-session',
    summary: 'A member reports that it is serving but does not accept client sessions.',
    cause:
      'A transaction log device hangs, the leader is hung or partitioned and the member has not noticed yet, or the ensemble is overloaded.',
    evidence: 'The time waited and the state that the member reports.',
    remedy: 'Check the leader first, then the disks and JVM pauses of all voters. Writes are blocked meanwhile.',
    source:
      'a client session, opened only if requests are outstanding and the zxid does not advance, or if conf, voting_view and mntr do not report the membership',
    expectedInMaintenance: false,
  },
  function* (member, { progress }) {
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
)
