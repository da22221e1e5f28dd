/*
 * Selects the trailer blocks that the target release line reads and that remain valid for the output:
 *
 * - If no znode is omitted, the blocks are copied.
 * - If znodes are omitted, the digest is recomputed, provided that the stored one is correct for the zxid in the file
 * name. Only then is the snapshot known to be the exact tree at that zxid. Otherwise no digest is written.
 *
 * A last zxid is written only after a digest. The digest block was added in 3.6 and the last zxid in 3.9. Both are
 * optional.
 */

import type { VerifySnapshotResult } from '../../../datadir/read/examine-snapshot.ts'
import { SINCE_MINOR } from '../../../datadir/write/target.ts'
import type { DigestBlock } from '../../../formats/snapshot/trailer.ts'
import type { SnapshotBlocks } from '../../../formats/snapshot/writer.ts'
import { DIGEST_VERSION } from '../../../formats/txnlog/ops.ts'

export interface KnownBlocks {
  readonly original: Pick<VerifySnapshotResult, 'digest' | 'lastZxid' | 'fuzzy' | 'nameZxid'>
  /** The digest block of the input, even if it is empty. */
  readonly block: DigestBlock | null
  /** The minor version of the target release, 4 to 9. Undefined keeps the format of the input. */
  readonly minor: number | undefined
  readonly omitsZnodes: boolean
}

export interface BlockPlan {
  /** Whether the digest is computed from the output, copied or omitted. */
  readonly digest: 'computed' | 'given' | 'none'
  readonly lastZxid: bigint | null
}

export function blockPlan(inputs: KnownBlocks): BlockPlan {
  const { original, minor } = inputs
  const digest = digestSource(inputs)
  // A last zxid without a digest loads only if digests are disabled. A snapshot with neither always loads.
  if (digest === 'none') return { digest, lastZxid: null }
  if (minor === undefined) return { digest, lastZxid: original.lastZxid }
  if (minor < SINCE_MINOR.lastZxid) return { digest, lastZxid: null }
  const provenZxid = isExact(original) ? original.nameZxid : null
  return { digest, lastZxid: original.lastZxid ?? provenZxid }
}

function digestSource({ original, block, minor, omitsZnodes }: KnownBlocks): BlockPlan['digest'] {
  if (block === null || (minor !== undefined && minor < SINCE_MINOR.digest)) return 'none'
  if (!omitsZnodes) return 'given'
  return isExact(original) ? 'computed' : 'none'
}

/** Whether the snapshot is known to be the tree at the zxid in its name. */
function isExact({ digest, nameZxid, fuzzy }: KnownBlocks['original']): boolean {
  if (digest?.match !== true || fuzzy !== null) return false
  return digest.computed === digest.stored && digest.zxid === nameZxid
}

/** Builds the blocks to write. `computed` is the digest of the written znodes. */
export function blocksOf({ digest, lastZxid }: BlockPlan, block: DigestBlock | null, computed: bigint): SnapshotBlocks {
  if (digest === 'none' || block === null) return { digest: null, lastZxid }
  return { digest: digest === 'computed' ? { ...block, version: DIGEST_VERSION, value: computed } : block, lastZxid }
}
