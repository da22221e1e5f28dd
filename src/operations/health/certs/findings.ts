/* The `zkops explain` entries for the findings of `health certs`. */
import { type FindingCatalogue, findingFactory } from '../../../support/finding.ts'

export const CERTS_FINDINGS = {
  'certs.expired': {
    summary: 'A certificate has expired or is not yet valid.',
    cause: 'The certificate was not renewed in time, or the clock is wrong.',
    evidence: 'The validity period and where the certificate was found.',
    remedy:
      'Issue a new certificate with the same names and install it in the key store. Do not restart anything first: existing connections continue, but new ones fail.',
    source:
      "the certificate's validity period; Java checks it at every handshake, except for certificates in a trust store",
  },
  'certs.expires': {
    summary: 'A certificate expires soon.',
    cause: 'The certificate is near the end of its validity period.',
    evidence: 'The days left and where the certificate was found.',
    remedy:
      'Replace the certificate now, one member at a time. Servers reload it without a restart only with sslQuorumReloadCertFiles (quorum) or client.certReload (clients).',
    source: "the certificate's validity period",
  },
  'certs.same-day': {
    summary: 'The certificates of most voters expire on the same day.',
    cause: 'The certificates were issued together.',
    evidence: 'The members and the expiry date.',
    remedy: 'Replace the certificates on different days, so that one mistake cannot stop the ensemble.',
    source: "the certificates' validity periods",
  },
  'certs.host': {
    summary: "A certificate does not match the member's host name.",
    cause: 'The certificate was issued for another name, or the member was renamed.',
    evidence: 'The host name and the names in the certificate.',
    remedy:
      "Issue a certificate that lists all of the member's names as subject alternative names. The other members reject it at its next start unless ssl.quorum.hostnameVerification is off. Only 3.9.0 to 3.9.5 skip this check while fips-mode is on (the default).",
    source: 'ZKTrustManager; subject alternative names first, then the common name',
  },
  'certs.untrusted': {
    summary: 'A certificate is not trusted by a member or by --tls-ca.',
    cause:
      'The trust store lacks the CA certificate, an intermediate certificate is missing or outdated, or the chain breaks a constraint of a CA.',
    evidence: 'The members concerned and the issuer of the last certificate in the chain.',
    remedy:
      "Add the CA certificate to the trust store of each member, or the missing intermediate certificate to the key's chain.",
    source: 'PKIXValidator: every link of the chain, up to a trusted certificate',
  },
  'certs.rejected': {
    summary: 'A server rejects the client certificate of zkops.',
    cause:
      "The client certificate lacks an intermediate certificate or clientAuth, has expired, or has an issuer that the server's trust store lacks.",
    evidence: 'The subject, and the issuer of the last certificate in the chain.',
    remedy: 'Pass the certificate together with its intermediate certificates, or add its CA to ssl.trustStore.',
    source: 'a TLS handshake with the client port',
  },
  'certs.not-checked': {
    summary: 'A file, a certificate chain or a requested port could not be judged.',
    cause:
      'A password is missing, the membership is unknown, or zkops does not support the key, the encryption or a constraint in the chain.',
    evidence: 'The file or the chain.',
    remedy: 'Pass --store-password-file. Test other files on a single member first.',
    source: 'the file',
  },
  'certs.no-ca': {
    summary: 'The issuer of a certificate file was not checked.',
    cause: 'No CA certificates were specified.',
    evidence: 'The file.',
    remedy: 'Pass the CA certificates with --tls-ca.',
    source: 'the command line',
  },
  'certs.usage': {
    summary: 'A certificate lacks a required key usage.',
    cause: 'The certificate is for servers only or clients only, but members act as both toward each other.',
    evidence: 'The missing usages.',
    remedy: 'Issue a certificate with serverAuth and clientAuth.',
    source: 'extended key usage; Java checks it on both sides',
  },
  'certs.weak': {
    summary: 'A certificate has a weak key.',
    cause: 'The key is old or was generated with too small a size.',
    evidence: 'The key type and size.',
    remedy: 'Generate a new key: RSA with at least 2048 bits, or EC with at least 256 bits.',
    source: 'jdk.certpath.disabledAlgorithms: newer Java versions reject more key sizes',
  },
  'certs.served-differs': {
    summary: 'A server presents a different certificate than the one in its key store.',
    cause: 'The key store was replaced, but the server still uses the old certificate.',
    evidence: 'Both certificates and their expiry dates.',
    remedy: 'Run "zkops roll restart", or set sslQuorumReloadCertFiles or client.certReload.',
    source: 'a TLS handshake, compared with the key store',
  },
  'certs.store': {
    summary: 'A key or trust store cannot be used.',
    cause:
      'The file is missing, corrupt or unreadable for the server, its password, type or key format is wrong, or it has no matching key.',
    evidence: 'The file and the error.',
    remedy: 'Fix the store before the member restarts; otherwise the member will fail to start or be unreachable.',
    source: 'the file, opened with the configured password',
  },
  'certs.store-unknown': {
    summary: 'A key or trust store cannot be read by zkops.',
    cause:
      'Its type (BCFKS) or encryption is not supported, access is denied, or its host cannot be reached or lacks keytool or openssl.',
    evidence: 'The file and the reason.',
    remedy: 'Check that the host can be reached, or inspect the store with keytool -list -v.',
    source: 'the file',
  },
  'certs.plain': {
    summary: 'A port that should use TLS does not.',
    cause:
      'The server runs with an older configuration, its Java disables all configured cipher suites, or another program uses the port.',
    evidence: 'The port and its response.',
    remedy:
      'Check which process listens on the port, and search the log for "No appropriate protocol". To apply a changed configuration, run "zkops roll restart".',
    source: 'a TLS handshake',
  },
  'certs.unreachable': {
    summary: 'A port is not reachable.',
    cause: 'The server is down, a firewall blocks the port, or nothing listens on it.',
    evidence: 'The port and the error.',
    remedy: 'Start the server, open the port to this host, or run this command on the member.',
    source: 'a TCP connection attempt',
  },
  'certs.not-asked': {
    summary: 'The quorum and election ports were not checked.',
    cause:
      'The ports are not known to use TLS. A handshake can disturb a plaintext election port, which reads the first bytes as a server id.',
    evidence: 'The members concerned.',
    remedy: "Pass --config with a member's zoo.cfg, or --quorum-tls if all members use quorum TLS.",
    source: 'QuorumCnxManager.handleConnection',
  },
  'certs.none': {
    summary: 'No certificates were found.',
    cause: 'No port is known to use TLS, and no configuration names a key or trust store.',
    evidence: 'None.',
    remedy: 'If the members use TLS, pass --config zoo.cfg, or --connect with their secure port and --tls-ca.',
    source: 'the command line and the inventory',
  },
} satisfies FindingCatalogue

export const certsFinding = findingFactory(CERTS_FINDINGS)
