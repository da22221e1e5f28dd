/* A minimal HTTP client for responses that fit in memory. */

import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { hostPort } from '../../support/host-port.ts'
import { converse, type Endpoint, type ExchangeOptions } from '../exchange.ts'

interface HttpResponse {
  readonly status: number
  readonly date: string | undefined
  /** Incomplete if the peer closed the connection early. */
  readonly body: string
}

/**
 * Sends a GET request, and returns null if the peer does not respond with HTTP. The socket, plaintext or TLS, comes from
 * `converse`, so name lookup, limits and errors are the same as for every other query.
 */
export async function httpGet(
  endpoint: Endpoint,
  path: string,
  headers: OutgoingHttpHeaders,
  options: ExchangeOptions,
): Promise<HttpResponse | null> {
  const { get } = process.getBuiltinModule('node:http')
  // node:http throws on characters outside Latin-1, which an internationalized host name may have.
  const host = Buffer.from(hostPort(endpoint)).toString('latin1')
  const chunks: Buffer[] = []
  let response: IncomingMessage | undefined
  await converse(endpoint, path, options, (socket) => {
    const request = get({ path, headers: { Host: host, ...headers }, createConnection: () => socket }, (message) => {
      response = message.on('data', (chunk: Buffer) => chunks.push(chunk))
    })
    // `converse` reports socket errors, and a parse error closes the socket.
    request.on('error', () => {})
  })
  if (response === undefined) return null
  return { status: response.statusCode!, date: response.headers.date, body: Buffer.concat(chunks).toString() }
}
