/* Finds Patroni clusters in a tree, and summarizes them. A scope is the directory with the znodes of one cluster. */

import { plural } from '../../support/plural.ts'
import { filterAsync } from '../../support/pool.ts'
import { type Module, wholeSubtree } from '../application.ts'
import { covered, uncoveredIn } from '../coverage.ts'
import { jsonObject } from '../format.ts'
import { distinctNodes, type TreeNode } from '../node.ts'
import { bytesOf, type ValueReader } from '../values.ts'
import { type PatroniCluster, readCluster } from './cluster.ts'
import { MEMBER } from './formats.ts'

const TYPICAL_SETTINGS = ['loop_wait', 'retry_timeout', 'maximum_lag_on_failover', 'postgresql']

const uncoveredInScope = uncoveredIn(covered('initialize config leader members status optime sync failover history'))

export const patroni: Module<PatroniCluster> = {
  ownsRecipes: true,
  async find(survey) {
    const parents = [...survey.parentsOf('initialize'), ...survey.parentsOf('members')]
    const roots = await filterAsync(distinctNodes(parents), (root) => isScope(root, survey.values))
    return roots.map((root) => ({
      ...wholeSubtree('patroni', 'Patroni', root),
      running: root.child('members')?.hasEphemeralChild() ?? false,
      uncovered: () => uncoveredInScope(root),
      read: (context) => readCluster(root, context),
    }))
  },
  summarize(cluster) {
    const { members, paused } = cluster
    const parts = [leaderText(cluster), members === null ? 'members unknown' : plural(members.length, 'member')]
    if (paused) parts.push('paused')
    return parts.join(', ')
  },
}

function leaderText({ leader, leaderKnown, standbyCluster }: PatroniCluster): string {
  if (!leaderKnown) return 'leader unknown'
  if (leader === null) return 'no leader'
  return standbyCluster ? `standby leader ${leader}` : `leader ${leader}`
}

/** `members` and `config` are common names, so a scope that lacks one of its three znodes is recognized by a value. */
async function isScope(root: TreeNode, values: ValueReader): Promise<boolean> {
  if (root.has('initialize', 'config', 'members')) return true
  // A bootstrap that was interrupted leaves only these two, both empty.
  if (root.childCount === 2 && root.has('members') && root.child('initialize')?.dataBytes === 0) return true
  const [member] = root.child('members')?.children() ?? []
  const readBytes = async (node: TreeNode | undefined): Promise<Uint8Array> => {
    const value = node === undefined ? null : await values.one(node.path)
    return bytesOf(value) ?? new Uint8Array()
  }
  const [record, config] = await Promise.all([readBytes(member), readBytes(root.child('config'))])
  const settings = jsonObject(config) ?? {}
  return Boolean(MEMBER.parse(record)?.host) || TYPICAL_SETTINGS.filter((key) => key in settings).length > 1
}
