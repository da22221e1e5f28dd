import { chmodSync, chownSync, lchownSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { LiveOptions } from '../../src/config/inventory/target.ts'
import { selectingFlags } from '../../src/config/inventory/target.ts'
import { findInventory } from '../../src/ensemble/inventory/find.ts'
import { passwordOf } from '../../src/ensemble/inventory/password.ts'
import { readInventory } from '../../src/ensemble/inventory/read.ts'
import { throughExec } from '../../src/net/remote/command.ts'
import { findTarget } from '../helpers/cli/target.ts'

let root: string
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'zkops-target-'))
})
afterEach(() => rmSync(root, { recursive: true }))

function write(name: string, text: string): string {
  const file = join(root, name)
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, text)
  return file
}

const place = (environment: Record<string, string> = {}, folder = 'work') => {
  mkdirSync(join(root, folder), { recursive: true })
  return {
    directory: join(root, folder),
    home: join(root, 'home'),
    environment: { ZKOPS_NO_LOCAL: '1', ...environment },
  }
}
const target = async (options: LiveOptions = {}, environment: Record<string, string> = {}) =>
  (await findTarget(options, place(environment))).target
const error = async (options: LiveOptions, environment: Record<string, string> = {}) => {
  try {
    await target(options, environment)
    return 'none'
  } catch (thrown) {
    const { code, message, hint } = thrown as { code: string; message: string; hint?: string }
    return `${code}: ${message.replaceAll(root, '')} → ${hint?.replaceAll(root, '')}`
  }
}

const TWO = `default: prod
ensembles:
  prod:
    servers:
      - {id: 1, host: zk1, ports: {secure: 2281}}
      - {id: 2, host: zk2, clientHost: lb, ports: {client: 2182}}
    auth: {user: super, passwordFile: secret}
  staging: {connect: 'st1:1,st2:2/app', timeout: 1s, tls: {ca: ca.pem, key: ~/k.pem, cert: /c.pem}}
`

