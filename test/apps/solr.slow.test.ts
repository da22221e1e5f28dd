/* inspect solr on synthetic trees, for the states and releases that the recording does not have. */
import { deflateSync } from 'node:zlib'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { LEADER, OVERSEER, REQUEST, STATE, TERMS } from '../../src/apps/solr/formats.ts'
import { inspectKind } from '../../src/operations/inspect/inspect.ts'
import { inspectAll } from '../../src/operations/inspect/overview.ts'
import { offline, owned, problemsOf, type SyntheticTree, suffix, writeTree } from '../helpers/builders/app-trees.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'

const json = JSON.stringify
const C = '/collections/c'
const NOW_MS = 1_800_000_000_000n
const aged = (seconds: number, data = '') => ({ data, ctimeMs: NOW_MS - BigInt(seconds * 1000) })
const replica = (node: string, more = {}) => ({ core: `core_${node}`, node_name: node, state: 'active', ...more })
const led = { replicas: { r1: replica('a', { leader: 'true' }), r2: replica('b') } }
const state = (shards: object, more = {}, name = 'c'): string => json({ [name]: { shards, ...more } })
const request = (number: number): string => `/overseer/collection-queue-work/qn-${suffix(number)}`

const CLUSTER = {
  '/collections': '',
  '/live_nodes/a': owned(1n),
  '/live_nodes/b': { ...owned(2n), ctimeMs: NOW_MS, mtimeMs: NOW_MS },
  [`/overseer_elect/election/1-a-n_${suffix(0)}`]: owned(1n),
  '/overseer_elect/leader': owned(1n, json({ id: `1-a-n_${suffix(0)}` })),
}
const HEALTHY = {
  ...CLUSTER,
  [`${C}/state.json`]: state({ s: led }),
  [`${C}/leaders/s/leader`]: owned(1n, json({ core: 'core_a', node_name: 'a', core_node_name: 'r1' })),
  [`${C}/leader_elect/s/election/1-r1-n_${suffix(0)}`]: owned(1n),
}

function without(tree: SyntheticTree, ...prefixes: string[]): SyntheticTree {
  return Object.fromEntries(Object.entries(tree).filter(([path]) => !prefixes.some((one) => path.startsWith(one))))
}

const migrated = (expiresMs: bigint): SyntheticTree => {
  const routingRules = { 'key!': { targetCollection: 'gone', expireAt: String(expiresMs) } }
  return { ...HEALTHY, [`${C}/state.json`]: state({ s: { ...led, routingRules } }) }
}
const oldSplit = (replicas: object): SyntheticTree => {
  const stateTimestamp = String((NOW_MS - 3_600_000n) * 1_000_000n)
  return { ...HEALTHY, [`${C}/state.json`]: state({ s: led, n: { replicas, state: 'recovery', stateTimestamp } }) }
}
const LEADERLESS = without(HEALTHY, `${C}/leader`)
const read = (tree: SyntheticTree) => inspectKind('solr', offline(writeTree(tree)))

describe('a working cluster has no warning', () => {
  const down = { replicas: { r9: replica('gone', { state: 'down' }) } }
  const adding = { replicas: { ...led.replicas, r2: replica('b', { state: 'recovering' }) } }
  test.each([
    [
      'an inactive shard on a node that is gone',
      { ...HEALTHY, [`${C}/state.json`]: state({ s: led, p: { ...down, state: 'inactive' } }) },
    ],
    ['a split', { ...HEALTHY, [`${C}/state.json`]: state({ s: led, n: { replicas: {}, state: 'construction' } }) }],
    ['a collection being created', { ...LEADERLESS, [request(1)]: aged(5, json({ operation: 'create', name: 'c' })) }],
    [
      'a collection being created without an overseer',
      { [`/distributedapi/collectionlocks/c/Locks/W_${suffix(0)}`]: owned(1n), ...LEADERLESS },
    ],
    [
      'a collection being deleted',
      { ...without(HEALTHY, `${C}/state`), [request(1)]: aged(5, json({ operation: 'delete', name: 'c' })) },
    ],
    ['the directory of a deleted collection', { ...CLUSTER, [`${C}/terms/s`]: '{}' }],
    [
      'a replica being added',
      {
        ...HEALTHY,
        [`${C}/state.json`]: state({ s: adding }),
        [request(1)]: aged(5, json({ operation: 'addreplica', collection: 'c' })),
      },
    ],
    [
      'a backup that has run for an hour',
      {
        ...HEALTHY,
        [request(1)]: aged(3600, json({ operation: 'backup', collection: 'c', async: 'x' })),
        '/overseer/collection-map-running/mn-x': '',
      },
    ],
    [
      'a node that is starting',
      { ...HEALTHY, [`/overseer_elect/election/3-c-n_${suffix(1)}`]: { ...aged(20), ephemeralOwner: 3n } },
    ],
    [
      'a disabled overseer',
      {
        ...without(HEALTHY, '/overseer_elect/'),
        '/aliases.json': '',
        '/clusterprops.json': json({ overseerEnabled: 'false' }),
      },
    ],
    ['an expired routing rule', migrated(NOW_MS - 1n)],
    ['aliases', { ...HEALTHY, '/aliases.json': json({ collection: { one: 'c', two: 'one,c' } }) }],
    ['a split whose replicas take long to recover', oldSplit({ r3: replica('b', { state: 'recovering' }) })],
    ['a long split', { ...oldSplit({}), [`/distributedapi/collectionlocks/c/s/Locks/W_${suffix(0)}`]: owned(1n) }],
    ['an empty clusterstate.json', { ...HEALTHY, '/clusterstate.json': '{}' }],
  ])('%s', async (_name, tree) => {
    const result = await read(tree)
    expect([result.entries.length, problemsOf(result)]).toEqual([1, []])
  })
})

