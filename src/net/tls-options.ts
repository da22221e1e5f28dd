import { isIP } from 'node:net'
import { type ConnectionOptions, createSecureContext, type SecureContext, type SecureContextOptions } from 'node:tls'
import type { TlsMaterial } from './exchange.ts'
import { trustedCas } from './trusted-cas.ts'

/** Returns the options of `tls.connect` for a host without brackets. */
export function tlsOptions(host: string, tls: TlsMaterial): ConnectionOptions {
  const { ca, cert, key, minVersion, maxVersion, ciphers, allowPartialTrustChain } = tls
  // SNI does not allow IP addresses. Without a server name, the certificate is checked against the host.
  const servername = tls.servername ?? (isIP(host) === 0 ? host : undefined)
  const all = { ca, cert, key, minVersion, maxVersion, ciphers, allowPartialTrustChain }
  // An undefined value would replace Node's default.
  const options = Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined))
  return {
    ...(ca === undefined ? { secureContext: systemContext(options) } : options),
    ...(servername === undefined ? {} : { servername }),
    ...(tls.verifyHostname === false ? { checkServerIdentity: () => undefined } : {}),
  }
}

/** Loading the system's CA certificates is slow, and a check opens several connections to each member. */
const contexts = new Map<string, SecureContext>()

export function systemContext(options: SecureContextOptions = {}): SecureContext {
  const key = JSON.stringify(options)
  return contexts.getOrInsertComputed(key, () => createSecureContext({ ...options, ca: trustedCas() }))
}
