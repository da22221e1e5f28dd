import { isOn, settingOf } from '../member.ts'
import { hasBehavior } from '../patch-releases.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-X10',
    code: 'config.hostname-verification',
    level: 'MEDIUM',
    summary: 'The host name in certificates is not checked.',
    cause: 'hostnameVerification is false. In 3.9.0 to 3.9.5, fips-mode also disables it for the quorum.',
    evidence: 'The setting.',
    remedy: 'Set hostnameVerification to true, and fips-mode=false if ZooKeeper itself should verify host names.',
    source: 'ZKTrustManager, X509Util',
  },
  function* (member, { release }) {
    for (const key of ['ssl.hostnameVerification', 'ssl.quorum.hostnameVerification']) {
      const setting = settingOf(member, key)
      if (setting?.value.toLowerCase() === 'false')
        yield { setting, message: `${key}=false: any certificate from a trusted CA is accepted for any host` }
    }
    const quorumSetting = settingOf(member, 'ssl.quorum.hostnameVerification')
    if (
      release.minor >= 9 &&
      !hasBehavior(release, 'verifiesHostsInFipsMode') &&
      isOn(member, 'sslQuorum', release) &&
      quorumSetting?.value.toLowerCase() === 'true' &&
      isOn(member, 'fips-mode', release)
    ) {
      yield { setting: quorumSetting, message: 'fips-mode is on, so this setting is not used for the quorum' }
    }
  },
)