test('a read-only collection is shown as such', async () => {
  const result = await read({ ...HEALTHY, [`${C}/state.json`]: state({ s: led }, { readOnly: 'true' }) })
  expect(result.entries).toMatchObject([{ collections: [{ health: 'GREEN', readOnly: true }] }])
  expect(result.findings).toMatchObject([{ code: 'solr.read-only', severity: 'info', path: C }])
})

describe('a broken cluster has a finding with the cause', () => {
  const candidate = { [`${C}/leader_elect/s/election/2-r2-n_${suffix(1)}`]: owned(2n) }
  const persistent = (path: string) => ({ ...HEALTHY, [path]: HEALTHY[path].data })
  test.each([
    ['error solr.no-leader', /no replica on a live node has joined/, LEADERLESS],
    ['error solr.no-leader', /r2 heads the election/, { ...LEADERLESS, ...candidate }],
    [
      'error solr.no-leader',
      /no live replica is current/,
      {
        ...without(LEADERLESS, '/live_nodes/a'),
        ...candidate,
        [`${C}/terms/s`]: json({ r1: 2, r2: 2, r2_recovering: 1 }),
      },
    ],
    ['error solr.no-leader', /it has no replica/, { ...CLUSTER, [`${C}/state.json`]: state({ s: { replicas: {} } }) }],
    ['error solr.no-leader', /r1 still holds the leader znode, but a is not live/, without(HEALTHY, '/live_nodes/a')],
    ['error solr.no-leader', /leader znode is persistent/, persistent(`${C}/leaders/s/leader`)],
    [
      'error solr.no-leader',
      /has joined/,
      { ...LEADERLESS, [request(1)]: aged(3600, json({ operation: 'create', name: 'c' })) },
    ],
    ['error solr.no-overseer', /no session of a live node owns it/, persistent('/overseer_elect/leader')],
    [
      'error solr.no-overseer',
      /no node is in the election/,
      { ...without(HEALTHY, '/overseer_elect'), '/overseer': '' },
    ],
    ['error solr.persistent-node', /live_nodes\/a is persistent/, persistent('/live_nodes/a')],
    ['warning solr.missing-target', /forwards updates to gone/, migrated(NOW_MS + 1000n)],
    [
      'warning solr.missing-target',
      /alias one .* gone/,
      { ...HEALTHY, '/aliases.json': json({ collection: { one: 'c,gone' } }) },
    ],
    ['warning solr.split-failed', /no request or lock continues/, oldSplit({})],
    [
      'warning solr.no-config',
      /has no schema file/,
      { ...HEALTHY, [`${C}/state.json`]: state({ s: led }, { configName: 'x' }), '/configs/x/solrconfig.xml': '' },
    ],
    ['error solr.no-live-nodes', /no live node/, without(HEALTHY, '/live_nodes')],
    ['error solr.no-state', /has no state.json, although a shard has a leader/, without(HEALTHY, `${C}/state`)],
    ['error solr.no-state', /collections does not exist/, without(HEALTHY, '/collections')],
    [
      'error solr.queue-stuck',
      /1 state update, the oldest for 2 minutes/,
      { ...HEALTHY, [`/overseer/queue/qn-${suffix(1)}`]: aged(130) },
    ],
    [
      'warning solr.queue-stuck',
      /RELOAD of c has not finished after 60 minutes/,
      { ...HEALTHY, [request(1)]: aged(3600, json({ operation: 'reload', name: 'c' })) },
    ],
    [
      'warning solr.stale-candidate',
      /-9-x-n_0+1 belongs to session 0x9/,
      { ...HEALTHY, [`/overseer_elect/election/-9-x-n_${suffix(1)}`]: { ...aged(600), ephemeralOwner: 9n } },
    ],
    ['warning solr.no-config', /config set gone/, { ...HEALTHY, [C]: json({ configName: 'gone' }) }],
    [
      'warning solr.split-failed',
      /n of collection c/,
      { ...HEALTHY, [`${C}/state.json`]: state({ s: led, n: { state: 'recovery_failed' } }) },
    ],
  ])('%s: %s', async (title, message, tree) => {
    const { findings } = await read(tree)
    const messages = findings.filter(({ severity, code }) => `${severity} ${code}` === title).map((one) => one.message)
    expect(messages).toEqual([expect.stringMatching(message)])
  })
})

