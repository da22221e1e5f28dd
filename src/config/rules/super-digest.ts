import { settingOf } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-X17',
    code: 'config.super-digest',
    level: 'MEDIUM',
    summary: 'The superuser password crosses the network in plaintext.',
    cause: 'superDigest is set permanently, and clients connect without TLS.',
    evidence: 'The key; never the digest.',
    remedy:
      'Authenticate as the superuser only over TLS or a trusted network. Remove the digest if reconfig does not need it.',
    source: 'DigestAuthenticationProvider',
  },
  function* (member) {
    const setting = settingOf(member, 'DigestAuthenticationProvider.superDigest')
    const secure = settingOf(member, 'secureClientPort') !== undefined
    const plain =
      settingOf(member, 'clientPort') !== undefined ||
      [...member.ensemble.servers.values()].some(({ client }) => client !== null)
    if (setting !== undefined && (plain || !secure))
      yield { setting, message: 'superDigest is set and clients connect without TLS' }
  },
)
