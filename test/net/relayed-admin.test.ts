/* An AdminServer that refuses direct connections. The relay is the real script in a local shell; the servers are mocks. */
import { expect, test } from 'vitest'
import { inventoryEnsemble } from '../../src/config/inventory/inventory.ts'
import { routesOf } from '../../src/ensemble/routes.ts'
import { readConnections } from '../../src/net/observe/connections.ts'
import { observeWithRelayedAdmin } from '../../src/net/observe/relayed-admin.ts'
import { type FakeBehaviour, fakeMember, fakeResponses } from '../helpers/mocks/fake-member.ts'

/** The AdminServer listens only on 127.0.0.1, which the relay tries too. */
const ADMIN_HOST = '127.0.0.2'
const TIMEOUT_MS = 1500

const page = (command: string, fields: object): [string, string] => [
  `GET /commands/${command} HTTP/1.1`,
  `HTTP/1.1 200 OK\r\n\r\n${JSON.stringify({ command, error: null, ...fields })}`,
]

const ANSWERING: FakeBehaviour = {
  kind: 'pages',
  pages: Object.fromEntries([
    page('configuration', { server_id: 1 }),
    page('monitor', { server_state: 'standalone' }),
    page('connections', { connections: [{ remote_socket_address: '/10.0.0.7:53002' }], secure_connections: [] }),
  ]),
}

/** Lists the connections of a member whose exec runs `before` first. */
async function connectionsAfter(before: string, behaviour: FakeBehaviour) {
  const srvr = fakeResponses({ id: 1, mode: 'standalone', zxid: '0x5' }).srvr!
  await using client = await fakeMember({ kind: 'words', words: { srvr } })
  await using adminServer = await fakeMember(behaviour)
  const exec = `sh -c '${before}; exec sh -c "$0"'`
  const { servers } = inventoryEnsemble('prod', { servers: [{ id: 1, host: ADMIN_HOST }], exec })
  const routes = routesOf({ ensemble: 'prod', servers, timeoutMs: TIMEOUT_MS })
  const options = { timeoutMs: TIMEOUT_MS, tls: null, routes }
  const admin = { host: ADMIN_HOST, port: adminServer.port }
  const address = { id: 1, host: '127.0.0.1', clientPort: client.port, securePort: null, admin, role: null }
  return await readConnections(await observeWithRelayedAdmin(address, options), options)
}

test.concurrent('the start of the relay does not count against the timeout', async () => {
  const report = await connectionsAfter('sleep 2', ANSWERING)
  expect(report).toMatchObject({ via: 'admin', connections: [{ address: '10.0.0.7' }], unreported: [] })
})

test.concurrent('a timeout is reported as such', async () => {
  const { unreported } = await connectionsAfter('true', { kind: 'silent' })
  expect(unreported).toMatchObject([{ why: expect.stringMatching(/connections in time$/), isAdminLate: true }])
})

test.concurrent('a failed exec is quoted', async () => {
  const { unreported } = await connectionsAfter('echo Permission denied >&2; exit 255', ANSWERING)
  expect(unreported).toMatchObject([{ why: expect.stringMatching(/through its host: Permission denied$/) }])
})
