import { mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs'
import { createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { errorCodeOf } from '../../src/net/client/errors.ts'
import { type Session, type SessionOptions, withSession } from '../../src/net/client/session.ts'
import { runCommand } from '../../src/net/remote/run.ts'
import { createCertificates, type TestCertificates, tlsProperties } from '../helpers/certificates/client-tls.ts'
import { FULL } from '../helpers/fixtures/fixtures.ts'
import { startEnsemble, type TestEnsemble } from '../helpers/servers/ensemble.ts'
import { reservePorts } from '../helpers/servers/ports.ts'
import { warmUpTlsPort } from '../helpers/servers/warm-up.ts'

const WAIT_MS = 15_000

describe.each(FULL ? ['3.5.10', '3.9.7'] : ['3.9.7'])('TLS with a server of %s', (zookeeper) => {
  let folder: string
  let files: TestCertificates
  let ensemble: TestEnsemble
  let port: number
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'zkops-tls-'))
    files = await createCertificates(folder)
    ;[port] = (await reservePorts(1)) as [number]
    ensemble = await startEnsemble({ zookeeper, members: 0, properties: tlsProperties(files, port) })
    await warmUpTlsPort(files, port)
  })
  afterAll(async () => {
    await ensemble?.down()
    rmSync(folder, { recursive: true })
  })
  const material = (more: object = {}) => ({
    ca: readFileSync(files.ca),
    cert: readFileSync(files.clientCert),
    key: readFileSync(files.clientKey),
    ...more,
  })
  const open = <T>(tls: object, work: (session: Session) => Promise<T>, host = '127.0.0.1') =>
    withSession({ connect: `${host}:${port}`, timeoutMs: WAIT_MS, tls }, work)

  test('a TLS session supports the same operations as a plaintext one', async () => {
    const value = Buffer.alloc(900_000, 'x')
    await open(material(), async (session) => {
      await session.create('/tls', value)
      expect((await session.get('/tls'))?.equals(value)).toBe(true)
      await session.delete('/tls')
    })
    await open(material({ servername: 'zk.example.org' }), async (session) => {
      await Promise.all(Array.from({ length: 300 }, (_, i) => session.create(`/many${i}`, null, 'ephemeral')))
      expect((await session.children('/')).names.length).toBeGreaterThanOrEqual(300)
    })
    await open(material(), async (session) => expect(await session.exists('/many1')).toBe(null), 'localhost')
  })

  test.each([
    ['an authority that did not sign it', () => ({ ca: readFileSync(files.otherCa) }), 'server.tls'],
    ['another name', () => ({ servername: 'zk9.example.org' }), 'server.tls'],
    ['no certificate of ours', () => ({ cert: undefined, key: undefined }), 'server.tls'],
    ['no PEM', () => ({ cert: Buffer.from('nonsense') }), 'input.tls'],
  ])('%s', async (_, more, code) => {
    // The timeout exceeds that of the test, so the error must not wait for it.
    const options = { connect: `127.0.0.1:${port}`, timeoutMs: 600_000, tls: material(more()) }
    await expect(withSession(options, async () => {})).rejects.toMatchObject({ code, hint: expect.anything() })
  })

  test('TLS on the plaintext port', async () => {
    const { connect } = ensemble
    await expect(withSession({ connect, timeoutMs: WAIT_MS, tls: material() }, async () => {})).rejects.toMatchObject({
      code: 'server.tls',
    })
  })
})

describe('without a server', () => {
  const open = (connect: string, more: Partial<SessionOptions> = {}) =>
    withSession({ connect, timeoutMs: 700, ...more }, async () => {})
  let silent: Server
  let silentPort: number
  beforeAll(async () => {
    silent = createServer(() => {})
    await new Promise<void>((resolve) => silent.listen(0, '127.0.0.1', resolve))
    silentPort = (silent.address() as { port: number }).port
  })
  afterAll(() => silent.close())

  test('a closed port is refused, and a silent one times out', async () => {
    const [port] = await reservePorts(1)
    await expect(open(`127.0.0.1:${port}`)).rejects.toMatchObject({ code: 'server.refused' })
    await expect(open(`127.0.0.1:${silentPort},127.0.0.1:${port}`)).rejects.toMatchObject({ code: 'server.timeout' })
  })

  test('TLS with a closed and with a silent port', async () => {
    const [port] = await reservePorts(1)
    await expect(open(`127.0.0.1:${port}`, { tls: {} })).rejects.toMatchObject({ code: 'server.refused' })
    await expect(open(`127.0.0.1:${silentPort}`, { tls: {} })).rejects.toMatchObject({ code: 'server.timeout' })
  })

  test('a child process does not inherit the connection', async () => {
    const opening = open(`127.0.0.1:${silentPort}`, { client: 'native' }).catch(() => {})
    // The wait includes loading the native client.
    await vi.waitFor(() => expect(readdirSync('/proc/self/fd').some(isConnection)).toBe(true), WAIT_MS)
    const list = { program: 'ls', args: ['-l', '/proc/self/fd'], text: 'ls' }
    const { output } = await runCommand(list, { timeoutMs: WAIT_MS, signal: new AbortController().signal })
    expect(output).toMatch(/ 0 -> /)
    expect(output).not.toMatch(/ ([3-9]|\d\d+) -> socket:/)
    await opening
  })

  test('handles an unresolvable name, an invalid address and an interruption', async () => {
    await expect(open('no-such-host.invalid:2181')).rejects.toMatchObject({ code: 'server.unresolvable' })
    await expect(open('nonsense')).rejects.toMatchObject({ code: 'usage' })
    const controller = new AbortController()
    setTimeout(() => controller.abort(new Error('stop')), 50)
    await expect(open(`127.0.0.1:${silentPort}`, { signal: controller.signal })).rejects.toThrow()
  })
})

/** One of the native client: all others are closed when another program is executed. */
function isConnection(number: string): boolean {
  try {
    const flags = /^flags:\s*(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${number}`, 'utf8'))![1]!
    const socket = readlinkSync(`/proc/self/fd/${number}`).startsWith('socket:')
    return Number(number) > 2 && socket && (Number.parseInt(flags, 8) & 0o2000000) === 0
  } catch {
    return false
  }
}

test('unknown error codes map to server.error', () => {
  expect(errorCodeOf(-101)).toBe('server.no-node')
  expect(errorCodeOf(-4711)).toBe('server.error')
})