describe('ensemble selection', () => {
  test('selects the default, the named ensemble, or the one in the environment', async () => {
    write('zkops.yaml', TWO)
    expect(await target()).toMatchObject({
      ensemble: 'prod',
      source: { kind: 'inventory', file: join(root, 'zkops.yaml') },
      connect: [
        { host: 'zk1', port: 2181 },
        { host: 'lb', port: 2182 },
      ],
      timeoutMs: 5000,
      tls: null,
    })
    expect(await target({ ensemble: 'staging' })).toMatchObject({
      ensemble: 'staging',
      servers: [],
      connect: [
        { host: 'st1', port: 1 },
        { host: 'st2', port: 2 },
      ],
      chroot: '/app',
      timeoutMs: 1000,
      tls: { ca: join(root, 'ca.pem'), key: join(root, 'home/k.pem'), cert: '/c.pem', servername: null },
    })
    expect((await target({}, { ZKOPS_ENSEMBLE: 'staging' })).ensemble).toBe('staging')
    expect(selectingFlags(await target({}, { ZKOPS_ENSEMBLE: 'staging' }))).toBe(' --ensemble staging')
    expect((await target({ ensemble: 'prod' }, { ZKOPS_ENSEMBLE: 'staging' })).ensemble).toBe('prod')
    expect(await target({ connect: 'a:1' }, { ZKOPS_ENSEMBLE: 'staging' })).toMatchObject({
      ensemble: null,
      servers: [],
    })
    expect((await target({ ensemble: 'staging', timeoutMs: 7 })).timeoutMs).toBe(7)
  })

  test('a single ensemble needs no default', async () => {
    write('zkops.yaml', 'ensembles: {only: {connect: a}}')
    expect((await target()).ensemble).toBe('only')
  })

  test.each([
    [{ connect: 'a', ensemble: 'b' }, 'usage: --ensemble and --connect cannot be used together'],
    [
      { connect: 'a', config: 'b', ensemble: 'c' },
      'usage: --ensemble and --connect and --config cannot be used together',
    ],
    [{ connect: 'a', inventory: 'b' }, 'usage: --inventory cannot be used with --connect'],
    [{ connect: 'a:b:c' }, 'usage: invalid address "a:b:c": expected host:port'],
    [{}, 'usage: no servers specified'],
    [{ ensemble: 'prod' }, 'usage: cannot find ensemble prod: no zkops.yaml was found'],
    [{ inventory: '/no/such.yaml' }, 'input.missing: /no/such.yaml does not exist'],
    [{ config: '/no/such.cfg' }, 'input.missing: /no/such.cfg does not exist'],
    [{ connect: 'a', passwordFile: 'x' }, 'usage: --password-file needs --auth-user'],
    [{ connect: 'a', authScheme: 'x' }, 'usage: --auth-scheme needs --auth-user'],
    [{ connect: 'a', tlsCert: 'x' }, 'usage: --tls-cert and --tls-key must be used together'],
  ] as const)('rejects %j', async (options, words) => {
    expect(await error(options)).toContain(words)
  })

  test('rejects several ensembles without a default, an unknown name and an invalid entry', async () => {
    write('zkops.yaml', 'ensembles:\n  prod: {connect: a}\n  staging: {connect: b}\n  broken: {conect: c}\n')
    expect(await error({})).toBe(
      'usage: /zkops.yaml has several ensembles and no default → Pass --ensemble prod or --ensemble staging or --ensemble broken.',
    )
    expect(await error({ ensemble: 'prdo' })).toBe(
      'usage.unknown-ensemble: /zkops.yaml has no ensemble prdo → Did you mean prod?',
    )
    expect(await error({ ensemble: 'broken' })).toContain(
      'input.malformed: /zkops.yaml, line 4: ensembles.broken: servers or connect is missing',
    )
    const { target: prod, findings } = await findTarget({ ensemble: 'prod' }, place())
    expect(prod.ensemble).toBe('prod')
    expect(findings.map(({ code }) => code).sort()).toEqual(['inventory.missing-field', 'inventory.unknown-field'])
  })

  test.each([
    ['ensembles: [', /^input.malformed: \/zkops.yaml, line 1: Flow sequence/],
    ['[]', /^input.malformed: \/zkops.yaml, line 1: expected a mapping, found a list/],
    ['ensembles: 7', /^input.malformed: .*expected a mapping, found 7/],
    [`#${'x'.repeat(1 << 20)}`, /^input.unreadable: .*the limit for an inventory is 256 KiB/],
  ])('rejects %.20j as an inventory', async (text, words) => {
    write('zkops.yaml', text)
    expect(await error({})).toMatch(words)
  })
})

