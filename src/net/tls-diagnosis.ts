/* Distinguishes a running server that does not match our TLS settings from one that is down. */
import { X509Certificate } from 'node:crypto'
import { attempt, isCode } from '../support/errors.ts'
import { type HostPort, hostPort } from '../support/host-port.ts'
import { fourLetterCommand, isNotAllowed, NOT_SERVING } from './admin/four-letter.ts'
import { type Endpoint, type ExchangeOptions, TLS_FLAGS_ADVICE } from './exchange.ts'
import { isKeeperReply } from './observe/keeper.ts'
import { servedChain } from './served-chain.ts'

export interface TlsProblem {
  readonly message: string
  readonly hint: string
}

const HINTS = {
  enable: `Pass ${TLS_FLAGS_ADVICE}`,
  disable: "Remove the TLS settings, or connect to the server's secureClientPort.",
  name: 'Connect to a name that is in the certificate, or pass that name with --tls-servername.',
  trust:
    "Pass the CA certificate that signed the server's certificate with --tls-ca, or add it to the trust store of --client-config.",
  client:
    'Pass a valid client certificate that the server trusts with --tls-cert and --tls-key, or in the key store of --client-config.',
} as const

/** Probes a client port that did not respond. Returns null if the TLS settings do not explain that. */
export async function diagnoseTls(endpoint: Endpoint, options: ExchangeOptions): Promise<TlsProblem | null> {
  const { host, port, tls = null } = endpoint
  const problem = (text: string, hint: string): TlsProblem => ({
    message: `${hostPort(endpoint)} is up but ${text}`,
    hint,
  })
  const isPlaintext = answersInPlaintext(endpoint, options)
  if (tls === null && (await isPlaintext)) return null

  const handshake = await servedChain(endpoint, options)
  if (handshake.state !== 'tls') {
    return (await isPlaintext) ? problem('does not use TLS', HINTS.disable) : null
  }
  if (tls === null) return problem('requires TLS', HINTS.enable)
  // An expired server certificate locks out every client, so it counts as an outage and not as a settings problem.
  if (Date.parse(handshake.chain[0]!.validTo) < Date.now()) return null

  // Unlike the first handshake, this one verifies the server.
  const replyOrError: unknown = await fourLetterCommand(host, port, 'srvr', { ...options, tls }).catch(
    (thrown) => thrown,
  )
  const tlsErrorCode = isCode(replyOrError, 'server.tls')
    ? ((replyOrError.cause as NodeJS.ErrnoException).code ?? '')
    : ''
  if (tlsErrorCode === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    return problem(`its TLS certificate is not valid for ${tls.servername ?? host}`, HINTS.name)
  }
  // These codes mean that the server's certificate failed verification. ERR_SSL codes are protocol errors and alerts.
  if (/^(?!ERR_SSL).*(CERT|SIGNATURE|INVALID_CA)/.test(tlsErrorCode)) {
    return problem(`its TLS certificate is not trusted (${tlsErrorCode})`, HINTS.trust)
  }
  if (!handshake.refusedUs && !tlsErrorCode.includes('ALERT')) return null
  if (tls.cert === undefined) return problem('requires a TLS client certificate', HINTS.client)
  return problem(`rejects the TLS client certificate${expiryNote(tls.cert)}`, HINTS.client)
}

function expiryNote(pem: string | Buffer): string {
  const validTo = attempt(() => new Date(new X509Certificate(pem).validTo))
  return validTo !== undefined && validTo.getTime() < Date.now() ? `, which expired at ${validTo.toISOString()}` : ''
}

export function answersInPlaintext({ host, port }: HostPort, options: ExchangeOptions): Promise<boolean> {
  return fourLetterCommand(host, port, 'srvr', { ...options, tls: null }).then(isZooKeeper, () => false)
}

/** Whether a reply to srvr comes from ZooKeeper or ClickHouse Keeper. */
export const isZooKeeper = (reply: string): boolean =>
  /^Zookeeper version: /m.test(reply) ||
  reply.startsWith(NOT_SERVING) ||
  isNotAllowed(reply, 'srvr') ||
  isKeeperReply(reply)
