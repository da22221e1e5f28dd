import { type KeyRow, type KeySpec, keySpecs } from './types.ts'

const PASSED_KEYS = keySpecs(
  'passed',
  'ZooKeeperServer, DigestAuthenticationProvider, X509Util, SaslServerCallbackHandler',
  [
    ['skipACL', 'yes-no', 'no', '3.4.0', 'Disables all ACL checks; only the exact value "yes" does this.'],
    [
      'DigestAuthenticationProvider.superDigest',
      'text',
      null,
      '3.4.0',
      'super:<digest>; the password grants unrestricted access.',
    ],
    ['DigestAuthenticationProvider.enabled', 'boolean', 'true', '3.7.0', 'Enables the digest authentication scheme.'],
    [
      'DigestAuthenticationProvider.digestAlg',
      'text',
      'SHA1',
      '3.7.0',
      'Hash algorithm for digest passwords; must be the same on all servers.',
    ],
    ['SASLAuthenticationProvider.superPassword', 'password', null, '3.4.0', 'Password of the SASL user super.'],
    ['X509AuthenticationProvider.superUser', 'text', null, '3.5.1', 'Certificate subject of the superuser.'],
    ['IPAuthenticationProvider.usexforwardedfor', 'boolean', 'false', '3.9.3', 'The ip scheme trusts X-Forwarded-For.'],
    ['superUser', 'text', null, '3.4.0', 'SASL id of the superuser.'],
    ['enforce.auth.enabled', 'boolean', 'false', '3.7.0', 'Clients must authenticate.'],
    ['enforce.auth.schemes', 'list', null, '3.7.0', 'Authentication schemes that satisfy enforce.auth.enabled.'],
    ['sessionRequireClientSASLAuth', 'boolean', 'false', '3.6.0 3.5.9', 'Clients must authenticate with SASL.'],
    ['allowSaslFailedClients', 'boolean', 'false', '3.4.0', 'Clients whose SASL login failed stay connected.'],
    ['letAnySaslUserDoX', 'text', null, '3.5.0', 'A SASL id that matches any other SASL id in ACLs.'],
    ['kerberos.removeHostFromPrincipal', 'boolean', 'false', '3.4.0', 'Removes the host from Kerberos principals.'],
    ['kerberos.removeRealmFromPrincipal', 'boolean', 'false', '3.4.0', 'Removes the realm from Kerberos principals.'],
    [
      'kerberos.minReLoginTimeMs',
      'int ms',
      '60000',
      '3.5.10 3.6.4 3.7.1 3.8.1',
      'Minimum interval between Kerberos logins.',
    ],
    [
      'kerberos.shutdownTimeoutMs',
      'long ms',
      '5000',
      '3.9.7',
      'Time to wait for the ticket renewal thread at shutdown.',
    ],
    ['security.auth_to_local', 'text', null, '3.4.0', 'Rules that map principals.'],
    ['requireKerberosConfig', 'boolean', 'false', '3.4.0', 'Refuses to run without a Kerberos configuration.'],
    ['kinit', 'path', '/usr/bin/kinit', '3.4.0', 'The kinit program.'],
    ['server.principal', 'text', null, '3.5.7', 'Kerberos principal of servers, for clients.'],
    ['server.realm', 'text', null, '3.4.0', 'Kerberos realm of servers, for clients.'],
    ['sasl.serverconfig', 'text', 'Server', '3.4.0', 'JAAS section of servers.'],
    [
      'fips-mode',
      'boolean',
      'true',
      '3.8.2',
      'Restricts TLS to what FIPS allows; Java then verifies server host names itself. Since 3.9.6, it also blocks DIGEST-MD5 logins.',
      { defaults: { '3.8': 'false' }, implied: 'false' },
    ],
    ['client.portUnification', 'boolean', 'false', '3.5.7', 'The client port accepts both TLS and plaintext.'],
    [
      'client.certReload',
      'boolean',
      'false',
      '3.7.2 3.8.5 3.9.0',
      'Reloads the key and trust stores of the client port when they change.',
    ],
  ],
)

