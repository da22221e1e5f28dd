import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import type { SnapshotNode } from '../../src/formats/snapshot/node.ts'
import { writeNcdu } from '../../src/operations/snapshot/browse/ncdu-file.ts'
import { shellIn } from '../../src/operations/snapshot/browse/shell.ts'
import { noProgress } from '../../src/support/progress.ts'
import { shellWords } from '../../src/support/shell-words.ts'
import { diskUsage } from '../../src/znodes/disk-usage.ts'
import { findZnodes } from '../../src/znodes/find.ts'
import type { FindCriteria } from '../../src/znodes/find-criteria.ts'
import { listChildren, treeBelow, znodeAt } from '../../src/znodes/listing.ts'
import type { OfflineTree } from '../../src/znodes/offline.ts'
import { valueAt } from '../../src/znodes/value.ts'
import { create, log } from '../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../helpers/builders/snapshot.ts'
import { openOfflineTree } from '../helpers/commands/open-input.ts'
import { FIXTURE_RELEASES, FIXTURES, FULL } from '../helpers/fixtures/fixtures.ts'
import { isolatedCopy } from '../helpers/fixtures/volumes.ts'
import { type RestoreCase, restoreWithServer, startsOf } from '../helpers/oracles/tree.ts'

const { signal } = new AbortController()
const lookAt = (location: string, logDir?: string, zxid?: bigint, juteMaxbuffer = 1_048_575): Promise<OfflineTree> =>
  openOfflineTree({
    location,
    logDir,
    at: zxid === undefined ? {} : { zxid },
    juteMaxbuffer,
    signal,
    progress: noProgress,
  })

