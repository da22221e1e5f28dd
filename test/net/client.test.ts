/* The choice of client, and the login of the built-in one against scripted servers. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { afterEach, expect, test, vi } from 'vitest'
import { FrameSplitter } from '../../src/formats/wire/frames.ts'
import { chooseClient, withSession } from '../../src/net/client/session.ts'
import { clientSettings } from '../../src/net/client/settings.ts'
import type { SaslMechanism } from '../../src/net/client/types.ts'
import { ZkopsError } from '../../src/support/errors.ts'
import { CONNECT_REPLY, framed, jute } from '../helpers/builders/wire-replies.ts'
import { zkops } from '../helpers/cli/run.ts'
import { fakeMember } from '../helpers/mocks/fake-member.ts'

const [SYNC, SASL, CLOSE] = [9, 102, -11]

afterEach(() => vi.unstubAllEnvs())

/** Grants sessions and passes each request to `answer`, which returns the reply after its xid or null to close. */
async function scripted(answer: (type: number, types: readonly number[]) => Buffer | null) {
  const connections: number[][] = []
  const sockets: Socket[] = []
  const server = createServer((socket) => {
    const splitter = new FrameSplitter(1 << 20)
    let types: number[] | undefined
    sockets.push(socket.on('error', () => {}))
    socket.on('data', (chunk: Buffer) => {
      // The client probes for TLS with a four-letter command if the session is slow to come.
      if (types === undefined && chunk[0] !== 0) return void socket.end()
      for (const frame of splitter.push(chunk)) {
        if (types === undefined) {
          connections.push((types = []))
          socket.write(CONNECT_REPLY)
          continue
        }
        types.push(frame.readInt32BE(4))
        const reply = answer(types.at(-1)!, types)
        if (reply === null) return void socket.destroy()
        socket.write(framed(Buffer.concat([frame.subarray(0, 4), reply])))
      }
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    connect: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    connections,
    async [Symbol.asyncDispose](): Promise<void> {
      for (const socket of sockets) socket.destroy()
      await once(server.close(), 'close')
    },
  }
}

/** Sends one token, and is complete if the server answers "ok". */
const mechanism: SaslMechanism = {
  name: 'TEST',
  async start() {
    let steps = 0
    const exchange = {
      complete: false,
      async step(challenge: Buffer | null): Promise<Buffer | null> {
        exchange.complete = String(challenge) === 'ok'
        return steps++ === 0 ? Buffer.alloc(0) : null
      },
    }
    return exchange
  },
}

const OK = jute(1n, 0, 'ok')
const syncWith = ({ connect }: { connect: string }, sasl: SaslMechanism | null = mechanism) =>
  withSession({ connect, timeoutMs: 20_000, sasl, client: 'builtin' }, (session) => session.sync('/'))

test('every connection logs in before its first request', async () => {
  await using server = await scripted((type) => (type === SYNC && server.connections.length === 1 ? null : OK))
  await syncWith(server)
  expect(server.connections).toEqual([
    [SASL, SYNC],
    [SASL, SYNC, CLOSE],
  ])
})

test.each([
  ['an error', jute(0n, -115), 'rejected the credentials'],
  ['a demand for a login', jute(0n, -124), 'rejected the credentials'],
  ['a closed connection', null, 'closed the connection'],
  ['no token', jute(0n, 0, null), 'may not have SASL enabled'],
])('a login that ends in %s fails, and nothing is sent anonymously', async (_, reply, cause) => {
  await using server = await scripted(() => reply)
  const error = await syncWith(server).catch((thrown) => thrown)
  expect(error).toMatchObject({ code: 'server.auth-failed', message: expect.stringContaining(cause) })
  expect(error.message).toContain(`TEST login to ${server.connect}`)
  // An election also closes connections, so only that case is retried. Type 102 is a SASL request.
  expect(server.connections).toEqual(reply === null ? [[102], [102], [102]] : [[102]])
})

test('an error of the mechanism on a reconnection ends the session', async () => {
  await using server = await scripted((type) => (type === SYNC ? null : OK))
  const expired = new ZkopsError('server.auth-failed', 'the ticket has expired')
  const start = (host: string) => (server.connections.length === 1 ? mechanism.start(host) : Promise.reject(expired))
  await expect(syncWith(server, { name: 'TEST', start })).rejects.toBe(expired)
  expect(server.connections[1]).not.toContain(SYNC)
})

test('a malformed reply is an error of its request', async () => {
  await using server = await scripted((type) => (type === CLOSE ? OK : jute(1n, 0, 2 ** 31 - 1)))
  const get = withSession({ connect: server.connect, timeoutMs: 20_000, client: 'builtin' }, (session) =>
    session.get('/a'),
  )
  await expect(get).rejects.toMatchObject({ code: 'server.answer', message: expect.stringContaining('cannot get /a') })
})

test('a port of another service is an error that does not wait for the timeout', async () => {
  await using other = await fakeMember({ kind: 'garbage', bytes: Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n') })
  await expect(syncWith({ connect: `127.0.0.1:${other.port}` }, null)).rejects.toMatchObject({ code: 'server.answer' })
})

test('the native client is preferred only for connections that it supports', async () => {
  vi.stubEnv('ZKOPS_CLIENT', '')
  expect(await chooseClient({}, 'builtin')).toBe('builtin')
  expect(await chooseClient({ tls: {} }, 'native')).toBe('builtin')
  expect(await chooseClient({ sasl: mechanism }, 'native')).toBe('builtin')
  vi.stubEnv('ZKOPS_CLIENT', 'builtin')
  expect(await chooseClient({}, 'native')).toBe('builtin')
  vi.stubEnv('ZKOPS_CLIENT', 'native')
  await expect(chooseClient({ tls: {} }, 'builtin')).rejects.toMatchObject({
    code: 'usage',
    message: expect.stringContaining('TLS'),
  })
})

test('the reply limit is 256 MiB unless it is set', () => {
  vi.stubEnv('ZKOPS_REPLY_LIMIT', '')
  expect(clientSettings().replyLimit).toBe(256 << 20)
  vi.stubEnv('ZKOPS_REPLY_LIMIT', '1GiB')
  expect(clientSettings().replyLimit).toBe(1 << 30)
})

test.each([
  ['ZKOPS_CLIENT', 'java'],
  ['ZKOPS_REPLY_LIMIT', 'plenty'],
])('an invalid %s is a usage error', async (name, value) => {
  await using member = await fakeMember({ kind: 'full' })
  const result = await zkops(['znode', 'ls', '--connect', `127.0.0.1:${member.port}`], { env: { [name]: value } })
  expect(result).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(`invalid ${name} "${value}"`) })
})
