import { stateOf } from '../../../net/observe/model.ts'
import { ASK_DIAGNOSE, SET_ASIDE } from '../../../support/advice.ts'
import { memberRule } from '../rule.ts'

export const standalone = memberRule(
  {
    code: 'health.standalone',
    summary: 'A member of an ensemble is running in standalone mode.',
    cause: 'The server was started with no other members configured, so it writes to a separate data set.',
    evidence: 'The server mode and the expected number of members.',
    remedy: `${SET_ASIDE} ${ASK_DIAGNOSE}`,
    source: 'ZooKeeperServerMain is started when there is at most one server.N entry',
    expectedInMaintenance: false,
  },
  function* (member, { expected, members, membership, before }) {
    const expectsEnsemble = expected.ensemble || members.length > 1 || (membership?.servers.size ?? 0) > 1
    if (stateOf(member) !== 'standalone' || !(expectsEnsemble || (before?.voters ?? 0) > 1)) return
    const expectedCount = Math.max(expected.servers?.length ?? 0, members.length, before?.voters ?? 0)
    yield {
      severity: 'error',
      message: `the server runs standalone, but ${expectedCount} members are expected`,
      evidence: { expected: expectedCount },
    }
  },
)
