import { versionOfName } from '../verdict/verdict.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-S12',
    code: 'config.dynamic-name-version',
    level: 'HIGH',
    summary: 'The name of the dynamic file is misread as a version.',
    cause: 'The text after the last dot in the name is read as the version if it is hexadecimal: .de, .be, .ad, .face.',
    evidence: 'The name and the version.',
    remedy: 'Rename the file with another extension, for example zoo.cfg.dynamic.',
    source: 'QuorumPeerConfig.getVersionFromFilename',
  },
  function* (member, { release }) {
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
)
