/* Lint rules about TLS between servers and with clients. */

import { unbracketed } from '../../support/host-port.ts'
import { ipv4, ipv6 } from '../java/inet.ts'
import { isNetty, isOn, type Member, settingOf } from '../member.ts'
import { isSince, type Release } from '../release.ts'
import { fipsEffects } from '../security/fips.ts'
import { ownEntries } from '../topology.ts'
import { type MemberIssue, memberRule, type Rule } from './rule.ts'

/** The private, loopback, carrier-grade NAT, link-local and documentation ranges. */
const RESERVED_IPV4 =
  /^(0|10|127|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7])|169\.254|172\.(1[6-9]|2\d|3[01])|192\.168|192\.0\.2|198\.51\.100|203\.0\.113)\./
const DOCUMENTATION_IPV6 = '2001:db8:'

/** True for an IP literal outside the private ranges. */
function isPublic(host: string): boolean {
  const v4 = ipv4(host)
  if (v4 !== undefined) return !RESERVED_IPV4.test(v4)
  const v6 = ipv6(unbracketed(host))
  if (v6 === undefined) return false
  const isGlobalUnicast = /^[23]/.test(v6) && v6.split(':')[0]!.length === 4
  return isGlobalUnicast && !v6.startsWith(DOCUMENTATION_IPV6)
}

function incompleteClientTls(member: Member, release: Release): readonly MemberIssue[] {
  if (release.minor < 5) return []
  const port = settingOf(member, 'secureClientPort')
  // Before 3.9, port 0 disables the listener.
  const isPortOpen = port !== undefined && (port.value !== '0' || release.minor >= 9)
  const entries = release.minor >= 10 ? ownEntries(member) : []
  const entry = entries.every(({ secureClient }) => secureClient != null) ? entries[0]?.setting : undefined
  if (!isPortOpen && entry === undefined) return []

  const missing: string[] = []
  if (!isNetty(member)) missing.push('serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory')
  if (settingOf(member, 'ssl.keyStore.location') === undefined) missing.push('ssl.keyStore.location')
  if (missing.length === 0) return []

  const subject = port === undefined ? 'a TLS client address' : 'secureClientPort'
  return [{ setting: port ?? entry, message: `${subject} needs ${missing.join(' and ')}`, evidence: { missing } }]
}

function incompleteQuorumTls(member: Member, release: Release): readonly MemberIssue[] {
  if (!isSince(release, '3.5.5') || !isOn(member, 'sslQuorum', release)) return []
  const required = ['ssl.quorum.keyStore.location', 'ssl.quorum.trustStore.location']
  const missing = required.filter((key) => settingOf(member, key) === undefined)
  if (missing.length === 0) return []
  const message = `sslQuorum needs ${missing.join(' and ')}`
  return [{ setting: settingOf(member, 'sslQuorum'), message, evidence: { missing } }]
}

export const TLS_RULES: readonly Rule[] = [
  memberRule({
    id: 'L-X07',
    code: 'config.quorum-open',
    level: 'HIGH',
    summary: 'Unauthenticated servers can join the quorum.',
    cause: 'Members have public addresses, and neither sslQuorum nor quorum.auth is on.',
    evidence: 'The addresses.',
    remedy: 'Enable sslQuorum or quorum SASL, or use a private network.',
    source: 'CVE-2018-8012',
    *check(member, { release, facts }) {
      const guarded = isOn(member, 'sslQuorum', release) || isOn(member, 'quorum.auth.serverRequireSasl', release)
      if (guarded) return
      const hosts = [...member.ensemble.servers.values()].flatMap(({ addresses }) => addresses.map(({ host }) => host))
      const open = [...new Set(hosts)].filter((host) => (facts.addresses.get(host) ?? [host]).some(isPublic))
      if (open.length > 0) {
        yield {
          key: 'sslQuorum',
          message: `the quorum ports of ${open.join(', ')} are on public addresses without authentication`,
          evidence: { hosts: open },
        }
      }
    },
  }),
  memberRule({
    id: 'L-X08',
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
    id: 'L-X09',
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
      const ssl = isOn(member, 'sslQuorum', release)
      const unified = isOn(member, 'portUnification', release)
      const store = settingOf(member, 'ssl.quorum.keyStore.location')
      if (store !== undefined && !ssl && !unified) {
        yield { setting: store, message: 'quorum stores are configured, but sslQuorum is off' }
      }
      if (unified) {
        yield {
          setting: settingOf(member, 'portUnification'),
          message: 'portUnification=true: plaintext is still accepted between servers',
          evidence: { sslQuorum: ssl },
        }
      }
    },
  }),
  memberRule({
    id: 'L-X10',
    code: 'config.hostname-verification',
    level: 'MEDIUM',
    summary: 'The host name in certificates is not checked.',
    cause: 'hostnameVerification is false. Before 3.9.6, fips-mode also disables it for the quorum.',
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
    id: 'L-X11',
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
    id: 'L-X12',
    code: 'config.close-socket',
    level: 'LOW',
    summary: 'Closing TLS connections can block pings.',
    cause: 'sslQuorum is on without leader.closeSocketAsync and learner.closeSocketAsync.',
    evidence: 'The missing settings.',
    remedy: 'Set leader.closeSocketAsync=true and learner.closeSocketAsync=true.',
    source: 'configuration parameters',
    *check(member, { release }) {
      if (release.minor < 7 || !isOn(member, 'sslQuorum', release)) return
      const missing = ['leader.closeSocketAsync', 'learner.closeSocketAsync'].filter(
        (key) => !isOn(member, key, release),
      )
      if (missing.length > 0) {
        yield {
          key: missing[0],
          message: `sslQuorum is enabled without ${missing.join(' and ')}`,
          evidence: { missing },
        }
      }
    },
  }),
]
