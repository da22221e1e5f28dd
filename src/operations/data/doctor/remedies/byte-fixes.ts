/*
 * Repairs a checksum mismatch that a single wrong byte explains. The checksum alone is not conclusive, so the start
 * is simulated with the corrected byte. The digests of that transaction and all later ones must match the resulting
 * tree.
 */

import type { JudgeOptions } from '../../../../datadir/startup/judge-snapshot.ts'
import { lossesOf } from '../../../../datadir/startup/loss.ts'
import { predictStart, type Start } from '../../../../datadir/startup/predict.ts'
import type { ServerPaths } from '../../../../datadir/startup/server-paths.ts'
import { FIELD, RECORD_HEAD_BYTES } from '../../../../formats/txnlog/ops.ts'
import { type ByteFix, findByteFix } from '../../../../formats/txnlog/wrong-byte.ts'
import { openSource } from '../../../../io/byte-source.ts'

/** Limits the corrected bytes, because each one needs another simulated start. */
const MAX_FIXES = 8

/** Returns the corrections, by file, after which the server starts without loss; null if that cannot be verified. */
export async function verifiedFixes(
  start: Start,
  serverPaths: ServerPaths,
  options: JudgeOptions,
): Promise<ReadonlyMap<string, readonly ByteFix[]> | null> {
  const fixes = new Map<string, readonly ByteFix[]>()
  let simulation = start
  for (let fixCount = 0; simulation.refusal?.code === 'log.checksum'; fixCount++) {
    const { file, offset } = simulation.refusal
    const fix = fixCount === MAX_FIXES ? undefined : await findFixInRecord(file!, offset!, options)
    if (fix === undefined) return null
    fixes.set(file!, [...(fixes.get(file!) ?? []), fix])
    const digestsComparedBefore = simulation.replayed!.digests.compared
    simulation = await predictStart(serverPaths, { ...options, fixes })
    const { digests, snapshotDigest } = simulation.replayed!
    // A correction is verified only if the replay now compares further digests, and all digests match.
    if (digests.compared === digestsComparedBefore || digests.mismatches > 0 || snapshotDigest === 'wrong') return null
  }
  // A server checks the epoch files after it has loaded the data, so such a refusal does not concern the corrections.
  const loadsData = simulation.refusal === null || simulation.refusal.code.startsWith('data.epoch-')
  return loadsData && (await lossesOf(simulation, options)).length === 0 ? fixes : null
}

/** Finds the wrong byte of the record that starts at `offset`. The offset in the result is relative to the file. */
async function findFixInRecord(
  file: string,
  offset: number,
  { signal, settings }: JudgeOptions,
): Promise<ByteFix | undefined> {
  await using source = await openSource(file, signal)
  const head = await source.readAt!(offset, RECORD_HEAD_BYTES)
  const length = new DataView(head.buffer).getInt32(FIELD.length)
  const record = await source.readAt!(offset, RECORD_HEAD_BYTES + Math.min(length, settings.limit))
  const fix = findByteFix(record)
  return fix && { offset: offset + fix.offset, value: fix.value }
}
