/* Lint rules about the files that a reconfiguration writes. */

import { whileStopped } from '../../support/advice.ts'
import { versionOfName } from '../verdict/read-pairs.ts'
import { memberRule, type Rule } from './rule.ts'

export const DYNAMIC_FILE_RULES: readonly Rule[] = [
  memberRule({
    code: 'config.dynamic-name-version',
    level: 'HIGH',
    summary: 'The name of the dynamic file is misread as a version.',
    cause: 'The text after the last dot in the name is read as the version if it is hexadecimal: .de, .be, .ad, .face.',
    evidence: 'The name and the version.',
    remedy: 'Rename the file with another extension, for example zoo.cfg.dynamic.',
    source: 'QuorumPeerConfig.getVersionFromFilename',
    *check(member, { release }) {
      const setting = member.settings.get('dynamicConfigFile')
      if (setting === undefined || release.minor < 5) return
      const version = versionOfName(setting.value)
      if (version === null || /\.dynamic\.[0-9a-f]+$/.test(setting.value)) return
      yield {
        setting,
        message: `the server reads ${setting.value} as membership version 0x${version}`,
        evidence: { version: `0x${version}` },
      }
    },
  }),
  memberRule({
    code: 'config.leftover-next',
    level: 'HIGH',
    summary: 'A proposed configuration was left next to the configuration file.',
    cause:
      'A reconfiguration did not finish. While the file exists, electing a leader requires a quorum of both memberships.',
    evidence: 'The file <config>.dynamic.next.',
    remedy: `Check with "zkops reconfig show" that no reconfiguration is in progress. ${whileStopped('remove the file')}`,
    source: 'QuorumPeerConfig.parse, QuorumPeer.getLastSeenQuorumVerifier',
    *check(member, { release }) {
      if (member.hasNextDynamicFile && member.dynamic !== null && release.minor >= 5) {
        yield { message: `${member.file}.dynamic.next is left over from an unfinished reconfiguration` }
      }
    },
  }),
  memberRule({
    code: 'config.directory-not-writable',
    level: 'HIGH',
    summary: 'The configuration directory is not writable, which reconfiguration requires.',
    cause:
      'The directory is a read-only mount (a ConfigMap), has the wrong owner, or is owned by configuration management. A membership change succeeds but is lost at the next restart.',
    evidence: "The directory, checked for the server's user.",
    remedy: 'Copy the initial configuration to a writable directory that the service user owns.',
    source: 'QuorumPeer.setQuorumVerifier, writeDynamicConfig',
    *check(member, { release }) {
      const setting = member.settings.get('reconfigEnabled')
      if (setting?.value.toLowerCase() === 'true' && !member.writable && release.minor >= 5) {
        yield { setting, message: 'reconfigEnabled=true, but the configuration directory is not writable' }
      }
    },
  }),
]
