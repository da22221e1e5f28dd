import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { type InventoryServer, inventoryEnsemble, type RawEnsemble } from '../../../src/config/inventory/inventory.ts'
import { mergedInventory, newInventory } from '../../../src/config/inventory/merge.ts'
import { readYaml } from '../../../src/config/inventory/yaml.ts'
import { readInventory } from '../../../src/ensemble/inventory/read.ts'
import { planInit } from '../../../src/operations/config/inventory/init.ts'

let root: string
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'zkops-init-'))
})
afterEach(() => rmSync(root, { recursive: true }))

function write(name: string, text: string): string {
  const file = join(root, name)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
  return file
}
const inventory = () => join(root, 'zkops.yaml')
const init = async (config: string, ensemble?: string) => {
  const { signal } = new AbortController()
  const { change, diffs } = await planInit({ config: join(root, config), ensemble, inventory: inventory() }, signal)
  const { stepsDone } = await change.apply()
  return { stepsDone, diffs, text: readFileSync(inventory(), 'utf8') }
}
const LINES = `tickTime=2000
dataDir=/var/lib/zookeeper
server.1=zk1:2888:3888;2181
server.2=zk2:2888:3888;2181
server.3=zk3:2889:3888:observer;lb:2182
`

describe('a zoo.cfg becomes an entry', () => {
  test('shared fields are written once', async () => {
    write('zoo.cfg', `${LINES}secureClientPort=2281\n`)
    const { text, diffs } = await init('zoo.cfg', 'prod')
    expect(text).toBe(`# The ensembles that zkops manages. "zkops schema inventory" describes every field.

ensembles:
  prod:
    servers:
      - {id: 1, host: zk1}
      - {id: 2, host: zk2}
      - {id: 3, host: zk3, clientHost: lb, role: observer, ports: {quorum: 2889, client: 2182}}
    ports: {secure: 2281}
    dataDir: /var/lib/zookeeper
`)
    expect(diffs).toEqual([{ file: inventory(), before: [], after: text.trimEnd().split('\n') }])
    expect(
      readInventory(inventory())
        .ensemble('prod')
        .servers.map(({ ports }) => ports.secure),
    ).toEqual([2281, 2281, 2281])
  })

  test("a member's own file takes precedence for its entry", async () => {
    for (const id of [1, 2]) {
      const own = `dataDir=/data/${id}\nadmin.serverPort=${8080 + id}\nserver.1=h:1:2;3\nserver.2=h:4:5;6\n`
      write(`members/${id}/zoo.cfg`, own)
      write(`members/${id}/myid`, `${id}\n`)
    }
    const { text } = await init('members')
    expect(text).toContain(
      '{id: 1, host: h, dataDir: /data/1, ports: {quorum: 1, election: 2, client: 3, admin: 8081}}',
    )
    expect(text).toContain(
      '{id: 2, host: h, dataDir: /data/2, ports: {quorum: 4, election: 5, client: 6, admin: 8082}}',
    )
  })

  test('if members share a host, a file yields only the directories of its own member', async () => {
    write('zoo.cfg', 'dataDir=/data/1\nserver.1=h:1:2;3\nserver.2=h:4:5;6\n')
    write('myid', '1\n')
    const { text } = await init('zoo.cfg')
    expect(text).toContain('{id: 1, host: h, dataDir: /data/1,')
    expect(text).toContain('{id: 2, host: h, ports: {')
  })

  test('supports a standalone server, groups and multiple addresses', async () => {
    write('alone.cfg', 'dataDir=/data\nclientPort=2181\nclientPortAddress=10.0.0.1\n')
    expect((await init('alone.cfg', 'alone')).text).toContain('  alone:\n    connect: 10.0.0.1:2181\n')
    write('groups.cfg', 'server.1=a:2888:3888|b:2888:3888;2181\ngroup.7=1\nweight.1=3\n')
    expect((await init('groups.cfg', 'groups')).text).toContain(
      '- {id: 1, host: a, addresses: [b:2888:3888], group: 7, weight: 3}',
    )
    expect(readInventory(inventory()).findings).toEqual([])
  })

  test.each([
    ['clientPort=0\n', 'specifies no members and no client port'],
    ['a=\\u00\n', 'line 1: Malformed'],
  ])('%j is refused', async (text, words) => {
    write('zoo.cfg', text)
    await expect(init('zoo.cfg')).rejects.toThrow(words)
    await expect(init('none.cfg')).rejects.toThrow('none.cfg does not exist')
  })
})

const BY_HAND = `# ours
ensembles:
  # the one that counts
  prod:
    servers:
      - id: 1          # the old box
        host: zk1
        zone: a
      - { id: 2, host: was-zk2, zone: b }

      # far away
      - { id: 9, host: zk9 }
    exec: ssh {host}

  staging: { connect: 'st:2181' }   # small
`

