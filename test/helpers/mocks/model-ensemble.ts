/*
 * A simulated ensemble, for faults that cannot be caused on a real one on demand. Its servers answer four-letter
 * commands over TCP, its sessions run in this process, and its leader checks requests in the order of
 * PrepRequestProcessor.
 */
import type { SessionOptions } from '../../../src/net/client/session.ts'
import { entriesOf, linesOf, withEntries } from '../../../src/operations/reconfig/observe/current-state.ts'
import { parseMembership } from '../../../src/quorum/membership.ts'
import { votersOf } from '../../../src/quorum/quorum.ts'
import { type ErrorCode, ZkopsError } from '../../../src/support/errors.ts'
import { type FakeMember, fakeMember, LOOKING_RESPONSES } from './fake-member.ts'

export const PASSWORD = 'secret'

interface Node {
  readonly data: Buffer | null
  readonly owner: bigint
}

export interface Server {
  readonly id: number
  readonly tcp: FakeMember
  readonly line: (role?: string) => string
  up: boolean
  /** The server is in an election: it accepts no session and reports no state. */
  looking?: boolean
}

/** Thrown where the process would have been killed. */
export class Crash extends Error {}

export interface ModelEnsemble extends AsyncDisposable {
  readonly servers: ReadonlyMap<number, Server>
  readonly connect: string
  leader: number
  version: bigint
  lines: readonly string[]
  /** The number of applied reconfig requests. */
  changes: number
  /** The number of session operations so far. */
  operations: number
  /** The operation at which the process is killed, and whether the servers receive it first. */
  crash: { readonly at: number; readonly after: boolean } | null
  /** The connection losses of the next reconfig requests, before or after they are applied. */
  answers: ('lost-before' | 'lost-after')[]
  begin(ids: readonly number[], observers?: readonly number[]): void
  withSession<T>(options: SessionOptions, work: (session: never) => Promise<T>): Promise<T>
}

const fail = (code: ErrorCode): never => {
  throw new ZkopsError(code, `scripted: ${code}`)
}

