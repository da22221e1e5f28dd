import type { ClientPortKind } from '../../../ensemble/client-ports/configured.ts'
import type { PortFault } from '../../../ensemble/client-ports/judge.ts'
import { memberKey } from '../../../ensemble/overview.ts'
import { stateOf } from '../../../net/observe/model.ts'
import { type Rule, rule, severityOf } from '../rule.ts'
import type { HealthView } from '../view.ts'
import { tlsMismatch } from './tls-mismatch.ts'

const REMEDIES: Readonly<Record<PortFault, string>> = {
  unreachable:
    'Check the firewall or network policy, and the address on which the server listens. If this machine may reach only the AdminServer, pass --skip client-port to health check, or set "thresholds: {client-port: {warn: null, critical: null}}" in zkops.yaml.',
  handshake:
    'Search the server log for "Failed to initialize a channel", and correct the location, password or type of ssl.keyStore or ssl.trustStore.',
  mismatch: `${tlsMismatch.explanation.remedy} If they are right, check the server's certificate and ssl.trustStore.`,
}
const PRIVATE_PLAIN_PORT = ' If only the plaintext port is closed on purpose, set ports.client to null there.'

export const clientPort: Rule = rule(
  {
    code: 'health.client-port',
    summary: 'A member is serving, but clients cannot use one of its client ports.',
    cause:
      'A firewall blocks the port, the server listens on another address, or it cannot load its TLS key store or trust store.',
    evidence: 'The port, and the share of the members with that kind of port (plaintext or TLS) on which it fails.',
    remedy: REMEDIES.unreachable,
    source: 'srvr or a TLS handshake on each client port in zkops.yaml, zoo.cfg, the membership and conf',
    limits: { warn: 1, critical: 100, unit: '%' },
    perMember: true,
  },
  function* (view, limits) {
    for (const member of view.members) {
      const ports = view.clientPorts?.get(memberKey(member)) ?? []
      for (const one of ports) {
        if (one.answer !== 'no') continue
        const { kind, host, port, fault, why } = one
        const percent = failingPercent(view, kind)
        // A failed handshake does not depend on where the monitor runs, and a mismatch may be the monitor's own fault.
        const reached = severityOf(fault === 'handshake' ? 100 : percent, limits)
        if (reached === null) continue
        const isEverywhere = percent === 100 && fault !== 'mismatch' && !view.expected.singleMember
        const clients = `${kind === 'tls' ? 'TLS' : 'plaintext'} clients`
        yield {
          member,
          severity: fault === 'mismatch' ? 'warning' : reached,
          message: isEverywhere && view.members.length > 1 ? `${why}; no member accepts ${clients} from here` : why,
          evidence: { kind, host, port, fault, percent },
          remedy: REMEDIES[fault] + (kind === 'plain' && ports.length > 1 ? PRIVATE_PLAIN_PORT : ''),
          expectedInMaintenance: !isEverywhere,
        }
      }
    }
  },
)

/** Members that serve no clients do not count. One whose state is unknown may accept them. */
function failingPercent({ members, clientPorts }: HealthView, kind: ClientPortKind): number {
  const answers = members.flatMap((member) => {
    const port = clientPorts?.get(memberKey(member))?.find((one) => one.kind === kind)
    return port?.answer ?? (stateOf(member) === 'unknown' ? 'unknown' : [])
  })
  return Math.round((100 * answers.filter((answer) => answer === 'no').length) / answers.length)
}
