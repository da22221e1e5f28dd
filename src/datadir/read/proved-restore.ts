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
  if (olderRestore === undefined) return null
  const { proof } = olderRestore
  const isReplayVerified = proof.firstMismatch === null && proof.checked > 0
  if (!isReplayVerified) return null

  // Even a stale digest must be that of the last transaction.
  const olderKernel = olderRestore.tree.kernel
  if (digest!.zxid === zxid && digest!.value !== olderKernel.digest()) return null

  // The two trees may differ only by what a start deletes without a transaction.
  const loadedDigest = tree.kernel.digestIn(olderKernel.charset(), false)
  const explained = [...proof.explained]
  if (loadedDigest !== olderKernel.digest()) {
    const cause = explainMismatch(olderKernel, loadedDigest, zxid)
    if (cause === undefined) return null
    explained.push({ cause, zxid })
  }

  // Unlike the call above, this one makes the tree keep the charset that the replay has detected.
  tree.kernel.digestIn(olderKernel.charset(), true)
  return { ...proof, explained }
}
