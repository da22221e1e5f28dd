import type { Count } from '../../support/json-types.ts'
import type { Mismatch } from '../../tree/replay.ts'
import type { OpenTree } from './open-tree.ts'

/** The result of verifying a tree against the digests in the logs and the snapshot. */
export interface TreeProof {
  /** @description The first transaction replayed; null if there is none. */
  readonly fromZxid: bigint | null
  readonly toZxid: bigint
  readonly txns: Count
  /** @description Number of transaction digests compared. */
  readonly checked: Count
  /** @description Transactions after the last digest that change the tree and have no digest. */
  readonly undigested: Count
  /** The result of checking the snapshot's own digest. */
  readonly snapshotDigest: OpenTree['replay']['snapshotDigest']
  readonly firstMismatch: Pick<Mismatch, 'zxid' | 'path'> | null
}

/** Returns null if the files have no digests. */
export function treeProof({ tree, digests, replay }: OpenTree): TreeProof | null {
  const { fromZxid, toZxid, txns, checked, snapshotDigest, firstMismatch } = replay
  // An empty digest block verifies nothing.
  if (!digests || (checked === 0 && snapshotDigest === 'empty')) return null
  return {
    fromZxid,
    toZxid,
    txns,
    checked,
    undigested: tree.kernel.state().undigested,
    snapshotDigest,
    firstMismatch: firstMismatch === null ? null : { zxid: firstMismatch.zxid, path: firstMismatch.path },
  }
}
