/* The decisions of a discovery, on constructed reports. The tests on separate hosts use real ones. */
import { spawnSync } from 'node:child_process'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { withOptions } from '../../../src/config/inventory/build-target.ts'
import {
  changeAmbiguity,
  chooseServer,
  isSettledByProcesses,
  needsConfigPath,
  neighbourNote,
} from '../../../src/ensemble/discovery/choose.ts'
import { confirmPeer } from '../../../src/ensemble/discovery/confirm-peer.ts'
import { containerNamed, containersFor } from '../../../src/ensemble/discovery/container-names.ts'
import { baseOfDiscovery } from '../../../src/ensemble/discovery/inventory.ts'
import { memberIdOf } from '../../../src/ensemble/discovery/member-id.ts'
import { findMembers, namedServer, ownMemberOf } from '../../../src/ensemble/discovery/members.ts'
import { podFor } from '../../../src/ensemble/discovery/pods.ts'
import { parseReport } from '../../../src/ensemble/discovery/report.ts'
import { loginHint } from '../../../src/ensemble/discovery/ssh-way.ts'
import { containerOf } from '../../../src/net/platform/container.ts'
import { throughExec } from '../../../src/net/remote/command.ts'

const LOCAL = { scheme: 'local' }
const SSH = { scheme: 'ssh', host: 'zk1' }
const WAY = { name: 'ssh://zk1', exec: 'ssh zk1', host: 'zk1' }
const section = (kind, detail = '', body = '') => ({ kind, detail, body })
const listOf = (...hosts) => hosts.map((host, i) => `server.${i + 1}=${host}:2888:3888\n`).join('')

function server({
  origin = 'process',
  config = '/a/zoo.cfg',
  myid = 1,
  list = listOf('zk1', 'zk2', 'zk3'),
  ...more
} = {}) {
  const { placement = 'NSpid:\t7', status = 'read', network = '10.0.0', port = 2181, data = `${config}.data` } = more
  return [
    section('server', origin),
    ...(origin === 'process'
      ? [section('process', '7', more.words ?? 'java'), section('placement', '', placement)]
      : []),
    section('config', `${status} ${config}`, `clientPort=${port}\n${list}`),
    section('myid', `${myid === null ? 'missing' : 'read'} ${data}/myid`, String(myid ?? '')),
    section('resolved', '', [1, 2, 3].map((id) => `${network}.${id} STREAM zk${id}\n`).join('')),
  ]
}
const host = (...servers) =>
  parseReport([section('host', 'box'), section('placement', '', 'NSpid:\t9'), ...servers.flat()])
/** A host with one unit, whose state is given as `systemctl show` prints it. */
const hostWithUnit = (state, config, ...servers) =>
  host(
    [section('units', '', `Id=other.service\n${state.replaceAll(' ', '\n')}\n`)],
    [section('unit', `other.service ${config}`)],
    ...servers,
  )
const hinting = (text) => expect.objectContaining({ code: 'usage', hint: expect.stringContaining(text) })