test('reads the shared clusterstate.json, and leader znodes that name only the core', async () => {
  const { entries, findings } = await read({
    ...without(HEALTHY, `${C}/state`),
    '/clusterstate.json': json({
      c: { shards: { s: led } },
      d: { shards: { s: { replicas: { r: replica('gone') } } } },
    }),
    [`${C}/leaders/s/leader`]: owned(1n, json({ core: 'core_a', node_name: 'a' })),
  })
  expect(entries[0].collections).toMatchObject([
    { name: 'c', health: 'GREEN', shards: [{ leader: 'r1', replicas: [{ type: 'NRT' }, { type: 'NRT' }] }] },
    { name: 'd', health: 'RED', problem: 'solr.no-leader' },
  ])
  expect(findings[0].path).toBe('/collections/d')
})

test('the newest per-replica state counts, and a replica without one is down', async () => {
  const states = Object.fromEntries(['r1:9:D', 'r1:10:A:L'].map((name) => [`${C}/state.json/${name}`, '']))
  const { entries } = await read({
    ...HEALTHY,
    [`${C}/state.json`]: state({ s: led }, { perReplicaState: true }),
    ...states,
  })
  expect(entries[0].collections[0].shards).toMatchObject([
    { health: 'ORANGE', recordedLeader: 'r1', replicas: [{ state: 'active' }, { state: 'down' }] },
  ])
})

test.each([
  ['truncated', state({ s: led }).slice(0, 30)],
  ['compressed and truncated', deflateSync(state({ s: led })).subarray(0, 30)],
  ['empty', ''],
  ['that of another collection', state({ s: led }, {}, 'other')],
])('a state.json that is %s leaves the collection not checked', async (_name, value) => {
  const result = await inspectAll(offline(writeTree({ ...HEALTHY, [`${C}/state.json`]: value })))
  expect(result).toMatchObject({
    complete: false,
    entries: [{ checked: false, summary: expect.stringContaining('1 not checked') }],
  })
  expect(problemsOf(result)).toEqual([`warning inspect.unparsable ${C}/state.json`])
})

test('the text lists only the collections with problems if there are thousands', async () => {
  const tree = { ...CLUSTER }
  for (let i = 0; i < 4000; i++) {
    const directory = `/collections/c${i}`
    tree[`${directory}/state.json`] = state({ s: led }, {}, `c${i}`)
    tree[`${directory}/leader_elect/s`] = ''
    if (i % 100 !== 0) tree[`${directory}/leaders/s/leader`] = HEALTHY[`${C}/leaders/s/leader`]
  }
  const file = writeTree(tree)
  const { exitCode, stdout } = await zkopsInProcess(['inspect', 'solr', file])
  expect(exitCode).toBe(1)
  expect(stdout).toContain('4000 collections, 40 with problems')
  expect(stdout).toContain('error solr.no-leader: 30 more (see --json)')
  expect(stdout).toContain('3,960 shards without findings')
  expect(stdout.match(/^ {2}c\d+\/s /gm)).toHaveLength(40)
  const { entries } = await inspectAll(offline(file))
  expect(entries).toMatchObject([{ checked: true, problems: 40 }])
  expect(entries[0].nodes).toBeGreaterThan(20_000)
})

test('no value makes a parser throw', async () => {
  const keys = fc.constantFrom(...'c shards replicas node_name state id operation name'.split(' '))
  const { object } = fc.letrec((tie) => ({
    object: fc.dictionary(keys, fc.oneof({ maxDepth: 5 }, fc.jsonValue({ maxDepth: 1 }), tie('object')), {
      maxKeys: 3,
    }),
  }))
  const values = fc.oneof(
    object.map((value) => Buffer.from(json(value))),
    fc.uint8Array().map((bytes) => Uint8Array.of(0x78, 1, ...bytes)),
  )
  const property = fc.property(values, (bytes) => {
    for (const { parse } of [STATE, LEADER, TERMS, OVERSEER, REQUEST]) expect(parse(bytes)).toBeDefined()
  })
  await fc.assert(property, { seed: 1, numRuns: 200 })
})

test.each([
  [{}, 'has no active shard'],
  [{ s: { ...led, state: 'inactive' } }, 'has no active shard'],
  [{ s: { ...led, range: '80000000-ffffffff' } }, 'has no active shard for the hashes from 0'],
  [{ s: { ...led, range: '0-7fffffff' } }, 'has no active shard for the hashes from 80000000'],
])('shards that do not accept every document are an error (%#)', async (shards, text) => {
  const { findings } = await read({ ...HEALTHY, [`${C}/state.json`]: state(shards) })
  expect(findings).toMatchObject([{ code: 'solr.missing-shard', path: C, message: `collection c ${text}` }])
})

test('reports a collection that does not exist', async () => {
  const { stdout } = await zkopsInProcess(['inspect', 'solr', writeTree(HEALTHY), '--root', '/collections/x'])
  expect(stdout).toContain('has no collection at /collections/x')
})
