/*
 * A mock of ClickHouse Keeper, written from its source code. No real Keeper has confirmed it.
 * It answers four-letter commands itself, and passes sessions to a real ZooKeeper, with Keeper's differences.
 */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { FrameSplitter } from '../../../src/formats/wire/frames.ts'
import { framed, jute } from '../builders/wire-replies.ts'

export interface KeeperState {
  readonly id: number
  /** Null while there is no leader. */
  mode: 'leader' | 'follower' | null
  zxid: bigint
  /** Prints a decimal zxid and `Sent :`. */
  readonly old?: boolean
  allowed?: readonly string[]
  /** The followers that a leader counts as synced (default: 2). */
  readonly synced?: number
}

export interface KeeperMock extends AsyncDisposable {
  readonly port: number
  readonly state: KeeperState
  /** The types of the requests for which it closed the connection. */
  readonly rejected: readonly number[]
}

const VERSION = 'v25.8.4.13-lts-0123456789abcdef0123456789abcdef01234567'
/** Containers, TTLs, SASL, getEphemerals, getAllChildrenNumber and whoAmI. */
const UNSUPPORTED = [19, 21, 102, 103, 104, 107]

function replyTo(command: string, { id, mode, zxid, old, allowed, synced = 2 }: KeeperState, port: number): string {
  if (!(allowed ?? ['srvr', 'stat', 'mntr', 'conf']).includes(command)) return ''
  if (mode === null) return 'This instance is not currently serving requests'
  if (command === 'conf') return `server_id=${id}\nenable_ipv6=true\ntcp_port=${port}\nsession_timeout_ms=100000\n`
  if (command === 'mntr') {
    // A leader counts a dead follower too.
    const followers = mode === 'leader' ? { followers: 2, synced_followers: synced } : {}
    const metrics = {
      version: VERSION,
      avg_latency: 1,
      server_state: mode,
      znode_count: 40,
      ephemerals_count: 3,
      ...followers,
    }
    return Object.entries(metrics)
      .map(([name, value]) => `zk_${name}\t${value}\n`)
      .join('')
  }
  return [
    `ClickHouse Keeper version: ${VERSION}`,
    ...(command === 'stat' ? ['Clients:', ' 127.0.0.1:52163(recved=0,sent=0)', ''] : []),
    ...['Latency min/avg/max: 0/1/9', 'Received: 70', `Sent${old ? ' ' : ''}: 71`, 'Connections: 1', 'Outstanding: 0'],
    ...[`Zxid: ${old ? zxid : `0x${zxid.toString(16)}`}`, `Mode: ${mode}`, 'Node count: 40', ''],
  ].join('\n')
}

/** In a multiRead, Keeper reports a missing znode with the type of the operation and without a body. */
function withKeeperFailures(reply: Buffer): Buffer {
  const text = reply.toString('latin1')
  const [theirs, ours] = [jute(-1, false, -101, -101), jute(4, false, -101)]
  return Buffer.from(text.replaceAll(theirs.toString('latin1'), ours.toString('latin1')), 'latin1')
}

export async function keeperMock(zookeeper: string, state: KeeperState): Promise<KeeperMock> {
  const sockets: Socket[] = []
  const rejected: number[] = []
  const relay = (downstream: Socket, first: Buffer): void => {
    const upstream = connect({ host: '127.0.0.1', port: Number(zookeeper.split(':')[1]), noDelay: true })
    sockets.push(upstream.on('error', () => {}).on('close', () => downstream.destroySoon()))
    downstream.on('close', () => upstream.destroySoon())
    const [requests, replies] = [new FrameSplitter(1 << 30), new FrameSplitter(1 << 30)]
    const multiReads = new Set<number>()
    let frames = 0
    const forward = (chunk: Buffer): void => {
      for (const frame of requests.push(chunk)) {
        const type = frames++ === 0 ? 0 : frame.readInt32BE(4)
        if (UNSUPPORTED.includes(type)) {
          rejected.push(type)
          return void downstream.destroy()
        }
        if (type === 22) multiReads.add(frame.readInt32BE(0))
        upstream.write(framed(frame))
      }
    }
    upstream.on('data', (chunk: Buffer) => {
      for (const frame of replies.push(chunk))
        downstream.write(framed(multiReads.has(frame.readInt32BE(0)) ? withKeeperFailures(frame) : frame))
    })
    forward(first)
    downstream.on('data', forward)
  }
  const server = createServer({ noDelay: true }, (downstream) => {
    sockets.push(downstream.on('error', () => {}))
    downstream.once('data', (chunk: Buffer) => {
      if (chunk[0] !== 0) downstream.end(replyTo(chunk.toString('latin1', 0, 4), state, port))
      else if (state.mode === null) downstream.destroy()
      else relay(downstream, chunk)
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  return {
    port,
    state,
    rejected,
    async [Symbol.asyncDispose](): Promise<void> {
      for (const socket of sockets) socket.destroy()
      await new Promise((resolve) => server.close(resolve))
    },
  }
}
