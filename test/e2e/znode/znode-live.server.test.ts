import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { fourLetterCommand } from '../../../src/net/admin/four-letter.ts'
import { withSession } from '../../../src/net/client/session.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { createCertificates, type TestCertificates, tlsProperties } from '../../helpers/certificates/client-tls.ts'
import { zkopsInProcess } from '../../helpers/cli/in-process.ts'
import { BIN, type CliResult, WITHOUT_NATIVE_CLIENT, zkops } from '../../helpers/cli/run.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'
import { warmUpTlsPort } from '../../helpers/servers/warm-up.ts'

let ensemble: TestEnsemble
let folder: string
let files: TestCertificates
let securePort: number

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'zkops-znode-'))
  files = await createCertificates(folder)
  ;[securePort] = (await reservePorts(1)) as [number]
  ensemble = await startEnsemble({ zookeeper: '3.8', members: 0, properties: tlsProperties(files, securePort) })
  await warmUpTlsPort(files, securePort)
  await withSession({ connect: ensemble.connect, timeoutMs: 20_000 }, async (session) => {
    await session.create('/app', Buffer.from('root of it'))
    await session.create('/app/bin', Buffer.from([0, 1, 255]))
    await session.create('/app/empty', Buffer.from(''))
    await session.create('/app/box', null, 'container')
    await session.create('/app/box/é\u202e', Buffer.from('{"a":1}'))
    await session.create('/app/own', Buffer.from('hidden'))
    await session.create('/app/own/below', Buffer.from('hidden'))
    await session.setAcl('/app/own', [{ perms: 31, scheme: 'digest', id: 'app:x' }])
    await session.create('/wide', null)
    await Promise.all(Array.from({ length: 500 }, (_, i) => session.create(`/wide/n${i}`, Buffer.alloc(i % 7))))
  })
})
afterAll(async () => {
  await ensemble?.down()
  rmSync(folder, { recursive: true })
})

const znode = (...args: string[]): Promise<CliResult> =>
  zkopsInProcess(['znode', ...args, '--connect', ensemble.connect])
const json = async (...args: string[]) => {
  const { exitCode, stdout, stderr } = await znode(...args, '--json')
  const result = JSON.parse(stdout)
  const isPartial = result.findings?.some(({ code }: { code: string }) => code === 'znode.not-readable')
  expect({ exitCode, stderr }).toEqual({ exitCode: isPartial ? 3 : 0, stderr: '' })
  await expectValid(`znode-${args[0]}`, result)
  return result
}

test('ls: names, a table, and JSON with ACLs', async () => {
  expect((await znode('ls', '/app')).stdout).toBe('bin\nbox\nempty\nown\n')
  expect((await znode('ls', '/app/box')).stdout).toBe('é\\u202e\n')
  const { stdout } = await znode('ls', '/app', '--long', '--sync')
  expect(stdout).toMatch(/^TYPE +BYTES +CHILDREN +VERSION +MODIFIED \(UTC\) +NAME\n/)
  // servers do not tell that it is a container
  expect(stdout).toMatch(/^persistent +0 +1 +0 .* box$/m)
  expect(stdout).toMatch(/ empty\n(- +){5}own\n$/)
  expect((await znode('ls', '/app', '-lR')).stdout).toMatch(/^- +- B +- children +version - +- +\/app\/own$/m)
  expect(await json('ls', '/app', '-R')).toMatchObject({ unreadable: ['/app/own'] })
  const { children, unreadable, zxid, path, findings } = await json('ls', '/app')
  expect(unreadable).toEqual(['/app/own'])
  expect({ zxid, path }).toEqual({ zxid: null, path: '/app' })
  // what may not be read is told
  expect(children.map((child: { path: string }) => child.path)).toEqual(['/app/bin', '/app/box', '/app/empty'])
  expect(findings).toMatchObject([{ code: 'znode.not-readable', path: '/app/own' }])
  expect(children[0]).toMatchObject({
    type: 'persistent',
    dataBytes: 3,
    acl: [{ perms: 'cdrwa', scheme: 'world', id: 'anyone' }],
    stat: { version: 0, numChildren: 0 },
  })
})

test('get and watch withhold a known secret unless it is requested', async () => {
  await withSession({ connect: ensemble.connect, timeoutMs: 20_000 }, async (session) => {
    const path = '/security.json'
    await session.create(path, Buffer.from('hunter2'), 'ephemeral')
    expect(await znode('get', path)).toMatchObject({ exitCode: 5, stdout: '' })
    expect(await znode('get', path, '--show-secrets')).toMatchObject({ exitCode: 0, stdout: 'hunter2' })
    const watch = async (...more: string[]) => (await znode('watch', path, '--count', '1', ...more)).stdout
    expect(await watch()).toContain('(redacted) 7 B')
    expect(await watch('--format', 'jsonl')).toContain('"dataBytes":7,"redacted":true')
    expect(await watch('--show-secrets')).toContain('hunter2')
  })
})

