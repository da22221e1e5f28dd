import { createServer, type Server, type Socket } from 'node:net'

/** How a fake member handles a connection: it answers four-letter commands, or misbehaves. */
export type FakeBehaviour =
  | {
      readonly kind: 'words'
      readonly words: Readonly<Record<string, string>>
      /** Called for each request. The response waits for the result. */
      readonly hold?: () => Promise<void>
    }
  /** An HTTP server that selects its response by the request line. */
  | { readonly kind: 'pages'; readonly pages: Readonly<Record<string, string>> }
  /** Resets every connection at once, as a server does at its connection limit. */
  | { readonly kind: 'full' }
  /** Accepts connections and never responds. */
  | { readonly kind: 'silent' }
  /** Sends these bytes and closes the connection. */
  | { readonly kind: 'garbage'; readonly bytes: Buffer }
  /** Sends an endless response. */
  | { readonly kind: 'endless' }
  /** Sends the start of a valid response and keeps the connection open. */
  | { readonly kind: 'half'; readonly text: string }

export interface FakeMember extends AsyncDisposable {
  readonly port: number
}

export async function fakeMember(behaviour: FakeBehaviour, port = 0): Promise<FakeMember> {
  const sockets = new Set<Socket>()
  const server = createServer((socket) => {
    sockets.add(socket)
    socket.on('error', () => {})
    socket.on('close', () => sockets.delete(socket))
    answer(socket, behaviour)
  })
  await listening(server, port)
  return {
    port: (server.address() as { port: number }).port,
    [Symbol.asyncDispose]: () =>
      new Promise((resolve) => {
        for (const socket of sockets) socket.destroy()
        server.close(() => resolve())
      }),
  }
}

function answer(socket: Socket, behaviour: FakeBehaviour): void {
  if (behaviour.kind === 'silent') return
  if (behaviour.kind === 'full') return void socket.resetAndDestroy()
  if (behaviour.kind === 'garbage') return void socket.end(behaviour.bytes)
  if (behaviour.kind === 'endless') {
    const more = () => {
      while (socket.writable && socket.write('zk_key\t1\n'.repeat(1000)));
    }
    socket.on('drain', more)
    return more()
  }
  socket.once('data', async (data) => {
    if (behaviour.kind === 'half') return void socket.write(behaviour.text)
    const request = data.toString()
    if (behaviour.kind === 'pages') return void socket.end(behaviour.pages[request.split('\r\n', 1)[0]!] ?? '')
    const reply = behaviour.words[request] ?? `${request} is not executed because it is not in the whitelist.\n`
    await behaviour.hold?.()
    socket.end(reply)
  })
}

/** Returns one `hold` per member. None of them lets its member respond until all have received a request. */
export function barrier(members: number): (() => Promise<void>)[] {
  const arrivals: (() => void)[] = []
  const all = Promise.all(Array.from({ length: members }, () => new Promise<void>((arrive) => arrivals.push(arrive))))
  return arrivals.map((arrive) => async () => {
    arrive()
    await all
  })
}

function listening(server: Server, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    server.on('error', reject)
    server.listen(port, '127.0.0.1', () => resolve())
  })
}

const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n'

/** The responses of a member that is in an election. */
export const LOOKING_RESPONSES = { srvr: NOT_SERVING, mntr: NOT_SERVING, conf: NOT_SERVING }

export interface FakeServer {
  readonly id: number
  readonly mode: 'leader' | 'follower' | 'observer' | 'standalone'
  readonly zxid: string
  readonly version?: string
  /** The lines after `membership:` in the response to `conf`. */
  readonly membership?: readonly string[]
}

/** Returns the responses to `srvr` and `conf` in the format of a real server. */
export function fakeResponses({
  id,
  mode,
  zxid,
  version = '3.9.5',
  membership = [],
}: FakeServer): Record<string, string> {
  const srvr = [
    `Zookeeper version: ${version}-293c895a, built on 2026-02-11 20:18 UTC`,
    ...['Latency min/avg/max: 0/0.5/9', 'Received: 1000', 'Sent: 999', 'Connections: 2', 'Outstanding: 0'],
    ...[`Zxid: ${zxid}`, `Mode: ${mode}`, 'Node count: 5'],
  ]
  const conf = ['clientPort=2181', 'tickTime=2000', `serverId=${id}`, 'initLimit=10', 'syncLimit=5', 'membership: ']
  return { srvr: `${srvr.join('\n')}\n`, conf: [...conf, ...membership].join('\n') }
}
