/* What the znode commands do without a safety flag, on real servers. ZooKeeper's Java client writes and reads back. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { ROOT, zkops } from '../../helpers/cli/run.ts'
import { base64, digestId, type JavaClient, javaClient, OPEN_ACL } from '../../helpers/clients/java-client.ts'
import { AS_APP, createWide, removal, writeProxy, znodeCli } from '../../helpers/commands/znode.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

const refusedAs = (name: string) => ({ exitCode: 5, refused: { code: `refused.${name}` } })
const DONE = { exitCode: 0, outcome: 'done' }
const APP_ACL = `${digestId('app')}:31`

let server: TestEnsemble
let java: JavaClient
let directory: string
let cli: ReturnType<typeof znodeCli>
let root: string
let serial = 0

beforeAll(async () => {
  server = await startEnsemble({ members: 0 })
  java = await javaClient(server)
})
afterAll(async () => {
  await java?.close()
  await server?.down()
})
beforeEach(() => {
  directory = scratchDirectory()
  cli = znodeCli(directory, server.connect)
  root = `/t${++serial}`
})

const aclsBelow = async (path: string): Promise<string[]> => Object.values(await java.dump(path)).map(({ acl }) => acl)
const rootOf = async (path: string) => Object.values(await java.dump(path))[0]!

const run = (args: readonly string[], input?: string) =>
  zkops(args.includes('--connect') ? [...args, '--timeout', '30s'] : args, {
    cwd: directory,
    env: { XDG_STATE_HOME: join(directory, 'state'), ZKOPS_PASSWORD: 'pw' },
    ...(input === undefined ? {} : { input }),
  })

describe('the ACL of a new znode', () => {
  test('is that of a protected ancestor, with every command that creates one', async () => {
    await java.create(root, '', APP_ACL)
    await java.create(`${root}-open`, 'v')
    mkdirSync(join(directory, 'files'))
    writeFileSync(join(directory, 'files/key'), 'secret')
    await cli.json(['export', `${root}-open`, '--output', 'e.jsonl'])
    for (const args of [
      ['create', `${root}/a`, 'secret'],
      ['create', `${root}/b/c`, 'secret', '--parents'],
      ['create', `${root}/d/e`, 'secret', '--parents', '--acl', 'auth::cdrwa'],
      ['create', `${root}/s-`, 'secret', '--sequential'],
      ['set', `${root}/f/g`, 'secret', '--create'],
      ['cp', 'files', `${root}/h/i`],
      ['cp', `${root}-open`, `${root}/j`],
    ]) {
      expect(await cli.execute(...args, ...AS_APP), args.join(' ')).toMatchObject(DONE)
    }
    expect(await aclsBelow(root)).toEqual(Array(13).fill(APP_ACL))

    expect(await cli.execute('import', 'e.jsonl', '--to', `${root}/k/l`, ...AS_APP)).toMatchObject(DONE)
    expect(await aclsBelow(`${root}/k`)).toEqual([APP_ACL, OPEN_ACL])
  })

  test('is open below a readable parent, and as --acl names it', async () => {
    await java.create(root, '', `world:anyone:1,${APP_ACL}`)
    await java.create(`${root}/closed`, '', APP_ACL)
    await cli.execute('create', `${root}/a`, ...AS_APP)
    await cli.execute('create', `${root}/closed/b`, '--acl', 'world:anyone:cdrwa', ...AS_APP)
    expect([await aclsBelow(`${root}/a`), await aclsBelow(`${root}/closed/b`)]).toEqual([[OPEN_ACL], [OPEN_ACL]])
  })

  test.each([
    ['masked', `${digestId('app')}:15`],
    ['unreadable', `${digestId('app')}:4`],
  ])('needs --acl if that of the ancestor is %s', async (_, acl) => {
    await java.create(root, '', acl)
    for (const more of [[], ['--sequential']]) {
      expect(await cli.execute('create', `${root}/a`, ...more, ...AS_APP)).toMatchObject(refusedAs('masked-acl'))
    }
    const named = await cli.execute('create', `${root}/a/b`, '--parents', '--acl', 'auth::cdrwa', ...AS_APP)
    expect(named).toMatchObject(DONE)
    expect(await aclsBelow(`${root}/a`)).toEqual([APP_ACL, APP_ACL])
  })

  test('is not opened for an import without a login', async () => {
    await java.create(root, 'secret', APP_ACL)
    await java.create(`${root}/child`, 'secret', APP_ACL)
    await cli.json(['export', root, '--output', 'e.jsonl', ...AS_APP])
    const args = ['import', 'e.jsonl', '--to', `${root}-copy`]
    expect(await cli.execute(...args)).toMatchObject(refusedAs('permission'))
    expect(await java.dump(`${root}-copy`)).toEqual({})
    expect(await cli.execute(...args, '--auth-user', 'other')).toMatchObject(DONE)
    expect(await aclsBelow(`${root}-copy`)).toEqual([APP_ACL, APP_ACL])
  })
})

describe('a copy onto an existing znode', () => {
  const SHARED_ACL = `${APP_ACL},ip:10.1.2.3:1`

  test.each([
    ['keeps a stricter ACL', OPEN_ACL, APP_ACL, APP_ACL],
    ['keeps an ACL for other users', SHARED_ACL, `${APP_ACL},ip:10.9.9.9:1`, `${APP_ACL},ip:10.9.9.9:1`],
    ['takes a stricter ACL', APP_ACL, OPEN_ACL, APP_ACL],
  ])('%s', async (_, source, target, acl) => {
    await java.create(root, 'new', source)
    await java.create(`${root}-copy`, 'old', target)
    expect(await cli.execute('cp', root, `${root}-copy`, ...AS_APP)).toMatchObject(DONE)
    expect(await rootOf(`${root}-copy`)).toEqual({ data: base64('new'), acl })
  })

  test('does not publish a protected value', async () => {
    await java.create(`${root}-copy`, 'old', `${APP_ACL},world:anyone:1`)
    await java.create(root, 'secret', `${APP_ACL},ip:10.1.2.3:3`)
    expect(await cli.execute('cp', root, `${root}-copy`, ...AS_APP)).toMatchObject(refusedAs('conflict'))
    expect((await rootOf(`${root}-copy`)).data).toBe(base64('old'))
  })
})

test('only an empty argument erases a value', async () => {
  await java.create(root, 'kept')
  writeFileSync(join(directory, 'empty'), '')
  for (const args of [
    ['set', root, '-'],
    ['set', root, '--file', 'empty'],
    ['create', `${root}/new`, '-'],
    ['cp', 'empty', root],
  ]) {
    expect(await cli.json([...args, '--execute'], { input: '' }), args.join(' ')).toMatchObject({ exitCode: 2 })
  }
  expect(Object.values(await java.dump(root))).toEqual([{ data: base64('kept'), acl: OPEN_ACL }])
  expect(await cli.execute('set', root, '')).toMatchObject(DONE)
  expect((await rootOf(root)).data).toBe('')
})

test('a walk prints what it may read, and exits with 3', async () => {
  await java.create(root, 'visible')
  await java.create(`${root}/closed`, 'SECRET', APP_ACL)
  await java.create(`${root}/open`, 'visible')
  for (const args of [['ls', '-R'], ['ls', '-l'], ['du'], ['tree'], ['find'], ['get', '-R']]) {
    const partial = await cli.text([...args, root])
    expect(partial, args.join(' ')).toMatchObject({ exitCode: 3, stdout: expect.stringContaining('open') })
    expect((await cli.text([...args, root, ...AS_APP])).exitCode, args.join(' ')).toBe(0)
  }
  expect(await cli.json(['du', root])).toMatchObject({ exitCode: 3, findings: [{ code: 'znode.not-readable' }] })
  expect((await cli.text(['ls', root])).exitCode).toBe(0)

  const target = ['--connect', server.connect]
  for (const args of [
    ['count', root],
    ['grep', 'SECRET', root],
    ['inspect', '--root', root],
  ]) {
    expect((await run([...args, ...target])).exitCode, args.join(' ')).toBe(3)
  }
  const script = await run(['shell', ...target], `ls -R ${root}\nget ${root}\n`)
  expect(script).toMatchObject({ exitCode: 3, stdout: expect.stringContaining('visible') })
})

test('an export that lacks masked ACL entries exits with 1', async () => {
  await java.create(root, 'v', `world:anyone:1,${APP_ACL}`)
  expect(await cli.json(['export', root, '--output', 'masked.jsonl'])).toMatchObject({ exitCode: 1, znodes: 1 })
  expect(await cli.json(['export', root, '--output', 'all.jsonl', ...AS_APP])).toMatchObject({ exitCode: 0 })
})

test('an undo that has written nothing leaves the change open, so that one undo covers all its runs', async () => {
  // This znode identifies the server behind the address of the proxy.
  await java.create(`${root}-witness`)
  await createWide(java, root, 250)
  const before = await java.dump(root)
  const { clientPort } = server.status.servers[0]!
  const args = [...removal(root), '--rate', '1000']
  {
    await using proxy = await writeProxy([clientPort], (n) => (n === 1 ? 'forward' : 'drop-request'))
    // In the test's own process, the change would count as still running.
    expect(await cli.json([...args, '--connect', proxy.address, '--execute'], {})).toMatchObject({ exitCode: 6 })
  }
  // A limit on the size of files stands in for a full disk: the journal fits, but the undo file does not.
  const env = { ...process.env, XDG_STATE_HOME: join(directory, 'state') }
  const undo = [process.execPath, join(ROOT, 'bin/run.js'), 'znode', 'undo', '--execute', '--connect', server.connect]
  const failed = spawnSync('sh', ['-c', 'ulimit -f 16; exec "$@"', 'sh', ...undo], { env, encoding: 'utf8' })
  expect(failed.stderr).toContain('cannot write the undo file')
  expect(await cli.json(['undo', '--list'])).toMatchObject({ recorded: [{ state: 'unfinished' }] })

  expect(await cli.execute(...args)).toMatchObject(DONE)
  expect(await cli.execute('undo')).toMatchObject(DONE)
  expect(await java.dump(root)).toEqual(before)
})

describe('beside an ensemble', () => {
  let ensemble: TestEnsemble
  let other: TestEnsemble

  beforeAll(async () => {
    ensemble = await startEnsemble({ members: 3, static: true })
    other = await startEnsemble({ members: 0 })
  })
  afterAll(() => Promise.all([ensemble?.down(), other?.down()]))

  async function restartOtherWith(...directories: string[]): Promise<void> {
    const { dataDir, logDir } = other.status.servers[0]!
    await other.stop()
    for (const path of [dataDir, logDir]) rmSync(join(path, 'version-2'), { recursive: true })
    for (const [i, path] of directories.entries()) cpSync(path, [dataDir, logDir][i]!, { recursive: true })
    await other.start()
  }

  test('a restore refuses the data of other servers', async () => {
    const member = ensemble.status.servers[0]!
    const inEnsemble = znodeCli(directory, `127.0.0.1:${member.clientPort}`)
    await inEnsemble.execute('create', root, 'of the ensemble')
    await java.create(root, 'of the server')
    const inOther = znodeCli(directory, other.connect)
    await inOther.execute('create', root, 'of the other server')
    await java.set(root, 'of the server')

    const fromServer = ['restore', root, '--from', server.status.servers[0]!.config]
    expect(await inEnsemble.execute(...fromServer)).toMatchObject(refusedAs('wrong-ensemble'))
    expect(await inOther.execute(...fromServer)).toMatchObject(refusedAs('wrong-ensemble'))
    const fromMember = ['restore', root, '--from', member.config]
    expect(await cli.execute(...fromMember)).toMatchObject(refusedAs('wrong-ensemble'))
    expect((await rootOf(root)).data).toBe(base64('of the server'))
    expect(await cli.execute(...fromMember, '--accept', 'wrong-ensemble,not-proved')).toMatchObject(DONE)
    expect((await rootOf(root)).data).toBe(base64('of the ensemble'))
  })

  test('a member that runs standalone is critical and refuses changes, unlike a server restored from it', async () => {
    const { config, clientPort, dataDir, logDir } = ensemble.status.servers[2]!
    expect(await znodeCli(directory, `127.0.0.1:${clientPort}`).execute('create', root, 'old')).toMatchObject(DONE)
    expect((await run(['backup', 'create', '--config', config, '--repo', 'repo'])).exitCode).toBe(0)
    await ensemble.stop()
    await restartOtherWith(dataDir, logDir)

    const alone = znodeCli(directory, other.connect)
    const health = () => run(['health', 'check', '--only', 'standalone', '--connect', other.connect])
    expect(await health()).toMatchObject({ exitCode: 1, stdout: expect.stringMatching(/CRITICAL.*voters 1, 2, 3/s) })
    expect(await alone.execute('set', root, 'new')).toMatchObject(refusedAs('split-off'))
    expect(await alone.execute('create', `${root}/s`, '--sequential')).toMatchObject(refusedAs('split-off'))
    expect(await alone.execute('set', root, 'new', '--accept', 'split-off')).toMatchObject(DONE)

    const restored = await run(['backup', 'restore', '--repo', 'repo', '--output', 'restored', '--execute'])
    expect(restored.exitCode, restored.stderr).toBe(0)
    await restartOtherWith(join(directory, 'restored'))
    expect((await health()).exitCode).toBe(0)
    expect(await alone.execute('set', root, 'new')).toMatchObject(DONE)
  })
})
