import { memberKey } from '../../../ensemble/overview.ts'
import { unknownText } from '../../../ensemble/preflight/answer.ts'
import { namesOf, rule } from '../rule.ts'

export const nextStart = rule(
  {
    code: 'health.next-start',
    summary: 'A running member would lose data in a restart, or would not start, rejoin or serve.',
    cause:
      'Its zoo.cfg, server list, data directory or disk has changed since it was started, or its data files were deleted.',
    evidence:
      'The name of the fault, which --accept takes in a roll or a membership change. safeToStop is false if the server has more in memory than in its files.',
    remedy:
      'Correct the fault before the member restarts. If data files were deleted, do not stop it: run zkops data repair --remedy data.save-tree.',
    source: 'the preflight, with exec or --local; see zkops help preflight',
    perMember: true,
  },
  function* ({ members, nextStarts }) {
    const answersOf = (member: (typeof members)[number]) => nextStarts?.get(memberKey(member)) ?? []
    for (const member of members) {
      for (const one of answersOf(member)) {
        if (one.answer !== 'no') continue
        const { fault, problem: message, remedy, starts, stop } = one
        if (stop === undefined) {
          yield { member, severity: starts ? 'warning' : 'error', message, remedy: `${remedy}.`, evidence: { fault } }
        } else {
          const evidence = { fault, safeToStop: false, onlyCopy: stop.isOnlyCopy }
          yield { member, severity: 'error', message, remedy, evidence, expectedInMaintenance: false }
        }
      }
    }
    const unchecked = members.flatMap((member) =>
      answersOf(member).some(({ question, answer }) => question === 'config' && answer !== 'unknown')
        ? answersOf(member).filter(({ question, answer }) => question === 'data-directory' && answer === 'unknown')
        : [],
    )
    if (unchecked.length > 0) {
      yield {
        severity: 'info',
        message: `not checked whether the data survives a restart: ${unknownText(unchecked)}`,
        remedy: "Let exec run as the server's user.",
        evidence: { fault: 'moved-data' },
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