describe('an existing inventory', () => {
  test('keeps its content, gets the missing fields, and shows the diff', async () => {
    write('zkops.yaml', BY_HAND)
    write('zoo.cfg', LINES)
    const { diffs, text } = await init('zoo.cfg', 'prod')
    expect(text).toBe(
      BY_HAND.replace('was-zk2, zone: b }', 'zk2, zone: b, dataDir: /var/lib/zookeeper }')
        .replace('        zone: a\n', '        zone: a\n        dataDir: /var/lib/zookeeper\n')
        .replace(
          '      - { id: 9, host: zk9 }\n',
          '      - { id: 9, host: zk9 }\n      - { id: 3, host: zk3, clientHost: lb, role: observer, dataDir: /var/lib/zookeeper, ports: { quorum: 2889, client: 2182 } }\n',
        )
        .replace("{ connect: 'st:2181' }   #", "{ connect: 'st:2181' } #")
        .replace('1          #', '1 #'),
    )
    expect(diffs).toHaveLength(1)
    expect(readdirSync(root).filter((name) => name.startsWith('zkops.yaml.before-'))).toHaveLength(1)
    expect((await init('zoo.cfg', 'prod')).stepsDone).toBe(0)
  })

  test('can be updated from the same content again, without overwriting an edited backup', async () => {
    const kept = () =>
      readdirSync(root)
        .filter((name) => name.startsWith('zkops.yaml.before-'))
        .sort()
    const again = async () => {
      write('zkops.yaml', BY_HAND)
      expect((await init('zoo.cfg', 'prod')).stepsDone).toBe(1)
      return kept().map((name) => readFileSync(join(root, name), 'utf8'))
    }
    write('zoo.cfg', LINES)
    expect(await again()).toEqual([BY_HAND])
    expect(await again()).toEqual([BY_HAND])
    write(kept()[0], 'edited')
    expect(await again()).toEqual(['edited', BY_HAND])
  })

  test('adding an ensemble keeps the first one as the default', async () => {
    write('zkops.yaml', 'ensembles:\n  prod: {connect: a} # ours\n')
    write('zoo.cfg', LINES)
    const { text } = await init('zoo.cfg', 'new')
    expect(text).toContain('prod: {connect: a} # ours\n  new:\n    servers:\n')
    expect(readInventory(inventory())).toMatchObject({ names: ['prod', 'new'], standard: 'prod', findings: [] })
  })

  test.each([
    ['ensembles:\n  prod: {connect: a}\n', undefined, 'the ensemble to update must be specified'],
    ['ensembles:\n  prod: {connect: a}\n', 'a b', 'invalid ensemble name "a b"'],
    ['ensembles:\n  prod: {conect: a}\n', 'prod', 'servers or connect is missing'],
    ['ensembles: [\n', 'prod', 'line 2: Flow sequence'],
    ['ensembles:\n  a: &x {servers: [{id: 1, host: b}]}\n  prod: *x\n', 'prod', 'ensembles.prod: it is a YAML alias'],
    ['x: &x [{id: 1, host: b}]\nensembles:\n  prod: {servers: *x}\n', 'prod', 'ensembles.prod: it is a YAML alias'],
    [
      'x: &x {client: 1}\nensembles:\n  prod: {servers: [{id: 1, host: zk1, ports: *x}]}\n',
      'prod',
      'ports of server 1: it is a YAML alias',
    ],
  ])('%j is refused and not modified', async (text, ensemble, words) => {
    write('zkops.yaml', text)
    write('zoo.cfg', LINES)
    await expect(init('zoo.cfg', ensemble)).rejects.toThrow(words)
    expect(readdirSync(root).sort()).toEqual(['zkops.yaml', 'zoo.cfg'])
  })
})

