/* Services, Kafka, HBase, Hadoop and the overview in synthetic trees. */

import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { CURATOR_INSTANCE, parseProvider } from '../../src/apps/instances.ts'
import * as kafkaFormats from '../../src/apps/kafka/formats.ts'
import { applicationsOwning } from '../../src/apps/owners.ts'
import { inspectKind, withList } from '../../src/operations/inspect/inspect.ts'
import { inspectAll } from '../../src/operations/inspect/overview.ts'
import { jsonText } from '../../src/render/common/json.ts'
import { expectValid } from '../helpers/assertions/schema.ts'
import {
  curator,
  hbaseMaster,
  hex32,
  instanceJson,
  kafkaRoot,
  nameNode,
  offline,
  owned,
  resourceManager,
  suffix,
  uuid,
  writeTree,
} from '../helpers/builders/app-trees.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { openOfflineTree } from '../helpers/commands/open-input.ts'

const read = (kind, tree, root?: string) => inspectKind(kind, offline(writeTree(tree), root))
const codes = ({ findings }) => findings.map(({ code, path }) => `${code} ${path}`)
const json = JSON.stringify
const [LOCK, CRUMB] = ['ActiveStandbyElectorLock', 'ActiveBreadCrumb']

describe('services', () => {
  test('does not print the credentials in a payload or a provider URL', async () => {
    const payload = { '@class': 'org.springframework.cloud.zookeeper.discovery.ZookeeperInstance', token: 'hunter2' }
    const url = 'dubbo://app:hunter2@[::1]:20880/com.example.Api?token=hunter2&version=1.0&enabled=false'
    const result = await read('services', {
      '/services/web/one': owned(1n, instanceJson('web', 'one', { payload })),
      [`/dubbo/com.example.Api/providers/${encodeURIComponent(url)}`]: owned(2n),
      '/copies/web-old/one': instanceJson('web', 'one'),
    })
    const id = 'dubbo://[::1]:20880/com.example.Api?version=1.0'
    expect(result.entries).toMatchObject([
      { name: 'com.example.Api', instances: [{ id, address: '::1', port: 20880, enabled: false, session: 2n }] },
      { name: 'web', recipe: 'Spring Cloud', instances: [{ id: 'one', enabled: true }] },
    ])
    expect(codes(result)).toEqual(['services.no-instances /dubbo/com.example.Api'])
    expect(jsonText(result)).not.toContain('hunter2')
  })

  test('reports damaged instances, also if a service has no other', async () => {
    const result = await read('services', {
      [`/s/a/${uuid(1)}`]: instanceJson('a', uuid(1)),
      [`/s/a/${uuid(2)}`]: '{',
      [`/s/b/${uuid(3)}`]: 'junk',
    })
    expect(result.entries.map(({ instances }) => instances.length)).toEqual([1, 0])
    expect(codes(result)).toEqual([`inspect.unparsable /s/a/${uuid(2)}`, `inspect.unparsable /s/b/${uuid(3)}`])
  })
})

