import { isMembershipUnknown, ownEntries } from '../topology.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-S15',
    code: 'config.no-client-port',
    level: 'HIGH',
    summary: 'The member has no client port.',
    cause: "clientPort is not set, and the member's server entry has no client address.",
    evidence: "The member's server entry.",
    remedy: 'Append ;2181 to the server entry, or set clientPort. Even with reconfig, the member needs a restart.',
    source: 'QuorumPeerConfig.setupClientPort',
  },
  function* (member, { release }) {
    const { settings, ensemble } = member
    if (release.minor < 5 || settings.has('clientPort') || settings.has('secureClientPort')) return
    if (isMembershipUnknown(member) || !settings.has('dataDir')) return
    if (ensemble.servers.size === 0) {
      yield {
        key: 'clientPort',
        message: 'clientPort is not set: clients cannot connect',
        remedy: 'Set clientPort=2181.',
      }
      return
    }
    const entries = ownEntries(member)
    if (entries.length === 0 || entries.some((one) => (one.client ?? one.secureClient) != null)) return
    const subject = entries.length === 1 ? `server.${entries[0]!.id} has no` : 'no server entry has a'
    yield {
      setting: entries[0]!.setting,
      message: `${subject} client address and clientPort is not set: clients cannot connect`,
    }
  },
)
