import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { type JuteWriter, juteWriter } from '../../../src/formats/jute/writer.ts'

/** A client that speaks just enough of the protocol to misbehave. It sends no pings and never reconnects. */
export interface RawClient {
  readonly socket: Socket
  /** Resolves to false if the server closes the connection instead of replying. */
  create(path: string, size?: number, isEphemeral?: boolean): Promise<boolean>
  sasl(token: string): Promise<boolean>
  close(): Promise<void>
}

const CREATE = 1
const SASL = 102
const CLOSE_SESSION = -11

export async function openSocket(port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1')
  await once(socket, 'connect')
  return socket.on('error', () => {}).resume()
}

function exchange(socket: Socket, fill: (writer: JuteWriter) => void): Promise<boolean> {
  if (socket.destroyed) return Promise.resolve(false)
  const [body, frame] = [juteWriter(), juteWriter()]
  fill(body)
  frame.buffer(body.result())
  return new Promise((resolve) => {
    const closed = (): void => resolve(false)
    socket.once('close', closed).once('data', () => {
      socket.off('close', closed)
      resolve(true)
    })
    socket.write(frame.result())
  })
}

export async function openSession(port: number, { timeoutMs = 30_000, lastZxid = 0n } = {}): Promise<RawClient> {
  const socket = await openSocket(port)
  await exchange(socket, (writer) => {
    writer.int(0)
    writer.long(lastZxid)
    writer.int(timeoutMs)
    writer.long(0n)
    writer.buffer(new Uint8Array(16))
    writer.boolean(false)
  })
  let xid = 0
  const request = (type: number, fill: (writer: JuteWriter) => void = () => {}): Promise<boolean> =>
    exchange(socket, (writer) => {
      writer.int(++xid)
      writer.int(type)
      fill(writer)
    })
  return {
    socket,
    create: (path, size = 8, isEphemeral = false) =>
      request(CREATE, (writer) => {
        writer.buffer(Buffer.from(path))
        writer.buffer(Buffer.alloc(size, 'x'))
        writer.count(1)
        writer.int(31)
        writer.buffer(Buffer.from('world'))
        writer.buffer(Buffer.from('anyone'))
        writer.int(Number(isEphemeral))
      }),
    sasl: (token) => request(SASL, (writer) => writer.buffer(Buffer.from(token))),
    async close() {
      await request(CLOSE_SESSION)
      socket.destroy()
    },
  }
}