describe('kafka', () => {
  const state = (leader: number, isr: number[]) => json({ leader, isr, controller_epoch: 3 })
  const topic = (states: string[]) => ({
    '/brokers/topics/t': json({ partitions: Object.fromEntries([0, 1, 2, 3].map((i) => [i, [1, 2]])) }),
    ...Object.fromEntries(states.map((data, i) => [`/brokers/topics/t/partitions/${i}/state`, data])),
  })
  const numbers = (list) => list.map(({ partition }) => partition)

  test('a missing state or unregistered leader is not reported as unparsable', { tags: ['slow'] }, async () => {
    const result = await read('kafka', {
      ...kafkaRoot(''),
      ...topic([state(1, [1]), state(9, [1, 2]), '{"leader":']),
      '/config/brokers/<default>': json({ config: { 'min.insync.replicas': '2', 'ssl.key.password': 'hunter2' } }),
      '/admin/reassign_partitions': json({ partitions: [{ topic: 't', partition: 0, replicas: [2] }] }),
    })
    const [cluster] = result.entries
    expect(cluster).toMatchObject({ path: '/', brokers: [{ id: 1 }, { endpoints: ['PLAINTEXT://two:9092'] }] })
    const { offline, underMinIsr, underReplicated, reassigning } = cluster
    expect([offline, underMinIsr, underReplicated, reassigning].map(numbers)).toEqual([[1, 3], [0, 1, 3], [0, 3], [0]])
    expect(cluster.topics[0].partitions[2]).toEqual({ partition: 2, leader: null, replicas: [1, 2], isr: null })
    expect(result.complete).toBe(false)
    expect(jsonText(result)).not.toContain('hunter2')
    await expectValid('inspect-kafka', withList('clusters', result))
  })

  const migration = (offset: number) => json({ kraft_controller_id: 3000, kraft_metadata_offset: offset })
  const kraft = json({ version: 2, brokerid: 3000, kraftControllerEpoch: 5 })

  test.each([
    ['pre-migration', {}],
    ['prepared', { '/migration': migration(-1) }],
    ['dual-write', { '/migration': migration(7), '/controller': kraft }],
    ['reverted', { '/migration': migration(7) }],
  ])('recognizes the migration state %s', async (state, tree) => {
    const result = await read('kafka', { ...kafkaRoot(''), ...tree })
    expect(result.entries[0].migration.state).toBe(state)
    expect(result.findings.filter(({ severity }) => severity !== 'info')).toEqual([])
  })

  test.each([
    ['a KRaft controller', { '/migration': migration(7), '/controller': kraft }, []],
    ['a ZooKeeper controller', {}, ['kafka.controller-mismatch']],
    ['a ZooKeeper controller after a migration', { '/migration': migration(7) }, ['kafka.controller-mismatch']],
  ])('a newer epoch in a partition state under %s', async (_, tree, expected) => {
    const states = Array(4).fill(json({ leader: 1, isr: [1, 2], controller_epoch: 5 }))
    const { findings } = await read('kafka', { ...kafkaRoot(''), ...topic(states), ...tree })
    expect(findings.filter(({ severity }) => severity !== 'info').map(({ code }) => code)).toEqual(expected)
  })

  test('the leaders on KRaft brokers are not offline', async () => {
    const tree = { '/brokers/ids': '', '/controller_epoch': '3', '/controller': kraft, '/migration': migration(7) }
    const { entries } = await read('kafka', { ...tree, ...topic(Array(4).fill(state(1, [1, 2]))) })
    expect(entries).toMatchObject([{ controller: 3000, offline: [], migration: { state: 'brokers-migrated' } }])
  })
})

describe('hbase', () => {
  const base = { '/h/rs/a,1,5': owned(2n), '/h/draining': '', '/h/splitWAL': '', '/h/backup-masters/m,1,2': owned(1n) }

  test('a master that has just become active is not its own backup', async () => {
    const { entries } = await read('hbase', { ...base, '/h/master': owned(1n, hbaseMaster('m')) })
    expect(entries).toMatchObject([{ master: { host: 'm', port: 1, startCode: 2 }, backupMasters: [] }])
  })

  test('distinguishes a damaged master from a missing one, and reports unclaimed queues', async () => {
    expect(codes(await read('hbase', { ...base, '/h/master': owned(1n, 'junk') }))).toEqual([
      'inspect.unparsable /h/master',
    ])
    expect(codes(await read('hbase', { ...base, '/h/replication/rs/gone,1,1/peer/wal': '' }))).toEqual([
      'hbase.no-master /h',
      'hbase.unclaimed-queues /h',
    ])
  })
})

describe("Hadoop's elector", () => {
  const tree = {
    [`/custom/good/${LOCK}`]: owned(1n, nameNode('nn1')),
    [`/custom/good/${CRUMB}`]: nameNode('nn1'),
    [`/custom/damaged/${LOCK}`]: owned(2n, 'junk'),
    '/custom/resigned': '',
    '/hadoop-ha/formatted': { cversion: 0, data: '' },
    [`/hadoop-ha/starting/${LOCK}`]: owned(3n, nameNode('nn1')),
    [`/rm/cluster/${CRUMB}`]: resourceManager('rm1'),
    [`/yarn-leader-election/latch/${curator('latch-', 0)}`]: owned(4n, 'rm2'),
  }

  test('reports no active NameNode only if there is no lock', async () => {
    expect(codes(await read('hdfs', tree))).toEqual([
      'hdfs.no-active /custom/resigned',
      'hdfs.no-active /hadoop-ha/formatted',
      'hdfs.in-transition /hadoop-ha/starting',
      `inspect.unparsable /custom/damaged/${LOCK}`,
    ])
    expect(codes(await read('hdfs', tree, '/hadoop-ha/formatted'))).toEqual(['hdfs.no-active /hadoop-ha/formatted'])
  })

  test("YARN's latch belongs to yarn and not to elections", async () => {
    expect((await read('yarn', tree)).entries).toMatchObject([
      { path: '/rm/cluster', active: null, lastActive: 'rm1' },
      { path: '/yarn-leader-election/latch', active: { id: 'rm2' }, elector: 'curator' },
    ])
    expect((await read('elections', tree)).entries).toEqual([])
  })
})

