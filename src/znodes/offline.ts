/* The TreeSource of a snapshot, or of a data directory at a point in time. tree/tree-index.ts numbers the znodes. */

import { type OpenTree, type OpenTreeOptions, openAnySize } from '../datadir/read/open-tree.ts'
import { juteReader } from '../formats/jute/reader.ts'
import { aclTable } from '../formats/snapshot/acls.ts'
import { textOf } from '../formats/txnlog/filter.ts'
import { readAcls } from '../formats/txnlog/txn/acl.ts'
import { hex64 } from '../support/bigint.ts'
import { ZkopsError } from '../support/errors.ts'
import { checkStoredPath, parentPath } from '../support/znode-path.ts'
import { rowOf } from '../tree/tree.ts'
import { type SubtreeTotals, subtreeTotals, treeIndexOf } from '../tree/tree-index.ts'
import { childrenOf, levelsOf, type Scan, type SubtreeSizes, type TreeSource, type Znode, znodeOf } from './source.ts'
import { readValue, readValues } from './values.ts'

export interface OfflineTree extends TreeSource, OpenTree {
  sizes(path: string): SubtreeSizes | 'missing'
}

const WITHOUT_SIGN_BIT = 0x7fffffff
const NO_VALUE = { length: -1, source: 0, offset: 0 } as const

/** Throws the errors of `openTree`. */
export async function openOfflineTree(options: OpenTreeOptions): Promise<OfflineTree> {
  const openTree = await openAnySize(options)
  const { tree, sources } = openTree
  const { kernel } = tree
  const childCounts = openTree.snapshot?.childCounts
  const { rows, parents, firsts, numberOf } = treeIndexOf(tree)
  const acls = aclTable([...tree.acls()].map(([id, bytes]) => [id, readAcls(juteReader(bytes))] as const))
  const valueLocation = (number: number) => kernel.value(rows[number]!)
  let totals: SubtreeTotals | undefined
  const treeSizes: SubtreeSizes = {
    root: 0,
    firsts,
    path: (number) => textOf(kernel.pathView(rows[number]!)) || '/',
    name: (number) => kernel.nameOf(rows[number]!),
    dataBytes: (number) => Math.max(0, valueLocation(number).length),
    totals: () => {
      totals ??= subtreeTotals(rows.length, parents, treeSizes.dataBytes)
      return totals
    },
  }

  const withZnode = <T>(path: string, read: (number: number) => T): T | 'missing' => {
    checkStoredPath(path)
    const number = numberOf(rowOf(kernel, path))
    return number < 0 ? 'missing' : read(number)
  }

  const znodeAt = (number: number): Znode => {
    const storedStat = kernel.stat(rows[number]!)
    const children = childCounts ? (childCounts.get(rows[number]!) ?? 0) : firsts[number + 1]! - firsts[number]!
    const { length } = valueLocation(number)
    // Files count only the creates in cversion. Clients also see the deletes, as in DataNode.copyStat.
    // The sum overflows as a Java int does.
    const creates = storedStat.cversion
    const deletes = creates - children
    const stat = { ...storedStat, cversion: (creates + deletes) | 0 }
    return znodeOf(treeSizes.path(number), stat, length < 0 ? null : length, children, kernel.aclId(rows[number]!))
  }

  const scan = (path: string): Scan<number> => ({
    select: async (test) =>
      withZnode(path, (root) => {
        const matches: number[] = []
        for (const { from, to } of levelsOf({ ...treeSizes, root })) {
          for (let i = from; i < to; i++) if (test(i)) matches.push(i)
        }
        return matches
      }),
    hasOwner: (id) => rows.some((row) => kernel.ownerOf(row) === id),
    path: treeSizes.path,
    owner: (number) => kernel.ownerOf(rows[number]!),
    dataBytes: treeSizes.dataBytes,
    mtime: (number) => kernel.stat(rows[number]!).mtime,
    aclRef: (number) => kernel.aclId(rows[number]!),
    znode: znodeAt,
    values: (numbers) => readValues(sources, numbers.map(valueLocation), options.signal),
  })

  return {
    ...openTree,
    acls,
    scan,
    stat: async (path) => withZnode(path, znodeAt),
    children: async (path) =>
      withZnode(path, (number) => childrenOf(treeSizes, number).map((child) => textOf(treeSizes.name(child)))),
    data: async (path) => withZnode(path, (number) => readValue(sources, valueLocation(number), options.signal)),
    async *values(paths) {
      const numbers = paths.map((path) => withZnode(path, (number) => number))
      const locations = numbers.map((number) => (number === 'missing' ? NO_VALUE : valueLocation(number)))
      for await (const { index, bytes } of readValues(sources, locations, options.signal)) {
        yield { index, bytes: numbers[index] === 'missing' ? 'missing' : bytes }
      }
    },
    shape: async (path) =>
      withZnode(path, (root) => ({
        ...treeSizes,
        root,
        name: (number) => kernel.nameView(rows[number]!),
        owner: (number) => kernel.ownerOf(rows[number]!),
        znode: znodeAt,
        creates: (number) => kernel.stat(rows[number]!).cversion & WITHOUT_SIGN_BIT,
      })),
    async *list(path) {
      const children = withZnode(path, (number) => childrenOf(treeSizes, number))
      if (children === 'missing') throw noZnode(openTree, path)
      for (const child of children) yield znodeAt(child)
    },
    sizes: (path) => withZnode(path, (root) => ({ ...treeSizes, root })),
    serverPath: (path) => path,
    error: (path, why) =>
      why === 'missing'
        ? noZnode(openTree, path)
        : new ZkopsError('input.not-readable', `cannot read the ACL of ${path}: the snapshot does not define it`),
  }
}

/** With these findings, as with any error, the tree may lack znodes that existed at the requested point in time. */
const INCOMPLETE: ReadonlySet<string> = new Set(['tree.no-logs', 'tree.short', 'tree.hole'])

function noZnode({ tree, zxid, findings }: OpenTree, path: string): ZkopsError {
  let ancestor = parentPath(path)
  while (ancestor !== '/' && tree.lookup(ancestor) === undefined) ancestor = parentPath(ancestor)
  const cause = findings.find(({ code, severity }) => severity === 'error' || INCOMPLETE.has(code))
  const caveat = cause === undefined ? '' : ` The tree may be incomplete: ${cause.message}. ${cause.remedy}`
  const when = zxid === null ? 'in this snapshot' : `at ${hex64(zxid)}`
  return new ZkopsError('input.no-znode', `${path} does not exist ${when}`, {
    hint: `Check the path: its nearest existing ancestor is ${ancestor}.${caveat}`,
  })
}
