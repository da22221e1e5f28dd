import { expect, test } from 'vitest'
import type { Connection } from '../../../src/net/observe/connections.ts'
import { clientsOf, type EnsembleConnections } from '../../../src/operations/ensemble/clients/connections.ts'
import { sessionsOf } from '../../../src/operations/ensemble/clients/session-info.ts'
import type { EnsembleSessions } from '../../../src/operations/ensemble/clients/sessions.ts'
import type { EnsembleWatches } from '../../../src/operations/ensemble/clients/watches.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { connectionsText, sessionsText } from '../../../src/render/ensemble/clients.ts'
import { watchesText } from '../../../src/render/ensemble/watches.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'

/* What is printed: text within 80 columns, JSON as the schemas say. */

const PLAIN = createStyle({ color: false, unicode: true })
const AT = '2026-11-26T02:00:00.000Z'
const connection = (port: number, more: Partial<Connection> = {}): Connection => ({
  address: '10.10.10.101',
  port,
  secure: false,
  session: 0x100004bec300000n + BigInt(port),
  timeoutMs: 10_000,
  lastOperation: 'PING',
  lastZxid: 0x100000003n,
  establishedAt: new Date('2026-11-26T01:48:00Z'),
  queued: 0,
  received: port,
  sent: 1,
  maxLatencyMs: 3,
  ...more,
})
const PLACED = [
  { member: '1', connection: connection(50001) },
  { member: '1', connection: connection(50002) },
  { member: '2', connection: connection(50003, { secure: true, queued: 4 }) },
  { member: '2', connection: connection(40001, { address: '\u001b[2J', session: null, establishedAt: null }) },
]
const MEMBER = {
  id: 1,
  host: '10.10.10.11',
  clientPort: 2181,
  state: 'following',
  version: '3.9.5',
  via: 'admin',
} as const
const DOWN = { ...MEMBER, id: 2, state: 'down', version: null, via: null } as const

const isNarrow = (text: string) => text.split('\n').every((line) => line.length <= 80)

test('connections', async () => {
  const clients = clientsOf(PLACED, new Map([['1', 10]]))
  const result: EnsembleConnections = {
    ensemble: 'prod',
    at: AT,
    connections: 4,
    clientCount: 2,
    omittedClients: 3,
    findings: [],
    members: [
      { ...MEMBER, connections: 2, secure: 0, limit: 10 },
      { ...DOWN, connections: null, secure: null, limit: null },
    ],
    clients,
  }
  await expectValid('ensemble-connections', result)
  const text = connectionsText(result, PLAIN)
  expect(text).toBe(`\
prod: 4 connections from 2 clients
id  host              state      connections  tls  per client
1   10.10.10.11:2181  following            2    0          10
2   10.10.10.11:2181  down                 -    -           -

client        connections  sessions  no session  queued  servers
10.10.10.101            3         3           0       4  1: 2 (20%), 2: 1 tls
\\x1b[2J                 1         0           1       0  2: 1
and 3 more (--top)
`)
  expect(isNarrow(text)).toBe(true)
})

test('sessions: lists disconnected sessions first', async () => {
  const dump = {
    sessions: new Map([[0x300004bec300000n, { expiresAt: new Date('2026-11-26T02:00:07Z'), timeoutMs: null }]]),
    ephemerals: new Map([[0x300004bec300000n, ['/app/lock', '/app/b\u202e']]]),
  }
  const sessions = sessionsOf(PLACED, dump, 1).sort((a, b) => (b.id < a.id ? -1 : 1))
  const result: EnsembleSessions = {
    ensemble: 'prod',
    at: AT,
    ephemeralsFrom: '2',
    heavy: true,
    path: null,
    sessionCount: 4,
    sessions,
    omittedSessions: 0,
    findings: [],
    members: [
      { ...MEMBER, sessions: 2 },
      { ...DOWN, sessions: null },
    ],
  }
  await expectValid('ensemble-sessions', result)
  const text = sessionsText(result, PLAIN)
  expect(text).toBe(`\
prod: 4 sessions; ephemerals reported by server 2
id  host              state      sessions
1   10.10.10.11:2181  following         2
2   10.10.10.11:2181  down              -

session            client              server  timeout  op       age  ephemerals
0x300004bec300000  not connected       -             -  -          -           2
0x100004bec30c353  10.10.10.101:50003  2 tls      10 s  PING  12 min           0
0x100004bec30c352  10.10.10.101:50002  1          10 s  PING  12 min           0
0x100004bec30c351  10.10.10.101:50001  1          10 s  PING  12 min           0
`)
  expect(isNarrow(text)).toBe(true)
  const owner = { path: '/app/lock', kind: 'ephemeral', owner: 0x300004bec300000n } as const
  const one: EnsembleSessions = { ...result, heavy: false, path: owner, sessions: sessions.slice(0, 1) }
  await expectValid('ensemble-sessions', one)
  expect(sessionsText(one, PLAIN).split('\n').slice(0, 1)).toEqual([
    'prod: /app/lock is an ephemeral znode owned by session 0x300004bec300000',
  ])
  expect(sessionsText(one, PLAIN)).toMatch(
    / 2\n {2}\/app\/b\\u202e\n {2}and 1 more\nPass --heavy to list the ephemeral znodes/,
  )
  expect(sessionsText({ ...one, sessions: [] }, PLAIN)).not.toContain('--heavy')
})

test('watches: shows counts, fan-out and watching sessions', async () => {
  const fan = { changes: 2, average: 1.5, most: 12 }
  const result: EnsembleWatches = {
    ensemble: 'prod',
    at: AT,
    heavy: true,
    path: null,
    omittedPaths: 1,
    omittedSessions: 0,
    findings: [],
    members: [
      {
        ...MEMBER,
        all: 25,
        data: 21,
        children: 4,
        sessions: 3,
        paths: 9,
        fanOut: { created: { ...fan, most: 0 }, changed: fan, deleted: { ...fan, most: 120 }, children: fan },
      },
      { ...DOWN, all: null, data: null, children: null, sessions: null, paths: null, fanOut: null },
    ],
    paths: [{ path: '/app/\u0007', sessions: 12 }],
    sessions: [{ id: 0x100004bec300000n, watches: 3, client: '10.10.10.101:50001', member: '1' }],
  }
  await expectValid('ensemble-watches', result)
  const text = watchesText(result, PLAIN)
  expect(text).toBe(`\
prod: 25 watches, 4 of them on children
id  host              state      all  data  child  sessions  paths      fan-out
1   10.10.10.11:2181  following   25    21      4         3      9  0/12/120/12
2   10.10.10.11:2181  down         -     -      -         -      -            -

watchers  path
      12  /app/\\x07
and 1 more (--top)

session            watches  client              server
0x100004bec300000        3  10.10.10.101:50001  1
sessions: includes connections whose watches have all fired.
fan-out: the most watches triggered by one create/set/delete/child change.
Servers do not list child watches. A session counts once per path.
`)
  expect(isNarrow(text)).toBe(true)
  const light: EnsembleWatches = { ...result, heavy: false, paths: null, sessions: null, omittedPaths: 0 }
  await expectValid('ensemble-watches', light)
  expect(watchesText(light, PLAIN)).toContain('Pass --heavy')
  const members = light.members.map((member) => ({ ...member, all: null, data: null }))
  expect(watchesText({ ...light, members }, PLAIN)).not.toContain('--heavy')
})
