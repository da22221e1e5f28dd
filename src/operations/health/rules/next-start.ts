import { memberKey } from '../../../ensemble/overview.ts'
import { namesOf, rule } from '../rule.ts'

export const nextStart = rule(
  {
    code: 'health.next-start',
    summary: 'A running member would not start, rejoin or serve after a restart.',
    cause: 'Its zoo.cfg, server list, data directory or disk has changed since it was started.',
    evidence: 'The name of the fault, which --accept takes in a roll or a membership change.',
    remedy: 'Correct the fault before the member restarts.',
    source: 'the preflight, with exec or --local; see zkops help preflight',
    perMember: true,
  },
  function* ({ members, nextStarts }) {
    const answersOf = (member: (typeof members)[number]) => nextStarts?.get(memberKey(member)) ?? []
    for (const member of members) {
      for (const one of answersOf(member)) {
        if (one.answer !== 'no') continue
        const { fault, problem, remedy, starts } = one
        const severity = starts ? 'warning' : 'error'
        yield { member, severity, message: problem, remedy: `${remedy}.`, evidence: { fault } }
      }
    }
    const tls = members.filter((member) => answersOf(member).some(({ question }) => question === 'quorum-tls'))
    if (tls.length === 0) return
    yield {
      severity: 'info',
      message: `not checked whether ${namesOf(tls)} could complete new quorum TLS handshakes`,
      remedy: 'Check the certificates with "zkops health certs --quorum-tls".',
      evidence: { fault: 'quorum-tls' },
    }
  },
)