test('a chroot does not hide that a znode is a secret', async () => {
  await withSession({ connect: ensemble.connect, timeoutMs: 20_000 }, async (session) => {
    const parents = ['/config', '/config/users']
    for (const parent of parents) await session.create(parent, Buffer.alloc(0), 'persistent')
    await session.create('/config/users/app', Buffer.from('{"SCRAM-SHA-256":"hunter2"}'), 'persistent')
    for (const [chroot, path] of [
      ['/config', '/users/app'],
      ['/config/users/app', '/'],
    ] as const) {
      const run = (...args: string[]) => zkops(['znode', ...args, path, '--connect', `${ensemble.connect}${chroot}`])
      expect(await run('get')).toMatchObject({ exitCode: 5, stdout: '' })
      expect((await run('get', '--show-secrets')).stdout).toContain('hunter2')
      expect((await run('watch', '--count', '1')).stdout).toContain('(redacted) 27 B')
      expect((await run('watch', '--count', '1', '--format', 'jsonl')).stdout).toContain('"redacted":true')
    }
    for (const path of ['/config/users/app', ...parents.toReversed()]) await session.delete(path)
  })
})

test('get: raw bytes, decoded values and null', async () => {
  expect((await znode('get', '/app')).stdout).toBe('root of it')
  expect((await znode('get', '/app/')).stdout).toBe('root of it')
  expect(await json('get', '/app/bin')).toMatchObject({ data: { encoding: 'base64', value: 'AAH/' } })
  expect(await json('get', '/app/box/é\u202e', '--decode')).toMatchObject({ decoded: { kind: 'json' } })
  expect(await znode('get', '/app/none')).toMatchObject({ exitCode: 3, stdout: '' })
  for (const path of ['/app/../app', '/app/a\nb', '/app//bin'])
    expect(await znode('get', path)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('invalid znode path'),
    })
  expect(await znode('get', '/app/own')).toMatchObject({
    exitCode: 3,
    stderr: expect.stringContaining('cannot read /app/own: permission denied'),
  })
})

test('stat prints like zkCli, and reads a protected znode with a login', async () => {
  const { stdout } = await znode('stat', '/app')
  expect(stdout).toMatch(/^\/app\ncZxid +0x[0-9a-f]+\n/)
  expect(stdout).toMatch(/^cversion +4$/m)
  expect(stdout).toMatch(/^acl +world:anyone:cdrwa$/m)
  const words = ['znode', 'stat', '/app/own', '--connect', ensemble.connect, '--auth-user', 'super', '--json']
  const result = await zkops(words, { env: { ZKOPS_PASSWORD: await ensemble.password() } })
  expect(JSON.parse(result.stdout)).toMatchObject({ acl: [{ perms: 'cdrwa', scheme: 'digest', id: 'app:x' }] })
  const noTerminal = await zkops(words)
  expect(noTerminal).toMatchObject({ exitCode: 2 })
  expect(await znode('stat', '/app/own')).toMatchObject({
    exitCode: 3,
    stderr: expect.stringContaining('cannot read /app/own: permission denied'),
  })
})

test('tree, du and find match the tree on the server', async () => {
  const tree = await json('tree', '/wide', '--limit', '3')
  expect(tree).toMatchObject({ path: '/wide', nodes: 501, omittedChildren: 497 })
  expect((await znode('tree', '/app/box')).stdout).toContain('é\\u202e')
  const du = await json('du', '/', '--top', '2')
  const { clientPort } = ensemble.status.servers[0]!
  const srvr = await fourLetterCommand('127.0.0.1', clientPort, 'srvr', { timeoutMs: 5000 })
  // what lies below /app/own may not be listed
  expect(du.nodes).toBe(Number(/Node count: (\d+)/.exec(srvr)![1]) - 2)
  expect(du.widest[0]).toEqual({ path: '/wide', children: 500, listBytes: 4 + 10 * 6 + 90 * 7 + 400 * 8 })
  expect(du.findings).toMatchObject([{ code: 'znode.not-readable', path: '/app/own' }])
  const found = await znode('find', '/wide', '--min-bytes', '6', '--match', '/wide/n1*')
  expect(found.stdout.split('\n').slice(0, 3)).toEqual(['/wide/n104', '/wide/n111', '/wide/n118'])
  const lines = (await znode('find', '/app', '--data', '^.?root|"a"', '--format', 'jsonl')).stdout.trim().split('\n')
  expect(lines.map((line) => JSON.parse(line).path)).toEqual(['/app', '/app/box/é\u202e'])
  for (const line of lines) await expectValid('znode-find', JSON.parse(line))
  expect(await znode('find', '/app', '--data', 'ROOT', '-qi')).toMatchObject({ exitCode: 0, stdout: '', stderr: '' })
  expect((await znode('find', '/wide', '--data', 'hidden', '-q')).exitCode).toBe(1)
  // The match is in a znode that may not be read.
  expect((await znode('find', '/app', '--data', 'hidden', '-q')).exitCode).toBe(3)
  const open = await znode('find', '/app', '--acl', 'world:*')
  expect(open.stdout).toBe('/app\n/app/bin\n/app/box\n/app/box/é\\u202e\n/app/empty\n')
})

