/* The lines for a Compose file. The services are made up; compose-guide.hosts.test.ts pastes the lines into a real one. */
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { newServiceSteps } from '../../../src/operations/reconfig/containers/new-service.ts'
import { withMembersPorts } from '../../../src/operations/reconfig/containers/steps.ts'
import { linesOf } from '../../../src/operations/reconfig/observe/current-state.ts'
import { environmentSteps } from '../../../src/operations/roll/containers/services.ts'
import { flagEdit, officialEdit } from '../../../src/operations/roll/containers/variables.ts'
import { parseMembership } from '../../../src/quorum/membership.ts'

function service(id: number, variables: Record<string, string>, fields = {}) {
  const written = Object.entries(variables).map((pair) => pair.join('='))
  const environment = new Map(Object.entries(variables))
  return { id, host: `zk${id}`, name: `zk${id}`, files: 'c.yaml', environment, written, isList: false, ...fields }
}

function settingSteps(before: string, after: string, ...services) {
  const draft = { id: 1, file: '/conf/zoo.cfg', before: Buffer.from(before), after: Buffer.from(after) }
  return environmentSteps(services, (one) => officialEdit(draft, one, false))
}

test('a key is changed where the image takes it from, and services with the same lines share a step', () => {
  const services = [service(1, {}), service(2, {}), service(3, { ZOO_CFG_EXTRA: 'tickTime=1 a=b' }, { isList: true })]
  expect(settingSteps('tickTime=1', 'tickTime=2', ...services)).toEqual([
    'In c.yaml, in the environment of zk1, zk2, set:\nZOO_TICK_TIME: "2"',
    'In c.yaml, in the environment of zk3, set:\n- "ZOO_CFG_EXTRA=a=b tickTime=2"',
  ])
})

test.each([
  ['a secret', service(1, { ZOO_CFG_EXTRA: 'ssl.keyStore.password=hunter2 old=1' })],
  ['a reference', service(1, { ZOO_CFG_EXTRA: 'x=hunter2 old=1' }, { written: ['ZOO_CFG_EXTRA=x=$X old=1'] })],
  ['unread files', service(1, { ZOO_CFG_EXTRA: 'x=hunter2 old=1' }, { written: undefined })],
])('with %s, only the changed words are printed', (_, one) => {
  const steps = settingSteps('old=1', 'new=$1\nssl.trustStore.password=hunter2', one)
  expect(steps).toEqual([
    expect.stringMatching(/append .*\nnew=\$\$1 ssl.trustStore.password=SECRET$/),
    expect.stringMatching(/delete old from ZOO_CFG_EXTRA$/),
  ])
})

test('the initial heap follows the maximum, and other flags stay', () => {
  const one = service(1, { JVMFLAGS: '-Xms1g -Xmx1g -Da="b"' })
  const [step] = environmentSteps([one], () => flagEdit({ '-Xmx': '-Xmx2g' }, one))
  expect(parse(step.split('\n')[1])).toEqual({ JVMFLAGS: '-Da="b" -Xms2g -Xmx2g' })
})

const ENTRIES = ['server.1=zk1:2888:3888;2181', 'server.2=zk2:2888:3888;2181']
const lines = (...entries: string[]) => [...linesOf(entries).values()]
const JOINERS = lines('server.4=zk4:2888:3888;2181', 'server.5=zk5:2888:3888;2181')
const OFFICIAL = { ZOO_SERVERS: ENTRIES.join(' ') }

test.each([
  [ENTRIES, 'server.4=zk4', 'server.4=zk4:2888:3888:participant;0.0.0.0:2181'],
  [ENTRIES, 'server.4=zk4:2888:3888', 'server.4=zk4:2888:3888'],
  [[ENTRIES[0], 'server.2=zk2:2889:3889;2182'], 'server.4=zk4', 'server.4=zk4'],
])('beside %j, %s becomes %s', (members, entry, expected) => {
  expect(withMembersPorts({ kind: 'add', servers: [entry] }, parseMembership(members)).servers).toEqual([expected])
})

test('each new service gets its own name, ports and data, keeps other mounts, and lists no other joiner', () => {
  const zk2 = {
    container_name: 'second',
    ports: [{ host_ip: '127.0.0.1', published: '2182', target: 2181 }],
    volumes: [
      { source: '/srv/zk2', target: '/data' },
      { source: '/etc/tls', target: '/tls', read_only: true },
    ],
  }
  const project = { services: { zk2 }, command: (...args) => ['compose', ...args].join(' ') }
  const steps = newServiceSteps([service(2, OFFICIAL, { project })], lines(...ENTRIES), JOINERS)
  expect(parse(steps[3].replace(/.*/, ''))).toEqual({
    hostname: 'zk5',
    container_name: 'zk5',
    ports: ['127.0.0.1:2184:2181'],
    volumes: ['zk5-data:/data', '/etc/tls:/tls:ro'],
    environment: { ZOO_MY_ID: '5', ZOO_SERVERS: expect.stringMatching(/^server.1=\S+ server.2=\S+ server.5=\S+$/) },
  })
  expect(steps[5]).toMatch(/: compose up --detach --no-deps zk5$/)
})

test('a member on the network of its host is copied to another host, and another image gets the bare facts', () => {
  const project = { services: { zk2: { network_mode: 'host' } }, command: () => 'compose' }
  const firstStep = (model) => newServiceSteps([model], lines(...ENTRIES), JOINERS)[0]
  expect(firstStep(service(2, OFFICIAL, { project }))).toMatch(/^Copy c.yaml from zk2 to zk4/)
  expect(firstStep(service(2, { ZOO_SERVERS: 'zk1:2888:3888' }))).toMatch(/^Start a container zk4 .* the id 4/)
})