describe('the server of a host', () => {
  const other = { config: '/b/zoo.cfg' }
  const sandbox = {
    config: '/s/server.1/zoo.cfg',
    words: 'java\n-Dlogback.configurationFile=/s/server.1/logback.xml\norg.apache.zookeeper.server.ZooKeeperServerMain',
  }

  const STRANGER = 'Uid:\t7\t7\t7\t7\nGid:\t7\t7\t7\t7\nGroups:\t50\nCapEff:\t0000000000000000'
  const strangerWith = (...listings) => [
    ...server({ ...other, placement: STRANGER }),
    ...listings.map((listing) => section('owners', '', listing)),
  ]

  test.each([
    ['a private directory of another user', ['drwx------ 2 8 8'], '/a/zoo.cfg'],
    ['its own dataDir, but a foreign dataLogDir', ['drwx------ 2 7 7', 'drwxrwxr-x. 2 8 8'], '/a/zoo.cfg'],
    ['a foreign version-2 in an open directory', ['drwxrwxrwt 2 0 0\ndrwxr-xr-x 2 8 8'], '/a/zoo.cfg'],
    ['a version-2 that root has left', ['drwx------ 2 7 7\ndrwxr-xr-x 2 0 0'], '/b/zoo.cfg'],
    ['a directory of its group', ['drwxrws--- 2 0 50'], '/b/zoo.cfg'],
    ['a directory with an ACL', ['drwxrwx---+ 2 0 0'], '/b/zoo.cfg'],
    ['directories that cannot be seen', [''], '/b/zoo.cfg'],
  ])('beside a stopped service, a process with %s', (_, listings, config) => {
    const report = host(strangerWith(...listings), server({ origin: 'service' }))
    expect(chooseServer(report, LOCAL).server.config).toBe(config)
  })

  test('an installed server whose directory has the wrong owner is still seen to run', () => {
    const report = host(strangerWith('drwxr-xr-x 2 0 0'), server({ origin: 'service', ...other }))
    expect(chooseServer(report, LOCAL).server.process.pid).toBe(7)
  })

  test.each([
    ['the running one', [server({ origin: 'service', ...other }), server()]],
    ['the stopped one with data', [server({ origin: 'usual', myid: null, ...other }), server({ origin: 'usual' })]],
    [
      'that of the service, not its copy',
      [server({ origin: 'service', data: '/d' }), server({ origin: 'usual', data: '/d', ...other })],
    ],
    ['not that of a container', [server({ placement: 'NSpid:\t7\t1', ...other }), server({ origin: 'service' })]],
    ['not a sandbox', [server(sandbox), server()]],
  ])('is %s', (_, servers) => {
    expect(chooseServer(host(...servers), LOCAL).server.config).toBe('/a/zoo.cfg')
  })

  test("is not the unused sample on a broker's host", () => {
    expect(
      chooseServer(host(server({ origin: 'usual', myid: null, config: '/k/zookeeper.properties' })), LOCAL).server,
    ).toBeUndefined()
  })

  test.each(['process', 'service'])('must be named if there are several of origin %s', (origin) => {
    const report = host(server({ origin }), server({ origin, ...other }))
    expect(() => chooseServer(report, SSH)).toThrow(hinting('--connect ssh://zk1/b/zoo.cfg'))
    expect(chooseServer(report, { ...SSH, ...other }).server.config).toBe(other.config)
    expect(() => namedServer({ ...SSH, config: '/c/zoo.cfg' }, WAY, report)).toThrow(/no ZooKeeper server/)
  })

  test.each([
    ['that runs', server({ ...other, port: 2182 })],
    ['that is stopped', server({ origin: 'usual', ...other, port: 2182 })],
    ['in its own entry', server({ ...other, port: '', list: 'server.1=zk1:2889:3889;2182' })],
    ['for TLS', server({ ...other, port: 2183, list: 'secureClientPort=2182' })],
  ])('is selected by a client port %s', (_, wanted) => {
    expect(chooseServer(host(server(), wanted), { ...SSH, clientPort: 2182 }).server.config).toBe(other.config)
  })

  test('is never one with another client port than that in the address', () => {
    const select = (...servers) => namedServer({ ...SSH, clientPort: 2182 }, WAY, host(...servers))
    const container = server({ placement: 'NSpid:\t7\t1', ...other, port: 2182 })
    const withPeersPort = server({ list: 'server.1=zk1:2888:3888;2181\nserver.2=zk2:2888:3888;2182' })
    for (const servers of [[server()], [withPeersPort], [server(), container]]) {
      expect(() => select(...servers)).toThrow('no server with client port 2182 was found at ssh://zk1')
    }
    expect(() => select(server({ status: 'denied' }))).toThrow(hinting('pass --sudo'))
    expect(() => select(container)).toThrow('which this login cannot enter')
    expect(() => select(server({ port: 2182 }), server({ ...other, port: 2182 }))).toThrow(
      hinting('ssh://zk1/b/zoo.cfg'),
    )
  })

  test('is not named by the port after the host, and a failed login says so', () => {
    expect(loginHint({ ...SSH, port: 2182 }, false)).toMatch(
      /that of ssh.* ssh:\/\/zk1\/clientPort=2182\n.*ssh -p 2182 zk1/,
    )
    expect(loginHint(SSH, false)).not.toContain('clientPort')
  })

  const neighbour = { origin: 'service', list: '', ...other }

  test.each([
    'UnitFileState=enabled SubState=dead',
    'UnitFileState=generated WantedBy=multi-user.target SubState=exited',
    'UnitFileState=disabled ActiveState=failed SubState=failed',
    'UnitFileState=disabled ActiveState=activating SubState=auto-restart',
  ])('must be named if one runs, and another has data and a unit with %s', (state) => {
    for (const hidden of [{}, { status: 'denied', myid: null }]) {
      const report = hostWithUnit(state, other.config, server(), server({ ...neighbour, ...hidden }))
      expect(() => chooseServer(report, SSH)).toThrow(hinting('--connect ssh://zk1/b/zoo.cfg'))
    }
  })

  test('must be named if one runs, and the volume of another with an enabled unit is not mounted', () => {
    const unmounted = [...server({ ...neighbour, myid: null }), section('unmounted')]
    const report = hostWithUnit('UnitFileState=enabled SubState=dead', other.config, server(), unmounted)
    expect(() => chooseServer(report, SSH)).toThrow(hinting('--connect ssh://zk1/b/zoo.cfg'))
  })

  test.each([
    ['is disabled', 'UnitFileState=disabled WantedBy= SubState=dead', {}],
    ['is a disabled init script', 'UnitFileState=generated WantedBy= SubState=dead', {}],
    ['has no data', 'UnitFileState=enabled SubState=dead', { myid: null }],
    ['has the same data', 'ActiveState=failed SubState=failed', { data: '/a/zoo.cfg.data' }],
  ])('is the running one if the other unit %s', (_, state, fields) => {
    const report = hostWithUnit(state, other.config, server(), server({ ...neighbour, ...fields }))
    expect(chooseServer(report, SSH)).toMatchObject({ server: { config: '/a/zoo.cfg' } })
  })

  test.each([
    ['a neighbour with data', true, [server({ origin: 'service' }), server(neighbour)]],
    ['no unit and no usual place', true, []],
    ['an unused package', false, [server({ origin: 'service' }), server({ ...neighbour, myid: null })]],
    ['a copy of its file', false, [server({ origin: 'usual' }), server({ ...neighbour, data: '/a/zoo.cfg.data' })]],
  ])('with %s needs a saved path: %s', (_, isNeeded, others) => {
    const report = host(server(), ...others)
    expect(needsConfigPath({ server: report.servers[0], report })).toBe(isNeeded)
  })

  const besideEachOther = (base) => [1, 2].map((id) => `server.${id}=zk1:${base + id}:${base + id + 10}\n`).join('')

  test('stands for its ensemble, but is not the named member, if the others are its peers', async () => {
    const list = besideEachOther(2880)
    const stopped = server({ origin: 'service', list, ...other })
    const report = hostWithUnit('UnitFileState=enabled', other.config, server({ myid: 2, list }), stopped)
    const named = namedServer(SSH, WAY, report)
    expect(named.server.myid).toBe(1)
    expect(ownMemberOf(named)).toEqual({ ownId: undefined, ambiguity: hinting('--connect ssh://zk1/b/zoo.cfg') })
    expect(ownMemberOf(namedServer({ ...SSH, ...other }, WAY, report)).ownId).toBe(1)
  })

  test.each([
    ['other ports', { list: besideEachOther(4880) }],
    ['no list', { list: '' }],
    ['an unlisted id', { myid: 3 }],
    ['no readable myid', { myid: null }],
  ])('must be named if a second server has %s', (_, fields) => {
    const list = besideEachOther(2880)
    const report = host(server({ list }), server({ myid: 2, list, ...other, ...fields }))
    expect(() => chooseServer(report, SSH)).toThrow('there are 2 servers')
  })

  test.each([
    ['system.slice/docker-', 'docker://abababababab'],
    ['machine.slice/libpod-', 'podman://abababababab'],
    ['kubepods.slice/cri-containerd-', 'kubectl://'],
  ])('in %s gets its address', (group, address) => {
    const report = host(server({ placement: `0::/${group}${'ab'.repeat(32)}.scope` }))
    expect(() => chooseServer(report, LOCAL)).toThrow(hinting(address))
  })

  test('is an error if its zoo.cfg or its id is hidden', () => {
    expect(() => namedServer(SSH, WAY, host(server({ status: 'denied' })))).toThrow(/permission denied/)
    expect(() => namedServer(SSH, WAY, host(server({ myid: null })))).toThrow(/id of the server .* is unknown/)
  })

  test('without myid has the id of the only entry that names its host', () => {
    const idOf = (list, addresses = []) => {
      const report = { ...host(server({ myid: null, list })), addresses }
      return memberIdOf({ report, server: report.servers[0] })
    }
    expect(idOf(listOf('zk1', 'box.example.org', 'zk3'))).toBe(2)
    expect(idOf(listOf('zk1', 'zk2', 'zk3'), ['10.0.0.3'])).toBe(3)
    expect(idOf(listOf('box', 'box', 'zk3'))).toBeUndefined()
  })
})

