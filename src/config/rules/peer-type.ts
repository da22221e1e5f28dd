import { ownEntries } from '../topology.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-S18',
    code: 'config.peer-type',
    level: 'MEDIUM',
    summary: 'peerType contradicts the server entry.',
    cause: 'The role was changed in only one place. The server entry takes precedence, and the server logs a warning.',
    evidence: 'Both roles.',
    remedy: 'Remove peerType. Since 3.5, the server entry is sufficient.',
    source: 'QuorumPeerConfig.setupPeerType',
  },
  function* (member, { release }) {
    const setting = member.settings.get('peerType')
    // Since 3.5, an observer needs no peerType.
    if (setting === undefined && release.minor >= 5) return
    const peerType = setting?.value.toLowerCase() ?? 'participant'
    const entries = ownEntries(member)
    if (entries.length === 0 || entries.some(({ role }) => role === peerType)) return
    const { id, role } = entries[0]!
    yield {
      setting,
      key: 'peerType',
      message: `peerType is ${peerType}, but ${entries.length === 1 ? `server.${id} is ${role}` : 'no server entry has that role'}`,
      evidence: { peerType, role },
    }
  },
)
