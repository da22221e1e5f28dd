import { stateOf } from '../../../net/observe/model.ts'
import { rule } from '../rule.ts'

export const memberDown = rule(
  {
    code: 'health.member-down',
    summary: 'A member does not respond.',
    cause: 'The server is down or hung, its host is down, or the network path is blocked.',
    evidence: 'The error from each interface.',
    remedy: 'Check the process and the end of the server log on that host, and confirm that clients use this address.',
    source: 'no timely response from the AdminServer, srvr, mntr or a client session',
    perMember: true,
  },
  function* ({ members }) {
    if (!members.some(({ answer, unreachable }) => answer !== null || unreachable === 'tls')) return
    for (const member of members) {
      if (stateOf(member) !== 'down') continue
      const why = member.failures.at(-1)?.message ?? 'no query was sent'
      const subject = member.address.role === 'observer' ? 'the observer' : 'the server'
      yield {
        severity: 'warning',
        member,
        message: `${subject} does not respond: ${why}`,
        evidence: { sources: member.failures.map(({ source, message }) => ({ source, message })) },
      }
    }
  },
)
