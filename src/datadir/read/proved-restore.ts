/*
 * Restores a tree whose snapshot is verified by its own digest or by the older files. If no transaction with a digest
 * follows a snapshot, nothing later can verify its tree, and its own digest may be:
 *
 *   stale     The start that wrote it deleted ephemerals of dead sessions, or TTL znodes, without a transaction
 *             (ZooKeeperServer.loadData), and stored the digest of the last transaction.
 *   missing   That start replayed nothing (a second start with no write in between).
 *
 * Replaying the logs onto an older snapshot must then produce the same tree. Every digest in that replay is compared.
 */
import { ignoreCodes } from '../../support/errors.ts'
import { explainMismatch } from '../../tree/digest.ts'
import type { ReplayProof } from '../../tree/replay.ts'
import { type Restored, type RestoreOptions, restore } from './restore.ts'

export interface VerifiedRestore extends Restored {
  /** The replay from an older snapshot, if it was needed to verify this snapshot's tree. */
  readonly olderReplay: ReplayProof | null
}

/** With `verifyMissingDigest`, older files are also used for a missing digest, not only a wrong one. Throws like `restore`. */
export async function restoreVerified(options: RestoreOptions, verifyMissingDigest = false): Promise<VerifiedRestore> {
  const restored = await restore(options)
  const { proof } = restored
  const isWrong = proof.snapshotDigest === 'wrong'
  const needsVerification = isWrong || (verifyMissingDigest && proof.snapshotDigest === 'empty')
  const olderReplay = needsVerification && proof.txns === 0 ? await replayFromOlderSnapshot(restored, options) : null
  return {
    ...restored,
    olderReplay,
    proof: olderReplay !== null && isWrong ? { ...proof, snapshotDigest: 'stale' } : proof,
  }
}

/** Replays from an older snapshot. Returns null if that does not produce the same tree. */
async function replayFromOlderSnapshot(
  { tree, snapshot }: Restored,
  options: RestoreOptions,
): Promise<ReplayProof | null> {
  const { zxid, digest } = snapshot!
  if (options.logs.length === 0) return null
  const olderOptions = { ...options, tree: {}, until: { zxid }, below: zxid, trustEmpty: false }
  const olderRestore = await restore(olderOptions).catch(ignoreCodes('input.no-snapshots'))
  if (olderRestore?.proof.firstMismatch !== null || olderRestore.proof.checked === 0) return null
  const { kernel } = olderRestore.tree
  if (digest!.zxid === zxid && digest!.value !== kernel.digest()) return null
  const expected = tree.kernel.digestIn(kernel.charset(), false)
  const cause = expected === kernel.digest() ? null : explainMismatch(kernel, expected, zxid)
  if (cause === undefined) return null
  tree.kernel.digestIn(kernel.charset(), true)
  const explained = cause === null ? olderRestore.proof.explained : [...olderRestore.proof.explained, { cause, zxid }]
  return { ...olderRestore.proof, explained }
}
