import { isOn, settingOf } from '../member.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-X13',
    code: 'config.kerberos-reconfig',
    level: 'LOW',
    summary: 'New members are rejected until the others restart.',
    cause: 'With Kerberos between servers, the list of authorized hosts is read only at startup.',
    evidence: 'The settings.',
    remedy: 'Perform a rolling restart after adding a member.',
    source: 'QuorumPeer.initialize, SaslQuorumAuthServer',
  },
  function* (member, { release }) {
    const principal = settingOf(member, 'quorum.auth.kerberos.servicePrincipal')
    if (
      principal !== undefined &&
      isOn(member, 'quorum.auth.enableSasl', release) &&
      isOn(member, 'reconfigEnabled', release)
    ) {
      yield {
        setting: principal,
        message: 'members added by reconfig are rejected until the others have restarted',
      }
    }
  },
)
