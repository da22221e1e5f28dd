/* A proxy on loopback that replaces the replies of a real server, as an overloaded or limited one would send them. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { FrameSplitter } from '../../../src/formats/wire/frames.ts'
import { framed, jute } from '../builders/wire-replies.ts'

export interface Exchange {
  readonly type: number
  /** The request after its header. */
  readonly body: Buffer
  /** The number of requests in flight when it arrived, including itself. */
  readonly inFlight: number
  readonly replyBytes: number
}

/** An error code replaces the reply, and `drop` closes the connection in its place. */
export type Verdict = number | 'drop' | undefined

export interface OverloadProxy extends AsyncDisposable {
  readonly connect: string
  readonly mostInFlight: number
  readonly faults: number
}

export const [THROTTLED, BAD_ARGUMENTS, MULTI_READ] = [-127, -8, 22]
/** A write has been applied by the time of its reply, so only reads are judged. */
const READS = [3, 4, 6, 8, 9, 12, MULTI_READ, 104, 107]

export async function overloadProxy(target: string, judge: (exchange: Exchange) => Verdict): Promise<OverloadProxy> {
  const [host, port] = target.split(':') as [string, string]
  const sockets = new Set<Socket>()
  const server = createServer({ noDelay: true }, (downstream) => {
    const upstream = connect({ host, port: Number(port), noDelay: true })
    for (const socket of [downstream, upstream]) sockets.add(socket.on('error', () => {}))
    downstream.on('close', () => upstream.destroySoon())
    upstream.on('close', () => downstream.destroySoon())
    const [requests, replies] = [new FrameSplitter(1 << 30), new FrameSplitter(1 << 30)]
    const pending = new Map<number, Omit<Exchange, 'replyBytes'>>()
    let [sent, received] = [0, 0]
    downstream.on('data', (chunk: Buffer) => {
      upstream.write(chunk)
      // A four-letter command is not a frame.
      if (sent === 0 && chunk[0] !== 0) return
      for (const frame of requests.push(chunk)) {
        if (sent++ === 0 || frame.readInt32BE(0) < 0) continue
        const request = { type: frame.readInt32BE(4), body: frame.subarray(8), inFlight: pending.size + 1 }
        pending.set(frame.readInt32BE(0), request)
        proxy.mostInFlight = Math.max(proxy.mostInFlight, pending.size)
      }
    })
    upstream.on('data', (chunk: Buffer) => {
      if (sent === 0) return void downstream.write(chunk)
      for (const frame of replies.push(chunk)) {
        const xid = frame.readInt32BE(0)
        const request = received++ === 0 ? undefined : pending.get(xid)
        pending.delete(xid)
        const verdict = READS.includes(request?.type ?? 0)
          ? judge({ ...request!, replyBytes: frame.length })
          : undefined
        if (verdict !== undefined) proxy.faults++
        if (verdict === 'drop') return void upstream.destroy()
        downstream.write(framed(verdict === undefined ? frame : jute(xid, frame.readBigInt64BE(4), verdict)))
      }
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const proxy = {
    connect: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    mostInFlight: 0,
    faults: 0,
    async [Symbol.asyncDispose](): Promise<void> {
      for (const socket of sockets) socket.destroy()
      await once(server.close(), 'close')
    },
  }
  return proxy
}
