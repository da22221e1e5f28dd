/* Describes how a tree was verified against the digests in its snapshot and logs. */

import type { TreeProof } from '../../datadir/read/open-tree.ts'
import { hex64 } from '../../support/bigint.ts'
import { countOf, countText } from '../common/amounts.ts'
import { printable, type Style } from '../common/style.ts'

const SNAPSHOT_DIGEST_TEXTS: Readonly<Record<TreeProof['snapshotDigest'], string>> = {
  right: "the snapshot's digest matches its tree",
  wrong: "the snapshot's digest does not match its tree",
  stale: "the snapshot's digest was already outdated when it was written",
  waiting: "the snapshot's digest is for a later zxid, which was not reached",
  older: "the snapshot's digest is for an earlier zxid",
  empty: "the snapshot's digest is empty",
  none: 'the snapshot has no digest',
}

/** Says how far the digests in the files confirm the tree. `proof` is null if the files have no digests. */
export function verificationText(proof: TreeProof | null, { color }: Style): string {
  if (proof === null) {
    return 'none: these files have no digest (none is written by 3.4, by 3.5, or after a start without replay)'
  }
  const {
    fromZxid,
    toZxid,
    txns,
    checked: comparedDigests,
    undigested: changesWithoutDigest,
    firstMismatch,
    snapshotDigest,
  } = proof
  if (firstMismatch !== null) {
    // The root can be stored with an empty path.
    const location = firstMismatch.path === null ? '' : ` on ${printable(firstMismatch.path || '/')}`
    return color.red(`NOT verified: the first digest mismatch is at ${hex64(firstMismatch.zxid)}${location}`)
  }

  // If nothing was replayed, the snapshot's own digest is the only evidence.
  if (txns === 0 || fromZxid === null) {
    const text = `no transactions; ${SNAPSHOT_DIGEST_TEXTS[snapshotDigest]}`
    if (snapshotDigest === 'right') return color.green(text)
    return snapshotDigest === 'wrong' ? color.red(text) : text
  }

  const range = `from ${hex64(fromZxid)} to ${hex64(toZxid)}, ${countOf(txns, 'transaction')}`
  if (comparedDigests === 0) return `replayed ${range}, none with a digest that can be compared`
  if (changesWithoutDigest === 0) return color.green(`verified ${range}, all digests match`)
  return `partly verified ${range}, ${countText(comparedDigests)} digests match; the last ${countText(changesWithoutDigest)} changes have no digest`
}