/** Returns the keys of a store that overrides the common store for either incoming or outgoing connections. */
function separateStore(name: string, description: string): readonly KeyRow[] {
  return [
    [`${name}.location`, 'path', null, '3.10.0', `The ${description} (default: the common store).`],
    [`${name}.password`, 'password', null, '3.10.0', `The password of the ${description}.`],
    [`${name}.passwordPath`, 'path', null, '3.10.0', `File that contains the password of the ${description}.`],
    [`${name}.type`, 'text', null, '3.10.0', `The type of the ${description} (default: by file extension).`],
  ]
}

/** Returns the keys for client or quorum TLS. `since` is the release that introduced the prefix. */
function tlsKeys(prefix: string, connections: string, since: string): readonly KeySpec[] {
  const rows: readonly KeyRow[] = [
    ['keyStore.location', 'path', null, since, 'The key store.'],
    ['keyStore.password', 'password', null, since, 'The key store password.'],
    ['keyStore.passwordPath', 'path', null, '3.8.0', 'File that contains the key store password.'],
    ['keyStore.type', 'text', null, '3.5.5', 'JKS, PEM, PKCS12 or BCFKS (default: by file extension).'],
    ['trustStore.location', 'path', null, since, 'The trust store.'],
    ['trustStore.password', 'password', null, since, 'The trust store password.'],
    ['trustStore.passwordPath', 'path', null, '3.8.0', 'File that contains the trust store password.'],
    ['trustStore.type', 'text', null, '3.5.5', 'JKS, PEM, PKCS12 or BCFKS (default: by file extension).'],
    ...separateStore('client.keyStore', 'key store for outgoing connections'),
    ...separateStore('server.trustStore', 'trust store for incoming connections'),
    [
      'protocol',
      'text',
      'TLSv1.2',
      '3.5.5',
      'The protocol. Since 3.9.6, the default is TLSv1.2 with fips-mode and TLSv1.3 without.',
      { defaults: { '3.9.2': 'TLSv1.3', '3.9.3': 'TLSv1.3', '3.9.4': 'TLSv1.3', '3.9.5': 'TLSv1.3' } },
    ],
    ['enabledProtocols', 'list', null, '3.5.5', 'The enabled protocols.'],
    ['ciphersuites', 'list', null, '3.5.5', 'The cipher suites.'],
    ['context.supplier.class', 'class', null, '3.6.0', 'Class that supplies the TLS context.'],
    ['hostnameVerification', 'boolean', 'true', '3.5.5', 'Verifies the host name in certificates.'],
    [
      'clientHostnameVerification',
      'boolean',
      String(prefix === 'ssl.quorum.'),
      '3.9.4',
      'Verifies the host name in client certificates.',
    ],
    [
      'allowReverseDnsLookup',
      'boolean',
      'false',
      '3.8.6 3.9.5',
      'Uses reverse DNS to find a host name when only an address is known.',
      { defaults: prefix === 'ssl.quorum.' ? { '3.8': 'true', '3.9': 'true' } : {}, implied: 'true' },
    ],
    ['crl', 'boolean', 'false', '3.5.5', 'Enables certificate revocation lists.'],
    ['ocsp', 'boolean', 'false', '3.5.5', 'OCSP.'],
    ['clientAuth', 'text', 'need', '3.5.5', 'Whether the peer must present a certificate: none, want or need.'],
    ['handshakeDetectionTimeoutMillis', 'int ms', '5000', '3.5.5', 'How long to wait for the first byte.'],
    ['sslProvider', 'text', 'JDK', '3.9.0', 'JDK or OpenSSL.'],
    ['authProvider', 'text', 'x509', '3.5.0', 'Authentication scheme for certificates.'],
  ]
  const prefixedRows = rows.map(([name, type, defaultValue, firstRelease, description, more]): KeyRow => {
    const withoutPeriod = description.slice(0, -1)
    return [prefix + name, type, defaultValue, firstRelease, `${withoutPeriod} (TLS ${connections}).`, more ?? {}]
  })
  return keySpecs('passed', 'X509Util', prefixedRows)
}

export const SECURITY_KEYS = [
  ...PASSED_KEYS,
  ...tlsKeys('ssl.', 'for clients', '3.5.0'),
  ...tlsKeys('ssl.quorum.', 'between servers', '3.5.5'),
]
