/* Finds the elections of Hadoop's ActiveStandbyElector, and attributes each to HDFS or YARN. */

import { decodeActiveNodeInfo, decodeActiveRmInfo } from '../formats/payload/hadoop.ts'
import { baseName, parentPath } from '../support/znode-path.ts'
import { distinctNodes, type TreeNode } from './node.ts'
import type { Report } from './report.ts'
import type { Survey } from './survey.ts'
import { bytesOf } from './values.ts'

export const LOCK = 'ActiveStandbyElectorLock'
export const BREADCRUMB = 'ActiveBreadCrumb'
/** The winner creates the lock and the breadcrumb. */
const ZNODES_PER_ELECTION = 2

type Owner = 'hdfs' | 'yarn'

/** The default parent znodes. */
const DEFAULT_PARENTS = { hdfs: 'hadoop-ha', yarn: 'yarn-leader-election' } as const

interface Elector {
  readonly directory: TreeNode
  /** Undefined if neither the values nor the name of the parent identify the product. */
  readonly owner: Owner | undefined
}

/** The election directories of HDFS or YARN, including those that are empty because no node is active. */
export async function findElectors(survey: Survey, owner: Owner, report: Report): Promise<readonly TreeNode[]> {
  const markedDirectories = distinctNodes([...survey.parentsOf(LOCK), ...survey.parentsOf(BREADCRUMB)])
  const electors = await Promise.all(markedDirectories.map((directory) => identifyOwner(directory, survey)))
  const directories: TreeNode[] = []
  for (const siblings of Map.groupBy(electors, ({ directory }) => parentPath(directory.path)).values()) {
    // An election with unrecognized values is attributed to the same product as its siblings.
    const siblingOwner = siblings.find((elector) => elector.owner !== undefined)?.owner
    for (const elector of siblings) {
      if ((elector.owner ?? siblingOwner) === owner) directories.push(elector.directory)
      else if (siblingOwner === undefined) reportUnknown(elector.directory, report)
    }
    const allBelongToOwner = siblings.every((elector) => (elector.owner ?? siblingOwner) === owner)
    if (allBelongToOwner) directories.push(...findResignedSiblings(siblings[0]!.directory))
  }
  return distinctNodes([...directories, ...findUnmarked(survey, owner)])
}

/** Next to an election, an empty directory that once had children is an election whose nodes resigned gracefully. */
function findResignedSiblings({ parent }: TreeNode): TreeNode[] {
  if (parent === undefined || parent.path === '/') return []
  return [...parent.children()].filter((node) => isVacant(node) && (node.creates ?? 0) >= ZNODES_PER_ELECTION)
}

/** The elections in the default parent that are vacant, or that use Curator's latch instead of the lock. */
function findUnmarked(survey: Survey, owner: Owner): readonly TreeNode[] {
  const { root } = survey
  // The root of the survey can be the default parent itself, or one election in it.
  const inDefaultParent = [...survey.named(DEFAULT_PARENTS[owner]), root].flatMap((node) => {
    if (node.name === DEFAULT_PARENTS[owner]) return [...node.children()]
    return baseName(parentPath(node.path)) === DEFAULT_PARENTS[owner] ? [node] : []
  })
  const isLatch = (node: TreeNode): boolean =>
    owner === 'yarn' && node.someChild(({ name }) => name.includes('-latch-'))
  return inDefaultParent.filter((node) => isVacant(node) || isLatch(node))
}

function isVacant(node: TreeNode): boolean {
  return node.childCount === 0 && node.znode?.children === 0 && node.dataBytes === 0 && node.session === null
}

/** A truncated NameNode message can parse as a ResourceManager's, so the default HDFS parent takes precedence. */
async function identifyOwner(directory: TreeNode, { values }: Survey): Promise<Elector> {
  const rawValues = await values.all([directory.below(LOCK), directory.below(BREADCRUMB)])
  const payloads = rawValues.map(bytesOf).filter((bytes) => bytes !== null)
  const parent = baseName(parentPath(directory.path))
  if (payloads.some(decodeActiveNodeInfo) || parent === DEFAULT_PARENTS.hdfs) return { directory, owner: 'hdfs' }
  return { directory, owner: payloads.some(decodeActiveRmInfo) || parent === DEFAULT_PARENTS.yarn ? 'yarn' : undefined }
}

function reportUnknown(directory: TreeNode, report: Report): void {
  for (const { path, dataBytes, unreadable } of directory.childrenNamed([LOCK, BREADCRUMB])) {
    if (!unreadable) report.unparsable(path, 'the message of an HDFS NameNode or a YARN ResourceManager', dataBytes)
  }
}