test('any merge adds the known servers and changes nothing else', {
  tags: ['slow'],
}, async () => {
  const port = fc.constantFrom(undefined, 1, 2)
  const raw = fc.record(
    {
      host: fc.constantFrom('a', 'b'),
      role: fc.constantFrom('participant' as const, 'observer' as const),
      zone: fc.constantFrom('x', 'y'),
      dataDir: fc.constantFrom('/1', '/2'),
      ports: fc.record({ client: port, secure: port, quorum: port }),
    },
    { requiredKeys: ['host'] },
  )
  const entry = fc.record({
    servers: fc.array(raw, { minLength: 1, maxLength: 4 }),
    ports: fc.record({ client: port }),
  })
  const plain = (value: unknown) => JSON.parse(JSON.stringify(value)) as RawEnsemble
  const numbered = (one: { servers: object[] }, step: number) =>
    plain({ ...one, servers: one.servers.map((server, i) => ({ id: i * step + 1, ...server })) })
  await fc.assert(
    fc.property(entry, entry, fc.boolean(), (before, after, there) => {
      const [old, wanted] = [numbered(before, 1), inventoryEnsemble('prod', numbered(after, 2))]
      const known = { name: 'prod', zookeeper: null, connect: null, servers: wanted.servers }
      const text = there
        ? `# top\nensembles:\n  prod: ${JSON.stringify(old)}\n  other: {connect: c} # end\n`
        : newInventory(known)
      const first = there ? mergedInventory(text, yamlOf(text), known) : text
      const again = mergedInventory(first, yamlOf(first), known)
      expect(again).toBe(first)
      const { ensembles } = yamlOf(first).value as { ensembles: Record<string, RawEnsemble> }
      const now = inventoryEnsemble('prod', ensembles.prod!)
      for (const server of wanted.servers)
        expect(now.servers.find(({ id }) => id === server.id)).toMatchObject(saidOf(server))
      if (!there) return
      expect(first).toContain('# top\n')
      expect(first).toContain('other: {connect: c} # end\n')
      for (const { id, zone } of inventoryEnsemble('prod', old).servers) {
        expect(now.servers.find((one) => one.id === id)).toMatchObject({ zone })
      }
    }),
    { seed: 3, numRuns: 400 },
  )
})

function yamlOf(text: string) {
  const yaml = readYaml(text)
  if ('error' in yaml) throw new Error(yaml.error)
  return yaml
}

/** What is said of a server; null is not. */
function saidOf({ id, host, role, dataDir, ports }: InventoryServer): object {
  const { quorum, election, client, secure } = ports
  return {
    id,
    host,
    role,
    ports: { quorum, election, client, ...(secure === null ? {} : { secure }) },
    ...(dataDir === null ? {} : { dataDir }),
  }
}

test("a wildcard host is taken from another member's file or the inventory, or refused", async () => {
  for (const id of [1, 2, 3]) {
    write(`members/${id}/zoo.cfg`, LINES.replace(`=zk${id}:`, id === 2 ? '=[::]:' : '=0.0.0.0:'))
    write(`members/${id}/myid`, `${id}\n`)
  }
  await expect(init('members/1')).rejects.toThrow('the host of server 1 is unknown')
  await init('members')
  expect(
    readInventory(inventory())
      .ensemble('main')
      .servers.map(({ host }) => host),
  ).toEqual(['zk1', 'zk2', 'zk3'])
  expect((await init('members/1', 'main')).stepsDone).toBe(0)
})

test('a relative directory is not recorded', async () => {
  write('zoo.cfg', `${LINES}dataDir=data/zookeeper\ndataLogDir=/logs\n`)
  const options = { config: join(root, 'zoo.cfg'), inventory: inventory() }
  expect(JSON.stringify((await planInit(options, new AbortController().signal)).change)).toContain(
    'data/zookeeper was not',
  )
  expect((await init('zoo.cfg')).text.match(/data\w*Dir.*/g)).toEqual(['dataLogDir: /logs'])
})

test.each([LINES, 'dataDir=/data\nclientPort=2181\nclientPortAddress=zk1\n'])(
  'the executor is recorded (%#)',
  async (text) => {
    const executor = { exec: 'ssh {host}', restart: 'systemctl restart zookeeper', config: '/etc/zookeeper/zoo.cfg' }
    const options = { config: write('zoo.cfg', text), inventory: inventory(), executor }
    await (await planInit(options, new AbortController().signal)).change.apply()
    expect(readInventory(inventory()).ensemble('main').servers[0]).toMatchObject({
      id: 1,
      host: 'zk1',
      ...executor,
      restart: { command: executor.restart },
    })
  },
)

test.each([
  ['zoo.cfg', 'secureClientPort=2281\nserver.1=zk1:2888:3888\nserver.2=zk2:2888:3888\n'],
  ['the entries', 'server.1=zk1:2888:3888;;2281\nserver.2=zk2:2888:3888;;2281\n'],
  ['a standalone server', 'secureClientPort=2281\n'],
])('a sole TLS port in %s is recorded without a plaintext port', async (_, text) => {
  const options = { config: write('zoo.cfg', text), ensemble: 'main', inventory: inventory(), executor: { exec: 'x' } }
  for (const exists of [false, true]) {
    if (exists) write('zkops.yaml', 'ensembles: {main: {servers: [{id: 1, host: zk1}]}}')
    await (await planInit(options, new AbortController().signal)).change.apply()
    const { servers } = readInventory(inventory()).ensemble('main')
    expect(new Set(servers.map(({ ports }) => `${ports.client} ${ports.secure}`))).toEqual(new Set(['null 2281']))
  }
})
