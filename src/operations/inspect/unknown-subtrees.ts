/* Reports the large subtrees that belong to no known application. */

import type { Application } from '../../apps/application.ts'
import type { Size, TreeNode } from '../../apps/node.ts'
import { shell } from '../../apps/quoting.ts'
import type { Report } from '../../apps/report.ts'
import { ascending } from '../../support/bigint.ts'
import { plural } from '../../support/plural.ts'
import { isWithin } from '../../support/znode-path.ts'

const LARGE_NODES = 1000
const LARGE_BYTES = 2 ** 20
/** A smaller subtree is reported if it has this many znodes and this share of the tree. */
const MIN_NODES = 20
const MIN_SHARE = 0.25
const MAX_NAMED = 10
const SERVER_SUBTREES = ['/zookeeper', '/keeper']

interface UnknownSubtree extends Size {
  readonly path: string
}

/** Znodes by their numbers. */
interface Claims {
  /** The roots of the applications' subtrees. */
  readonly claimed: ReadonlySet<number>
  readonly ancestors: ReadonlyMap<number, TreeNode>
}

function claimsOf(root: TreeNode, applications: readonly Application[]): Claims {
  const claimed = new Set<number>()
  const ancestors = new Map<number, TreeNode>([[root.number, root]])
  for (const subtree of applications.flatMap(({ subtrees }) => subtrees)) {
    if (!isWithin(subtree.path, root.path)) continue
    claimed.add(subtree.number)
    for (let node = subtree.parent; node && !ancestors.has(node.number); node = node.parent) {
      ancestors.set(node.number, node)
    }
  }
  return { claimed, ancestors }
}

function isServerSubtree(directory: TreeNode, child: TreeNode): boolean {
  return child.childCount > 0 && directory.path === '/' && SERVER_SUBTREES.includes(child.path)
}

/** The large subtrees that belong to no known application, largest first. */
function findUnknown(root: TreeNode, { claimed, ancestors }: Claims): UnknownSubtree[] {
  const minNodes = Math.min(LARGE_NODES, Math.max(MIN_NODES, MIN_SHARE * root.size().nodes))
  const isLarge = ({ nodes, dataBytes }: Size): boolean => nodes >= minNodes || dataBytes >= LARGE_BYTES
  const unknownSubtrees: UnknownSubtree[] = []

  // The sizes of a znode's small subtrees are added together in `rest`.
  const addSubtree = (child: TreeNode, rest: { nodes: number; dataBytes: number }): void => {
    const size = child.childCount === 0 ? { nodes: 1, dataBytes: child.dataBytes } : child.size()
    if (isLarge(size)) {
      unknownSubtrees.push({ path: child.path, ...size })
    } else {
      rest.nodes += size.nodes
      rest.dataBytes += size.dataBytes
    }
  }

  // The list grows during iteration.
  const directories = claimed.has(root.number) ? [] : [root]
  for (const directory of directories) {
    const rest = { nodes: 0, dataBytes: 0 }
    for (const child of directory.children()) {
      if (claimed.has(child.number)) continue
      if (ancestors.has(child.number)) directories.push(child)
      else if (!isServerSubtree(directory, child)) addSubtree(child, rest)
    }
    if (isLarge(rest)) unknownSubtrees.push({ path: directory.path, ...rest })
  }
  return unknownSubtrees.sort((a, b) => b.nodes - a.nodes || ascending(a.path, b.path))
}

export function reportUnknown(root: TreeNode, applications: readonly Application[], report: Report): void {
  const unknownSubtrees = findUnknown(root, claimsOf(root, applications))
  for (const [index, { path, nodes, dataBytes }] of unknownSubtrees.slice(0, MAX_NAMED).entries()) {
    // The last finding also counts the subtrees that are not named.
    const omittedCount = index === MAX_NAMED - 1 ? unknownSubtrees.length - MAX_NAMED : 0
    const omittedNote = omittedCount === 0 ? '' : `; nor were ${plural(omittedCount, 'smaller subtree')}`
    const message = `${path} has ${plural(nodes, 'znode')} (${plural(dataBytes, 'byte')}) of no known application, which were not checked${omittedNote}`
    const remedy = `Run "${shell`zkops znode du ${path}`}" to see what they are.`
    report.add('inspect.not-checked', 'info', message, { path, evidence: { nodes, dataBytes }, remedy })
  }
}
