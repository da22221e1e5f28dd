/* Client ports that cannot be used although their member is up. */

import type { PortAnswer } from '../../../ensemble/client-ports/check.ts'
import type { ClientPortKind } from '../../../ensemble/client-ports/configured.ts'
import type { PortFault } from '../../../ensemble/client-ports/judge.ts'
import { memberKey, type Overview } from '../../../ensemble/overview.ts'
import { stateOf } from '../../../net/observe/model.ts'
import { memberNeed, noNeed } from '../coverage.ts'
import { type Issue, type Limits, type Rule, rule, severityOf } from '../rule.ts'
import type { HealthView } from '../view.ts'

export const tlsMismatch: Rule = rule({
  code: 'health.tls-mismatch',
  summary: 'A member is up, but the TLS settings of the check do not match its client port.',
  cause: 'Missing or superfluous TLS flags, the wrong CA or host name, or a missing or rejected client certificate.',
  evidence:
    'The response of the port to a TLS handshake and to a plaintext query. The port requires TLS or a client certificate, does not use TLS, or fails verification. The verdict is a warning, or unknown if no member responds.',
  remedy: 'Correct --tls-ca, --tls-cert, --tls-key and --tls-servername, or the settings that they stand for.',
  source: 'secureClientPort and ssl.clientAuth of the server',
  needs: noNeed,
  expectedInMaintenance: false,
  perMember: true,
  check: tlsIssues,
})

export function tlsIssues({ members }: Overview): readonly Issue[] {
  return members
    .filter(({ unreachable }) => unreachable === 'tls')
    .map((member) => {
      const { message, hint } = member.failures.at(-1)!
      return { severity: 'warning', member, message, remedy: hint }
    })
}

const REMEDIES: Readonly<Record<PortFault, string>> = {
  unreachable:
    'Check the firewall or network policy, and the address on which the server listens. If this machine is not meant to reach the port, pass --skip client-port to health check, or set "thresholds: {client-port: {warn: null, critical: null}}" in zkops.yaml.',
  handshake:
    'Search the server log for "Failed to initialize a channel", and correct the location, password or type of ssl.keyStore or ssl.trustStore.',
  mismatch: `${tlsMismatch.explanation.remedy} If they are right, check the server's certificate and ssl.trustStore.`,
}

const CLOSED_PLAIN_PORT_HINT = ' If only the plaintext port is closed on purpose, set ports.client to null there.'

export const clientPort: Rule = rule({
  code: 'health.client-port',
  summary: 'A member is serving, but clients cannot use one of its client ports.',
  cause:
    'A firewall blocks the port, the server listens on another address, or it cannot load its TLS key store or trust store.',
  evidence:
    'The port, and the share of the members with that kind of port (plaintext or TLS) on which it fails. A blocked port is a warning, and critical if it is blocked on all members. A TLS port that presents no certificate is critical, and one that fails with your TLS settings is a warning. A port that may be unpublished, without a route from this machine or at its connection limit is not checked.',
  remedy: REMEDIES.unreachable,
  source: 'srvr or a TLS handshake on each client port in zkops.yaml, zoo.cfg, the membership and conf',
  needs: memberNeed('port', (member, { clientPorts }) => {
    const ports = clientPorts?.get(memberKey(member)) ?? []
    // A member without probed ports counts as checked only if it accepts no clients by design.
    return ports.length === 0
      ? member.answer?.refusesClients === true
      : ports.every(({ answer }) => answer !== 'unknown')
  }),
  limits: { warn: 1, critical: 100, unit: '%' },
  perMember: true,
  *check(view, limits) {
    for (const member of view.members) {
      const ports = view.clientPorts?.get(memberKey(member)) ?? []
      for (const outcome of ports) {
        if (outcome.answer !== 'no') continue
        const issue = portIssue(outcome, ports.length, view, limits)
        if (issue !== undefined) yield { member, ...issue }
      }
    }
  },
})

/** Returns undefined if no threshold is reached. `portCount` is the number of this member's client ports. */
function portIssue(
  outcome: Extract<PortAnswer, { answer: 'no' }>,
  portCount: number,
  view: HealthView,
  limits: Limits,
): Issue | undefined {
  const { kind, host, port, fault, why } = outcome
  const percent = failingPercent(view, kind)
  // A failed handshake affects every client, wherever the monitor runs, so it counts like a failure on all members.
  const fullSeverity = severityOf(fault === 'handshake' ? 100 : percent, limits)
  if (fullSeverity === null) return undefined

  const failsOnAllMembers = percent === 100 && fault !== 'mismatch' && !view.expected.singleMember
  const clients = `${kind === 'tls' ? 'TLS' : 'plaintext'} clients`
  return {
    // A mismatch may be caused by the monitor's own TLS settings, so it is never more than a warning.
    severity: fault === 'mismatch' ? 'warning' : fullSeverity,
    message: failsOnAllMembers && view.members.length > 1 ? `${why}; no member accepts ${clients} from here` : why,
    evidence: { kind, host, port, fault, percent },
    remedy: REMEDIES[fault] + (kind === 'plain' && portCount > 1 ? CLOSED_PLAIN_PORT_HINT : ''),
    expectedInMaintenance: !failsOnAllMembers,
  }
}

/**
 * The percentage of members on which this kind of port fails. Members without such a port are left out, except those in
 * an unknown state, which may accept clients and so count as not failing.
 */
function failingPercent({ members, clientPorts }: HealthView, kind: ClientPortKind): number {
  const answers = members.flatMap((member) => {
    const port = clientPorts?.get(memberKey(member))?.find((candidate) => candidate.kind === kind)
    if (port !== undefined) return [port.answer]
    return stateOf(member) === 'unknown' ? ['unknown'] : []
  })
  return Math.round((100 * answers.filter((answer) => answer === 'no').length) / answers.length)
}
