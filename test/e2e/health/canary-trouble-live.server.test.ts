import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { type AddressInfo, createServer, connect as dial } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { fourLetterCommand } from '../../../src/net/admin/four-letter.ts'
import { withSession } from '../../../src/net/client/session.ts'
import { createCertificates, type TestCertificates, tlsProperties } from '../../helpers/certificates/client-tls.ts'
import { WITHOUT_NATIVE_CLIENT, zkops } from '../../helpers/cli/run.ts'
import { connectedSessions } from '../../helpers/clients/ensemble-state.ts'
import { canary, LENIENT_LIMITS } from '../../helpers/commands/health-canary.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'
import { warmUpTlsPort } from '../../helpers/servers/warm-up.ts'

/* Canaries where something is in the way. */

test('one member is down, then the quorum is lost with a read-only member, then all are down', async () => {
  await using ensemble = await startEnsemble({ members: 3, jvmFlags: ['-Dreadonlymode.enabled=true'] })
  const follower = (await ensemble.observe()).servers.find(({ state }) => state === 'following')!.id
  await ensemble.kill(follower)
  const one = await canary(ensemble.connect)
  expect(one).toMatchObject({ exitCode: 1, result: { status: 'critical' }, codes: [`canary.not-serving ${follower}`] })
  expect(one.result.members.filter(({ ok }) => ok)).toHaveLength(2)
  const [second, last] = [1, 2, 3].filter((id) => id !== follower) as [number, number]
  await ensemble.kill(second)
  // A canary that starts while the member still leads would wait for its whole timeout, so srvr is polled instead.
  const { clientPort } = ensemble.status.servers[last - 1]!
  const srvr = () => fourLetterCommand('127.0.0.1', clientPort, 'srvr', { timeoutMs: 5000 })
  await expect.poll(srvr, { timeout: 120_000, interval: 250 }).toContain('Mode: read-only')
  const none = await canary(ensemble.connect)
  expect(none).toMatchObject({ exitCode: 1, result: { status: 'critical' } })
  expect(none.result.members.find(({ id }) => id === last)).toMatchObject({
    ok: false,
    reason: expect.stringMatching(/is read-only/),
  })
  await ensemble.kill(last)
  expect(await canary(ensemble.connect)).toMatchObject({ exitCode: 4, result: { status: 'critical' } })
})