describe('a stopped server that no unit will start', () => {
  const B = '/b/zoo.cfg'
  const OWN_LIST = listOf('zk1', 'box', 'zk3').replaceAll('888', '889')
  const nearby = (fields = {}) => server({ origin: 'nearby', config: B, port: 2182, list: OWN_LIST, ...fields })
  const beside = (pid, fields = {}) => [...nearby(fields), section('anchor', String(pid))]
  const asksForB = hinting('--connect ssh://zk1/b/zoo.cfg  (server 1, stopped, port 2182)')

  test.each([
    ['a running server', [server(), nearby()]],
    ['a stopped service', [server({ origin: 'service' }), nearby()]],
    ['the server that has led to it', [server(), beside(7)]],
    ['a backup of its own zoo.cfg', [server(), nearby({ config: '/b.bak/zoo.cfg', data: `${B}.data` }), nearby()]],
  ])('must be told apart from %s', (_, servers) => {
    const report = host(...servers)
    expect(() => chooseServer(report, SSH)).toThrow('there are 2 servers')
    expect(() => chooseServer(report, SSH)).toThrow(asksForB)
    expect(isSettledByProcesses(report, {})).toBe(false)
    expect(chooseServer(report, { ...SSH, config: B }).server.config).toBe(B)
  })

  test('may have the port of its neighbour at another address', () => {
    const at = (address) => ({ port: 2181, list: `clientPortAddress=${address}` })
    const report = host(server(at('10.0.0.1')), nearby(at('10.0.1.1')))
    expect(() => chooseServer(report, SSH)).toThrow('there are 2 servers')
  })

  test('is preferred to an unused default', () => {
    const report = host(server({ origin: 'usual', myid: null, list: '' }), nearby())
    expect([chooseServer(report, SSH).server.config, neighbourNote(report, SSH)]).toEqual([B, ''])
  })

  describe.each(['process', 'service'])('beside a %s', (origin) => {
    const own = server({ origin, port: 2281 })

    test.each([
      ['a copy with the same dataDir', nearby({ data: '/a/zoo.cfg.data' })],
      ['an older release with the same client port', nearby({ port: 2281 })],
      ['an older release with the same quorum port', nearby({ list: listOf('zk1', 'zk2', 'zk3') })],
      ['an unused default', nearby({ port: 2181, list: '', myid: null })],
      ['a file beside a process that is no server', beside(8)],
    ])('is not %s', (_, leftover) => {
      const report = host(own, leftover)
      expect([chooseServer(report, SSH).server.config, neighbourNote(report, SSH)]).toEqual(['/a/zoo.cfg', ''])
      expect(isSettledByProcesses(report, {})).toBe(origin === 'process')
    })

    test.each([{ myid: null }, { myid: null, list: '' }, { status: 'denied' }])('is named with %j', (fields) => {
      const report = host(own, nearby(fields))
      expect(chooseServer(report, SSH).server.config).toBe('/a/zoo.cfg')
      expect(neighbourNote(report, SSH)).toContain(B)
      expect(neighbourNote(report, { ...SSH, config: '/a/zoo.cfg' })).toBe('')
    })
  })

  test.each([1, null])('is selected by its client port, with the myid %s', (myid) => {
    expect(chooseServer(host(server(), nearby({ myid })), { ...SSH, clientPort: 2182 }).server.config).toBe(B)
  })

  const withDisabledUnit = (...servers) => hostWithUnit('UnitFileState=disabled SubState=dead', B, server(), ...servers)

  test.each([
    ['in a usual place', [nearby({ origin: 'service' }), nearby()]],
    ['that only its unit leads to', [nearby({ origin: 'service' })]],
  ])('with a disabled unit, %s, is mentioned to a check, and must be told apart for a change', (_, servers) => {
    const report = withDisabledUnit(...servers)
    expect(chooseServer(report, SSH).server.config).toBe('/a/zoo.cfg')
    expect(neighbourNote(report, SSH)).toBe(`; ${B} belongs to another server, whose unit is disabled`)
    expect(changeAmbiguity(report, SSH)).toEqual(asksForB)
    for (const selector of [{ config: '/a/zoo.cfg' }, { config: B }, { clientPort: 2181 }, { clientPort: 2182 }]) {
      expect(changeAmbiguity(report, { ...SSH, ...selector })).toBeUndefined()
    }
  })

  test.each([{ port: 2181 }, { data: '/a/zoo.cfg.data' }, { myid: null }])(
    'is no leftover with a disabled unit and %j',
    (fields) => {
      const report = withDisabledUnit(nearby({ origin: 'service', ...fields }))
      expect([changeAmbiguity(report, SSH), neighbourNote(report, SSH)]).toEqual([undefined, ''])
    },
  )

  test('is searched for if a unit is stopped, unless a timer starts that unit', () => {
    expect(isSettledByProcesses(withDisabledUnit(), {})).toBe(false)
    expect(isSettledByProcesses(withDisabledUnit(), { config: '/a/zoo.cfg' })).toBe(true)
    const job = hostWithUnit('UnitFileState=static SubState=dead TriggeredBy=backup.timer', '', server())
    expect(isSettledByProcesses(job, {})).toBe(true)
  })

  test.each([2, null])('is the peer beside a running neighbour with its id, with the myid %s', (myid) => {
    const [named] = host(nearby()).servers
    expect(confirmPeer(2, host(server({ myid: 2 }), nearby({ myid })), named)).toMatchObject({ config: B })
  })
})

