/* Lint rules about TLS between servers and with clients. */

import { unbracketed } from '../../support/host-port.ts'
import { ipv4, ipv6 } from '../java/inet.ts'
import { isNetty, isOn, type Member, settingOf } from '../member.ts'
import { isSince, type Release } from '../release.ts'
import { fipsEffects } from '../security/fips.ts'
import { ownEntries } from '../topology.ts'
import { type MemberIssue, memberRule, type Rule } from './rule.ts'

const RESERVED_IPV4_RANGES = {
  currentNetwork: /^0\./,
  loopback: /^127\./,
  private: /^(10|172\.(1[6-9]|2\d|3[01])|192\.168)\./,
  carrierGradeNat: /^100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7])\./,
  linkLocal: /^169\.254\./,
  documentation: /^(192\.0\.2|198\.51\.100|203\.0\.113)\./,
}
/** 2000::/3. */
const GLOBAL_UNICAST_IPV6 = /^[23][0-9a-f]{3}:/
const DOCUMENTATION_IPV6 = '2001:db8:'

/** True for an IP literal outside the private ranges. */
function isPublic(host: string): boolean {
  const v4 = ipv4(host)
  if (v4 !== undefined) return !Object.values(RESERVED_IPV4_RANGES).some((range) => range.test(v4))
  const v6 = ipv6(unbracketed(host))
  if (v6 === undefined) return false
  return GLOBAL_UNICAST_IPV6.test(v6) && !v6.startsWith(DOCUMENTATION_IPV6)
}

function incompleteClientTls(member: Member, release: Release): readonly MemberIssue[] {
  if (release.minor < 5) return []
  const port = settingOf(member, 'secureClientPort')
  // Before 3.9, port 0 disables the listener.
  const isPortOpen = port !== undefined && (port.value !== '0' || release.minor >= 9)
  // From 3.10 on, a server entry can open the TLS port. If several entries may be this member's, all must have one.
  const entries = release.minor >= 10 ? ownEntries(member) : []
  const tlsEntry = entries.every(({ secureClient }) => secureClient != null) ? entries[0]?.setting : undefined
  if (!isPortOpen && tlsEntry === undefined) return []

  const missingSettings: string[] = []
  if (!isNetty(member)) missingSettings.push('serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory')
  if (settingOf(member, 'ssl.keyStore.location') === undefined) missingSettings.push('ssl.keyStore.location')
  if (missingSettings.length === 0) return []

  const subject = port === undefined ? 'a TLS client address' : 'secureClientPort'
  return [
    {
      setting: port ?? tlsEntry,
      message: `${subject} needs ${missingSettings.join(' and ')}`,
      evidence: { missing: missingSettings },
    },
  ]
}

function incompleteQuorumTls(member: Member, release: Release): readonly MemberIssue[] {
  if (!isSince(release, '3.5.5') || !isOn(member, 'sslQuorum', release)) return []
  const requiredKeys = ['ssl.quorum.keyStore.location', 'ssl.quorum.trustStore.location']
  const missingSettings = requiredKeys.filter((key) => settingOf(member, key) === undefined)
  if (missingSettings.length === 0) return []
  const message = `sslQuorum needs ${missingSettings.join(' and ')}`
  return [{ setting: settingOf(member, 'sslQuorum'), message, evidence: { missing: missingSettings } }]
}

