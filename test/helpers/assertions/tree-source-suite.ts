/* The contract of TreeSource. Each implementation runs it on a tree that holds SAMPLE. */
import { expect, test } from 'vitest'
import { OPEN_ACL } from '../../../src/formats/snapshot/acls.ts'
import type { AclList } from '../../../src/formats/txnlog/types.ts'
import { diskUsage } from '../../../src/znodes/disk-usage.ts'
import { findZnodes } from '../../../src/znodes/find.ts'
import type { FindCriteria } from '../../../src/znodes/find-criteria.ts'
import { listChildren, treeBelow, znodeAt } from '../../../src/znodes/listing.ts'
import { childCreateCount, requireFound, type TreeSource } from '../../../src/znodes/source.ts'

/** More children than a live walk requests at once. */
const WIDE = Array.from({ length: 250 }, (_, i) => `/s/wide/n${String(i).padStart(3, '0')}`)

/** Paths and values, parents first. Siblings are deliberately unsorted. */
export const SAMPLE: readonly (readonly [path: string, data: string])[] = [
  ['/s', 'top'],
  ['/s/wide', 'w'],
  ...WIDE.toReversed().map((path) => [path, 'x'] as const),
  ['/s/é', 'accent'],
  ['/s/a', 'alpha'],
  ['/s/a/deep', 'd'],
  ['/s/a/deep/leaf', 'the largest'],
  ['/s/B', 'read-only'],
]

/** This znode has the ACL world:anyone:r. All others are open. */
export const READ_ONLY = '/s/B'
export const READ_ACL: AclList = [{ ...OPEN_ACL![0]!, perms: 1 }]

const LEVEL_1 = ['/s/B', '/s/a', '/s/wide', '/s/é']

export async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = []
  for await (const item of items) all.push(item)
  return all
}

const aclText = (acl: AclList | undefined) =>
  acl?.map(({ perms, scheme, id }) => `${Buffer.from(scheme!)}:${Buffer.from(id!)}:${perms}`).join()

export function treeSourceSuite(withSource: (work: (source: TreeSource) => Promise<void>) => Promise<void>): void {
  const check = (name: string, work: (source: TreeSource) => Promise<void>) => test(name, () => withSource(work))

  check('reads the stat, children, data and ACL of a path', async (source) => {
    expect(await source.stat('/s')).toMatchObject({ path: '/s', type: 'persistent', dataBytes: 3, children: 4 })
    expect(await source.children('/s')).toEqual(['B', 'a', 'wide', 'é'])
    expect(await source.children('/s/é')).toEqual([])
    expect(await source.children('/')).toContain('s')
    for (const [path, data] of SAMPLE) {
      expect(Buffer.from(requireFound(source, path, await source.data(path))!).toString()).toBe(data)
      expect(await source.stat(path)).toMatchObject({ path, dataBytes: data.length })
    }
    expect(aclText(source.acls.list((await znodeAt(source, '/s')).aclRef))).toBe('world:anyone:31')
    expect(aclText(source.acls.list((await znodeAt(source, READ_ONLY)).aclRef))).toBe('world:anyone:1')
  })

  check('reports a missing znode as a result and a malformed path as an error', async (source) => {
    const path = '/s/none/below'
    for (const read of [source.stat, source.children, source.data, source.sizes]) {
      expect(await read(path)).toBe('missing')
      await expect(async () => read('/s//a')).rejects.toMatchObject({ code: 'usage' })
    }
    expect(await source.stat(path, { acl: true })).toBe('missing')
    expect(await source.scan(path).select(() => true)).toBe('missing')
    await expect(listChildren(source, path)).rejects.toMatchObject({ code: 'input.no-znode' })
  })

  check('reads many values by path, including repeated and missing ones', async (source) => {
    const values = await collect(source.values(['/s/a', '/s/none', '/s/é', '/s/a']))
    const texts = values
      .sort((a, b) => a.index - b.index)
      .map(({ bytes }) => (bytes instanceof Uint8Array ? Buffer.from(bytes).toString() : bytes))
    expect(texts).toEqual(['alpha', 'missing', 'accent', 'alpha'])
  })

  check('numbers the shape of a subtree level by level', async (source) => {
    const shape = requireFound(source, '/s', await source.shape('/s', () => false))
    const below = (number: number): string[] => {
      const paths = [shape.path(number)]
      for (let child = shape.firsts[number]!; child < shape.firsts[number + 1]!; child++) {
        expect(shape.path(child)).toBe(`${shape.path(number)}/${Buffer.from(shape.name(child))}`)
        paths.push(...below(child))
      }
      return paths
    }
    expect(below(shape.root).sort()).toEqual(SAMPLE.map(([path]) => path).sort())
    expect(shape.znode(shape.root)).toMatchObject({ dataBytes: 3, children: 4 })
    expect(shape.creates(shape.root)).toBe(childCreateCount(shape.znode(shape.root)!))
    expect(await source.shape('/s/none', () => false)).toBe('missing')
  })

  check('lists the children with their stats', async (source) => {
    const paths = async (parent: string) => (await collect(source.list(parent))).map(({ path }) => path)
    expect(await paths('/s')).toEqual(LEVEL_1)
    expect(await paths('/s/wide')).toEqual(WIDE)
    expect(await paths('/s/a/deep/leaf')).toEqual([])
    expect(await collect(source.list('/s/a'))).toEqual([await source.stat('/s/a/deep')])
  })

  check('lists the children with their ACLs', async (source) => {
    const child = (await collect(source.list('/s', { acl: true }))).find(({ path }) => path === READ_ONLY)
    expect(aclText(source.acls.list(child!.aclRef))).toBe('world:anyone:1')
  })

  check('sums up a subtree for du and tree', async (source) => {
    expect(await diskUsage(source, { path: '/s', depth: 1, top: 2 })).toMatchObject({
      nodes: 257,
      dataBytes: 286,
      children: [
        { path: '/s/wide', nodes: 251, dataBytes: 251 },
        { path: '/s/a', nodes: 3, dataBytes: 17 },
      ],
      omitted: { children: 2, nodes: 2, dataBytes: 15 },
      levels: [{ nodes: 1 }, { nodes: 4, dataBytes: 21 }, { nodes: 251 }, { nodes: 1, dataBytes: 11 }],
      largest: [{ path: '/s/a/deep/leaf' }, { path: '/s/B' }],
      widest: [
        { path: '/s/wide', children: 250, listBytes: 4 + 250 * 8 },
        { path: '/s', children: 4, listBytes: 4 + 4 * 4 + 8 },
      ],
    })
    expect(await treeBelow(source, { path: '/s', depth: 2, limit: 2 })).toMatchObject({
      children: [{ name: 'B' }, { name: 'a', children: [{ name: 'deep', nodes: 2, children: [] }] }],
      omitted: { children: 2, nodes: 252 },
    })
  })

  check('finds znodes by path, size, ACL and value', async (source) => {
    const found = async (criteria: Partial<FindCriteria>) =>
      (await collect(findZnodes(source, { below: '/s', ...criteria }))).map(({ path }) => path)
    expect(await found({})).toEqual(SAMPLE.map(([path]) => path).sort())
    expect(await found({ path: '/s/*', minBytes: 5, maxBytes: 6 })).toEqual(['/s/a', '/s/é'])
    expect(await found({ acl: 'world:anyone:r' })).toEqual([READ_ONLY])
    expect(await found({ data: '^x$' })).toEqual(WIDE)
  })
}