describe('inventory search', () => {
  test('uses the nearest inventory in an ancestor directory, or else that of the user', async () => {
    expect(findInventory(place())).toBeUndefined()
    const own = write('home/.config/zkops/zkops.yaml', TWO)
    expect(findInventory(place())).toBe(own)
    const xdg = write('xdg/zkops/zkops.yaml', TWO)
    expect(findInventory(place({ XDG_CONFIG_HOME: join(root, 'xdg') }))).toBe(xdg)
    const far = write('zkops.yaml', TWO)
    expect(findInventory(place({}, 'work/a/b'))).toBe(far)
    const near = write('work/a/zkops.yaml', TWO)
    expect(findInventory(place({}, 'work/a/b'))).toBe(near)
    expect((await target({ inventory: far, ensemble: 'staging' })).source).toEqual({ kind: 'inventory', file: far })
  })

  test('does not automatically use an inventory that other users could have written', async () => {
    const file = write('zkops.yaml', TWO)
    chmodSync(file, 0o666)
    expect(await error({})).toContain(
      'refused.foreign-inventory: refusing to use /zkops.yaml automatically: the file is world-writable',
    )
    expect((await target({ inventory: file })).ensemble).toBe('prod')
    chmodSync(file, 0o644)
    expect(await error({})).toBe('none')
    if (process.getuid!() !== 0) return
    chownSync(file, 12_345, 12_345)
    expect(await error({})).toContain(
      'the file belongs to another user → If you trust the file, pass --inventory /zkops.yaml',
    )
    expect(await error({}, { SUDO_UID: '12345' })).toBe('none')
  })

  test.skipIf(process.getuid!() !== 0)('an inventory in the directory of another user is not used', async () => {
    symlinkSync(write('real/zkops.yaml', TWO), join(place().directory, 'zkops.yaml'))
    expect(await error({})).toBe('none')
    for (const [path, subject] of [
      ['work/zkops.yaml', 'the link'],
      ['work', 'the directory /work'],
      ['real', 'the directory /real'],
    ]) {
      lchownSync(join(root, path), 12_345, 12_345)
      expect(await error({})).toContain(`${subject} belongs to another user`)
      lchownSync(join(root, path), 0, 0)
    }
  })

  test('a relative program belongs to the real file of the inventory', async () => {
    const servers = `[{id: 1, host: a, exec: "./run {host}"}, {id: 2, host: b, exec: "ssh -F x/y b"}, {id: 3, host: c}]`
    const file = write('my site/zkops.yaml', `ensembles: {prod: {servers: ${servers}, restart: bin/restart}}`)
    symlinkSync(file, join(root, 'zkops.yaml'))
    const directory = `'${root}/my site'`
    const found = (await target()).servers
    expect(found.map(({ exec, restart }) => [exec, restart.command])).toEqual([
      [`${directory}/run {host}`, 'bin/restart'],
      ['ssh -F x/y b', 'bin/restart'],
      [null, `${directory}/bin/restart`],
    ])
    expect(throughExec('true', found[0].exec, found[0]).program).toBe(`${root}/my site/run`)
  })

  test('a directory or a broken link is not an inventory', async () => {
    mkdirSync(join(root, 'work'))
    symlinkSync('nowhere', join(root, 'work/zkops.yaml'))
    expect(findInventory(place())).toBeUndefined()
    mkdirSync(join(root, 'zkops.yaml'))
    expect(await error({})).toContain('input.unreadable: /zkops.yaml is a directory')
  })
})

describe('a target from zoo.cfg', () => {
  test('reads members, ports, roles and groups', async () => {
    const file = write(
      'zoo.cfg',
      `dataDir=/data
dataLogDir=/log
admin.serverPort=9090
secureClientPort=2281
server.1=zk1:2888:3888:participant;2181
server.2=zk2:2889:3889:observer;lb:2182
server.3=[2001:db8::3]:2888:3888|zk3b:2888:3888;[::]:2183
group.1=1:3
weight.3=2
`,
    )
    const found = await target({ config: file })
    expect(found.connect).toEqual([
      { host: 'zk1', port: 2181 },
      { host: 'lb', port: 2182 },
      { host: '2001:db8::3', port: 2183 },
    ])
    expect(
      found.servers.map(({ id, host, role, group, weight, addresses }) => [id, host, role, group, weight, addresses]),
    ).toEqual([
      [1, 'zk1', 'participant', 1, null, []],
      [2, 'zk2', 'observer', null, null, []],
      [3, '2001:db8::3', 'participant', 1, 2, ['zk3b:2888:3888']],
    ])
    expect(found.servers[1]!.ports).toEqual({ quorum: 2889, election: 3889, client: 2182, secure: 2281, admin: 9090 })
    expect((await target({ config: file, tlsCa: 'ca.pem' })).connect[0]).toEqual({ host: 'zk1', port: 2281 })
  })

  test('in the 3.4 format, clientPort applies to all members', async () => {
    const file = write('zoo.cfg', 'dataDir=/data\nclientPort=2181\nserver.1=zk1:2888:3888\nserver.2=zk2:2888:3888\n')
    expect((await target({ config: file })).connect).toEqual([
      { host: 'zk1', port: 2181 },
      { host: 'zk2', port: 2181 },
    ])
  })

  test('reads a standalone server', async () => {
    const file = write('zoo.cfg', 'dataDir=/data\nclientPort=2181\n')
    expect(await target({ config: file })).toMatchObject({ servers: [], connect: [{ host: 'localhost', port: 2181 }] })
    expect(await error({ config: write('bad.cfg', 'dataDir=/data\n') })).toContain('bad.cfg specifies no client port')
    expect(await error({ config: file, tlsCa: 'x' })).toBe('none')
  })

  test('a secure port implies TLS if there is no plaintext port', async () => {
    const file = write('zoo.cfg', 'secureClientPort=2281\nserver.1=zk1:2888:3888\n')
    expect(await target({ config: file })).toMatchObject({ connect: [{ host: 'zk1', port: 2281 }], tls: { ca: null } })
  })

  test('members without a TLS port cannot be queried with TLS', async () => {
    const file = write('zoo.cfg', 'clientPort=2181\nserver.1=zk1:2888:3888\n')
    expect(await error({ config: file, tlsCa: 'x' })).toContain('no server of /zoo.cfg has a TLS client port')
  })
})