export const TLS_RULES: readonly Rule[] = [
  memberRule({
    code: 'config.quorum-open',
    level: 'HIGH',
    summary: 'Unauthenticated servers can join the quorum.',
    cause: 'Members have public addresses, and neither sslQuorum nor quorum.auth is on.',
    evidence: 'The addresses.',
    remedy: 'Enable sslQuorum or quorum SASL, or use a private network.',
    source: 'CVE-2018-8012',
    *check(member, { release, facts }) {
      const authenticatesPeers =
        isOn(member, 'sslQuorum', release) || isOn(member, 'quorum.auth.serverRequireSasl', release)
      if (authenticatesPeers) return
      const hosts = [...member.ensemble.servers.values()].flatMap(({ addresses }) => addresses.map(({ host }) => host))
      const publicHosts = [...new Set(hosts)].filter((host) => (facts.addresses.get(host) ?? [host]).some(isPublic))
      if (publicHosts.length > 0) {
        yield {
          key: 'sslQuorum',
          message: `the quorum ports of ${publicHosts.join(', ')} are on public addresses without authentication`,
          evidence: { hosts: publicHosts },
        }
      }
    },
  }),
  memberRule({
    code: 'config.tls-incomplete',
    level: 'HIGH',
    summary: 'TLS is enabled, but its configuration is incomplete.',
    cause: 'secureClientPort is set without Netty or a key store, or sslQuorum without a key store and trust store.',
    evidence: 'The missing settings.',
    remedy: 'Add the missing settings.',
    source: 'NettyServerCnxnFactory, X509Util',
    check: (member, { release }) => [...incompleteClientTls(member, release), ...incompleteQuorumTls(member, release)],
  }),
  memberRule({
    code: 'config.tls-half-migrated',
    level: 'MEDIUM',
    summary: 'The migration to quorum TLS is incomplete.',
    cause:
      'Quorum stores are configured without sslQuorum or portUnification, or portUnification still accepts plaintext.',
    evidence: 'The settings.',
    remedy: 'Set portUnification=true, then sslQuorum=true, then portUnification=false, with a rolling restart each.',
    source: 'zkops help roll',
    *check(member, { release }) {
      if (!isSince(release, '3.5.5')) return
      const usesTls = isOn(member, 'sslQuorum', release)
      const acceptsBoth = isOn(member, 'portUnification', release)
      const store = settingOf(member, 'ssl.quorum.keyStore.location')
      if (store !== undefined && !usesTls && !acceptsBoth) {
        yield { setting: store, message: 'quorum stores are configured, but sslQuorum is off' }
      }
      if (acceptsBoth) {
        yield {
          setting: settingOf(member, 'portUnification'),
          message: 'portUnification=true: plaintext is still accepted between servers',
          evidence: { sslQuorum: usesTls },
        }
      }
    },
  }),
  memberRule({
    code: 'config.hostname-verification',
    level: 'MEDIUM',
    summary: 'The host name in certificates is not checked.',
    cause: 'hostnameVerification is false. Before 3.8.7 and 3.9.6, fips-mode also disables it for the quorum.',
    evidence: 'The setting.',
    remedy: 'Set hostnameVerification to true, and fips-mode=false if ZooKeeper itself should verify host names.',
    source: 'ZKTrustManager, X509Util',
    *check(member, { release }) {
      for (const key of ['ssl.hostnameVerification', 'ssl.quorum.hostnameVerification']) {
        const setting = settingOf(member, key)
        if (setting?.value.toLowerCase() === 'false') {
          yield { setting, message: `${key}=false: any certificate from a trusted CA is accepted for any host` }
        }
      }
      const quorumSetting = settingOf(member, 'ssl.quorum.hostnameVerification')
      const { skipsHosts } = fipsEffects(settingOf(member, 'fips-mode')?.value, release)
      if (skipsHosts && isOn(member, 'sslQuorum', release) && quorumSetting?.value.toLowerCase() === 'true') {
        yield { setting: quorumSetting, message: 'fips-mode is on, so this setting is not used for the quorum' }
      }
    },
  }),
  memberRule({
    code: 'config.inline-password',
    level: 'LOW',
    summary: 'The configuration file contains a password.',
    cause: 'The password is exposed through the AdminServer, JMX and every copy of the file.',
    evidence: 'The key; never the password.',
    remedy: 'Move the password to a separate file, and set the matching passwordPath key.',
    source: 'X509Util',
    *check(member, { release }) {
      if (release.minor < 8) return
      for (const setting of member.settings.values()) {
        if (/^ssl\.(quorum\.)?(key|trust)Store\.password$/.test(setting.key)) {
          yield { setting, message: `${setting.key} is set in the file`, remedy: `Use ${setting.key}Path.` }
        }
      }
    },
  }),
  memberRule({
    code: 'config.close-socket',
    level: 'LOW',
    summary: 'Closing TLS connections can block pings.',
    cause: 'sslQuorum is on without leader.closeSocketAsync and learner.closeSocketAsync.',
    evidence: 'The missing settings.',
    remedy: 'Set leader.closeSocketAsync=true and learner.closeSocketAsync=true.',
    source: 'configuration parameters',
    *check(member, { release }) {
      if (release.minor < 7 || !isOn(member, 'sslQuorum', release)) return
      const missingSettings = ['leader.closeSocketAsync', 'learner.closeSocketAsync'].filter(
        (key) => !isOn(member, key, release),
      )
      if (missingSettings.length > 0) {
        yield {
          key: missingSettings[0],
          message: `sslQuorum is enabled without ${missingSettings.join(' and ')}`,
          evidence: { missing: missingSettings },
        }
      }
    },
  }),
]