describe('overview', () => {
  const directories = (root: string, names: string) =>
    Object.fromEntries(names.split(' ').map((n) => [`${root}/${n}`, '']))
  const tree = {
    ...kafkaRoot(''),
    ...directories('/solr', `collections overseer_elect/election overseer/queue/qn-${suffix(1)}`),
    '/solr/live_nodes/a:8983_solr': owned(1n),
    [`/solr/overseer_elect/election/1-a-n_${suffix(1)}`]: owned(1n),
    ...directories('/ch/t', `metadata columns log blocks block_numbers replicas/r/queue/queue-${suffix(1)}`),
    ...directories('/ledgers', 'LAYOUT available cookies'),
    ...directories('/pulsar', 'admin managed-ledgers loadbalance'),
    ...directories('/service/db', 'config members initialize'),
    ...directories('/other', 'brokers/ids brokers/topics config rs master hbaseid'),
    [`/app/lock/${curator('lock-', 1)}`]: owned(1n, 'a\x1b[2Jb'),
    [`/app/line/member-${suffix(1)}`]: owned(1n),
    '/app/builds/build-1700000000': owned(1n),
  }

  test('lists each application once, and neither its internals nor look-alikes', async () => {
    const result = await inspectAll(offline(writeTree(tree)))
    expect(result.entries.map(({ kind, path, running }) => `${kind} ${path} ${running}`)).toEqual([
      'kafka / true',
      'sequence /app/line true',
      'locks /app/lock true',
      'clickhouse /ch/t false',
      'bookkeeper /ledgers false',
      'pulsar /pulsar false',
      'patroni /service/db false',
      'solr /solr true',
    ])
    expect(result.entries[0].nodes).toBe(7)
    expect(result.entries[1]).toMatchObject({ summary: null, checked: false })
    expect(result.findings).toContainEqual(expect.objectContaining({ code: 'inspect.not-checked', path: '/app/line' }))
    await expectValid('inspect', withList('applications', result))
  })

  test.each([
    ['/controller', ['kafka /']],
    ['/app', ['sequence /app/line', 'locks /app/lock']],
    ['/solr/collections', ['solr /solr']],
    ['/other/config', []],
  ])('names the applications that a deletion of %s affects', async (path, expected) => {
    const { input, signal, progress } = offline(writeTree(tree))
    const owners = await applicationsOwning(await openOfflineTree({ ...input.tree, signal, progress }), path)
    expect(owners.map(({ kind, path }) => `${kind} ${path}`)).toEqual(expected)
  })

  test('groups many applications of one type, and keeps those with problems', async () => {
    const held = Array.from({ length: 60 }, (_, i) => [
      `/locks/l${i}/${hex32(i)}__lock__${suffix(1)}`,
      i === 7 ? '' : owned(1n),
    ])
    const file = writeTree({ ...Object.fromEntries(held), '/rm/ZKRMStateRoot/RMAppRoot': '' })
    const { exitCode, stdout } = await zkopsInProcess(['inspect', file])
    expect([exitCode, stdout.match(/^\/locks\/\w+/gm)]).toEqual([1, ['/locks/l7']])
    expect(stdout).toMatch(/^\(59 paths\) .* no problems found/m)
    expect(stdout).toContain('YARN state store: not checked')
  })

  test('the command escapes data, and rejects mixed or mistyped input', async () => {
    const file = writeTree(tree)
    const run = (...args: string[]) => zkopsInProcess(['inspect', ...args])
    expect(await run('locks', file)).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('a\\x1b[2Jb') })
    const absent = await run('locks', file, '--root', '/none', '--json')
    expect([absent.exitCode, JSON.parse(absent.stdout)]).toMatchObject([0, { zxid: '0x1000', locks: [] }])
    expect(await run('kafak')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('inspect kafka') })
    expect(await run(file, '--sync')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('cannot combine') })
    expect(await run(file, '--history')).toMatchObject({
      exitCode: 3,
      stderr: expect.stringContaining('no transaction'),
    })
  })
})

test('no payload makes a parser throw', { tags: ['slow'] }, async () => {
  const keys = 'partitions adding_replicas leader isr endpoints config brokerid name id payload serviceType 0'.split(
    ' ',
  )
  const objects = fc.dictionary(fc.constantFrom(...keys), fc.jsonValue({ maxDepth: 2 })).map((value) => json(value))
  const property = fc.property(fc.oneof(objects, fc.json(), fc.string()), (text) => {
    for (const { parse } of [...Object.values(kafkaFormats), CURATOR_INSTANCE])
      expect(parse(Buffer.from(text))).toBeDefined()
    expect(parseProvider(`dubbo%3A%2F%2F${text}`)).toBeDefined()
  })
  await fc.assert(property, { seed: 1, numRuns: 300 })
})
