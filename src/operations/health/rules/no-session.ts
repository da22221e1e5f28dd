import { sessionTimeoutOf, stateOf } from '../../../net/observe/model.ts'
import { memberRule } from '../rule.ts'

export const noSession = memberRule(
  {
    code: 'health.no-session',
    summary: 'A member reports that it is serving but does not accept client sessions.',
    cause: 'The leader is hung or partitioned and the member has not noticed yet, or the ensemble is overloaded.',
    evidence: 'The time waited and the state that the member reports.',
    remedy: 'Check the leader first, then the disks and JVM pauses of all voters. Writes are blocked meanwhile.',
    source: 'a client session, opened only if conf, voting_view and mntr do not report the membership',
    expectedInMaintenance: false,
  },
  function* (member) {
    const timeoutFailure = sessionTimeoutOf(member)
    if (timeoutFailure === undefined) return
    const state = stateOf(member)
    yield { severity: 'error', message: `the server is ${state}, but ${timeoutFailure.message}`, evidence: { state } }
  },
)
