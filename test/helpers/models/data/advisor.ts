/* The operations of zkops that the operator consults. */

import { join } from 'node:path'
import { compareData } from '../../../../src/operations/data/compare.ts'
import { readMemberTree } from '../../../../src/operations/data/member-tree.ts'
import { compareWithServer, type ServerTree } from '../../../../src/operations/data/repair/server-comparison.ts'
import { membersAgree } from '../../../../src/operations/data/snapshot-sync.ts'
import { findDivergence } from '../../../../src/operations/ensemble/divergence.ts'
import { noProgress } from '../../../../src/support/progress.ts'
import { findTarget } from '../../cli/target.ts'
import type { Tree } from './ensemble.ts'
import type { Advisor } from './operator.ts'
import { childrenOf, statOf } from './sessions.ts'

const options = { juteMaxbuffer: 0xfffff, signal: new AbortController().signal, progress: noProgress }

function serverOf(tree: Tree): ServerTree {
  return {
    zxid: tree.zxid,
    children: async (path) => childrenOf(tree, path),
    stat: async (path) => statOf(tree, path),
    async read(path) {
      const stat = statOf(tree, path)
      return stat && { stat, data: Buffer.from(stat.data), acl: [{ perms: stat.perms, scheme: 'world', id: 'anyone' }] }
    },
  }
}

export const ZKOPS: Advisor = {
  compare: (directories) => compareData({ ...options, directories, trees: false }),
  agree: membersAgree,
  divergence: async (connect, trees) =>
    findDivergence(await findTarget({ connect }), options.signal, trees ? {} : undefined),
  // The znodes come from the model's leader instead of a session.
  async mayResync(directory, leader) {
    const files = join(directory, 'version-2')
    const tree = await readMemberTree({ snapshots: files, logs: files }, options)
    const { lacking } = await compareWithServer(tree, serverOf(leader), options)
    return leader.zxid >= tree.znodes.zxid && lacking.length === 0
  },
}
