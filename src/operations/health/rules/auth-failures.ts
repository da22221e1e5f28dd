import { memberRule, rounded } from '../rule.ts'

const BY_HANDSHAKE = ['auth_failed_count', 'unsuccessful_handshake']
const COUNTERS = [...BY_HANDSHAKE, 'ensemble_auth_fail', 'tls_handshake_exceeded']
const FREQUENT_PER_MINUTE = 10

export const authFailures = memberRule(
  {
    code: 'health.auth-failures',
    summary: 'Authentication or TLS handshakes failed.',
    cause: 'A client with a wrong password or certificate, an expired certificate, or an intrusion attempt.',
    evidence: 'The counters that increased since the previous run.',
    remedy: 'Find the client address in the server log, and check for expired certificates.',
    source: 'auth_failed_count, ensemble_auth_fail, unsuccessful_handshake, tls_handshake_exceeded (3.6 and later)',
    storedMetrics: COUNTERS,
    event: true,
  },
  function* (member, view) {
    // Each run adds one failed handshake when it reads the certificate.
    const own = view.certificates.some((one) => one.isAborted && one.member === member.address.id) ? 1 : 0
    const growth = (name: string) => (view.delta(member, name) ?? 0) - (BY_HANDSHAKE.includes(name) ? own : 0)
    const increases = COUNTERS.map((name) => [name, growth(name)] as const).filter(([, by]) => by > 0)
    if (increases.length === 0) return
    const times = increases.reduce((sum, [, by]) => sum + by, 0)
    const perMinute = COUNTERS.reduce((sum, name) => sum + (view.within(member, name, 60_000) ?? 0), 0)
    const message = `authentication failed ${times === 1 ? 'once' : `${times} times`} ${view.since(member)}`
    const evidence = { ...Object.fromEntries(increases), perMinute: rounded(perMinute) }
    yield { severity: perMinute > FREQUENT_PER_MINUTE ? 'error' : 'warning', message, evidence }
  },
)
