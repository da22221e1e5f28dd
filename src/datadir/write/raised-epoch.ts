/*
 * Chooses the acceptedEpoch of new members, whose first leader uses the next epoch. If a lost member had already used
 * that epoch, both sides would have transactions with the same zxids, and that member would keep its own on rejoining.
 */
import type { Refusal } from '../../support/change.ts'

/** Covers a week of elections at one every ten seconds, out of two billion available epochs. */
const EPOCH_INCREMENT = 0x1_0000n
/** The first leader's epoch is one higher, and must not reach the sign bit of a zxid. */
const MAX_ACCEPTED_EPOCH = 0x7fff_fffen

export function raisedEpoch(
  known: bigint,
  given: number | undefined,
): { readonly accepted: bigint; readonly refused: Refusal | null } {
  const accepted = given === undefined ? known + EPOCH_INCREMENT : BigInt(given)
  const isValid = accepted > known && accepted <= MAX_ACCEPTED_EPOCH
  if (isValid) return { accepted, refused: null }
  const why = `invalid acceptedEpoch ${accepted}: expected a value above ${known}, the highest known epoch, and at most ${MAX_ACCEPTED_EPOCH}. Pass another --epoch`
  return { accepted, refused: { code: 'refused.epoch', why, counterexample: { known, accepted } } }
}
