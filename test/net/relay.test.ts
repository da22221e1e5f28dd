/* Relays through the real script, with a local shell as the member's exec. The servers are mocks. */
import { execFileSync, spawn } from 'node:child_process'
import { randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { createServer as createTlsServer } from 'node:tls'
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { inventoryEnsemble } from '../../src/config/inventory/inventory.ts'
import { routesOf } from '../../src/ensemble/routes.ts'
import { exchange, StalledError } from '../../src/net/exchange.ts'
import { isListening } from '../../src/net/listening.ts'
import { MAX_RELAYS } from '../../src/net/relay/pool.ts'
import { openTransport, RelayError } from '../../src/net/transport.ts'
import { findProgram } from '../../src/sandbox/programs.ts'
import { createCertificates } from '../helpers/certificates/client-tls.ts'
import { BIN } from '../helpers/cli/run.ts'
import { createPathDirectory, shouldTestWith } from '../helpers/programs/required.ts'
import { reservePorts } from '../helpers/servers/ports.ts'

const HOST = 'localhost'
const directory = mkdtempSync(join(tmpdir(), 'zkops-relay-'))
afterAll(() => rmSync(directory, { recursive: true }))

/** A member whose exec runs `before`, and then the command. `starts` counts the runs. */
function member(before = '', shell = 'exec sh -c "$1"') {
  const file = join(directory, randomUUID())
  writeFileSync(`${file}.log`, '')
  writeFileSync(file, `echo $$ >>${file}.log\n${before}\n${shell}\n`)
  const { servers } = inventoryEnsemble('prod', { servers: [{ id: 1, host: HOST }], exec: `sh ${file}`, via: 'exec' })
  const routes = routesOf({ ensemble: 'prod', servers, timeoutMs: 30_000 })
  const pids = () => readFileSync(`${file}.log`, 'utf8').split('\n').slice(0, -1)
  return { exec: `sh ${file}`, routes, timeoutMs: 30_000, pids }
}

async function listen(server: Server, host = '127.0.0.1'): Promise<number> {
  const sockets: Socket[] = []
  server.on('connection', (socket) => sockets.push(socket.on('error', () => {})))
  await once(server.listen(0, host), 'listening')
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  return (server.address() as AddressInfo).port
}

const replying = (reply: (request: Buffer) => Buffer) =>
  listen(createServer((socket) => socket.once('data', (request) => socket.end(reply(request)))))

/** The PATH of an image without bash. */
function withNc(nc: string): string {
  const path = createPathDirectory(join(directory, randomUUID()), ['sh', 'cat', 'dd', 'tee', 'wc'])
  symlinkSync(findProgram(nc)!, join(path, 'nc'))
  return `PATH=${path}`
}

const NETCATS = ['busybox', 'nc.openbsd'].filter(shouldTestWith)

describe.each(['bash', ...NETCATS])('a relay with %s', { tags: ['slow'] }, (program) => {
  const image = () => member(`echo Welcome; echo Defaulted container >&2; ${program === 'bash' ? '' : withNc(program)}`)

  test('keeps concurrent replies of any size and content apart', async () => {
    const replies = [0, 1, 4095, 65_537, 3_000_000, 2].map((size) => randomBytes(size))
    const port = await replying((request) => replies[Number(request)]!)
    const options = image()
    const received = await Promise.all(replies.map((_, i) => exchange({ host: HOST, port }, `${i}`, 'a test', options)))
    expect(received.map((bytes, i) => bytes.equals(replies[i]!))).toEqual(replies.map(() => true))
  })

  test('streams in both directions at once', async () => {
    const port = await listen(createServer((socket) => socket.pipe(socket)))
    const socket = await openTransport({ host: HOST, port }, 'stream', image())
    const sent = randomBytes(5_000_000)
    const chunks: Buffer[] = []
    let size = 0
    socket.write(sent)
    for await (const chunk of socket) {
      chunks.push(chunk)
      size += chunk.length
      if (size >= sent.length) break
    }
    expect(Buffer.concat(chunks).equals(sent)).toBe(true)
  })

  test('reports a closed port as refused, and uses the same exec for the next connections', async () => {
    const [closed] = await reservePorts(1)
    const port = await replying((request) => request)
    const options = image()
    const error = await exchange({ host: HOST, port: closed! }, 'ruok', 'ruok', options).catch((thrown) => thrown)
    expect(error.message).toBe(`cannot connect to ${HOST}:${closed}: connection refused (ECONNREFUSED)`)
    expect(await isListening(HOST, closed!, 30_000, options.routes)).toBe(false)
    expect(await isListening(HOST, port, 30_000, options.routes)).toBe(true)
    for (let i = 0; i < 20; i++)
      expect(`${await exchange({ host: HOST, port }, `${i}`, 'a test', options)}`).toBe(`${i}`)
    expect(options.pids().length).toBeLessThanOrEqual(MAX_RELAYS)
  })

  test('verifies TLS end to end', async () => {
    const { ca, otherCa, server } = await createCertificates(mkdtempSync(join(directory, 'tls-')))
    const pem = readFileSync(server)
    const port = await listen(
      createTlsServer({ key: pem, cert: pem }, (socket) =>
        socket.on('error', () => {}).once('data', () => socket.end('imok')),
      ),
    )
    const options = image()
    const ask = (tls: object) => exchange({ host: HOST, port, tls }, 'ruok', 'ruok', options)
    expect(`${await ask({ ca: readFileSync(ca) })}`).toBe('imok')
    await expect(ask({ ca: readFileSync(otherCa) })).rejects.toMatchObject({ code: 'server.tls' })
    await expect(ask({ ca: readFileSync(ca), servername: 'other.example' })).rejects.toMatchObject({
      code: 'server.tls',
    })
    const [closed] = await reservePorts(1)
    await expect(exchange({ host: HOST, port: closed!, tls: {} }, 'ruok', 'ruok', options)).rejects.toThrow(/refused/)
  })

  test('ends with zkops when that is killed', async () => {
    const server = createServer((socket) => socket.resume())
    const port = await listen(server)
    const { exec, pids } = image()
    const inventory = join(directory, `${randomUUID()}.yaml`)
    const servers = [{ id: 1, host: HOST, ports: { client: port } }]
    writeFileSync(inventory, JSON.stringify({ ensembles: { prod: { servers, exec, via: 'exec' } } }))
    const child = spawn(process.execPath, [BIN, 'znode', 'ls', '/', '--inventory', inventory, '--timeout', '5m'])
    await new Promise((resolve) => server.on('connection', (socket) => socket.once('data', resolve)))
    child.kill('SIGKILL')
    await vi.waitFor(() => expect(processesOf(pids())).toEqual([]), { timeout: 30_000 })
  })
})

/** The live processes in the sessions that these processes lead. */
function processesOf(leaders: readonly string[]): string[] {
  const lines = execFileSync('ps', ['-eo', 'sid=,stat=,comm='], { encoding: 'utf8' }).split('\n')
  return lines.filter((line) => leaders.includes(line.trim().split(' ')[0]!) && !/ Z/.test(line))
}

test('skips the bytes that a server did not read before it closed the connection', async () => {
  const port = await replying((request) => request.subarray(0, 4))
  const options = member()
  const socket = await openTransport({ host: HOST, port }, 'stream', options)
  socket.write(Buffer.concat([Buffer.from('ruok'), randomBytes(20_000)]))
  await buffer(socket)
  expect(`${await exchange({ host: HOST, port }, 'srvr', 'srvr', options)}`).toBe('srvr')
})

test('a silent server is stalled, which is not a failure of the relay', { tags: ['slow'] }, async () => {
  const port = await listen(createServer())
  const options = member()
  await options.routes!.to({ host: HOST, port }).then((route) => route!.ready())
  const asking = exchange({ host: HOST, port }, 'srvr', 'srvr', { ...options, timeoutMs: 3000 })
  await expect(asking).rejects.toBeInstanceOf(StalledError)
})

test.each([
  ['fails', 'echo pods "zk-0" not found >&2; exit 1', 'pods zk-0 not found'],
  ['forwards no input', 'exec </dev/null', 'it does not forward standard input: add -i'],
  [
    'finds no relay program',
    `PATH=${createPathDirectory(join(directory, 'bare'), ['sh'])}`,
    'neither bash nor nc is installed',
  ],
])('an exec that %s leaves the state of the server unknown', async (_, before, why) => {
  const port = await replying((request) => request)
  const options = member(before)
  const error = await exchange({ host: HOST, port }, 'srvr', 'srvr', options).catch((thrown) => thrown)
  expect(error).toBeInstanceOf(RelayError)
  expect(error.message).toBe(`cannot connect to ${HOST}:${port} through its host: ${why}`)
  expect(await isListening(HOST, port, 30_000, options.routes)).toBeNull()
})

test('the number of relays is bounded, and a waiting connection gets the next one', { tags: ['slow'] }, async () => {
  const held: Socket[] = []
  const port = await listen(createServer((socket) => held.push(socket)))
  const options = member()
  const open = () => openTransport({ host: HOST, port }, 'stream', options).then((socket) => socket.resume())
  await Promise.all(Array.from({ length: MAX_RELAYS }, open))
  await vi.waitFor(() => expect(held).toHaveLength(MAX_RELAYS), { timeout: 30_000 })
  const waiting = open()
  held[0]!.end()
  await once(await waiting, 'connect')
  expect(options.pids()).toHaveLength(MAX_RELAYS)
  for (const socket of held) socket.end()
})

test('an exec that hangs is stopped when zkops is killed', { tags: ['slow'] }, async () => {
  const started = join(directory, 'started')
  const { exec, pids } = member(`sleep 1; : >${started}; sleep 600`)
  const inventory = join(directory, 'hanging.yaml')
  writeFileSync(
    inventory,
    JSON.stringify({ ensembles: { prod: { servers: [{ id: 1, host: HOST }], exec, via: 'exec' } } }),
  )
  const child = spawn(process.execPath, [BIN, 'znode', 'ls', '/', '--inventory', inventory, '--timeout', '5m'])
  await vi.waitFor(() => expect(existsSync(started)).toBe(true), { timeout: 30_000 })
  expect(pids()).toHaveLength(1)
  child.kill('SIGKILL')
  await vi.waitFor(() => expect(processesOf(pids())).toEqual([]), { timeout: 30_000 })
})
