/* A tree that is streamed for one znode gives the same answers as the whole tree. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { checkTreeSize } from '../../src/datadir/read/tree-size.ts'
import { OPEN_ACL } from '../../src/formats/snapshot/acls.ts'
import { jsonText } from '../../src/render/common/json.ts'
import { listingJson, znodeJson } from '../../src/render/znode/json.ts'
import { ZkopsError } from '../../src/support/errors.ts'
import type { PointInTime } from '../../src/support/point-in-time.ts'
import { noProgress } from '../../src/support/progress.ts'
import { MAX_TREE_BYTES, rowBytes, tableBytes } from '../../src/tree/capacity.ts'
import { listChildren, znodeAt } from '../../src/znodes/listing.ts'
import type { OfflineTree } from '../../src/znodes/offline.ts'
import { create, log, writeOldFile } from '../helpers/builders/log.ts'
import { BASE, COMPRESSIONS, node, snapshot } from '../helpers/builders/snapshot.ts'
import { zkops } from '../helpers/cli/run.ts'
import { openOfflineTree } from '../helpers/commands/open-input.ts'
import { FULL, fixtureSnapshots, seeded } from '../helpers/fixtures/fixtures.ts'

const root = mkdtempSync(join(tmpdir(), 'zkops-focus-'))
afterAll(() => rmSync(root, { recursive: true }))
const OPTIONS = { juteMaxbuffer: 1_048_575, signal: new AbortController().signal, progress: noProgress }

let directories = 0
function directoryOf(files: Readonly<Record<string, Uint8Array>>): string {
  const directory = join(root, String(++directories))
  mkdirSync(directory)
  for (const [name, bytes] of Object.entries(files)) writeOldFile(join(directory, name), bytes)
  return directory
}

function failure(error: unknown): unknown {
  if (!(error instanceof ZkopsError)) throw error
  return [error.code, error.message, error.hint]
}

async function answers(source: OfflineTree, path: string, children: boolean): Promise<unknown> {
  const listing = children ? await listChildren(source, path) : { path, children: [] }
  return [
    jsonText(listingJson(listing, source)),
    znodeJson(await znodeAt(source, path), source),
    await source.data(path),
  ]
}

/** Compares the answers for each path, and returns whether the snapshot was streamed. */
async function compare(location: string, paths: readonly string[], at?: PointInTime): Promise<boolean> {
  const whole = openOfflineTree({ ...OPTIONS, location, at })
  let isStreamed = false
  for (const path of paths) {
    for (const children of [true, false]) {
      const expected = await whole.then((source) => answers(source, path, children)).catch(failure)
      const actual = await openOfflineTree({ ...OPTIONS, location, at, focus: { path, children, minBytes: 0 } })
        .then((source) => {
          isStreamed = source.snapshot?.childCounts !== undefined
          return answers(source, path, children)
        })
        .catch(failure)
      expect(actual, path).toEqual(expected)
    }
  }
  return isStreamed
}

const NODES = [
  ...BASE,
  node('/a', { data: null, cversion: 3 }),
  node('/a/b', { aclRef: 7n }),
  node('/a/b/c', { ephemeralOwner: 5n }),
  node('/a/b/d'),
  node('/a/ö', { mtimeMs: 1_763_000_009_000n }),
  node('/ab'),
  node('/ab/b'),
]
const PATHS = ['/', '/a', '/a/b', '/a/b/c', '/a/ö', '/ab', '/a/b/none/below']
const INTACT = snapshot(NODES)