describe('credentials', () => {
  const none = () => Promise.reject(new Error('asked'))

  test('the precedence is flags, environment, inventory, prompt', async () => {
    write('zkops.yaml', TWO)
    const secret = write('secret', 'from the file\nsecond line\n')
    chmodSync(secret, 0o600)
    const auth = async (options: LiveOptions, environment: Record<string, string> = {}) =>
      (await target(options, environment)).auth!
    expect(await passwordOf(await auth({}), none, {})).toBe('from the file')
    const environment = { ZKOPS_PASSWORD: 'from the environment' }
    expect(await passwordOf(await auth({}, environment), none, environment)).toBe('from the environment')
    const other = write('other', 'given')
    expect(await passwordOf(await auth({ passwordFile: other }, environment), none, environment)).toBe('given')
    const someone = await auth({ authUser: 'ops', authScheme: 'sasl' })
    expect(someone).toEqual({ scheme: 'sasl', user: 'ops', password: { kind: 'prompt' } })
    expect(await passwordOf(someone, async (question) => question, {})).toBe('Password for ops: ')
    expect((await target({ connect: 'a' }, environment)).auth).toBeNull()
  })

  test('reports a missing password variable or file', async () => {
    const auth = { scheme: 'digest', user: 'u', password: { kind: 'environment', variable: 'NOT_SET' } } as const
    await expect(passwordOf(auth, none, {})).rejects.toThrow('NOT_SET is not set')
    const file = { ...auth, password: { kind: 'file', file: join(root, 'none') } } as const
    await expect(passwordOf(file, none)).rejects.toThrow('does not exist')
    const directory = { ...auth, password: { kind: 'file', file: root } } as const
    await expect(passwordOf(directory, none)).rejects.toThrow('is a directory')
  })

  test('a world-readable password file is a finding', async () => {
    write('zkops.yaml', TWO)
    const file = write('secret', 'x')
    const codes = async () => (await findTarget({}, place())).findings.map(({ code }) => code)
    chmodSync(file, 0o644)
    expect(await codes()).toEqual(['inventory.password-readable'])
    chmodSync(file, 0o600)
    expect(await codes()).toEqual([])
  })
})

test('an ensemble is read only on request', async () => {
  const file = write('zkops.yaml', TWO)
  const inventory = readInventory(file)
  expect([inventory.names, inventory.standard]).toEqual([['prod', 'staging'], 'prod'])
  expect(inventory.ensemble('prod').servers).toHaveLength(2)
})

describe('ZKOPS_CONNECT', () => {
  const variable = { ZKOPS_CONNECT: 'other:2182' }

  test('takes precedence over the inventory, and is kept in printed commands', async () => {
    write('work/zkops.yaml', TWO)
    expect(selectingFlags(await target({}, variable))).toBe(' --connect other:2182')
  })

  test('yields to flags and to ZKOPS_ENSEMBLE, even to a misspelled one', async () => {
    const inventory = write('work/zkops.yaml', TWO)
    for (const options of [{ ensemble: 'prod' }, { inventory }])
      expect((await target(options, variable)).ensemble).toBe('prod')
    expect((await target({}, { ...variable, ZKOPS_ENSEMBLE: 'prod' })).ensemble).toBe('prod')
    expect(await error({}, { ...variable, ZKOPS_ENSEMBLE: 'prdo' })).toContain('has no ensemble prdo')
  })

  test('--sudo is rejected for a client port', async () => {
    expect(await error({ sudo: true }, variable)).toContain('usage: --sudo applies only')
  })
})
