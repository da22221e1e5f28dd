import { expect, test } from 'vitest'
import { inventoryEnsemble, type RawEnsemble } from '../../src/config/inventory/inventory.ts'
import { listedServer, unlistedServer } from '../../src/ensemble/routed-server.ts'
import { routesOf } from '../../src/ensemble/routes.ts'

const KUBECTL = 'kubectl exec -i {pod} -- sh -c'
const PODS = [0, 1, 2].map((ordinal) => ({ id: ordinal + 1, host: `zk-${ordinal}.zk-headless` }))
const targetOf = (raw: RawEnsemble) => ({ ...inventoryEnsemble('prod', raw), ensemble: 'prod', timeoutMs: 5000 })

test.each([
  ['localhost', { exec: KUBECTL }, null],
  ['192.0.2.1', { exec: KUBECTL }, null],
  ['zk1.invalid', {}, null],
  ['zk1.invalid', { exec: KUBECTL, via: 'direct' }, null],
  ['zk1.invalid', { exec: KUBECTL }, { isFallback: true }],
  ['localhost', { exec: KUBECTL, via: 'exec' }, { isFallback: false }],
] as const)('the route to %s with %j is %j', async (host, fields, expected) => {
  const route = await routesOf(targetOf({ servers: [{ id: 1, host }], ...fields }))?.to({ host, port: 2181 })
  expect(route == null ? null : { isFallback: route.isFallback }).toEqual(expected)
})

test('servers on one host are distinguished by their ports', () => {
  const { servers } = targetOf({
    servers: [1, 2].map((id) => ({ id, host: 'localhost', ports: { client: 2180 + id } })),
  })
  expect(listedServer(servers, { host: 'localhost', port: 2182 })?.id).toBe(2)
  expect(listedServer(servers, { host: 'elsewhere', port: 2182 })).toBeUndefined()
})

test.each([
  ['a joiner', KUBECTL, 'zk-3.zk-headless', 4, { id: 4, pod: 'zk-3' }],
  ['a member under its full name', KUBECTL, 'zk-1.zk-headless.default.svc', 2, { id: 2, pod: 'zk-1' }],
  ['a member that moves to another host', 'ssh {host}', 'new', 2, { id: 2, host: 'new' }],
  ['the same, if exec still leads to the old one', 'docker exec -i zk{id} sh -c', 'new', 2, undefined],
  ['a joiner, if exec is the same for all', 'docker exec -i zk sh -c', 'zk4', 4, undefined],
  ['a host without an id', KUBECTL, 'zk-3.zk-headless', null, undefined],
  ['a name that is no host name', 'ssh {host}', 'zk4;reboot', 4, undefined],
])('the executor of %s', (_, exec, host, id, expected) => {
  const found = unlistedServer(targetOf({ servers: PODS, exec }), host, id)
  if (expected === undefined) expect(found).toBeUndefined()
  else expect(found).toMatchObject(expected)
})

test('an unlisted server has no executor if the listed ones differ', () => {
  const servers = PODS.map((server) => ({ ...server, exec: `ssh -p 220${server.id} {host}` }))
  expect(unlistedServer(targetOf({ servers }), 'zk4', 4)).toBeUndefined()
})

test.each([
  ['zk2', { id: 2 }],
  ['zk-0.zk-headless', { id: 1, pod: 'zk-0' }],
  ['zk-2.zk-headless', { pod: 'zk-2' }],
])('discovery from %s takes the placeholders from the name', (host, expected) => {
  expect(unlistedServer({ ...targetOf({}), executor: { exec: KUBECTL } }, host, null)).toMatchObject(expected)
})
