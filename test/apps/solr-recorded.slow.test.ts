/* zkops inspect solr, compared with what real Solr answered at the same zxids. */
import { expect, test } from 'vitest'
import { inspectKind, withList } from '../../src/operations/inspect/inspect.ts'
import { inspectAll } from '../../src/operations/inspect/overview.ts'
import { inspectSolr } from '../../src/operations/inspect/solr.ts'
import { expectValid } from '../helpers/assertions/schema.ts'
import { offlineAt, problemsOf } from '../helpers/builders/app-trees.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { recordings } from '../helpers/fixtures/applications.ts'

const { directory, moments } = recordings().solr
const zxidOf = (name: string): string => moments.find((moment) => moment.name.includes(name))!.at
const at = (collection: string): string => `/solr/collections/${collection}`

/** The shards in the form in which the driver stores CLUSTERSTATUS. */
function statusOf({ collections }) {
  const entries = collections.flatMap(({ name: collection, shards }) =>
    shards.map(({ name, state, health, recordedLeader, replicas }) => {
      const states = replicas.map((replica) => [replica.name, `${replica.type} ${replica.node} ${replica.state}`])
      return [`${collection}/${name}`, { state, health, leader: recordedLeader, replicas: Object.fromEntries(states) }]
    }),
  )
  return Object.fromEntries(entries)
}

test.each(moments)('agrees with CLUSTERSTATUS and OVERSEERSTATUS: $name', async ({ at: zxid, results }) => {
  const result = await inspectKind('solr', offlineAt(directory, zxid))
  expect(result.entries.map(({ path }) => path)).toEqual(['/', '/solr'])
  expect(result.complete).toBe(true)
  for (const { path, liveNodes, shards, overseer, queued } of results.solr.clusters) {
    const cluster = result.entries.find((entry) => entry.path === path)
    expect(cluster.liveNodes).toEqual(liveNodes)
    expect(statusOf(cluster)).toEqual(shards)
    if (path === '/solr') expect([cluster.overseer?.node ?? null, cluster.queues[1].items]).toEqual([overseer, queued])
    for (const [name, { health }] of Object.entries(shards)) {
      const [collection, shard] = name.split('/')
      const own = result.findings.filter((one) => one.path.endsWith(`/${collection}`) && one.evidence?.shard === shard)
      expect(
        own.map(({ severity }) => severity),
        name,
      ).toEqual({ GREEN: [], RED: ['error'] }[health] ?? ['warning'])
    }
  }
  const overview = await inspectAll(offlineAt(directory, zxid))
  expect(overview.findings).toEqual(result.findings)
  expect(overview.entries.map(({ kind, checked }) => `${kind} ${checked}`)).toEqual(['solr true', 'solr true'])
})

test.each([
  ['no collections', []],
  ['healthy', []],
  ['the node is back', []],
  ['a new overseer', []],
  ['blocks the election', [`error solr.no-leader ${at('solo')}`]],
  [
    'no overseer',
    [
      'error solr.no-overseer /solr',
      `error solr.stale-state ${at('books')}`,
      'warning solr.node-down /solr',
      `warning solr.degraded ${at('events')}`,
    ],
  ],
])('reports exactly the problems of the state: %s', async (name, expected) => {
  const problems = problemsOf(await inspectKind('solr', offlineAt(directory, zxidOf(name))))
  // Whether both shards of books were led by the stopped node differs between recordings.
  const distinct = [...new Set(problems)].filter((problem) => problem !== `warning solr.degraded ${at('books')}`)
  expect(distinct).toEqual(expected)
})

test.each([
  ['only replica', /shard1 of collection solo has no leader: none of its replicas is on a live node/],
  ['only replica', /shard1 of collection mixed has no leader: only PULL replicas are live/],
  ['blocks the election', /its head \d+-core_node9-n_0{10} belongs to session 0x\w+, which owns no live node/],
  ['no overseer', /has no overseer: the election is stuck.*7 requests/],
  ['all nodes', /^error solr.no-live-nodes: the Solr cluster at \/solr/],
])('the command names the cause and exits with 1: %s', async (name, cause) => {
  const { exitCode, stdout } = await zkopsInProcess(['inspect', 'solr', directory, '--at', zxidOf(name)])
  expect([exitCode, stdout]).toEqual([1, expect.stringMatching(cause)])
})

test('the path of a collection as root selects that collection, with the problems of its cluster', async () => {
  const select = (root: string) => inspectSolr(offlineAt(directory, zxidOf('only replica'), { root, limit: 1000 }))
  const result = await select(at('solo'))
  expect(result.entries).toMatchObject([{ path: '/solr', collections: [{ name: 'solo' }] }])
  expect(problemsOf(result)).toEqual([`error solr.no-leader ${at('solo')}`, 'warning solr.node-down /solr'])
  expect(new Set(result.history.events.map(({ path }) => path))).toEqual(new Set(['/solr', at('solo')]))
  expect(await select('/collections/logs')).toMatchObject({ entries: [{ path: '/' }], findings: [] })
  expect((await select(at('absent'))).entries).toEqual([])
})

test.each([
  ['elections', 'healthy', /^11 elections inside SolrCloud at \/ and 1 more are not listed$/],
  ['queues', 'no overseer', /^2 queues inside SolrCloud at \/solr are not listed$/],
])('inspect %s reports that it omits those that belong to Solr', async (kind, name, message) => {
  const { entries, findings } = await inspectKind(kind, offlineAt(directory, zxidOf(name)))
  expect([entries, findings]).toMatchObject([
    [],
    [{ code: 'inspect.not-listed', message: expect.stringMatching(message) }],
  ])
})

test('the history matches the answers of Solr at every recorded zxid', async () => {
  const result = await inspectKind('solr', offlineAt(directory, moments.at(-1).at, { limit: 1000 }))
  await expectValid('inspect-solr', withList('clusters', result))
  for (const { name, at: zxid, results } of moments) {
    const present = new Set<string>()
    for (const { role, path, part, who, event } of result.history.events.filter((one) => one.zxid <= BigInt(zxid))) {
      const key = [role, path, part, who].filter((field) => field !== null).join(' ')
      if (event === 'joined' || event === 'elected') present.add(key)
      else expect(present.delete(key), key).toBe(true)
    }
    const { liveNodes = [], overseer, shards = {} } = results.solr.clusters.find(({ path }) => path === '/solr') ?? {}
    const expected = [
      ...liveNodes.map((node) => `node /solr ${node}`),
      ...(overseer ? [`overseer /solr ${overseer}`] : []),
    ]
    for (const [shard, { leader, replicas }] of Object.entries(shards)) {
      for (const [replica, text] of Object.entries(replicas)) {
        const [, node, state] = text.split(' ')
        const key = `${at(shard.replace('/', ' '))} ${replica} on ${node}`
        if (state === 'active') expected.push(`replica ${key}`, ...(replica === leader ? [`leader ${key}`] : []))
      }
    }
    // Without an overseer, CLUSTERSTATUS does not know the new leaders.
    const isCompared = (key: string) => / \/solr/.test(key) && (Boolean(overseer) || !key.startsWith('leader'))
    expect([...present].filter(isCompared).sort(), name).toEqual(expected.filter(isCompared).sort())
  }
  const successor = result.history.events.findLast(({ role, event }) => role === 'overseer' && event === 'elected')
  expect(successor.cause).toBe('session-closed')
  // The driver spent at least 1.5 seconds without an overseer.
  expect(successor.vacantMs).toBeGreaterThanOrEqual(1500)
})
