import { isOn, settingOf } from '../member.ts'
import { isSince } from '../release.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-X09',
    code: 'config.tls-half-migrated',
    level: 'MEDIUM',
    summary: 'The migration to quorum TLS is incomplete.',
    cause:
      'Quorum stores are configured without sslQuorum or portUnification, or portUnification still accepts plaintext.',
    evidence: 'The settings.',
    remedy: 'Set portUnification=true, then sslQuorum=true, then portUnification=false, with a rolling restart each.',
    source: 'zkops help roll',
  },
  function* (member, { release }) {
    if (!isSince(release, '3.5.5')) return
    const [ssl, unified] = [isOn(member, 'sslQuorum', release), isOn(member, 'portUnification', release)]
    const store = settingOf(member, 'ssl.quorum.keyStore.location')
    if (store !== undefined && !ssl && !unified)
      yield { setting: store, message: 'quorum stores are configured, but sslQuorum is off' }
    if (unified)
      yield {
        setting: settingOf(member, 'portUnification'),
        message: 'portUnification=true: plaintext is still accepted between servers',
        evidence: { sslQuorum: ssl },
      }
  },
)
