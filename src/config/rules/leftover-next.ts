import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-S13',
    code: 'config.leftover-next',
    level: 'HIGH',
    summary: 'A proposed configuration was left next to the configuration file.',
    cause:
      'A reconfiguration did not finish. While the file exists, electing a leader requires a quorum of both memberships.',
    evidence: 'The file <config>.dynamic.next.',
    remedy:
      'Check the active membership with "zkops reconfig show". If no reconfiguration is in progress, stop the server and remove the file.',
    source: 'QuorumPeerConfig.parse, QuorumPeer.getLastSeenQuorumVerifier',
  },
  function* (member, { release }) {
    if (member.hasNextDynamicFile && member.dynamic !== null && release.minor >= 5) {
      yield { message: `${member.file}.dynamic.next is left over from an unfinished reconfiguration` }
    }
  },
)