describe('a peer', () => {
  const [named] = host(server()).servers

  test.each([
    [{ myid: 3 }, 'is server 3'],
    [{ myid: null }, 'has no readable myid'],
    [{ status: 'denied' }, 'does not let this user read /a/zoo.cfg'],
    [{ status: 'missing' }, 'runs a server that cannot start again: /a/zoo.cfg does not exist'],
    [{ list: listOf('zk1', 'zk2', 'zk3').replaceAll('888', '889') }, 'is server 2 of another ensemble'],
    [{ network: '10.9.9' }, 'is server 2 of another ensemble'],
    [{ placement: 'NSpid:\t7\t1' }, 'has no ZooKeeper server'],
  ])('with %j is not confirmed', (fields, why) => {
    expect(confirmPeer(2, host(server({ myid: 2, ...fields })), named)).toBe(why)
  })

  test.each([
    listOf('zk1.example.org', '0.0.0.0', 'zk3.example.org'),
    listOf('10.0.0.1', '10.0.0.2', '10.0.0.3'),
    listOf('zk1', 'zk2'),
    '',
  ])('with the list %j is confirmed', (list) => {
    expect(confirmPeer(2, host(server(), server({ myid: 2, list })), named)).toMatchObject({ myid: 2 })
  })

  test.each([{ list: '' }, { list: listOf('zk1.solr', 'zk2.solr', 'zk3.solr'), network: '10.9.9' }])(
    'that is stopped is preferred to a running neighbour with its id and %j',
    (fields) => {
      const neighbour = server({ myid: 2, config: '/b/zoo.cfg', ...fields })
      const report = { ...host(neighbour, server({ origin: 'service', myid: 2 })), addresses: ['10.0.0.2'] }
      expect(confirmPeer(2, report, named)).toMatchObject({ config: '/a/zoo.cfg' })
    },
  )

  test('supplies its own ports, and the name of a member that lists itself as 0.0.0.0', async () => {
    const own = namedServer(SSH, { ...WAY, host: 'alias' }, host(server({ list: listOf('0.0.0.0', 'zk2') })))
    const [peer] = host(server({ myid: 2, port: 2182 })).servers
    const members = await findMembers(own, async () => ({ kind: 'confirmed', way: WAY, server: peer }))
    expect(members.map(({ entry }) => `${entry.clientHost}:${entry.ports.client}`)).toEqual(['zk1:2181', 'zk2:2182'])
  })

  test.each([['-oProxyCommand=x'], ['$(id)'], ['a b'], ['root@zk2'], ['{id}'], Array(64).fill('zk')])(
    'named %s is never contacted',
    async (...hosts) => {
      const own = namedServer(SSH, WAY, host(server({ list: listOf('zk1', ...hosts) })))
      await expect(findMembers(own, () => expect.unreachable())).rejects.toMatchObject({ code: 'input.malformed' })
    },
  )

  describe('whose zoo.cfg was emptied while it runs', () => {
    const report = host([
      section('server', 'process'),
      section('process', '7', 'java'),
      section('config', 'read /a/zoo.cfg'),
    ])

    test('is not taken for a standalone server', () => {
      expect(confirmPeer(2, report, named)).toBe('has neither a dataDir nor a server list in /a/zoo.cfg')
    })

    test('has that file named if the address leads to it', async () => {
      const members = await findMembers(namedServer(SSH, WAY, report), async () => ({ kind: 'direct' }))
      const base = baseOfDiscovery({ ownId: 1, members, via: 'exec', sharedExec: 'ssh {host}' }, SSH, false)
      const error = { message: '/a/zoo.cfg on zk1 sets no client port', file: '/a/zoo.cfg' }
      expect(() => withOptions(base, {}, {})).toThrow(expect.objectContaining(error))
    })
  })

  test('that is not confirmed runs no command, and gives its reason as text', async () => {
    const why = `docker exec x '$(echo run)' %s {id} é`
    const members = await findMembers(namedServer(SSH, WAY, host(server())), async () => ({ kind: 'refuted', why }))
    const [, peer] = baseOfDiscovery({ ownId: 1, members, via: 'exec', sharedExec: 'ssh {host}' }, SSH, false).servers
    const { program, args } = throughExec('echo run', peer.exec, peer)
    expect(spawnSync(program, args, { encoding: 'utf8' })).toMatchObject({ status: 1, stdout: '', stderr: why })
    expect(containerOf(peer)).toBeUndefined()
  })
})

