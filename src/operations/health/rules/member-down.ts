import { platformOf, stateOf } from '../../../net/observe/model.ts'
import { ASK_DIAGNOSE } from '../../../support/advice.ts'
import { rule } from '../rule.ts'

export const memberDown = rule(
  {
    code: 'health.member-down',
    summary: 'A member does not respond.',
    cause: 'The server is down or hung, its host, pod or container is down, or the network path is blocked.',
    evidence: 'The error from each interface, or the state that kubectl, docker or podman reports.',
    remedy: ASK_DIAGNOSE,
    source: 'no timely response from the AdminServer, srvr, mntr or a client session',
    perMember: true,
  },
  function* ({ members }) {
    const isAnyUp = members.some(({ answer, unreachable }) => answer !== null || unreachable === 'tls')
    for (const member of members) {
      const platform = platformOf(member)
      // If no member responds, health.no-answer reports that, and only a reason from the platform adds to it.
      if (stateOf(member) !== 'down' || !(isAnyUp || platform?.state === 'down')) continue
      const why = member.failures.at(-1)?.message ?? 'no query was sent'
      const subject = member.address.role === 'observer' ? 'the observer' : 'the server'
      yield {
        severity: 'warning',
        member,
        message: `${subject} ${platform?.state === 'down' ? 'is down' : 'does not respond'}: ${why}`,
        evidence: { sources: member.failures.map(({ source, message }) => ({ source, message })) },
        remedy: platform?.remedy,
      }
    }
  },
)