describe('a standalone server', () => {
  let ensemble: TestEnsemble
  let folder: string
  let files: TestCertificates
  let securePort: number
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'zkops-canary-'))
    files = await createCertificates(folder)
    ;[securePort] = (await reservePorts(1)) as [number]
    ensemble = await startEnsemble({ zookeeper: '3.8', members: 0, properties: tlsProperties(files, securePort) })
    await warmUpTlsPort(files, securePort)
    await withSession({ connect: ensemble.connect, timeoutMs: 30_000 }, async (session) => {
      await session.create('/ops', null)
      await session.setAcl('/ops', [{ perms: 1, scheme: 'world', id: 'anyone' }])
    })
  })
  afterAll(async () => {
    await ensemble?.down()
    rmSync(folder, { recursive: true })
  })

  test('a session survives a reply that arrives in many pieces', async () => {
    const value = Buffer.alloc(200_000, 'x')
    const proxy = createServer((near) => {
      const far = dial({ host: '127.0.0.1', port: ensemble.status.servers[0]!.clientPort })
      const paced = async function* (chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
        for await (const chunk of chunks) {
          for (let at = 0; at < chunk.length; at += 1448) yield await sleep(2, chunk.subarray(at, at + 1448))
        }
      }
      near.setNoDelay().pipe(far)
      pipeline(far, paced, near).catch(() => far.destroy())
    })
    await once(proxy.listen(0, '127.0.0.1'), 'listening')
    const connect = `127.0.0.1:${(proxy.address() as AddressInfo).port}`
    const read = await withSession({ connect, timeoutMs: 30_000 }, async (session) => {
      await session.create('/large', value)
      return session.get('/large')
    }).finally(() => proxy.close())
    expect(read?.equals(value)).toBe(true)
  })

  test('acts as its own reader', async () => {
    const { exitCode, result } = await canary(ensemble.connect)
    expect(exitCode).toBe(0)
    expect(result.members).toMatchObject([{ ok: true, state: 'standalone', reader: expect.anything() }])
  })

  test('the status is unknown if access is denied or the password is wrong, but not with the right one', async () => {
    const there = ['--parent', '/ops/canary']
    const barred = { exitCode: 1, result: { status: 'unknown' } }
    const user = [...there, '--auth-user', 'super']
    for (const [args, password] of [
      [there, undefined],
      [user, 'wrong'],
    ] as const) {
      const tried = await canary(ensemble.connect, args, { env: { ZKOPS_PASSWORD: password } })
      expect(tried).toMatchObject(barred)
      expect(tried.codes.map((code) => code.split(' ')[0])).toEqual(['canary.not-allowed'])
    }
    const env = { ZKOPS_PASSWORD: await ensemble.password() }
    expect(await canary(ensemble.connect, user, { env })).toMatchObject({ exitCode: 0, codes: [] })
    expect(await canary(ensemble.connect, ['--parent', '/none/canary'])).toMatchObject({ exitCode: 1 })
    const nagios = await zkops(['health', 'canary', '--connect', ensemble.connect, ...there, '--format', 'nagios'])
    expect(nagios).toMatchObject({ exitCode: 3, stdout: expect.stringMatching(/^ZOOKEEPER UNKNOWN: canary: 0 of 1/) })
  })

  test('through TLS', async () => {
    const material = ['--tls-ca', files.ca, '--tls-cert', files.clientCert, '--tls-key', files.clientKey]
    const { exitCode, result } = await canary(`localhost:${securePort}`, material)
    expect({ exitCode, members: result.members.length }).toEqual({ exitCode: 0, members: 1 })
    expect(result.client).toBe('builtin')
    expect(await connectedSessions(ensemble)).toEqual([])
  })

  test('for Nagios, for cron, and without the native client', async () => {
    const args = ['health', 'canary', '--connect', ensemble.connect, ...LENIENT_LIMITS]
    const nagios = await zkops([...args, '--format', 'nagios'])
    expect(nagios.exitCode).toBe(0)
    expect(nagios.stdout).toMatch(/^ZOOKEEPER OK: canary: 1 of 1 members passed \| 'create\w*'=[\d.]+ms;;;0;/)
    expect(await zkops([...args, '--quiet'])).toMatchObject({ exitCode: 0, stdout: '', stderr: '' })
    const nodeArgs = WITHOUT_NATIVE_CLIENT
    const resultOf = async (options: Parameters<typeof zkops>[1]) =>
      JSON.parse((await zkops([...args, '--json'], options)).stdout)
    expect(await resultOf({})).toMatchObject({ status: 'ok', client: 'native' })
    expect(await resultOf({ nodeArgs })).toMatchObject({ status: 'ok', client: 'builtin' })
    expect(await resultOf({ env: { ZKOPS_CLIENT: 'builtin' } })).toMatchObject({ status: 'ok', client: 'builtin' })
    const without = { nodeArgs, env: { ZKOPS_CLIENT: 'native' } }
    const result = await zkops(args, without)
    expect(result).toMatchObject({ exitCode: 4, stdout: '' })
    expect(result.stderr).toContain('install zkops again with npm install -g --allow-scripts=zookeeper')
    const env = { ...without.env, NATIVE_CLIENT_ERROR: 'compiled using NODE_MODULE_VERSION 108' }
    expect((await zkops(args, { nodeArgs, env })).stderr).toContain('built for another Node.js version (ABI 108)')
    const plugin = await zkops([...args, '--format', 'nagios'], without)
    expect(plugin).toMatchObject({ exitCode: 3, stdout: expect.stringMatching(/^ZOOKEEPER UNKNOWN: the native/) })
  })
})

test('the status is unknown if the server requires SASL', async () => {
  await using server = await startEnsemble({
    members: 0,
    properties: {
      sessionRequireClientSASLAuth: 'true',
      'authProvider.sasl': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
    },
  })
  const { exitCode, result, codes } = await canary(server.connect)
  expect({ exitCode, status: result.status, codes }).toMatchObject({ exitCode: 1, status: 'unknown' })
  expect(codes.map((code) => code.split(' ')[0])).toEqual(['canary.not-allowed'])
  expect(result.members[0]!.reason).toContain('require sasl')
})
