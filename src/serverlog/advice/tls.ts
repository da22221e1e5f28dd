import { type Advice, refine } from './advice.ts'

/** Clients and servers get the same exceptions from the JVM. */
export const TLS_ADVICE: readonly Advice[] = refine('diagnose.tls', [
  {
    variant: 'host-name',
    when: /Failed to verify (?:both )?host|No (?:subject alternative|name matching)|doesn't match (?:any of the subject|common name)/,
    phrase: 'rejected a certificate that does not contain the name or address of the other side',
    remedy:
      'Add the address, or the name that its reverse DNS lookup gives, to the subject alternative names. In Kubernetes, that name is often of a pod or a service. "getent hosts ADDRESS" shows it.',
  },
  {
    variant: 'expired',
    when: /CertificateExpired|CertificateNotYetValid|certificate_expired|validity check failed|NotAfter:/,
    phrase: 'failed a TLS handshake on a certificate that is expired or not yet valid',
    remedy: 'Find the certificate with "zkops health certs" and renew it. If it is valid, check the clocks.',
  },
  {
    variant: 'key-usage',
    when: /key usage does not (?:permit|allow)|KeyUsage does not allow/i,
    phrase: 'rejected a certificate whose key usage does not cover this connection',
    remedy: 'Issue the certificate with both serverAuth and clientAuth: members act as both.',
  },
  {
    variant: 'untrusted',
    when: /PKIX path|unable to find valid certification path|No trusted certificate|trustAnchors|Failed to trust/,
    phrase: 'does not trust the certificate of the other side',
    remedy:
      'Add the issuing CA to the trust store of this side, and check that the other side sends its intermediate certificates.',
  },
  {
    variant: 'no-certificate',
    when: /[Ee]mpty (?:client |server )?cert(?:ificate)? chain|null cert chain|certificate_required|peer not authenticated/,
    phrase: 'failed a TLS handshake because the connecting side sent no certificate',
    remedy:
      'Give the connecting side a key store from a CA that the server trusts, or set ssl.clientAuth=none if clients need no certificate.',
  },
  {
    variant: 'rejected',
    when: /fatal alert: (?:bad_certificate|certificate_unknown|unknown_ca|unsupported_certificate)/,
    phrase: 'had its certificate rejected by the other side',
    remedy:
      'Read the log of the other side, which has the reason, such as an unknown CA, a wrong name or an expired certificate.',
  },
  {
    variant: 'aborted',
    // The two bytes are an alert, which the other side has sent unencrypted.
    when: /Insufficient buffer remaining for AEAD cipher fragment \(2\)/,
    phrase: 'had a TLS handshake aborted by the other side',
    remedy: 'Read the log of the other side. It may have timed out, or rejected the certificate.',
  },
  {
    variant: 'no-common-cipher',
    when: /no cipher suites in common|No appropriate protocol|protocol_version|protocol version|not enabled or (?:not )?supported|Unsupported ?[Cc]ipher|No available authentication scheme|handshake_failure/,
    phrase: 'could not agree on a TLS version or cipher suite with the other side',
    remedy:
      'Compare ssl.enabledProtocols and ssl.ciphersuites on both sides. A key store without a private key of a suitable type gives the same error.',
  },
  {
    variant: 'needs-netty',
    when: /supported in NIOServerCnxn/,
    phrase: 'cannot use TLS with the default connection factory',
    remedy: 'Set serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory.',
  },
  {
    variant: 'store',
    when: /Failed to create (?:key|trust) ?manager|X509Exception\$|Error creating SSL context|[Kk]ey[Ss]tore/i,
    phrase: 'could not load its key store or trust store',
    remedy:
      'Correct the location, type, password or permissions of the store, as the deepest cause in the log says. Check it with "zkops health certs".',
  },
  {
    variant: 'plaintext-peer',
    when: /not an SSL|nrecognized SSL message|NotSslRecord/,
    phrase: 'received plaintext on a TLS connection',
    remedy:
      'Enable TLS on the other side (zookeeper.client.secure=true for a client, sslQuorum for a member), or point it to the plaintext port.',
  },
  {
    variant: 'plaintext-port',
    when: /Len error|Invalid server id|Connection broken for id/,
    phrase: 'received a TLS handshake on a plaintext port',
    remedy: 'Point the client to secureClientPort. Between members, sslQuorum must be equal, or portUnification set.',
  },
])
