import { isNetty, isOn, settingOf } from '../member.ts'
import { isSince } from '../release.ts'
import { ownEntries } from '../topology.ts'
import { memberRule } from './rule.ts'

export const rule = memberRule(
  {
    id: 'L-X08',
    code: 'config.tls-incomplete',
    level: 'HIGH',
    summary: 'TLS is enabled, but its configuration is incomplete.',
    cause: 'secureClientPort is set without Netty or a key store, or sslQuorum without a key store and trust store.',
    evidence: 'The missing settings.',
    remedy: 'Add the missing settings.',
    source: 'NettyServerCnxnFactory, X509Util',
  },
  function* (member, { release }) {
    const has = (key: string) => settingOf(member, key) !== undefined
    const port = settingOf(member, 'secureClientPort')
    const entries = release.minor >= 10 ? ownEntries(member) : []
    const entry = entries.every(({ secureClient }) => secureClient != null) ? entries[0]?.setting : undefined
    if (
      entry !== undefined ||
      (port !== undefined && (port.value !== '0' || release.minor >= 9) && release.minor >= 5)
    ) {
      const missing = [
        ...(isNetty(member) ? [] : ['serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory']),
        ...(has('ssl.keyStore.location') ? [] : ['ssl.keyStore.location']),
      ]
      if (missing.length > 0)
        yield {
          setting: port ?? entry,
          message: `${port === undefined ? 'a TLS client address' : 'secureClientPort'} needs ${missing.join(' and ')}`,
          evidence: { missing },
        }
    }
    if (!isSince(release, '3.5.5') || !isOn(member, 'sslQuorum', release)) return
    const missing = ['ssl.quorum.keyStore.location', 'ssl.quorum.trustStore.location'].filter((key) => !has(key))
    if (missing.length > 0)
      yield {
        setting: settingOf(member, 'sslQuorum'),
        message: `sslQuorum needs ${missing.join(' and ')}`,
        evidence: { missing },
      }
  },
)
