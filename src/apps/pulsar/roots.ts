/*
 * Recognizes the roots of Pulsar and BookKeeper by their children. A metadata store has the brokers and topics of one
 * Pulsar cluster, and a configuration store lists clusters and namespaces. One root can be both.
 */

import { distinctNodes, type TreeNode } from '../node.ts'
import type { Survey } from '../survey.ts'

export const METADATA_STORE_PARTS = ['managed-ledgers', 'loadbalance', 'namespace', 'bookies', 'counters', 'schemas']

export function findPulsarRoots(survey: Survey): readonly TreeNode[] {
  const candidates = [
    ...survey.parentsOf('managed-ledgers'),
    ...survey.parentsOf('bookies'),
    ...survey.parentsOf('partitioned-topics').flatMap(({ parent }) => parent ?? []),
  ]
  return distinctNodes(candidates).filter((root) => isMetadataStore(root) || isConfigurationStore(root))
}

/**
 * Most of Pulsar's directories are container znodes, which disappear when they are empty. A store therefore needs only
 * `managed-ledgers` or `bookies`, and one other known child.
 */
export function isMetadataStore(root: TreeNode): boolean {
  const parts = root.childrenNamed(METADATA_STORE_PARTS).map(({ name }) => name)
  if (parts.includes('managed-ledgers')) return parts.length > 1 || root.has('admin') || root.has('ledgers')
  if (!parts.includes('bookies')) return false
  return parts.length > 1 || root.has('ledgers') || isConfigurationStore(root)
}

export function isConfigurationStore(root: TreeNode): boolean {
  const admin = root.child('admin')
  if (!admin?.has('clusters', 'policies')) return false
  return admin.has('partitioned-topics') || root.has('managed-ledgers') || root.has('bookies')
}

/**
 * Pulsar's metadata driver writes no LAYOUT, and old releases of BookKeeper no INSTANCEID, so either marks a root. Both
 * can also be lost, so a root is recognized by the directories of its bookies too.
 */
export function findBookKeeperRoots(survey: Survey): readonly TreeNode[] {
  const formattedRoots = [...survey.parentsOf('LAYOUT'), ...survey.parentsOf('INSTANCEID')].filter(
    (root) => root.childrenNamed(['LAYOUT', 'INSTANCEID', 'available', 'cookies']).length > 1,
  )
  const rootsWithBookies = survey
    .parentsOf('cookies')
    .filter((root) => root.child('available')?.has('readonly') || (root.has('available') && root.has('idgen')))
  return distinctNodes([...formattedRoots, ...rootsWithBookies])
}
