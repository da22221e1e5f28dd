/* One TCP or TLS connection to a server. It sends and receives frames, and records why it closed. */
import { isIP, Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { FormatError } from '../../../formats/errors.ts'
import { juteReader } from '../../../formats/jute/reader.ts'
import { FrameSplitter, FrameTooLarge, REPLY_HEADER_BYTES, XID } from '../../../formats/wire/frames.ts'
import { readEvent } from '../../../formats/wire/records.ts'
import { systemErrorCode, ZkopsError } from '../../../support/errors.ts'
import { hostPort } from '../../../support/host-port.ts'
import { exactSizeText } from '../../../support/size.ts'
import { ConnectError } from '../../connect-failure.ts'
import { type OpenSocket, openSocket, type TlsMaterial } from '../../exchange.ts'
import { RelayError, type TransportOptions } from '../../transport.ts'
import type { Address } from '../resolve.ts'
import type { ConnectionFault } from '../route-log.ts'
import type { OnEvent } from '../types.ts'

/** The reply to a connection request is 37 bytes long. A much longer one indicates a different service. */
const HANDSHAKE_LIMIT = 1024

export interface ConnectionListener {
  /** If this throws a FormatError, the connection is closed. */
  reply(frame: Buffer): void
  received(bytes: number): void
  drained(): void
  closed(error: ZkopsError): void
}

interface ConnectOptions extends TransportOptions {
  readonly tls: TlsMaterial | null
  readonly replyLimit: number
}

/** Starts connecting. Throws `input.tls` and the errors of `openTransport`. Network errors set `Connection.error`. */
export async function connectTo(address: Address, options: ConnectOptions): Promise<Connection> {
  const { tls, replyLimit } = options
  const { host, port, name } = address
  // The certificate must match the name that the user gave, not its resolved address.
  const tlsSettings = tls === null || isIP(name) !== 0 ? tls : { ...tls, servername: tls.servername ?? name }
  try {
    const opened = await openSocket({ host, port, tls: tlsSettings }, 'stream', options)
    return new Connection(opened, address, tls !== null, replyLimit)
  } catch (error) {
    if (error instanceof ZkopsError) throw error
    if (tls === null) {
      throw new ZkopsError('usage', `invalid address "${hostPort(address)}": ${(error as Error).message}`)
    }
    throw new ZkopsError('input.tls', `cannot use the TLS files: ${(error as Error).message}`, {
      cause: error,
      hint: 'Pass PEM files with --tls-ca, --tls-cert and --tls-key, or Java key stores with --client-config.',
    })
  }
}

export class Connection {
  readonly address: Address
  /** The server's address as the user specified it. */
  readonly where: string
  /** Why the connection has ended. Undefined while it is open. */
  error: ZkopsError | undefined
  /** Receives replies once the handshake and login are complete. */
  listener: ConnectionListener | undefined
  onEvent: OnEvent | undefined
  /** When data was last received, as a `performance.now()` timestamp. */
  heardAt = performance.now()
  sentAt = performance.now()
  /** The time of the first send since data was last received. */
  waitingSince: number | undefined
  /** Closes a relayed connection and returns the failure of its route. Null if there is none, or without a relay. */
  readonly fault: ConnectionFault
  readonly #socket: Duplex
  readonly #splitter = new FrameSplitter(HANDSHAKE_LIMIT)
  readonly #replyLimit: number
  #hasHandshakeReply = false
  #pendingReply: { resolve(frame: Buffer): void; reject(error: ZkopsError): void } | undefined

  constructor({ socket, transport }: OpenSocket, address: Address, usesTls: boolean, replyLimit: number) {
    this.address = address
    this.where = hostPort({ host: address.name, port: address.port })
    this.#socket = socket
    this.fault = async () => transport.routeFault?.() ?? null
    if (transport instanceof Socket) transport.setNoDelay(true)
    this.#replyLimit = replyLimit

    let isConnected = false
    transport.once('connect', () => {
      isConnected = true
    })
    socket.on('data', (chunk: Buffer) => this.#receive(chunk))
    socket.on('drain', () => this.listener?.drained())
    socket.on('close', () => this.end(this.lost('the server closed it')))
    socket.on('error', (error) => {
      const code = systemErrorCode(error)
      if (error instanceof RelayError) {
        this.end(isConnected ? this.lost(error.message) : error)
      } else if (!isConnected) {
        this.end(new ConnectError('server.refused', this.where, code ?? error.message, { cause: error }))
      } else if (usesTls && !this.#hasHandshakeReply) {
        // With TLS 1.3 a server rejects the client certificate only after the client's side of the handshake, so every
        // error before the first ZooKeeper reply counts as a TLS failure.
        this.end(tlsError(this.where, error))
      } else {
        this.end(this.lost(code ?? error.message))
      }
    })
  }

  /** Whether the socket's buffer is full. The listener is notified when it has drained. */
  get congested(): boolean {
    return this.#socket.writableNeedDrain
  }

  send(frames: Uint8Array): void {
    if (this.error !== undefined) return
    this.sentAt = performance.now()
    this.waitingSince ??= this.sentAt
    this.#socket.write(frames)
  }

  /** Sends one frame and returns the next reply, which the listener does not see. */
  roundTrip(frame: Uint8Array): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      if (this.error !== undefined) return reject(this.error)
      this.#pendingReply = { resolve, reject }
      this.send(frame)
    })
  }

  /** Creates the error for a lost connection, without closing anything. */
  lost(why: string): ZkopsError {
    return new ZkopsError('server.connection-loss', `the connection to ${this.where} was lost: ${why}`, {
      hint: 'Check the network and the server with "zkops ensemble status", and retry.',
    })
  }

  /** Creates the error for a reply that is too large or malformed. */
  invalid(error: FormatError): ZkopsError {
    if (this.#hasHandshakeReply && error instanceof FrameTooLarge) {
      const limit = exactSizeText(this.#replyLimit)
      const message = `the reply from ${this.where} has ${error.bytes} bytes, which exceeds the limit of ${limit}`
      return new ZkopsError('server.reply-too-large', message, {
        hint: `Raise the limit with ZKOPS_REPLY_LIMIT=${Math.ceil(error.bytes / 2 ** 20)}MiB.`,
      })
    }
    const why = this.#hasHandshakeReply ? error.message : 'not a ZooKeeper packet'
    return new ZkopsError('server.answer', `invalid response from ${this.where}: ${why}`, {
      hint: 'Check that this is the client port of a ZooKeeper server.',
      cause: error,
    })
  }

  /** Closes the socket immediately. Only the first error is recorded. */
  end(error: ZkopsError): void {
    if (this.error !== undefined) return
    this.error = error
    this.#socket.destroy()
    this.#pendingReply?.reject(error)
    this.listener?.closed(error)
  }

  #receive(chunk: Buffer): void {
    this.heardAt = performance.now()
    this.waitingSince = undefined
    this.listener?.received(chunk.length)
    try {
      for (const frame of this.#splitter.push(chunk)) {
        if (this.error !== undefined) return
        this.#dispatch(frame)
      }
    } catch (error) {
      if (!(error instanceof FormatError)) throw error
      this.end(this.invalid(error))
    }
  }

  /** Passes a watch notification to `onEvent`, and any other frame to the pending `roundTrip` or else the listener. */
  #dispatch(frame: Buffer): void {
    if (this.#hasHandshakeReply && frame.length >= REPLY_HEADER_BYTES && frame.readInt32BE(0) === XID.notification) {
      const event = readEvent(juteReader(frame, REPLY_HEADER_BYTES))
      if (event !== null) this.onEvent?.(event)
      return
    }

    // The first frame is the handshake reply, after which the full size limit applies.
    this.#hasHandshakeReply = true
    this.#splitter.limit = this.#replyLimit
    const pendingReply = this.#pendingReply
    this.#pendingReply = undefined
    if (pendingReply === undefined) this.listener?.reply(frame)
    else pendingReply.resolve(frame)
  }
}

function tlsError(where: string, error: Error): ZkopsError {
  const createError = (why: string, hint: string): ZkopsError =>
    new ZkopsError('server.tls', `TLS with ${where} failed: ${why}`, { cause: error, hint })
  if (/protocol version|unsupported protocol/.test(error.message)) {
    return createError(
      'the client and server have no TLS version in common',
      'Check zookeeper.ssl.protocol and zookeeper.ssl.enabledProtocols in --client-config against those of the server.',
    )
  }
  const wasAborted = ['ECONNRESET', 'EPIPE'].includes(systemErrorCode(error) ?? '')
  const why = wasAborted ? 'the server aborted the handshake' : ((error as { reason?: string }).reason ?? error.message)
  return createError(
    why,
    "Check that this is the secure client port, that --tls-ca or the trust store contains the server's CA certificate, that the certificate matches this name (--tls-servername), and whether a client certificate is required (--tls-cert and --tls-key, or a key store in --client-config).",
  )
}
