/* Pulsar and BookKeeper in synthetic trees, for the states that the recordings do not have. */
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { applicationsOwning } from '../../src/apps/owners.ts'
import { LEADER } from '../../src/apps/pulsar/brokers.ts'
import { LAYOUT } from '../../src/apps/pulsar/ledger-index.ts'
import { AUDITOR } from '../../src/apps/pulsar/recovery.ts'
import { decodeLz4Block } from '../../src/formats/compression/lz4.ts'
import { decodeManagedInfo } from '../../src/formats/payload/managed-ledger.ts'
import { inspectKind } from '../../src/operations/inspect/inspect.ts'
import { offline, owned, type SyntheticTree, writeTree } from '../helpers/builders/app-trees.ts'
import { ledgerMetadata, message } from '../helpers/builders/ledger.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { openOfflineTree } from '../helpers/commands/open-input.ts'

const json = JSON.stringify
const TOPIC = 't/n/persistent/a'
const BUNDLE = '/namespace/t/n/0x00000000_0xffffffff'

const ledger = (id: number, root = '/ledgers'): string =>
  `${root}/00/${String(id)
    .padStart(8, '0')
    .replace(/(.{4})/, '$1/L')}`
const topicInfo = (...ids: readonly number[]): Buffer =>
  message(...ids.map((id) => [1, message([1, id], [2, 10])] as const))

function bookKeeper(root = '/ledgers'): SyntheticTree {
  return {
    [`${root}/LAYOUT`]: '2\norg.apache.bookkeeper.meta.HierarchicalLedgerManagerFactory:1',
    [`${root}/cookies/a:3181`]: '',
    [`${root}/cookies/b:3181`]: '',
    [`${root}/available/a:3181`]: owned(11n),
    [`${root}/available/b:3181`]: owned(12n),
    [`${root}/idgen`]: { cversion: 100 },
    [`${root}/underreplication/leader`]: owned(11n, '"a:3181"'),
    [ledger(1, root)]: ledgerMetadata({ managedLedger: TOPIC }),
  }
}

const PULSAR: SyntheticTree = {
  '/bookies': '{}',
  '/loadbalance/brokers/one:8080': owned(
    1n,
    json({ webServiceUrl: 'http://one:8080', pulsarServiceUrl: 'pulsar://one:6650' }),
  ),
  '/loadbalance/leader': owned(1n, json({ serviceUrl: 'http://one:8080' })),
  [BUNDLE]: owned(1n, json({ nativeUrl: 'pulsar://one:6650', disabled: false })),
  [`/managed-ledgers/${TOPIC}`]: topicInfo(1),
}

const HEALTHY = { ...bookKeeper(), ...PULSAR }

function without(tree: SyntheticTree, pattern: RegExp): SyntheticTree {
  return Object.fromEntries(Object.entries(tree).filter(([path]) => !pattern.test(path)))
}

const read = (tree: SyntheticTree) => inspectKind('pulsar', offline(writeTree(tree)))

const CASES: readonly (readonly [name: string, tree: SyntheticTree, findings: readonly string[]])[] = [
  ['a healthy cluster', HEALTHY, []],
  ['no leader', without(HEALTHY, /loadbalance\/leader/), ['warning pulsar.no-leader /']],
  [
    'a leader and an owner that are not registered',
    {
      ...HEALTHY,
      '/loadbalance/leader': owned(2n, json({ brokerId: 'two:8080' })),
      [BUNDLE]: owned(2n, json({ nativeUrl: 'pulsar://two:6650' })),
    },
    ['warning pulsar.unregistered-broker /', `warning pulsar.unregistered-broker ${BUNDLE}`],
  ],
  [
    'a bundle that does not finish unloading',
    { ...HEALTHY, [BUNDLE]: { ...owned(1n, json({ disabled: true })), mtimeMs: 1n } },
    [`warning pulsar.bundle-unloading ${BUNDLE}`],
  ],
  [
    'a topic whose ledger is gone',
    { ...HEALTHY, [`/managed-ledgers/${TOPIC}`]: topicInfo(0, 1) },
    [`error pulsar.ledgers-missing /managed-ledgers/${TOPIC}`],
  ],
  [
    'a cursor whose ledger is gone, one whose ledger exists, and a closed one',
    {
      ...HEALTHY,
      [`/managed-ledgers/${TOPIC}/lost`]: message([1, 7], [2, 1]),
      [`/managed-ledgers/${TOPIC}/open`]: message([1, 1], [2, 1]),
      [`/managed-ledgers/${TOPIC}/closed`]: message([1, -1], [2, 1]),
    },
    [`warning pulsar.cursor-ledger-missing /managed-ledgers/${TOPIC}/lost`],
  ],
  [
    'BookKeeper without LAYOUT and INSTANCEID',
    without(HEALTHY, /LAYOUT/),
    ['warning bookkeeper.not-formatted /ledgers'],
  ],
  ['another application with these names', { '/shop/cookies/a': '', '/shop/available/a': '' }, []],
  [
    'offloaded and empty ledgers that are gone, and a partition without data',
    {
      ...HEALTHY,
      '/managed-ledgers/t/n/persistent/b': message(
        [1, message([1, 2], [2, 10], [5, message([3, 1])])],
        [1, message([1, 3])],
      ),
      '/managed-ledgers/t/old/n/persistent/c-partition-0': '',
    },
    [],
  ],
  [
    'BookKeeper that was formatted after the topics were written',
    { ...PULSAR, ...without(bookKeeper(), /cookies|available|L0001|leader/), '/ledgers/cookies': '' },
    [
      'error bookkeeper.no-writable-bookie /ledgers',
      `error pulsar.ledgers-missing /managed-ledgers/${TOPIC}`,
      'info bookkeeper.no-auditor /ledgers',
    ],
  ],
  [
    'BookKeeper on another ensemble, and an unused one at the default path',
    { ...without(bookKeeper(), /cookies|available|L0001|leader/), '/ledgers/cookies': '', ...PULSAR },
    ['info inspect.not-checked /', 'info bookkeeper.unused /ledgers'],
  ],
  [
    "BookKeeper on another path, and another application's at the default path",
    { ...without(HEALTHY, /L0001/), ...bookKeeper('/other') },
    [],
  ],
  [
    'a bookie that was removed without being decommissioned',
    { ...HEALTHY, [ledger(0)]: ledgerMetadata({ segments: [['a:3181', 'gone:3181']] }) },
    ['warning bookkeeper.under-replicated /ledgers', 'warning bookkeeper.bookie-down /ledgers/cookies/gone:3181'],
  ],
  [
    'auto-recovery that has stopped',
    { ...without(HEALTHY, /underreplication/), '/ledgers/underreplication/auditorelection': '' },
    ['warning bookkeeper.no-auditor /ledgers'],
  ],
  ['an id generator that was not copied', without(HEALTHY, /idgen/), ['error bookkeeper.id-generator-behind /ledgers']],
  [
    'an id that a client chose',
    { ...bookKeeper(), [ledger(1)]: ledgerMetadata(), [ledger(5_000_000)]: ledgerMetadata() },
    ['info bookkeeper.id-generator-behind /ledgers'],
  ],
  [
    'a long id generator that is behind',
    {
      ...HEALTHY,
      '/ledgers/idgen-long/HOB-0000000001': { cversion: 2 },
      '/ledgers/000/0000/0042/9496/L7298': ledgerMetadata(),
    },
    ['error bookkeeper.id-generator-behind /ledgers'],
  ],
  [
    'values that cannot be parsed',
    {
      ...HEALTHY,
      [ledger(1)]: 'junk',
      '/loadbalance/leader': owned(1n, '{'),
      [`/managed-ledgers/${TOPIC}`]: 'Gx\0\0\0\0',
    },
    [ledger(1), '/loadbalance/leader', `/managed-ledgers/${TOPIC}`].map((path) => `warning inspect.unparsable ${path}`),
  ],
]

