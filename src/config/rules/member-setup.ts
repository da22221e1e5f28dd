/* Lint rules about a member's own ports, directories and role. */

import { posix } from 'node:path'
import { isTemporary, PERSISTENT_DIRECTORY_REMEDY } from '../temporary-path.ts'
import { isMembershipUnknown, ownEntries } from '../topology.ts'
import { entryClashes, settingClashes } from './clashes.ts'
import { filesRule, memberRule, type Rule } from './rule.ts'

export const MEMBER_SETUP_RULES: readonly Rule[] = [
  memberRule({
    code: 'config.no-client-port',
    level: 'HIGH',
    summary: 'The member has no client port.',
    cause: "clientPort is not set, and the member's server entry has no client address.",
    evidence: "The member's server entry.",
    remedy: 'Append ;2181 to the server entry, or set clientPort. Even with reconfig, the member needs a restart.',
    source: 'QuorumPeerConfig.setupClientPort',
    *check(member, { release }) {
      const { settings, ensemble } = member
      if (release.minor < 5 || settings.has('clientPort') || settings.has('secureClientPort')) return
      if (isMembershipUnknown(member) || !settings.has('dataDir')) return

      // A standalone server has no server entry that could supply the port.
      if (ensemble.servers.size === 0) {
        yield {
          key: 'clientPort',
          message: 'clientPort is not set: clients cannot connect',
          remedy: 'Set clientPort=2181.',
        }
        return
      }

      // If the member's id is unknown, any entry may be its own, so all of them must lack a client address.
      const entries = ownEntries(member)
      if (entries.length === 0 || entries.some((entry) => entry.client !== null || entry.secureClient != null)) return
      const subject = entries.length === 1 ? `server.${entries[0]!.id} has no` : 'no server entry has a'
      yield {
        setting: entries[0]!.setting,
        message: `${subject} client address and clientPort is not set: clients cannot connect`,
      }
    },
  }),
  memberRule({
    code: 'config.relative-directory',
    level: 'MEDIUM',
    summary: 'A data directory has a relative path.',
    cause:
      'dataDir or dataLogDir does not begin with a slash. If started from another working directory, the server starts with an empty database.',
    evidence: 'The path.',
    remedy: 'Use an absolute path.',
    source: 'VerifyingFileFactory',
    *check(member) {
      for (const key of ['dataDir', 'dataLogDir']) {
        const setting = member.settings.get(key)
        if (setting === undefined || setting.value.startsWith('/')) continue
        yield { setting, message: `${key}=${setting.value} depends on the working directory of the server` }
      }
    },
  }),
  filesRule({
    code: 'config.shared-port',
    level: 'ERROR',
    summary: 'Two members on one host share a port or a directory.',
    cause: 'An entry or file was copied. The second member cannot bind its port, or both write to the same directory.',
    evidence: 'The members and the shared port or directory.',
    remedy: 'Assign separate ports and directories to each member.',
    source: 'QuorumCnxManager, NIOServerCnxnFactory',
    check: ({ members }) => [...entryClashes(members), ...settingClashes(members)],
  }),
  memberRule({
    code: 'config.peer-type',
    level: 'MEDIUM',
    summary: 'peerType contradicts the server entry.',
    cause: 'The role was changed in only one place. The server entry takes precedence, and the server logs a warning.',
    evidence: 'Both roles.',
    remedy: 'Remove peerType. Since 3.5, the server entry is sufficient.',
    source: 'QuorumPeerConfig.setupPeerType',
    *check(member, { release }) {
      const setting = member.settings.get('peerType')
      // Since 3.5, an observer needs no peerType.
      if (setting === undefined && release.minor >= 5) return
      const peerType = setting?.value.toLowerCase() ?? 'participant'
      const entries = ownEntries(member)
      // If the member's id is unknown, any entry may be its own, so one with the same role is enough.
      if (entries.length === 0 || entries.some(({ role }) => role === peerType)) return
      const { id, role } = entries[0]!
      const contradiction = entries.length === 1 ? `server.${id} is ${role}` : 'no server entry has that role'
      yield {
        setting,
        key: 'peerType',
        message: `peerType is ${peerType}, but ${contradiction}`,
        evidence: { peerType, role },
      }
    },
  }),
  memberRule({
    code: 'config.temporary-directory',
    level: 'HIGH',
    summary: 'Data is stored in a directory that gets cleaned up.',
    cause:
      'Temporary directories are emptied at boot or after some days. In /var/log, transaction logs are mistaken for text logs and deleted.',
    evidence: 'The path.',
    remedy: PERSISTENT_DIRECTORY_REMEDY,
    source: 'conf/zoo_sample.cfg',
    *check(member) {
      for (const key of ['dataDir', 'dataLogDir']) {
        const setting = member.settings.get(key)
        if (setting === undefined) continue
        const path = posix.normalize(setting.value)
        if (isTemporary(path)) {
          yield {
            setting,
            message: `${key} is ${setting.value}: a reboot or the cleanup of temporary files deletes the data`,
          }
        } else if (/^\/var\/log(\/|$)/.test(path)) {
          const message = `${key} is ${setting.value}: a cleanup of old log files there deletes data`
          yield { setting, level: 'MEDIUM', message }
        }
      }
    },
  }),
]