export async function modelEnsemble(ids: readonly number[]): Promise<ModelEnsemble> {
  const servers = new Map<number, Server>()
  const nodes = new Map<string, Node>()
  let zxid = 0x100000000n
  let sessions = 0n
  const model = { servers, connect: '', leader: 0, version: zxid, lines: [] as string[] } as unknown as ModelEnsemble

  const membership = () => parseMembership(model.lines)
  const config = () => [...model.lines, `version=${model.version.toString(16)}`].join('\n')
  const modeOf = (id: number) =>
    id === model.leader ? 'leader' : membership().servers.get(id) === 'observer' ? 'observer' : 'follower'
  const responsesOf = (id: number): Readonly<Record<string, string>> => {
    if (!servers.get(id)!.up) return { srvr: '', mntr: '', conf: '' }
    if (servers.get(id)!.looking) return LOOKING_RESPONSES
    const srvr = ['Zookeeper version: 3.9.5-x, built on y', `Zxid: 0x${zxid.toString(16)}`, `Mode: ${modeOf(id)}`]
    const conf = ['tickTime=2000', `serverId=${id}`, 'initLimit=10', 'syncLimit=5', 'membership: ', config()]
    const mntr = [`zk_server_state\t${modeOf(id)}`, `zk_peer_state\t${modeOf(id)} - broadcast`]
    return { srvr: `${srvr.join('\n')}\n`, conf: conf.join('\n'), mntr: `${mntr.join('\n')}\n` }
  }

  for (const id of ids) {
    const words = new Proxy({} as Record<string, string>, { get: (_, command) => responsesOf(id)[String(command)] })
    const tcp = await fakeMember({ kind: 'words', words })
    const line = (role = 'participant') =>
      `server.${id}=127.0.0.1:${20_000 + id}:${tcp.port}:${role};127.0.0.1:${tcp.port}`
    servers.set(id, { id, tcp, line, up: true })
  }

  /** Applies a reconfig request with the leader's checks. */
  const reconfig = (
    sent: Record<'joining' | 'leaving' | 'members', string | null>,
    version: bigint,
    isAuthorized: boolean,
  ) => {
    if (version !== model.version) fail('server.bad-version')
    const before = membership()
    const lines = new Map(before.lines)
    for (const id of sent.leaving?.split(',') ?? []) lines.delete(Number(id))
    for (const [id, line] of linesOf(sent.joining?.split(',') ?? [])) lines.set(id, line)
    const to = sent.members === null ? withEntries(before, lines) : parseMembership(sent.members.split(','))
    const voters = votersOf(to)
    const acking = voters.filter((id) => servers.get(id)!.up && before.servers.get(id) !== 'observer')
    if (acking.length * 2 <= voters.length) fail('server.new-config-no-quorum')
    if (!isAuthorized) fail('server.no-auth')
    Object.assign(model, { lines: entriesOf(to), version: ++zxid, changes: model.changes + 1 })
    if (to.servers.get(model.leader) === 'participant') return
    model.leader = acking.at(-1)!
    fail('server.connection-loss')
  }

  const step = <T>(work: () => T): T => {
    const at = ++model.operations
    const killed = model.crash?.at === at
    if (killed && !model.crash!.after) throw new Crash()
    try {
      return work()
    } finally {
      // biome-ignore lint/correctness/noUnsafeFinally: a killed process sees neither the result nor the error
      if (killed) throw new Crash()
    }
  }

  const sessionOf = (id: bigint, isAuthorized: boolean) => {
    const op =
      <A extends unknown[], T>(work: (...args: A) => T) =>
      async (...args: A): Promise<T> =>
        step(() => work(...args))
    const stat = ({ owner }: Node) => ({ ephemeralOwner: BigInt.asIntN(64, owner) })
    return {
      id,
      timeoutMs: 10_000,
      lost: new Promise(() => {}),
      sync: op(() => {}),
      config: op(() => ({ text: config(), version: model.version })),
      acl: op(() => ({ acl: [{ perms: 1, scheme: 'world', id: 'anyone' }] })),
      whoAmI: op(() => [{ scheme: isAuthorized ? 'super' : 'ip', user: '' }]),
      get: op((path: string) => (nodes.get(path) ?? fail('server.no-node')).data),
      exists: op((path: string) => (nodes.has(path) ? stat(nodes.get(path)!) : null)),
      create: op((path: string, data: Buffer | null, mode = 'persistent') => {
        if (nodes.has(path)) fail('server.node-exists')
        zxid++
        nodes.set(path, { data, owner: mode === 'ephemeral' ? id : 0n })
        return path
      }),
      set: op(() => fail(isAuthorized ? 'server.bad-version' : 'server.no-auth')),
      delete: op((path: string) => void nodes.delete(path)),
      reconfig: op(({ version, ...sent }: { version: bigint; joining: string; leaving: string; members: string }) => {
        const fault = model.answers.shift()
        if (fault === 'lost-before') fail('server.connection-loss')
        reconfig(sent, version, isAuthorized)
        if (fault === 'lost-after') fail('server.connection-loss')
        return { text: config(), version: model.version }
      }),
    }
  }

  model.begin = (voters, observers = []) => {
    for (const server of servers.values()) Object.assign(server, { up: true, looking: false })
    nodes.clear()
    const lines = [
      ...voters.map((id) => servers.get(id)!.line()),
      ...observers.map((id) => servers.get(id)!.line('observer')),
    ]
    Object.assign(model, { leader: voters.at(-1), version: ++zxid, lines, changes: 0, operations: 0, crash: null })
    model.answers = []
    Object.assign(model, { connect: voters.map((id) => `127.0.0.1:${servers.get(id)!.tcp.port}`).join(',') })
  }
  model.withSession = async ({ connect, auth }, work) => {
    const ports = connect.split(',').map((one) => Number(one.split(':')[1]))
    const up = [...servers.values()].filter((server) => server.up && !server.looking && ports.includes(server.tcp.port))
    if (up.length === 0) fail('server.refused')
    const id = ++sessions
    try {
      return await work(sessionOf(id, auth?.credentials === `super:${PASSWORD}`) as never)
    } finally {
      // After a crash, the servers eventually expire the session.
      for (const [path, { owner }] of nodes) if (owner === id) nodes.delete(path)
    }
  }
  model[Symbol.asyncDispose] = async () => {
    for (const { tcp } of servers.values()) await tcp[Symbol.asyncDispose]()
  }
  return model
}