test.each(CASES)('%s', async (_name, tree, expected) => {
  const { findings } = await read(tree)
  expect(findings.map(({ severity, code, path }) => `${severity} ${code} ${path}`)).toEqual(expected)
})

test('an entry is unavailable only if all bookies of its write set are down', async () => {
  const striped = (...bookies: string[]): Buffer => ledgerMetadata({ writeQuorum: 2, segments: [bookies] })
  const { entries } = await read({
    ...bookKeeper(),
    [ledger(2)]: striped('x', 'a:3181', 'y', 'b:3181'),
    [ledger(3)]: striped('x', 'a:3181', 'b:3181', 'y'),
  })
  expect(entries).toMatchObject([{ degraded: [{ id: 2 }, { id: 3 }], unavailable: [{ id: 3, bookies: ['x', 'y'] }] }])
})

test('look-alikes are not detected', async () => {
  expect(
    (await read({ '/a/LAYOUT': '', '/b/bookies/1': '', '/c/admin/clusters': '', '/c/admin/policies': '' })).entries,
  ).toEqual([])
})

test.each([
  ['/ledgers/00', ['bookkeeper /ledgers']],
  ['/managed-ledgers/t', ['pulsar /']],
])('a deletion of %s names its application', async (path, expected) => {
  const { input, signal, progress } = offline(writeTree(HEALTHY))
  const owners = await applicationsOwning(await openOfflineTree({ ...input.tree, signal, progress }), path)
  expect(owners.map(({ kind, path }) => `${kind} ${path}`)).toEqual(expected)
})

test('thousands of topics and ledgers are summarized', { tags: ['slow'] }, async () => {
  const many = Array.from({ length: 3000 }, (_, id) => [
    [ledger(id), ledgerMetadata({ managedLedger: `${TOPIC}${id}` })],
    [`/managed-ledgers/${TOPIC}${id}`, topicInfo(id)],
  ])
  const tree = {
    ...without(HEALTHY, /available\/b/),
    ...Object.fromEntries(many.flat()),
    '/ledgers/idgen': { cversion: 3000 },
  }
  const { stdout, exitCode } = await zkopsInProcess(['inspect', 'pulsar', writeTree(tree)])
  expect([exitCode, stdout.split('\n').length < 40]).toEqual([1, true])
  expect(stdout).toContain('ledger 0 of persistent://t/n/a0, ')
  expect(stdout).toMatch(/topics +3,001 with 3,?001 ledgers/)
})

describe('the parsers', () => {
  test('LZ4 copies a match that overlaps its output', () => {
    const block = Uint8Array.of(0x2f, 97, 98, 2, 0, 1, 0x10, 99)
    expect(Buffer.from(decodeLz4Block(block, 23)!).toString()).toBe(`${'ab'.repeat(11)}c`)
    expect([decodeLz4Block(block, 22), decodeLz4Block(block, 24)]).toEqual([null, null])
  })

  test('do not throw on any bytes', async () => {
    const property = fc.property(fc.uint8Array(), fc.nat(5), (bytes, codec) => {
      const compressed = Uint8Array.of(0x47, 0x78, 0, 0, 0, 4, 8, codec, 16, 20, ...bytes)
      for (const data of [bytes, compressed]) expect(decodeManagedInfo('Topic', data)).toBeDefined()
      for (const { parse } of [LAYOUT, LEADER, AUDITOR]) expect(parse(bytes)).toBeDefined()
    })
    await fc.assert(property, { seed: 1, numRuns: 200 })
  })
})