test('containers of another Compose project are never peers', () => {
  const all = ['shop', 'test'].flatMap((project) =>
    ['zk1', 'zk2'].map((service) => ({
      Name: `/${project}-${service}-1`,
      Config: { Labels: { 'com.docker.compose.project': project, 'com.docker.compose.service': service } },
      NetworkSettings: { Networks: { [project]: {} } },
    })),
  )
  expect(containersFor('zk2', all[2], all)).toEqual(['test-zk2-1'])
  expect(containersFor('host.docker.internal', all[0], all)).toEqual(['shop-zk2-1'])
  const address = { scheme: 'docker', name: 'zk1' } as const
  const hint = 'Pass one of these:\n  --connect docker://shop-zk1-1\n  --connect docker://test-zk1-1'
  expect(() => containerNamed(address, all)).toThrow(expect.objectContaining({ code: 'usage', hint }))
  expect(containerNamed(address, all.slice(2))).toBe(all[2])
})

test.each([
  ['zk-2.zk-headless.prod.svc.cluster.local', 'zk-2'],
  ['other-0.zk-headless', 'other-0'],
  ['zk-3', 'zk-2'],
  ['zk-3.prod.svc', 'zk-2'],
  ['127.0.0.1', 'zk-2'],
])('server 3 at %s is sought in pod %s', (name, pod) => {
  expect(podFor({ id: 3, host: name }, { id: 1, pod: 'zk-0' })).toBe(pod)
})

test('any sections parse, to one server for each that begins', async () => {
  const kind = fc.constantFrom(
    'host',
    'units',
    'unit',
    'server',
    'process',
    'placement',
    'config',
    'dynamic',
    'myid',
    'resolved',
  )
  const sections = fc.array(
    fc.record({ kind, detail: fc.oneof(fc.constant('read /a'), fc.string()), body: fc.string() }),
  )
  const property = fc.property(sections, (given) => {
    expect(parseReport(given).servers).toHaveLength(given.filter((part) => part.kind === 'server').length)
  })
  await fc.assert(property, { seed: 94, numRuns: 300 })
})

test.each(['/opt/zk/conf/zoo.cfg', '/opt/zk/bin/../conf/zoo.cfg'])('%s names the server of zkServer.sh', (config) => {
  const report = host(server({ config: '/opt/zk/bin/../conf/zoo.cfg' }))
  expect(chooseServer(report, { ...LOCAL, config }).server?.config).toBe('/opt/zk/conf/zoo.cfg')
})
