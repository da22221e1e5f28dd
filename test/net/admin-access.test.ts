import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { expect, test } from 'vitest'
import { type AdminAccess, queryAdmin } from '../../src/net/admin/admin-server.ts'

const ZOOKEEPER = '{"command":"snapshot","error":null}'

/** Returns the outcome, and the Authorization header of each request to a server that accepts only `accepted`. */
async function query(admin: AdminAccess, accepted: string, deniedBody: string): Promise<readonly unknown[]> {
  const headers: (string | undefined)[] = []
  await using server = createServer(({ headers: { authorization } }, response) => {
    headers.push(authorization)
    response.writeHead(authorization === accepted ? 200 : 401).end(authorization === accepted ? ZOOKEEPER : deniedBody)
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const place = { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
  const outcome = await queryAdmin(place, 'snapshot', { timeoutMs: 30_000, tls: null, admin }).then(
    () => 'ok',
    (error) => error.code,
  )
  return [outcome, ...headers]
}

const login = (scheme: string): AdminAccess => ({ tls: null, auth: { scheme, credentials: 'a:b' } })

test('credentials are sent only after a challenge', async () => {
  expect(await query(login('digest'), 'digest a:b', ZOOKEEPER)).toEqual(['ok', undefined, 'digest a:b'])
  expect(await query(login('basic'), 'Basic YTpi', 'denied')).toEqual(['ok', undefined, 'Basic YTpi'])
  expect(await query(login('basic'), 'other', 'denied')).toEqual(['server.auth-failed', undefined, 'Basic YTpi'])
})

test('another service on the port does not get the digest password', async () => {
  expect(await query(login('digest'), 'digest a:b', 'denied')).toEqual(['server.answer', undefined])
})

test('TLS settings never fall back to HTTP', async () => {
  expect(await query({ ...login('digest'), tls: {} }, 'digest a:b', ZOOKEEPER)).toEqual(['server.tls'])
})

test('the attempt with HTTPS gets only the time that HTTP has left', { tags: ['slow'] }, async () => {
  let connections = 0
  await using server = createTcpServer((socket) => {
    socket.on('error', () => {}).resume()
    if (++connections === 1) setTimeout(() => socket.end('\x15\x03\x03\x00\x02\x02\x50'), 500)
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const place = { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
  const error = await queryAdmin(place, 'monitor', { timeoutMs: 3000, tls: null }).catch((thrown) => thrown)
  expect([connections, error.code]).toEqual([2, 'server.timeout'])
  expect(Number(/(\d+) ms/.exec(error.message)[1])).toBeLessThan(2600)
})
