import { numberOf } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-M09',
    code: 'config.max-client-connections',
    level: 'MEDIUM',
    summary: 'The connection limit per address is disabled or too low.',
    cause:
      'With maxClientCnxns=0, one client can exhaust the server. Below 10, clients and health checks that share an address are refused.',
    evidence: 'The value.',
    remedy: 'Set maxClientCnxns to 60, or to the number that clients sharing an address need.',
    source: 'NIOServerCnxnFactory, "Too many connections"',
  },
  function* (member, { release }) {
    const count = numberOf(member, 'maxClientCnxns', release)
    if (count === null || count >= 10 || count < 0) return
    const message =
      count === 0
        ? 'maxClientCnxns=0: one address can use up all connections'
        : `only ${count} connections are allowed per address`
    const level = count === 0 ? 'LOW' : undefined
    yield { setting: member.settings.get('maxClientCnxns'), level, message, evidence: { count } }
  },
)
