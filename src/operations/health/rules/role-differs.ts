import { stateOf } from '../../../net/observe/model.ts'
import { memberRule } from '../rule.ts'

export const roleDiffers = memberRule(
  {
    code: 'health.role-differs',
    summary: "A member's role differs from its configured role.",
    cause: "peerType in the member's zoo.cfg differs, or the member runs with an old configuration.",
    evidence: 'The configured role and the actual state.',
    remedy: 'Correct peerType or the server list of the member, and apply it with zkops roll restart.',
    source: 'QuorumPeer.learnerType',
  },
  function* (member) {
    const state = stateOf(member)
    const votes = state === 'leading' || state === 'following'
    if (member.address.role === null || !(votes || state === 'observing')) return
    if ((member.address.role === 'participant') === votes) return
    const message = `the server is ${state}, but its configured role is ${member.address.role}`
    yield { severity: 'warning', message, evidence: { role: member.address.role, state } }
  },
)
