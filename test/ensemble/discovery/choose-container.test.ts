/* The choice between the containers of an ssh host, on mock inspections. addresses.hosts.test.ts uses a real engine. */
import { expect, test } from 'vitest'
import {
  type Candidate,
  selectContainers,
  severalContainers,
} from '../../../src/ensemble/discovery/choose-container.ts'
import { parseReport } from '../../../src/ensemble/discovery/report.ts'

const ADDRESS = { scheme: 'ssh', host: 'zk1' } as const
const LIST = [1, 2, 3].map((id) => `server.${id}=zoo${id}:2888:3888;2181\n`).join('')
const section = (kind: string, detail = '', body = '') => ({ kind, detail, body })

function candidate(id: number, published?: number): Candidate {
  const report = parseReport([
    section('host', `zoo${id}`),
    section('server', 'usual'),
    section('config', 'read /conf/zoo.cfg', `dataDir=/data\n${LIST}`),
    section('myid', 'read /data/myid', String(id)),
  ])
  const PortBindings = published === undefined ? {} : { '2181/tcp': [{ HostPort: String(published) }] }
  const container = { Name: `/zoo${id}`, State: { Status: 'exited' }, HostConfig: { PortBindings } }
  const way = { name: `zoo${id}`, exec: `docker exec zoo${id}`, host: 'zk1' }
  return { tool: 'docker', container, containers: [], way, sighted: { server: report.servers[0]!, report } }
}

const CANDIDATES = [candidate(2, 2182), candidate(3), candidate(1, 2181)]

test.each([
  [undefined, ['zoo1', 'zoo2', 'zoo3']],
  [2181, ['zoo1']],
  [2182, ['zoo2']],
  [2183, []],
])('the client port %s selects %j', (port, names) => {
  expect(selectContainers(CANDIDATES, port).map(({ way }) => way.name)).toEqual(names)
})

test('an address that needs docker is offered only if no port selects the container', () => {
  expect(severalContainers(CANDIDATES, CANDIDATES, ADDRESS).hint!.split('\n')).toEqual([
    'Pass one of these:',
    '  --connect ssh://zk1/clientPort=2182  (zoo2, exited)',
    "  --connect 'docker://zoo3?host=ssh://zk1'  (zoo3, exited, needs docker on this machine)",
    '  --connect ssh://zk1/clientPort=2181  (zoo1, exited)',
  ])
})
