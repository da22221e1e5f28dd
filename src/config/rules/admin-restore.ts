import { settingOf } from '../member.ts'
import { adminAddress, hostKind } from '../topology.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-X03',
    code: 'config.admin-restore',
    level: 'ERROR',
    summary: 'Any client that can reach the AdminServer can replace the database.',
    cause: 'Snapshot and restore require all permissions on the root znode, which its default ACL grants to everyone.',
    evidence: 'The AdminServer address and the commands. The root ACL cannot be checked from configuration files.',
    remedy:
      'Set admin.restore.enabled=false and admin.snapshot.enabled=false, or restrict the ACL of / and the address.',
    source: 'CVE-2025-58457; Commands.RestoreCommand',
  },
  function* (member, { release }) {
    const address = adminAddress(member, release)
    if (release.minor < 9 || address === null || hostKind(address) === 'loopback') return
    const commands = ['restore', 'snapshot'].filter(
      (name) => settingOf(member, `admin.${name}.enabled`)?.value.toLowerCase() !== 'false',
    )
    if (commands.length === 0) return
    yield {
      key: 'admin.restore.enabled',
      message: `AdminServer clients can run ${commands.join(' and ')} unless the ACL of / is restricted`,
      evidence: { address, commands },
    }
  },
)
