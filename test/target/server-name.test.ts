import { expect, test } from 'vitest'
import { allMemberIds } from '../../src/operations/member/purge.ts'
import { serverIdOf } from '../../src/target/server-name.ts'

const server = (id, host, client = 2181) => ({ id, host, clientHost: host, ports: { client, secure: null } })
const SERVERS = [
  server(1, 'zk3.east.example'),
  server(2, 'zk2.east.example'),
  server(3, 'zk2.west.example'),
  server(4, '10.0.0.1'),
  server(5, '10.0.0.1', 2182),
]

test.each([
  ['server.7', 7],
  ['10', 10],
  ['ZK3', 1],
  ['zk2.west.example', 3],
  ['10.0.0.1:2182', 5],
])('%s is server %i', (name, id) => expect(serverIdOf(name, SERVERS)).toBe(id))

test.each([
  ['zk2', 'names several members'],
  ['10.0.0.1', 'names several members'],
  ['zk', 'expected an id or a known host'],
  ['zk3.west.example', 'expected an id or a known host'],
])('%s is refused', (name, message) => expect(() => serverIdOf(name, SERVERS)).toThrow(message))

test('a purge of all members needs a way to each host', () => {
  const servers = SERVERS.map((known) => ({ ...known, exec: 'ssh {host}' }))
  expect(allMemberIds({ servers })).toEqual([1, 2, 3, 4, 5])
  expect(() => allMemberIds({ servers: servers.with(1, { ...servers[1], exec: null }) })).toThrow('no access')
  expect(() => allMemberIds({ servers: [] })).toThrow('no access')
})
