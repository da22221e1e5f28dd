/* A TCP proxy on loopback that splits, delays, withholds and cuts what a server sends. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { setTimeout as sleep, setImmediate as turn } from 'node:timers/promises'
import { FrameSplitter } from '../../../src/formats/wire/frames.ts'

export interface ProxyFaults {
  /** The size of the next piece of the server's output. */
  piece?: () => number
  /** The pause after each piece. */
  delayMs?: number
  /** How many bytes a new connection passes to the client before it is cut. */
  cutAfter?: () => number
  /** The next request of this type reaches the server, but the connection is cut when its reply arrives. */
  loseReplyTo?: number | undefined
  /** Connections stay open and carry nothing. */
  silent?: boolean
  /** New connections are closed at once. */
  closed?: boolean
}

export interface WireProxy extends AsyncDisposable {
  readonly connect: string
  /** A change applies at once. */
  readonly faults: ProxyFaults
  /** The types of all requests so far, without handshakes. */
  readonly requests: number[]
  /** The handshakes that were passed to the server. The TLS probes of a slow connection attempt do not count. */
  readonly connections: number
  readonly largestReply: number
  /** Ends all current connections. */
  cut(): void
}

export async function wireProxy(target: string, faults: ProxyFaults = {}): Promise<WireProxy> {
  const [host, port] = target.split(':') as [string, string]
  const sockets = new Set<Socket>()
  const cut = (): void => {
    for (const socket of sockets) socket.destroy()
  }
  const server = createServer({ noDelay: true }, (downstream) => {
    if (faults.closed) return void downstream.destroy()
    const upstream = connect({ host, port: Number(port), noDelay: true })
    for (const socket of [downstream, upstream]) {
      sockets.add(socket)
      socket.on('error', () => {}).on('close', () => sockets.delete(socket))
    }
    downstream.on('close', () => upstream.destroySoon())
    const lostReply = { xid: 0 }
    forwardRequests(downstream, upstream, lostReply)
    forwardReplies(upstream, downstream, lostReply)
      .catch(() => {})
      .finally(() => downstream.destroySoon())
  })

  function forwardRequests(downstream: Socket, upstream: Socket, lostReply: { xid: number }): void {
    const splitter = new FrameSplitter(Number.POSITIVE_INFINITY)
    let frames = 0
    downstream.on('data', (chunk: Buffer) => {
      if (faults.silent) return
      upstream.write(chunk)
      // A four-letter command is not a frame.
      if (frames === 0 && chunk[0] !== 0) return
      for (const frame of splitter.push(chunk)) {
        if (frames++ === 0) {
          proxy.connections++
          continue
        }
        proxy.requests.push(frame.readInt32BE(4))
        if (frame.readInt32BE(4) !== faults.loseReplyTo) continue
        lostReply.xid = frame.readInt32BE(0)
        faults.loseReplyTo = undefined
      }
    })
  }

  async function forwardReplies(upstream: Socket, downstream: Socket, lostReply: { xid: number }): Promise<void> {
    const splitter = new FrameSplitter(Number.POSITIVE_INFINITY)
    let left = faults.cutAfter?.() ?? Number.POSITIVE_INFINITY
    for await (const chunk of upstream as AsyncIterable<Buffer>) {
      for (const frame of splitter.push(chunk)) {
        proxy.largestReply = Math.max(proxy.largestReply, frame.length)
        if (lostReply.xid !== 0 && frame.readInt32BE(0) === lostReply.xid) return
      }
      for (let at = 0; at < chunk.length && !faults.silent;) {
        const piece = chunk.subarray(at, at + Math.min(left, faults.piece?.() ?? chunk.length))
        downstream.write(piece)
        at += piece.length
        left -= piece.length
        if (left === 0) return
        await (faults.delayMs === undefined ? turn() : sleep(faults.delayMs))
      }
    }
  }

  await once(server.listen(0, '127.0.0.1'), 'listening')
  const proxy = {
    connect: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    faults,
    requests: [] as number[],
    connections: 0,
    largestReply: 0,
    cut,
    async [Symbol.asyncDispose](): Promise<void> {
      cut()
      await once(server.close(), 'close')
    },
  }
  return proxy
}