test('watch reports events in order', async () => {
  const child = spawn(process.execPath, [
    BIN,
    ...['znode', 'watch', '/watched', '--children', '--format', 'jsonl', '--count', '8', '--connect', ensemble.connect],
  ])
  const lines: Record<string, unknown>[] = []
  let wake = () => {}
  let rest = ''
  child.stdout.on('data', (chunk) => {
    const parts = `${rest}${chunk}`.split('\n')
    rest = parts.pop()!
    for (const part of parts) lines.push(JSON.parse(part))
    wake()
  })
  const ended = new Promise((resolve) => child.on('close', resolve))
  const seen = async (count: number) => {
    while (lines.length < count) await new Promise<void>((resolve) => (wake = resolve))
  }
  await withSession({ connect: ensemble.connect, timeoutMs: 20_000 }, async (session) => {
    await seen(1)
    await session.create('/watched', Buffer.from('1'))
    await seen(2)
    await session.set('/watched', Buffer.from('2'))
    await seen(3)
    await session.create('/watched/c', null)
    await seen(4)
    await session.delete('/watched/c')
    await seen(5)
    await session.delete('/watched')
    await seen(6)
    await session.create('/watched', null)
    await seen(7)
    await session.create('/watched/d', null)
    expect(await ended).toBe(0)
    await session.delete('/watched/d')
    await session.delete('/watched')
  })
  expect(lines).toMatchObject([
    { event: 'is', exists: false },
    { event: 'created', exists: true, version: 0, data: { value: '1' } },
    { event: 'changed', version: 1, data: { value: '2' } },
    { event: 'child', added: ['c'] },
    { event: 'child', removed: ['c'] },
    { event: 'deleted', exists: false },
    { event: 'created', exists: true, version: 0 },
    { event: 'child', added: ['d'] },
  ])
  for (const line of lines) await expectValid('znode-watch', line)
})

describe('through TLS', () => {
  const tls = (...more: string[]) => [
    ...['znode', 'ls', '/app', '--connect', `localhost:${securePort}`],
    ...['--tls-ca', files.ca, '--tls-cert', files.clientCert, '--tls-key', files.clientKey, ...more],
  ]

  test('from flags and from the inventory', async () => {
    expect(await zkops(tls())).toMatchObject({ exitCode: 0, stdout: 'bin\nbox\nempty\nown\n' })
    const file = join(folder, 'zkops.yaml')
    const [ca, cert, key] = [files.ca, files.clientCert, files.clientKey]
    writeFileSync(
      file,
      `ensembles: {prod: {connect: 'localhost:${securePort}/app', tls: {ca: ${ca}, cert: ${cert}, key: ${key}}}}\n`,
    )
    expect(await zkops(['znode', 'ls', '/', '--inventory', file])).toMatchObject({ stdout: 'bin\nbox\nempty\nown\n' })
  })

  test('reports a wrong server name and a missing CA file', async () => {
    expect(await zkops(tls('--tls-servername', 'zk9.example.org'))).toMatchObject({
      exitCode: 4,
      stderr: expect.stringContaining('TLS with localhost'),
    })
    const missing = ['znode', 'ls', '--connect', `localhost:${securePort}`, '--tls-ca', join(folder, 'none.pem')]
    expect(await zkops(missing)).toMatchObject({ exitCode: 3, stderr: expect.stringContaining('none.pem') })
  })
})

test('an interruption closes the session', async () => {
  const child = spawn(process.execPath, [BIN, 'znode', 'watch', '/app', '--connect', ensemble.connect])
  await new Promise((resolve) => child.stdout.once('data', resolve))
  child.kill('SIGINT')
  const [code] = await once(child, 'close')
  expect(code).toBe(130)
  expect(await sessions()).toEqual([])
})

test('it works without the native client, and says how to get that if it is forced', async () => {
  const args = ['znode', 'ls', '/app', '--connect', ensemble.connect]
  const nodeArgs = WITHOUT_NATIVE_CLIENT
  expect(await zkops(args, { nodeArgs })).toMatchObject({ exitCode: 0, stdout: 'bin\nbox\nempty\nown\n' })
  const result = await zkops(args, { nodeArgs, env: { ZKOPS_CLIENT: 'native' } })
  expect(result).toMatchObject({ exitCode: 4, stdout: '' })
  expect(result.stderr).toContain('install zkops again with npm install -g --allow-scripts=zookeeper')
})

/** Ids of sessions that have a connection. */
async function sessions(): Promise<readonly string[]> {
  const { clientPort } = ensemble.status.servers[0]!
  const cons = await fourLetterCommand('127.0.0.1', clientPort, 'cons', { timeoutMs: 5000 })
  return cons.match(/sid=0x[1-9a-f]/g) ?? []
}

test('exits with 4 if no server responds, and leaves no session behind', async () => {
  const [port] = await reservePorts(1)
  const result = await zkops(['znode', 'ls', '--connect', `127.0.0.1:${port}`, '--json'])
  expect(result.exitCode).toBe(4)
  expect(JSON.parse(result.stdout)).toMatchObject({ error: { code: 'server.refused' } })
  expect(await sessions()).toEqual([])
})
