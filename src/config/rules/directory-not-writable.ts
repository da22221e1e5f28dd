import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-S14',
    code: 'config.directory-not-writable',
    level: 'HIGH',
    summary: 'The configuration directory is not writable, which reconfiguration requires.',
    cause:
      'The directory is a read-only mount (a ConfigMap), has the wrong owner, or is owned by configuration management. A membership change succeeds but is lost at the next restart.',
    evidence: "The directory, checked for the server's user.",
    remedy: 'Copy the initial configuration to a writable directory that the service user owns.',
    source: 'QuorumPeer.setQuorumVerifier, writeDynamicConfig',
  },
  function* (member, { release }) {
    const setting = member.settings.get('reconfigEnabled')
    if (setting?.value.toLowerCase() === 'true' && !member.writable && release.minor >= 5) {
      yield { setting, message: 'reconfigEnabled=true, but the configuration directory is not writable' }
    }
  },
)
