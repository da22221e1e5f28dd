/* Lint rules about how clients and servers are authenticated and audited. */

import { isOn, type Member, settingOf } from '../member.ts'
import { judgeLogins } from '../security/login.ts'
import { jaasPath } from '../security/login-section.ts'
import { memberRule, type Rule, whenSet } from './rule.ts'

export const AUTHENTICATION_RULES: readonly Rule[] = [
  memberRule({
    code: 'config.kerberos-reconfig',
    level: 'LOW',
    summary: 'New members are rejected until the others restart.',
    cause: 'With Kerberos between servers, the list of authorized hosts is read only at startup.',
    evidence: 'The settings.',
    remedy: 'Perform a rolling restart after adding a member.',
    source: 'QuorumPeer.initialize, SaslQuorumAuthServer',
    *check(member, { release }) {
      const principal = settingOf(member, 'quorum.auth.kerberos.servicePrincipal')
      if (principal === undefined) return
      if (isOn(member, 'quorum.auth.enableSasl', release) && isOn(member, 'reconfigEnabled', release)) {
        yield {
          setting: principal,
          message: 'members added by reconfig are rejected until the others have restarted',
        }
      }
    },
  }),
  memberRule({
    code: 'config.sasl-login',
    level: 'HIGH',
    summary: 'SASL is enabled, but logins cannot succeed.',
    cause:
      'fips-mode blocks DIGEST-MD5, the JAAS file is invalid or lacks a section, user or password, or the Kerberos principal in QuorumServer does not match quorum.auth.kerberos.servicePrincipal.',
    evidence: 'The fault; never a password. Without --check-files, the JAAS file is not read and this is a note.',
    remedy: 'Correct the JAAS file or the service principal. For DIGEST-MD5, set fips-mode=false.',
    source: 'SecurityUtils, ServerCnxnFactory, SaslQuorumAuthServer',
    *check(member, { release, facts, members }) {
      const loginEvidence = (config: Member) => ({
        config,
        release,
        jaas: facts.jaas?.get(jaasPath(config) ?? ''),
        // If several members name the same path, the file on this machine may be a peer's and not this member's.
        mayBeOfPeer: members.some((peer) => peer !== config && jaasPath(peer) === jaasPath(config)),
      })
      const peers = members.filter((peer) => peer !== member)
      for (const verdict of judgeLogins(loginEvidence(member), peers.map(loginEvidence))) {
        // The answer says whether a login can succeed. An uncertain one is reported only if it comes with a remedy.
        if (verdict.answer === 'yes' || (verdict.answer === 'unknown' && verdict.remedy === undefined)) continue
        yield {
          message: verdict.why,
          remedy: verdict.remedy ? `${verdict.remedy}.` : undefined,
          level: verdict.answer === 'no' ? 'HIGH' : 'LOW',
        }
      }
    },
  }),
  memberRule({
    code: 'config.forwarded-for',
    level: 'HIGH',
    summary: 'Clients can spoof their address.',
    cause: 'IPAuthenticationProvider.usexforwardedfor=true trusts a header that any client can send.',
    evidence: 'The line.',
    remedy: 'Remove the setting, unless the server is reachable only through a proxy that sets the header.',
    source: 'CVE-2024-51504',
    *check(member) {
      const setting = settingOf(member, 'IPAuthenticationProvider.usexforwardedfor')
      if (setting?.value.toLowerCase() === 'true') yield { setting, message: 'the ip scheme trusts X-Forwarded-For' }
    },
  }),
  memberRule({
    code: 'config.plain-and-tls',
    level: 'LOW',
    summary: 'Clients can also connect without TLS.',
    cause: 'clientPort and secureClientPort are both open.',
    evidence: 'Both ports.',
    remedy: 'Close clientPort once all clients use TLS.',
    source: 'QuorumPeerConfig',
    *check(member, { release }) {
      const plainPort = settingOf(member, 'clientPort')
      const tlsPort = settingOf(member, 'secureClientPort')
      if (release.minor < 5 || plainPort === undefined || tlsPort === undefined) return
      // A value of 0 disables a port.
      if (plainPort.value !== '0' && tlsPort.value !== '0') {
        yield {
          setting: plainPort,
          message: `clients may use port ${plainPort.value} without TLS`,
          evidence: { clientPort: plainPort.value, secureClientPort: tlsPort.value },
        }
      }
    },
  }),
  memberRule({
    code: 'config.audit-off',
    level: 'LOW',
    summary: 'The audit log is disabled.',
    cause: 'audit.enable is set to false.',
    evidence: 'The line.',
    remedy: 'If changes must be audited, set audit.enable=true and configure the audit logger.',
    source: 'ZKAuditProvider',
    check: whenSet('audit.enable', false, 'changes are not audited', { sinceMinor: 6 }),
  }),
  memberRule({
    code: 'config.super-digest',
    level: 'MEDIUM',
    summary: 'The superuser password crosses the network in plaintext.',
    cause: 'superDigest is set permanently, and clients connect without TLS.',
    evidence: 'The key; never the digest.',
    remedy:
      'Authenticate as the superuser only over TLS or a trusted network. Remove the digest if reconfig does not need it.',
    source: 'DigestAuthenticationProvider',
    *check(member) {
      const setting = settingOf(member, 'DigestAuthenticationProvider.superDigest')
      const hasTlsPort = settingOf(member, 'secureClientPort') !== undefined
      const hasPlainPort =
        settingOf(member, 'clientPort') !== undefined ||
        [...member.ensemble.servers.values()].some(({ client }) => client !== null)
      // If no client port is found at all, plaintext is assumed.
      if (setting !== undefined && (hasPlainPort || !hasTlsPort)) {
        yield { setting, message: 'superDigest is set and clients connect without TLS' }
      }
    },
  }),
]
