/* The live features of inspect, on synthetic layouts in a real server. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { applicationsOwning } from '../../src/apps/owners.ts'
import { type Session, withSession } from '../../src/net/client/session.ts'
import { hex64 } from '../../src/support/bigint.ts'
import { noProgress } from '../../src/support/progress.ts'
import { liveTree } from '../../src/znodes/live/source.ts'
import { hex32, uuid } from '../helpers/builders/app-trees.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { startEnsemble, type TestEnsemble } from '../helpers/servers/ensemble.ts'

const CLOSED = [{ perms: 31, scheme: 'digest', id: 'app:x' }]
let open: TestEnsemble
let restricted: TestEnsemble

beforeAll(async () => {
  open = await startEnsemble({ members: 0, adminServer: true })
  const properties = { '4lw.commands.whitelist': 'srvr', 'admin.enableServer': 'false' }
  restricted = await startEnsemble({ members: 0, properties })
})
afterAll(() => Promise.all([open?.down(), restricted?.down()]))

async function withClients(server: TestEnsemble, count: number, work: (sessions: Session[]) => Promise<void>) {
  const options = { connect: server.connect, timeoutMs: 30_000, sessionTimeoutMs: 40_000 }
  const more = (sessions: Session[]): Promise<void> =>
    sessions.length === count ? work(sessions) : withSession(options, (session) => more([...sessions, session]))
  await more([])
}

/** The inventory names the AdminServer's port, so that no other port is tried. */
async function inspect(server: TestEnsemble, chroot: string, ...args: string[]) {
  const [{ clientPort, adminPort }] = server.status.servers
  const inventory = join(server.status.dir, 'inspect.yaml')
  const member = `{id: 1, host: 127.0.0.1, ports: {client: ${clientPort}, admin: ${adminPort}}}`
  writeFileSync(inventory, `ensembles:\n  test:\n    connect: ${server.connect}${chroot}\n    servers: [${member}]\n`)
  const target = ['--inventory', inventory, '--ensemble', 'test']
  const { exitCode, stdout } = await zkopsInProcess(['inspect', ...args, ...target, '--timeout', '30s', '--json'])
  return { exitCode, ...JSON.parse(stdout) }
}

async function createAll(session: Session, tree: Record<string, string>): Promise<void> {
  await Promise.all(Object.entries(tree).map(([path, data]) => session.create(path, Buffer.from(data))))
}

async function queueUp(sessions: Session[], directory: string): Promise<string[]> {
  const nodes: string[] = []
  for (const [i, session] of sessions.entries()) {
    nodes.push(await session.create(`${directory}/_c_${uuid(i)}-lock-`, null, 'ephemeral-sequential'))
  }
  return nodes
}

test('shows clients and detects a herd effect under a chroot', () =>
  withClients(open, 3, async (sessions) => {
    await createAll(sessions[0], { '/app': '', '/app/chain': '', '/app/herd': '' })
    const [chain, herd] = [await queueUp(sessions, '/app/chain'), await queueUp(sessions, '/app/herd')]
    for (const i of [1, 2]) for (const node of [chain[i - 1], herd[0]]) await sessions[i].read(node, () => {})
    const result = await inspect(open, '/app', 'locks')
    const holder = { session: hex64(sessions[0].id), client: expect.stringMatching(/^127\.0\.0\.1:\d+$/) }
    expect(result).toMatchObject({
      exitCode: 1,
      complete: true,
      zxid: hex64((await sessions[2].exists(herd[2])).czxid),
      locks: [
        { path: '/chain', holders: [{ ...holder, watchers: 1 }], waiters: [{ watchers: 1 }, { watchers: 0 }] },
        { path: '/herd', holders: [{ ...holder, watchers: 2 }] },
      ],
      findings: [{ code: 'clients.herd', path: '/herd' }],
    })
  }))

test('works on a server that exposes neither connections nor watches', () =>
  withClients(restricted, 2, async (sessions) => {
    await createAll(sessions[0], { '/s': '1', '/s-__lock__': '' })
    await sessions[0].create(`/s/${hex32(1)}`, null, 'ephemeral')
    await sessions[1].create(`/s-__lock__/${hex32(2)}__lock__`, null, 'ephemeral-sequential')
    const result = await inspect(restricted, '', 'locks', '--root', '/s')
    expect(result).toMatchObject({
      exitCode: 0,
      locks: [
        { path: '/s', holders: [{ client: null, watchers: null }], waiters: [{ session: hex64(sessions[1].id) }] },
      ],
    })
    expect(result.findings.map(({ code }) => code)).toEqual(
      expect.arrayContaining(['clients.not-told', 'inspect.no-watches']),
    )
  }))

