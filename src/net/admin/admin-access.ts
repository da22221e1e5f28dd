/* Chooses HTTP or HTTPS for the AdminServer, whose TLS settings are independent of the client port's. */
import { isCode, systemErrorCode, type ZkopsError } from '../../support/errors.ts'
import { type Endpoint, remainingTimeoutMs, type TlsMaterial } from '../exchange.ts'
import { type AdminOptions, type AdminReply, adminCommand, type Credentials } from './admin-server.ts'

export interface AdminAccess {
  /** If set, nothing is sent in plaintext. */
  readonly tls: TlsMaterial | null
  readonly auth: Credentials | null
}

export interface AdminSettings {
  /** The client port's TLS settings. They are tried if the AdminServer has none and does not respond to HTTP. */
  readonly tls: TlsMaterial | null
  readonly admin?: AdminAccess | null | undefined
}

/** Runs `request` with the AdminServer's TLS settings. Without any, it tries HTTP and then HTTPS (admin.forceHttps). */
export async function overHttpOrHttps<T>(
  { tls, admin }: AdminSettings,
  request: (tls: TlsMaterial | null) => Promise<T>,
): Promise<T> {
  if (admin?.tls != null) return request(admin.tls)
  try {
    return await request(null)
  } catch (error) {
    if (!isCode(error, 'server.answer') || !error.message.endsWith('is not HTTP')) throw error
    return request(tls ?? {}).catch((second) => {
      throw isCode(second, 'server.tls') && !usesTls(second) ? error : second
    })
  }
}

const usesTls = ({ cause }: ZkopsError): boolean => /CERT|SIGNATURE|INVALID_CA|ALERT/.test(systemErrorCode(cause) ?? '')

/** Runs one command. Credentials are sent only if the server asks for them. Throws as `adminCommand` does. */
export function queryAdmin(
  { host, port }: Endpoint,
  command: string,
  options: Omit<AdminOptions, 'auth'> & AdminSettings,
): Promise<AdminReply> {
  const { timeoutMs, maxBytes, signal, routes, admin } = options
  const limits = { maxBytes, signal, routes, onChallenge: admin?.auth }
  const deadline = performance.now() + timeoutMs
  return overHttpOrHttps(options, (tls) =>
    adminCommand({ host, port, tls }, command, { ...limits, timeoutMs: remainingTimeoutMs({ deadline }) }),
  )
}