function made(nodes: readonly SnapshotNode[], name = 'snapshot.1'): string {
  const folder = mkdtempSync(join(tmpdir(), 'zkops-look-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  mkdirSync(join(folder, 'version-2'))
  writeFileSync(join(folder, 'version-2', name), snapshot(nodes))
  return join(folder, 'version-2', name)
}

const EXAMPLE = join(FIXTURES, 'examples')
const found = async (look: OfflineTree, criteria: Partial<FindCriteria>): Promise<string[]> => {
  const paths: string[] = []
  for await (const { path } of findZnodes(look, { below: '/', ...criteria })) paths.push(path)
  return paths
}

describe.each(FULL ? FIXTURE_RELEASES : ['3.4.14', '3.8.6'])('%s', (version) => {
  test("children, stats, kinds and counts match the tree that the server's classes restore", async () => {
    const place = join(FIXTURES, version, 'standalone')
    const snapshots = join(place, 'data/version-2')
    const logs = join(place, 'datalog/version-2')
    const from = startsOf(snapshots).at(-1)!
    const one: RestoreCase = { name: version, snapshots, logs, from }
    const [theirs] = await restoreWithServer(version, [one])
    const look = await lookAt(join(place, 'data'), join(place, 'datalog'))
    const path = (hex: string) => Buffer.from(hex, 'hex').toString('utf8') || '/'
    const rows = theirs!.lines.map((line) => line.split('\t'))
    const nodes = rows.filter(([kind]) => kind === 'node')
    expect(look.tree.counts().nodes).toBe(nodes.length)
    expect((await diskUsage(look, { path: '/', depth: 0 })).nodes).toBe(nodes.length)
    const children = new Map<string, string[]>(nodes.map(([, hex]) => [path(hex!), []]))
    for (const [kind, parent, name] of rows) if (kind === 'child') children.get(path(parent!))!.push(path(name!))
    for (const [, hex, ...fields] of nodes) {
      const at = path(hex!)
      const znode = await znodeAt(look, at)
      const names = children.get(at)!.sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
      const above = at === '/' ? '/' : `${at}/`
      expect((await listChildren(look, at)).children.map((child) => child.path)).toEqual(
        names.map((name) => above + name),
      )
      const { czxid, mzxid, ctime, mtime, version: changes, cversion, aversion, ephemeralOwner, pzxid } = znode.stat
      const stored = (cversion + names.length) / 2
      expect([czxid, mzxid, ctime, mtime, changes, stored, aversion, ephemeralOwner, pzxid].map(String)).toEqual(
        fields.slice(0, 9),
      )
      if (!at.endsWith('zookeeper_stats')) expect(String(znode.dataBytes ?? -1)).toBe(fields[10])
    }
    expect(await found(look, {})).toEqual(nodes.map(([, hex]) => path(hex!)).sort())
  })
})

test('values are read from their snapshot or log, compressed or not', async () => {
  const text = async (look: OfflineTree, path: string) => (await valueAt(look, path, false)).bytes?.toString()
  const past = await lookAt(EXAMPLE, undefined, 0x184n)
  const now = await lookAt(EXAMPLE)
  expect(Buffer.from((await valueAt(now, '/app', false)).bytes!).toString()).toBe('after create2')
  const all = await Promise.all((await found(now, {})).map((path) => znodeAt(now, path)))
  const changed = all.filter(({ stat }) => stat.mzxid > 0x184n).map(({ path }) => path)
  expect(changed.length).toBeGreaterThan(3)
  for (const path of changed) {
    const { dataBytes } = await znodeAt(now, path)
    expect((await valueAt(now, path, false)).bytes?.length ?? null).toBe(dataBytes)
  }
  expect(await text(past, '/app/config')).toBe(undefined)
  const packed = await lookAt(isolatedCopy(join(FIXTURES, '3.9.5/snappy/data')))
  const plain = await found(packed, { minBytes: 1 })
  expect(plain.length).toBeGreaterThan(3)
  for (const path of plain) {
    const { bytes } = await valueAt(packed, path, true)
    expect(bytes!.length).toBe((await znodeAt(packed, path)).dataBytes)
  }
})

test('a missing znode and an invalid path are errors', async () => {
  const look = await lookAt(EXAMPLE)
  await expect(znodeAt(look, '/app/nothing/here')).rejects.toThrow(/does not exist at 0x1ba/)
  const withoutLogs = await lookAt(isolatedCopy(join(FIXTURES, '3.9.5/standalone/data')))
  const hint = expect.stringMatching(
    /^Check the path: .* ancestor is \/\. The tree may be incomplete: no logs found .* --log-dir/,
  )
  await expect(znodeAt(withoutLogs, '/none')).rejects.toThrow(expect.objectContaining({ hint }))
  for (const path of ['', 'app', '/app/', '//', '/app//x'])
    await expect(znodeAt(look, path)).rejects.toThrow(/invalid znode path/)
})

test('a znode after an oversized record or znode is read, and with a passed limit not reported as simply missing', async () => {
  const file = made([...BASE, node('/a')])
  const values = [create(2n, '/big', 'x'.repeat(3_000_000)), create(3n, '/behind')]
  writeFileSync(join(file, '../log.2'), log(values, 32))
  const hint = expect.stringMatching(
    /^Check the path: .* ancestor is \/\. The tree may be incomplete: the record of \d+ bytes .* --jute-maxbuffer \d+\.$/,
  )
  const withLimit = (location: string) => lookAt(location, undefined, undefined, 1_000_000)
  await expect(znodeAt(await lookAt(join(file, '..')), '/behind')).resolves.toBeDefined()
  const look = await withLimit(join(file, '..'))
  await expect(znodeAt(look, '/behind')).rejects.toThrow(expect.objectContaining({ hint }))

  const large = made([...BASE, node('/big', { data: 'x'.repeat(3_000_000) })])
  await expect(znodeAt(await lookAt(large), '/big')).resolves.toBeDefined()
  await expect(withLimit(large)).rejects.toThrow(/a znode has 3000000 bytes, .* pass --jute-maxbuffer 3000000$/)
})

test('find: every criterion', async () => {
  const look = await lookAt(
    made([
      ...BASE,
      node('/a', { data: 'alpha', mtimeMs: 1000n }),
      node('/a/b', { data: 'beta', mtimeMs: 2000n, ephemeralOwner: 7n }),
      node('/a/c', { data: null, ephemeralOwner: -(1n << 63n) }),
      node('/d', { data: 'x'.repeat(100), aclRef: 99n }),
    ]),
  )
  expect(await found(look, { below: '/a' })).toEqual(['/a', '/a/b', '/a/c'])
  expect(await found(look, { path: '/*/b' })).toEqual(['/a/b'])
  expect(await found(look, { kind: ['container', 'ephemeral'] })).toEqual(['/a/b', '/a/c'])
  expect(await found(look, { owner: 7n })).toEqual(['/a/b'])
  expect(await found(look, { minBytes: 5, maxBytes: 99 })).toEqual(['/a'])
  expect(await found(look, { acl: 'undefined' })).toEqual(['/d'])
  expect(await found(look, { olderThan: new Date(1500), newerThan: new Date(1) })).toEqual(['/a'])
  expect(await found(look, { data: '^(al|be)' })).toEqual(['/a', '/a/b'])
  expect(await found(look, { limit: 1 })).toEqual(['/'])
  await expect(found(look, { data: '(' })).rejects.toMatchObject({ code: 'usage' })
})

test('an expression that backtracks indefinitely ends the search', async () => {
  const look = await lookAt(made([...BASE, node('/a', { data: `${'a'.repeat(50)}b` })]))
  await expect(found(look, { data: '^(a+)+$' })).rejects.toMatchObject({ code: 'usage.slow-expression' })
})

test('handles non-UTF-8 names, a deep tree and a wide tree', async () => {
  const deep = Array.from({ length: 3000 }, (_, i) => node('/d'.repeat(i + 1), { data: 'x' }))
  const wide = Array.from({ length: 20_000 }, (_, i) => node(`/w/n${i}`))
  const odd = node(Buffer.from('/odd\xff', 'latin1'), { data: 'odd' })
  const file = made([...BASE, ...deep, node('/w'), ...wide, odd])
  const look = await lookAt(file)
  const usage = await diskUsage(look, { path: '/', depth: 100, top: 2 })
  expect(usage).toMatchObject({ nodes: look.tree.counts().nodes, dataBytes: 23_004 })
  expect(usage.levels.length).toBe(3001)
  expect(usage.widest[0]).toMatchObject({ path: '/w', children: 20_000 })
  expect((await treeBelow(look, { path: '/', depth: 1, limit: 2 })).omitted.children).toBeGreaterThan(0)
  expect((await listChildren(look, '/')).children.map(({ path }) => path)).toContain('/odd\ufffd')
  const ncdu = join(file, '../tree.ncdu')
  await writeNcdu(look, '/', { file: ncdu, version: '1' })
  const text = readFileSync(ncdu, 'utf8')
  expect(text.match(/"name"/g)).toHaveLength(usage.nodes)
  // once more over an export, never over anything else
  await writeNcdu(look, '/w', { file: ncdu, version: '1' })
  const [major, , about, [root, ...items]] = JSON.parse(readFileSync(ncdu, 'utf8'))
  expect({ major, root, items: items.length, about }).toMatchObject({
    major: 1,
    root: { name: '/w' },
    items: 20_000,
    about: { progname: 'zkops' },
  })
  await expect(writeNcdu(look, '/', { file, version: '1' })).rejects.toMatchObject({ code: 'refused.target-exists' })
})

test('the shell tracks the current path, and handles quoting and completion', async () => {
  const look = await lookAt(made([...BASE, node('/app'), node('/app/with blank', { data: 'v' }), node('/apple')]))
  const shell = shellIn(look)
  await shell.cd('app')
  for (const line of [
    "stat 'with blank'",
    'stat with\\ blank',
    'stat "/app/with blank"',
    'stat ../app/./with\\ blank',
  ]) {
    expect(await shell.evaluate(shellWords(line).words)).toMatchObject({
      kind: 'stat',
      znode: { path: '/app/with blank' },
    })
  }
  expect(await shell.evaluate(['find', 'w*'])).toMatchObject({ znodes: [{ path: '/app/with blank' }], more: false })
  await expect(shell.cd('nothing')).rejects.toMatchObject({ code: 'input.no-znode' })
  expect(shell.path()).toBe('/app')
  for (const line of ['rm /app', 'constructor', '__proto__']) {
    await expect(shell.evaluate(shellWords(line).words)).rejects.toMatchObject({ code: 'usage' })
  }
  await shell.cd('../../..')
  expect(shell.path()).toBe('/')
  expect(await shell.complete('ca')).toEqual([['cat '], 'ca'])
  expect(await shell.complete('ls ap')).toEqual([['app/', 'apple '], 'ap'])
  expect(await shell.complete('ls /app/w')).toEqual([['/app/with\\ blank '], '/app/w'])
  expect(await shell.complete('ls /nothing/w')).toEqual([[], '/nothing/w'])
})