test('reports unreadable znodes and the rest, and names the owner of a path', () =>
  withClients(open, 1, async ([session]) => {
    const [topics, assignment] = ['/k/brokers/topics', '{"partitions":{"0":[1]}}']
    await createAll(session, {
      '/k': '',
      '/k/controller_epoch': '1',
      '/k/brokers': '',
      '/k/brokers/ids': '',
      [topics]: '',
      [`${topics}/closed`]: assignment,
      [`${topics}/t`]: assignment,
      [`${topics}/t/partitions`]: '',
      [`${topics}/t/partitions/0`]: '',
      [`${topics}/t/partitions/0/state`]: '{"leader":1,"isr":[1]}',
      '/k/other': '',
    })
    await session.create('/k/brokers/ids/1', Buffer.from('{"endpoints":[]}'), 'ephemeral')
    await session.create('/k/controller', Buffer.from('{"brokerid":1}'), 'ephemeral')
    await session.setAcl(`${topics}/closed`, CLOSED)
    expect(await inspect(open, '', 'kafka')).toMatchObject({
      exitCode: 3,
      complete: false,
      clusters: [{ path: '/k', offline: [], topics: [{ partitions: [] }, { name: 't', partitions: [{ leader: 1 }] }] }],
      findings: [{ code: 'znode.not-readable', path: `${topics}/closed` }],
    })
    expect((await inspect(open, '/k')).applications).toMatchObject([{ kind: 'kafka', path: '/' }])
    const source = liveTree({ session, real: (path) => path, findings: [] }, noProgress)
    for (const path of ['/k', '/k/controller', `${topics}/t/partitions`]) {
      expect(await applicationsOwning(source, path)).toMatchObject([{ kind: 'kafka', path: '/k', running: true }])
    }
    expect(await applicationsOwning(source, '/k/other')).toEqual([])
  }))

test('Solr and Patroni under a chroot: nothing is concluded from an unreadable znode', () =>
  withClients(open, 1, async ([session]) => {
    const [solr, scope] = ['/site', '/site/service/db']
    const replicas = { r: { core: 'x', node_name: 'a', state: 'active', leader: 'true' } }
    const directories = [
      ...['', '/live_nodes', '/overseer_elect', '/overseer', '/overseer/queue', '/security.json', '/collections'],
      ...['/collections/c', '/collections/c/leaders', '/collections/c/leaders/s'],
      ...['/service', '/service/db', '/service/db/members'],
    ]
    await createAll(session, {
      ...Object.fromEntries(directories.map((path) => [solr + path, ''])),
      [`${solr}/overseer/queue/qn-0000000000`]: '{}',
      [`${solr}/collections/c/state.json`]: JSON.stringify({ c: { shards: { s: { replicas } } } }),
      [`${scope}/initialize`]: '1',
      [`${scope}/config`]: '{}',
    })
    const ephemerals = {
      [`${solr}/live_nodes/a`]: '',
      [`${solr}/overseer_elect/leader`]: '{"id":"1-a-n_0000000000"}',
      [`${solr}/collections/c/leaders/s/leader`]: '{"core":"x","node_name":"a"}',
      [`${scope}/leader`]: 'a',
      [`${scope}/members/a`]: '{"conn_url":"postgres://a:1/postgres","state":"running","role":"primary"}',
    }
    for (const [path, data] of Object.entries(ephemerals)) await session.create(path, Buffer.from(data), 'ephemeral')
    await session.setAcl(`${solr}/security.json`, CLOSED)
    expect(await inspect(open, solr, 'solr')).toMatchObject({
      exitCode: 0,
      clusters: [{ path: '/', queues: [{ items: 1 }, { items: 0 }], collections: [{ health: 'GREEN' }] }],
    })

    const closed = [
      '/collections/c/leaders',
      '/live_nodes',
      '/overseer_elect',
      '/service/db/leader',
      '/service/db/members',
    ]
    for (const path of closed) await session.setAcl(solr + path, CLOSED)
    const overview = await inspect(open, solr)
    expect(overview).toMatchObject({ exitCode: 3, complete: false })
    expect(new Set(overview.findings.map(({ code }) => code))).toEqual(new Set(['znode.not-readable']))
    expect(overview.applications).toMatchObject([
      { kind: 'solr', checked: false, summary: 'live nodes unknown, 1 collection, 1 not checked' },
      { kind: 'patroni', checked: false, summary: 'leader unknown, members unknown' },
    ])
  }))
