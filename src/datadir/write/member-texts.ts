import type { Refusal } from '../../support/change.ts'
import { readMemberFiles } from '../member-files.ts'

/** A text file of a data directory. `name` is relative to that directory. */
export interface MemberTextFile {
  readonly name: string
  readonly text: string
}

/** Builds myid and the epoch files for a tree at `zxid`, based on the files at `path`. `myidOverride` overrides the myid. */
export async function memberTextFiles(
  path: string,
  myidOverride: number | undefined,
  zxid: bigint,
): Promise<readonly MemberTextFile[]> {
  const source = await readMemberFiles(path)
  const myid = myidOverride ?? source.myid
  const myidFiles = myid === null ? [] : [{ name: 'myid', text: `${myid}\n` }]
  if (myidOverride === undefined && source.acceptedEpoch === null && source.currentEpoch === null) return myidFiles
  return [...myidFiles, ...epochTextFiles(zxid, source.acceptedEpoch)]
}

/** Builds the epoch files for a tree at `zxid`. An earlier acceptedEpoch, if passed, is never lowered. */
export function epochTextFiles(zxid: bigint, previousAccepted: bigint | null): readonly MemberTextFile[] {
  const epoch = BigInt.asUintN(64, zxid) >> 32n
  const accepted = previousAccepted !== null && previousAccepted > epoch ? previousAccepted : epoch
  return [
    { name: 'version-2/acceptedEpoch', text: String(accepted) },
    { name: 'version-2/currentEpoch', text: String(epoch) },
  ]
}

/** Covers a week of elections at one every ten seconds, out of two billion available epochs. */
const EPOCH_INCREMENT = 0x1_0000n
/** The first leader's epoch is one higher, and must not reach the sign bit of a zxid. */
const MAX_ACCEPTED_EPOCH = 0x7fff_fffen

/**
 * Chooses the acceptedEpoch of new members, whose first leader uses the next epoch. If a lost member had already used
 * that epoch, both sides would have transactions with the same zxids, and that member would keep its own on rejoining.
 */
export function raisedEpoch(
  knownEpoch: bigint,
  requestedEpoch: number | undefined,
): { readonly accepted: bigint; readonly refused: Refusal | null } {
  const accepted = requestedEpoch === undefined ? knownEpoch + EPOCH_INCREMENT : BigInt(requestedEpoch)
  const isValid = accepted > knownEpoch && accepted <= MAX_ACCEPTED_EPOCH
  if (isValid) return { accepted, refused: null }
  const why = `invalid acceptedEpoch ${accepted}: expected a value above ${knownEpoch}, the highest known epoch, and at most ${MAX_ACCEPTED_EPOCH}. Pass another --epoch`
  return { accepted, refused: { code: 'refused.epoch', why, counterexample: { known: knownEpoch, accepted } } }
}