describe('is streamed', () => {
  test.each(COMPRESSIONS)('from snapshot.1%s, alone and in a directory', async (ending, pack) => {
    const directory = directoryOf({ [`snapshot.1${ending}`]: pack(INTACT) })
    expect(await compare(directory, PATHS)).toBe(true)
    expect(await compare(join(directory, `snapshot.1${ending}`), ['/a'])).toBe(true)
  })

  test('if the logs have nothing after the snapshot, or nothing before the point in time', async () => {
    const torn = log([create(1n, '/a'), create(2n, '/new')]).subarray(0, -5)
    expect(await compare(directoryOf({ 'snapshot.1': INTACT, 'log.1': torn }), ['/'])).toBe(true)
    const longer = directoryOf({ 'snapshot.1': INTACT, 'log.1': log([create(1n, '/a'), create(2n, '/new')]) })
    expect(await compare(longer, ['/'], { zxid: 1n })).toBe(true)
    expect(await compare(longer, ['/', '/new'])).toBe(false)
  })

  test('from an older snapshot if the newest is damaged', async () => {
    expect(await compare(directoryOf({ 'snapshot.1': INTACT, 'snapshot.2': INTACT.subarray(0, 200) }), ['/a'])).toBe(
      true,
    )
  })

  test('across batches, with many ACLs', async () => {
    const random = seeded(3)
    const acls = Array.from({ length: 50 }, (_, i) => [BigInt(i + 1), [{ ...OPEN_ACL![0]!, perms: i % 32 }]] as const)
    const below = (parent: string, depth: number): ReturnType<typeof node>[] =>
      Array.from({ length: depth === 3 ? 0 : 5 + Math.floor(random() * 30) }, (_, i) => `${parent}/${i}`).flatMap(
        (path) => [
          node(path, { data: path.repeat(30), aclRef: BigInt(1 + Math.floor(random() * 52)) }),
          ...below(path, depth + 1),
        ],
      )
    const bytes = snapshot([...BASE, ...below('', 0)], { acls })
    expect(bytes.length).toBeGreaterThan(1 << 20)
    expect(await compare(directoryOf({ 'snapshot.1': bytes }), ['/', '/4', '/4/4', '/4/4/4'])).toBe(true)
  })

  test('from the snapshots of real servers', { timeout: 120_000 }, async () => {
    const fixtures = fixtureSnapshots().filter((_, i) => FULL || i % 6 === 0)
    const streamed: boolean[] = []
    for (const { file } of fixtures) {
      streamed.push(await compare(file, ['/', '/zookeeper']))
      await compare(dirname(file), ['/'])
    }
    expect(streamed.filter(Boolean).length).toBeGreaterThan(fixtures.length / 2)
  })

  test('by ls, stat and cat, where the whole tree does not fit in memory', {
    timeout: 120_000,
  }, async () => {
    const wide = Array.from({ length: 300_000 }, (_, i) => node(`/big/${i}`))
    const directory = directoryOf({ 'snapshot.1': snapshot([...BASE, node('/big'), ...wide]) })
    const run = (name: string, path: string) =>
      zkops(['snapshot', name, directory, path], { nodeArgs: ['--wasm-max-mem-pages=200'] })
    expect(await run('ls', '/')).toMatchObject({ exitCode: 0, stdout: 'big\nzookeeper\n' })
    expect(await run('stat', '/big')).toMatchObject({
      exitCode: 0,
      stdout: expect.stringMatching(/numChildren\D+300,?000/),
    })
    expect(await run('cat', '/big/299999')).toMatchObject({ exitCode: 0, stdout: 'x' })
    expect((await run('tree', '/')).exitCode).toBe(3)
  })
})

describe('is loaded completely', () => {
  test.each([
    ['a duplicate', snapshot([...NODES, node('/ab/b', { data: 'again' })])],
    ['a child that does not follow its parent', snapshot([...NODES, node('/a/late')])],
    ['an orphan', snapshot([...NODES, node('/no/parent')])],
    ['a path without a slash', snapshot([...NODES, node('x')])],
    ['a wrong digest', snapshot(NODES, { blocks: { digest: { zxid: 1n, version: 2, value: 1n } } })],
    ['a null ACL', snapshot(NODES, { acls: [[1n, null]] })],
    ['trailing bytes', Buffer.concat([INTACT, Buffer.alloc(3)])],
  ])('with %s', async (_, bytes) => {
    expect(await compare(directoryOf({ 'snapshot.1': bytes }), ['/', '/a', '/ab'])).toBe(false)
  })

  test('after any damage', { timeout: 120_000 }, async () => {
    const random = seeded(1)
    const file = join(directoryOf({}), 'snapshot.1')
    for (let round = 0; round < (FULL ? 1000 : 30); round++) {
      const at = Math.floor(random() * INTACT.length)
      const bytes = Buffer.from(INTACT)
      bytes[at]! ^= 1 << Math.floor(random() * 8)
      writeFileSync(file, round % 3 === 0 ? INTACT.subarray(0, at) : bytes)
      await compare(file, ['/a'])
    }
  })
})

describe('the size limit', () => {
  test('refuses a tree before it is loaded, by an estimate that the loaded tree confirms', async () => {
    const nodes = Array.from({ length: 40_000 }, (_, i) => node(`/${'n'.repeat(i % 30)}${i}`))
    const location = join(directoryOf({ 'snapshot.1': snapshot([...BASE, ...nodes]) }), 'snapshot.1')
    const bytes = (await openOfflineTree({ ...OPTIONS, location })).tree.kernel.memoryBytes()
    await checkTreeSize(location, OPTIONS.signal, bytes)
    await expect(checkTreeSize(location, OPTIONS.signal, 0.98 * bytes)).rejects.toMatchObject({
      code: 'input.too-large',
      file: location,
    })
  })

  test.each([
    [12, 31],
    [20, 29],
    [36, 26],
    [52, 25],
  ])('with names of %d bytes is %d million znodes, as documented', (nameBytes, millions) => {
    const bytes = (znodes: number): number => znodes * rowBytes(nameBytes) + tableBytes(znodes)
    expect(bytes(millions * 1e6)).toBeLessThan(MAX_TREE_BYTES - (8 << 20))
    expect(bytes((millions + 1) * 1e6)).toBeGreaterThan(MAX_TREE_BYTES)
  })
})

test('a value above the default jute.maxbuffer does not prevent a partial load', async () => {
  const bytes = snapshot([...NODES, node('/large', { data: new Uint8Array(3 << 20) })])
  expect(await compare(directoryOf({ 'snapshot.1': bytes }), ['/', '/a', '/ab'])).toBe(true)
})
