/*
 * Tries one client port with srvr, which opens no session and causes no warning in the server's log. The exception is a
 * TLS port that requires a certificate which zkops lacks: it logs one line for every connection, whatever is sent.
 */
import type { X509Certificate } from 'node:crypto'
import { fourLetterCommand } from '../../net/admin/four-letter.ts'
import { type Endpoint, type ExchangeOptions, StalledError } from '../../net/exchange.ts'
import { servedChain } from '../../net/served-chain.ts'
import { isZooKeeper } from '../../net/tls-diagnosis.ts'
import { RelayError } from '../../net/transport.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'

/**
 * `presented`: the server sent its certificate, and zkops has none to finish the handshake with. `mismatch`: one side
 * rejected the other's certificate. `closed`: the connection ended without a reply. `foreign`: the reply was not
 * ZooKeeper's. `untested`: the failure says nothing about the port.
 */
export type ProbeOutcome =
  'answered' | 'presented' | 'mismatch' | 'closed' | 'foreign' | 'refused' | 'silent' | 'untested'

export interface Probe {
  readonly outcome: ProbeOutcome
  readonly detail?: string
  /** The certificates of a TLS port. */
  readonly chain?: readonly X509Certificate[]
}

/** Sends srvr, and classifies the reply or the failure. Throws `interrupted`. */
export async function probeCommand({ host, port, tls }: Endpoint, options: ExchangeOptions): Promise<Probe> {
  try {
    const reply = await fourLetterCommand(host, port, 'srvr', { ...options, tls })
    if (reply === '') return { outcome: 'closed' }
    return { outcome: isZooKeeper(reply) ? 'answered' : 'foreign' }
  } catch (error) {
    if (!(error instanceof ZkopsError) || error.code === 'interrupted') throw error
    return classifyCommandFailure(error, options)
  }
}

function classifyCommandFailure(error: ZkopsError, options: ExchangeOptions): Probe {
  if (error.code === 'server.tls') return { outcome: 'mismatch', detail: error.message }
  if (error.code !== 'server.timeout') {
    return classifyConnectFailure(error.message, error instanceof RelayError ? error : error.cause)
  }
  const awaited = error instanceof StalledError ? 'reply' : 'connection'
  return { outcome: 'silent', detail: `no ${awaited} within ${options.timeoutMs} ms` }
}

export interface TlsProbeOptions extends ExchangeOptions {
  /** A query with these TLS settings has just succeeded, so only the certificates are needed. */
  readonly isVerified: boolean
  /** The server asks for a client certificate, but accepts a client without one. */
  readonly isCertificateOptional: boolean
}

/** Without TLS settings in `endpoint`, the server's certificate is not verified. Throws `interrupted`. */
export async function probeTls(endpoint: Endpoint, options: TlsProbeOptions): Promise<Probe> {
  const { isVerified, isCertificateOptional } = options
  const isAnonymous = endpoint.tls?.cert === undefined
  // If the server asks for a client certificate that it requires and zkops lacks, the handshake cannot succeed.
  const closeIfAsked = isAnonymous && !isVerified && !isCertificateOptional
  const served = await servedChain(endpoint, { ...options, command: 'srvr', closeIfAsked })
  if (served.state !== 'tls') {
    return served.state === 'plain' ? { outcome: 'closed' } : classifyConnectFailure(served.why, served.cause)
  }

  const { chain, replied } = served
  if (isVerified) return { outcome: 'answered', chain }
  if (isAnonymous && !replied) return { outcome: 'presented', chain }
  if (endpoint.tls == null) return { outcome: 'answered', chain }

  // Fetching the chain did not verify it, so the command is sent again with the endpoint's TLS settings.
  const commandProbe = await probeCommand(endpoint, options)
  // With TLS 1.3, a server may close the connection of a rejected client before its alert arrives. If neither attempt
  // got a reply, a closed connection therefore counts as a certificate mismatch.
  return {
    ...commandProbe,
    outcome: commandProbe.outcome === 'closed' && !replied ? 'mismatch' : commandProbe.outcome,
    chain,
  }
}

function classifyConnectFailure(detail: string, cause: unknown): Probe {
  const code = systemErrorCode(cause) ?? ''
  // A failed relay, a failed name lookup or a lack of file descriptors says nothing about the port.
  if (cause instanceof RelayError || /^(ENOTFOUND|EAI_|EMFILE)/.test(code)) return { outcome: 'untested', detail }
  return code === 'ECONNREFUSED' ? { outcome: 'refused' } : { outcome: 'silent', detail }
}
