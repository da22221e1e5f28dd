/* The commands that change znodes, on standalone servers. ZooKeeper's Java client writes and reads back. */
import { cpSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { deflateSync, gzipSync } from 'node:zlib'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { base64, digestId, type JavaClient, javaClient, OPEN_ACL } from '../../helpers/clients/java-client.ts'
import { AS_APP, createSample, createWide, removal, writeProxy, znodeCli } from '../../helpers/commands/znode.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { isolatedCopy, scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

const codes = ({ findings }: { findings: readonly { code: string }[] }) => findings.map(({ code }) => code)
const refusedAs = (name: string) => ({ exitCode: 5, refused: { code: `refused.${name}` } })
const DONE = { exitCode: 0, outcome: 'done' }

describe.each(['3.4.14', '3.9.7'])('ZooKeeper %s', (zookeeper) => {
  let ensemble: TestEnsemble
  let java: JavaClient
  let directory: string
  let cli: ReturnType<typeof znodeCli>
  let root: string
  let serial = 0
  /** For behavior that does not depend on the release. */
  const once = test.runIf(FULL || zookeeper === '3.9.7')

  beforeAll(async () => {
    const properties = { '4lw.commands.whitelist': 'srvr' }
    ensemble = await startEnsemble({ zookeeper, members: 0, properties })
    java = await javaClient(ensemble)
  })
  afterAll(async () => {
    await java?.close()
    await ensemble?.down()
  })
  beforeEach(() => {
    directory = scratchDirectory()
    cli = znodeCli(directory, ensemble.connect)
    root = `/t${++serial}`
  })
  const restore = (path: string, at: string, ...more: string[]) =>
    cli.execute('restore', path, '--from', ensemble.status.servers[0]!.config, '--at', at, ...more)

  once('restore and rm stop at a time whose zone decides what they change', async () => {
    await java.create(root, 'good')
    await sleep(5)
    const localTime = new Date(Date.now() + 8 * 3_600_000).toISOString().replace('Z', '')
    await sleep(5)
    await java.set(root, 'spoiled')
    const spoiled = await java.dump(root)
    const inShanghai = (...args: string[]) => cli.json([...args, '--execute'], { env: { TZ: 'Asia/Shanghai' } })
    const ambiguous = { exitCode: 2, error: { code: 'usage.ambiguous-time' } }
    const restoring = ['restore', root, '--from', ensemble.status.servers[0]!.config, '--at', localTime]

    expect(await inShanghai(...restoring)).toMatchObject(ambiguous)
    expect(await inShanghai(...removal(root), '--older-than', localTime)).toMatchObject(ambiguous)
    expect(await java.dump(root)).toEqual(spoiled)
    expect(await inShanghai(...restoring, '--time-zone', 'local')).toMatchObject(DONE)
    expect((await cli.text(['get', root])).stdout).toMatch(/^good/)
  })

  once('a download is private, also if anyone may read the znode', async () => {
    await java.create(root, 'value')
    expect(await cli.execute('cp', root, './copy')).toMatchObject(DONE)
    expect(statSync(join(directory, 'copy')).mode & 0o777).toBe(0o600)
  })

  test('restore uses files that end before the requested time only if the subtree was unchanged until then', async () => {
    const { dataDir, logDir } = ensemble.status.servers[0]!
    const changesBefore: Record<string, (path: string) => Promise<unknown>> = {
      none: async () => {},
      set: (path) => java.set(`${path}/db`, 'good'),
      create: (path) => java.create(`${path}/tenant`),
      delete: (path) => java.delete(`${path}/other`),
      transient: (path) => java.create(`${path}/gone`).then(() => java.delete(`${path}/gone`)),
    }
    for (const [name, change] of Object.entries(changesBefore)) {
      const path = `${root}-${name}`
      for (const suffix of ['', '/db', '/other']) await java.create(path + suffix, 'old')
      const copy = join(directory, name)
      for (const source of [dataDir, logDir])
        cpSync(join(source, 'version-2'), join(copy, 'version-2'), { recursive: true })
      await change(path)
      const wanted = await java.dump(path)
      await sleep(5)
      const time = new Date().toISOString()
      await sleep(5)
      await java.set(`${path}/db`, 'bad')
      await java.create(`${path}/later`)
      const current = await java.dump(path)
      const result = await cli.execute('restore', path, '--from', copy, '--at', time, '--prune', '--confirm', path)
      expect(result, name).toMatchObject(name === 'none' ? DONE : refusedAs('not-proved'))
      expect(await java.dump(path), name).toEqual(name === 'none' ? wanted : current)
    }
  })

  test.runIf(zookeeper === '3.9.7')('restore refuses a dataDir without its logs', async () => {
    await java.create(root)
    const copy = isolatedCopy(ensemble.status.servers[0]!.dataDir)
    const args = ['restore', '/', '--from', copy, '--prune', '--dry-run']
    expect(await cli.json(args)).toMatchObject(refusedAs('not-proved'))
  })

  test('rm and undo restore values and ACLs, but not ephemerals', async () => {
    await createSample(java, root)
    await java.create(`${root}/item-0000000099`, 'queued')
    const before = await java.dump(root)
    await java.create(`${root}/lock`, 'held', OPEN_ACL, 'EPHEMERAL')
    const { exitCode, ...removed } = await cli.execute(...removal(root), ...AS_APP)
    await expectValid('znode-rm', removed)
    expect({ exitCode, ...removed }).toMatchObject({ ...DONE, plan: { loses: { znodes: [`${root}/lock`] } } })
    expect(await java.dump(root)).toEqual({})
    expect(statSync(removed.journal!.replace(/jsonl$/, 'undo')).mode & 0o777).toBe(0o600)
    const undone = await cli.execute('undo', ...AS_APP)
    expect(undone).toMatchObject(DONE)
    expect(codes(undone)).toEqual(['znode.ephemeral'])
    expect(await java.dump(root)).toEqual(before)
    await java.delete(root)
    expect(await cli.execute('undo', ...AS_APP)).toMatchObject({ exitCode: 0, outcome: 'nothing' })
    expect(await java.dump(root)).toEqual({})
  })

  test('export and import copy a subtree, even below ACLs that forbid creating children', async () => {
    await createSample(java, root)
    await java.create(`${root}/read-only/below`, 'b', 'world:anyone:1')
    await java.create(`${root}/largest`)
    await java.set(`${root}/largest`, Buffer.alloc(1_048_575 - 20 - `${root}c/to/largest`.length, 7))
    const before = await java.dump(root)
    await java.create(`${root}/lock`, 'held', OPEN_ACL, 'EPHEMERAL')
    expect(await cli.json(['export', root, '--output', 'e.jsonl.gz', ...AS_APP])).toMatchObject({
      exitCode: 0,
      ephemerals: 1,
    })
    expect(statSync(join(directory, 'e.jsonl.gz')).mode & 0o777).toBe(0o600)
    expect(codes(await cli.execute('import', 'e.jsonl.gz', ...AS_APP))).not.toContain('znode.ephemeral')
    const copied = await cli.execute('import', 'e.jsonl.gz', '--to', `${root}c/to`, ...AS_APP)
    expect(copied).toMatchObject(DONE)
    expect(codes(copied)).toContain('znode.ephemeral')
    expect(await java.dump(`${root}c/to`)).toEqual(before)
    expect(await cli.json(['diff', 'e.jsonl.gz', 'live', '--path-b', `${root}c/to`, ...AS_APP])).toMatchObject({
      exitCode: 1,
      differences: [{ change: 'removed', path: `${root}/lock` }],
    })
  })

  test('restore puts a deleted subtree back under a chroot, and keeps newer znodes until --prune', async () => {
    await java.create(root)
    await createSample(java, `${root}/app`)
    const before = await java.dump(`${root}/app`)
    await java.create(`${root}/app/lock`, 'held', OPEN_ACL, 'EPHEMERAL')
    await java.create(`${root}/mark`)
    await java.delete(`${root}/mark`)
    await java.delete(`${root}/app`)
    await java.create(`${root}/app`, 'new', 'world:anyone:17')
    await java.create(`${root}/app/newer`, 'n')
    const args = ['/app', 'before delete /mark', '--connect', `${ensemble.connect}${root}`, ...AS_APP] as const
    expect(await restore(...args)).toMatchObject(DONE)
    expect(await java.dump(`${root}/app`)).toEqual({ ...before, '/newer': { data: base64('n'), acl: OPEN_ACL } })
    expect(await restore(...args, '--prune')).toMatchObject({ ...DONE, counts: { create: 0, delete: 1 } })
    expect(await java.dump(`${root}/app`)).toEqual(before)
    expect(await java.dump(`${root}/mark`)).toEqual({})
  })

  once('restore treats a recursive delete as one event', async () => {
    await createWide(java, root, 3)
    const before = await java.dump(root)
    await java.delete(root)
    const { error } = await restore(root, 'latest')
    const [, at] = /--at '(.*?)'/.exec(error.hint)
    const result = await restore(root, at)
    expect(result).toMatchObject(DONE)
    expect(codes(result)).toContain('znode.earlier-deletes')
    expect(await java.dump(root)).toEqual(before)
  })

  once('the plan for one restored value shows the old and the new one', async () => {
    await java.create(root, 'good')
    await java.create(`${root}/marker`)
    await java.delete(`${root}/marker`)
    await java.create(`${root}/marker`)
    await java.set(root, 'bad')
    const from = ['--from', ensemble.status.servers[0]!.config, '--at', `before delete ${root}/marker`]
    expect((await cli.text(['restore', root, ...from, '--dry-run'])).stdout).toContain('- bad\n+ good\n')
  })

  once('the path of a deletion is relative to the chroot, even if it was also deleted outside', async () => {
    const twin = `${root}${root}`
    for (const path of [root, twin, `${twin}/x`, `${root}/x`]) await java.create(path, 'v1')
    await java.delete(`${root}/x`)
    await java.set(`${twin}/x`, 'v2')
    await java.create(`${twin}/y`)
    const before = await java.dump(twin)
    await java.delete(`${twin}/x`)
    const chrooted = ['--connect', `${ensemble.connect}${root}`]
    expect(await restore(root, `before delete ${root}/x`, '--prune', ...chrooted)).toMatchObject(DONE)
    expect(await java.dump(twin)).toEqual(before)
  })

  test('masked hashes and unreadable znodes are refused', async () => {
    await java.create(root, 'r', `world:anyone:15,${digestId('other')}:31`)
    expect(await cli.execute('rm', root)).toMatchObject(refusedAs('masked-acl'))
    const accepted = await cli.text(['rm', root, '--accept', 'masked-acl', '--dry-run'])
    expect(accepted.stdout).toContain('loses: possibly the masked digest entries')
    expect(codes(await cli.json(['export', root, '--output', 'e.jsonl']))).toEqual(['znode.masked-acl'])
    expect(await cli.execute('import', 'e.jsonl', '--to', `${root}c`)).toMatchObject(refusedAs('masked-acl'))
    await java.create(`${root}/hidden`, 'h', `${digestId('other')}:31`)
    expect(await cli.execute(...removal(root), '--accept', 'masked-acl')).toMatchObject(refusedAs('permission'))
    expect(Object.keys(await java.dump(root))).toEqual(['/', '/hidden'])
  })

  test('a missing permission is found in the plan, and the superuser has it', async () => {
    await java.create(root, 'r', 'world:anyone:1')
    await java.create(`${root}/child`, 'c')
    expect(await cli.json([...removal(root), '--dry-run'])).toMatchObject(refusedAs('permission'))
    expect(await cli.json(['create', `${root}/new`, '--dry-run'])).toMatchObject(refusedAs('permission'))
    const env = { ZKOPS_PASSWORD: (await ensemble.password()).trim() }
    expect(await cli.json([...removal(root), '--execute', '--auth-user', 'super'], { env })).toMatchObject(DONE)
  })

  test('setacl refuses a lockout, expands auth, and can be undone', async () => {
    await createWide(java, root, 3)
    const before = await java.dump(root)
    expect(await cli.execute('setacl', root, `${digestId('other')}:cdrwa`, '-r', ...AS_APP)).toMatchObject(
      refusedAs('lockout'),
    )
    const changed = await cli.execute('setacl', root, 'auth::cdrwa,world:anyone:r', '-r', ...AS_APP)
    expect(changed).toMatchObject(DONE)
    expect(JSON.stringify(changed)).toMatch(/digest:app gains cdrwa on 4 znodes.*world:anyone loses cdwa on 4 znodes/)
    const acls = Object.values(await java.dump(root)).map(({ acl }) => acl.split(',').sort().join())
    expect(acls).toEqual(Array(4).fill(`${digestId('app')}:31,world:anyone:1`))
    expect(await cli.execute('undo', ...AS_APP)).toMatchObject(DONE)
    expect(await java.dump(root)).toEqual(before)
  })

  once('an empty variable does not widen an unattended deletion', async () => {
    await createWide(java, root, 2)
    expect(codes(await cli.json([...removal(root), '--dry-run']))).toEqual([])
    expect(codes(await cli.json([...removal(`${root}/`), '--dry-run']))).toEqual(['znode.empty-argument'])
    expect(await cli.execute(...removal(root), '--data', '')).toMatchObject({ exitCode: 2 })
    expect(await cli.execute(...removal(`${root}/`))).toMatchObject({ exitCode: 2 })
    expect(Object.keys(await java.dump(root))).toHaveLength(3)
  })

  once('import warns only of values that were written after the export', async () => {
    await createWide(java, root, 2)
    await cli.json(['export', root, '--output', 'e.jsonl'])
    const file = join(directory, 'e.jsonl')
    writeFileSync(file, readFileSync(file, 'utf8').replace('value 0', 'edited'))
    await sleep(5)
    await java.set(`${root}/n0001`, 'newer')
    const result = await cli.execute('import', file, '--accept', 'edited', '--on-conflict', 'overwrite')
    const message = `this overwrites the newer value of the znode ${root}/n0001`
    expect(result).toMatchObject({ ...DONE, counts: { set: 2 }, findings: [{ code: 'znode.newer-value', message }] })
  })

  once('find searches compressed values, and counts the damaged ones', async () => {
    const text = 'x^host-1 '.repeat(20)
    await java.create(root, text)
    await java.create(`${root}/gzip`, gzipSync(text))
    await java.create(`${root}/zlib`, deflateSync(text))
    await java.create(`${root}/cut`, gzipSync(text).subarray(0, 12))
    const stderr = expect.stringContaining('1 compressed value')
    expect(await cli.text(['find', root, '--data', 'host-1'])).toMatchObject({
      exitCode: 0,
      stdout: `${root}\n${root}/gzip\n${root}/zlib\n`,
      stderr,
    })
  })

  once('import and export name the tool for directories', async () => {
    await java.create(root)
    for (const args of [
      ['import', directory],
      ['export', root, '-o', directory],
      ['export', root, '-o', 'new/'],
    ]) {
      expect((await cli.text(args)).stderr).toContain('solr zk upconfig')
    }
  })

  once('a parent that another client creates first is no conflict, and the undo keeps it', async () => {
    const ports = [ensemble.status.servers[0]!.clientPort]
    await using proxy = await writeProxy(ports, async (n) => void (n === 1 && (await java.create(root))))
    const connect = ['--connect', proxy.address]
    expect(await cli.execute('create', `${root}/a/b`, 'v', '-p', ...connect)).toMatchObject(DONE)
    expect(await cli.execute('create', `${root}/a/b`, 'v', '-p')).toMatchObject(refusedAs('conflict'))
    expect(await cli.execute('undo', ...connect)).toMatchObject(DONE)
    expect(Object.keys(await java.dump(root))).toEqual(['/'])
  })

  once('a piped copy is equal without ephemerals, and a long value shows its difference', async () => {
    await java.create(root, `${'a'.repeat(500)}old`)
    await java.create(`${root}/session`, '', OPEN_ACL, 'EPHEMERAL')
    const { stdout: input } = await cli.text(['export', root, '-o', '-'])
    expect(await cli.json(['import', '-', '--to', `${root}c`, '--execute'], { input })).toMatchObject(DONE)
    const diff = ['diff', 'live', '--path', root, '--path-b', `${root}c`]
    expect(await cli.json(diff)).toMatchObject({ exitCode: 1, removed: 1 })
    expect(await cli.json([...diff, '--no-ephemerals'])).toMatchObject({ exitCode: 0 })
    await java.set(root, `${'a'.repeat(500)}new`)
    expect((await cli.text(diff)).stdout).toMatch(/anew.* -> .*aold/)
  })

  test('a type that the server lacks is refused', async () => {
    expect(await cli.execute('create', root, '--ttl', '1h')).toMatchObject(refusedAs('znode-type'))
    const container = await cli.execute('create', root, '--container')
    expect(container).toMatchObject(zookeeper === '3.4.14' ? refusedAs('znode-type') : DONE)
  })

  once('create and set take a value from an argument, stdin or an editor, and undo steps back by id', async () => {
    const value = async () => (await java.dump(`${root}/a`))['/']?.data
    expect(await cli.json(['create', `${root}/a`, 'one', '--parents'])).toMatchObject({ exitCode: 5, refused: null })
    const created = await cli.execute('create', `${root}/a`, 'one', '--parents')
    const edited = await cli.json(['set', `${root}/a`, '--edit', '--execute'], { env: { EDITOR: 'echo two >' } })
    expect(edited.diff?.lines).toEqual([
      { sign: '-', text: 'one' },
      { sign: '+', text: 'two' },
    ])
    await cli.json(['set', `${root}/a`, '-', '--execute'], { input: Uint8Array.of(0, 255) })
    expect(await value()).toBe('AP8=')
    expect(await cli.execute('undo')).toMatchObject(DONE)
    expect(await value()).toBe(base64('two'))
    expect(await cli.execute('undo', edited.id!)).toMatchObject(DONE)
    expect(await cli.execute('undo', created.id!)).toMatchObject(DONE)
    expect(await java.dump(root)).toEqual({})
  })

  once('undo keeps what others have changed since, even with the same value and version', async () => {
    await createWide(java, root, 4)
    await cli.json(['export', root, '--output', 'e.jsonl'])
    await java.delete(root)
    await cli.execute('import', 'e.jsonl')
    await java.set(`${root}/n0000`, 'theirs')
    await java.delete(`${root}/n0001`)
    await java.create(`${root}/n0001`, 'value 1')
    await java.create(`${root}/n0002/child`)
    const { exitCode, conflicts } = await cli.execute('undo')
    expect(exitCode).toBe(1)
    expect(conflicts.map(({ path }) => path.slice(root.length)).sort()).toEqual(['', '/n0000', '/n0001', '/n0002'])
    expect(Object.keys(await java.dump(root)).sort()).toEqual(['/', '/n0000', '/n0001', '/n0002', '/n0002/child'])
  })

  once('import follows its conflict policy', async () => {
    await createWide(java, root, 2)
    const before = await java.dump(root)
    await cli.json(['export', root, '--output', 'e.jsonl'])
    await java.set(`${root}/n0000`, 'theirs')
    await java.delete(`${root}/n0001`)
    expect(await cli.execute('import', 'e.jsonl')).toMatchObject(refusedAs('conflict'))
    expect(await cli.execute('import', 'e.jsonl', '--on-conflict', 'skip')).toMatchObject({
      ...DONE,
      counts: { create: 1, set: 0 },
    })
    expect(await cli.execute('import', 'e.jsonl', '--on-conflict', 'overwrite')).toMatchObject(DONE)
    expect(await java.dump(root)).toEqual(before)
  })

  once('an invalid export from a pipe writes nothing', async () => {
    await createWide(java, root, 2)
    const { stdout } = await cli.text(['export', root, '--output', '-'])
    const input = stdout.slice(0, stdout.lastIndexOf('{"end"'))
    const result = await cli.json(['import', '-', '--to', `${root}c`, '--execute'], { input })
    expect(result).toMatchObject({ exitCode: 3, error: { code: 'input.export' } })
    expect(await java.dump(`${root}c`)).toEqual({})
  })

  once('secrets are redacted under a chroot, never imported, and kept by the undo', async () => {
    const secret = '{"config":{"SCRAM-SHA-256":"stored_key=hunter2"}}'
    for (const path of ['', '/config', '/config/users']) await java.create(`${root}${path}`)
    await java.create(`${root}/config/users/u`, secret)
    const chroot = ['--connect', `${ensemble.connect}${root}/config`]
    await cli.json(['export', '/users', '--output', 'e.jsonl', ...chroot])
    const changed = await cli.execute('set', '/users/u', 'x', ...chroot)
    const shown = [readFileSync(join(directory, 'e.jsonl')), JSON.stringify(changed), readFileSync(changed.journal!)]
    expect(shown.join()).not.toContain('hunter2')
    await cli.execute('undo')
    expect((await java.dump(root))['/config/users/u']?.data).toBe(base64(secret))
    expect(await cli.execute('import', 'e.jsonl', '--to', `${root}c`)).toMatchObject(refusedAs('redacted'))
    expect(await cli.execute('import', 'e.jsonl', '--to', `${root}c`, '--accept', 'redacted')).toMatchObject(DONE)
    expect(Object.keys(await java.dump(`${root}c`))).toEqual(['/'])
  })

  once('rm deletes only what its filters match, and guards the root', async () => {
    await createWide(java, root, 12)
    await java.create(`${root}/n0001/other`, 'x')
    const filtered = await cli.execute(...removal(root), '--keep-root', '--data', '^value 1')
    expect(filtered.changes.map(({ path }) => path)).toEqual([`${root}/n0010`, `${root}/n0011`])
    expect(codes(filtered)).toEqual(['znode.kept'])
    expect(await cli.execute('rm', root)).toMatchObject(refusedAs('has-children'))
    expect(await cli.execute('rm', root, '--recursive')).toMatchObject({ exitCode: 2 })
    for (const path of ['/', '/zookeeper/quota'])
      expect(await cli.execute(...removal(path))).toMatchObject(refusedAs('protected-path'))
    expect(await cli.execute(...removal(root), '--keep-root')).toMatchObject(DONE)
    expect(Object.keys(await java.dump(root))).toEqual(['/'])
  })

  once('rm warns about a running application', async () => {
    for (const path of ['', '/brokers', '/brokers/ids', '/brokers/topics', '/brokers/topics/t', '/config'])
      await java.create(`${root}${path}`)
    await java.create(`${root}/controller_epoch`, '1')
    await java.create(`${root}/brokers/ids/1`, '{"version":4,"host":"k1","port":9092}', OPEN_ACL, 'EPHEMERAL')
    expect(codes(await cli.json(['rm', `${root}/brokers/topics/t`, '--dry-run']))).toContain('znode.in-use')
  })

  once('rm names an application that has no session', async () => {
    const table = ['metadata', 'columns', 'log', 'blocks', 'block_numbers', 'replicas', 'replicas/r1'].map(
      (name) => `/t/${name}`,
    )
    for (const path of ['', '/t', ...table, '/task_queue', '/task_queue/ddl']) await java.create(`${root}${path}`)
    const owners = async (path: string) => (await cli.json([...removal(`${root}${path}`), '--dry-run'])).findings
    const remedy = expect.stringMatching(/SYSTEM DROP REPLICA.*SYSTEM RESTORE REPLICA/)
    const [inTable, inQueue] = [{ code: 'znode.owned', path: `${root}/t`, remedy }, { path: `${root}/task_queue/ddl` }]
    expect(await owners('/t/replicas/r1')).toMatchObject([inTable])
    expect(await owners('/task_queue')).toMatchObject([inQueue])
    expect(await owners('')).toMatchObject([inTable, inQueue])
  })

  test('rm empties a parent whose child list exceeds the packet limit', async () => {
    await java.create(root)
    await Promise.all(
      Array.from({ length: 300 }, (_, index) => java.create(`${root}/${String(index).padEnd(4000, 'x')}`)),
    )
    expect(await cli.execute(...removal(root), '--keep-root')).toMatchObject({ ...DONE, counts: { delete: 300 } })
    expect(Object.keys(await java.dump(root))).toEqual(['/'])
  })

  once('a value above the packet limit is refused', async () => {
    writeFileSync(join(directory, 'large'), Buffer.alloc(1 << 20))
    expect(await cli.execute('create', root, '--file', 'large')).toMatchObject(refusedAs('value-too-large'))
  })
})

test.runIf(FULL)('import and rm shrink their batches for a server with a small jute.maxbuffer', async () => {
  // The Java client creates one znode at a time, and each would wait for an fsync.
  const properties = { forceSync: 'no' }
  await using ensemble = await startEnsemble({ members: 0, properties, jvmFlags: ['-Djute.maxbuffer=40000'] })
  const java = await javaClient(ensemble)
  onTestFinished(() => java.close())
  const cli = znodeCli(scratchDirectory(), ensemble.connect)
  await createWide(java, '/a', 2500)
  await cli.json(['export', '/a', '--output', 'e.jsonl'])
  expect(await cli.execute('import', 'e.jsonl', '--to', '/b')).toMatchObject({ ...DONE, counts: { create: 2501 } })
  expect(await java.dump('/b')).toEqual(await java.dump('/a'))
  expect(await cli.execute(...removal('/b'))).toMatchObject({ ...DONE, counts: { delete: 2501 } })
})
