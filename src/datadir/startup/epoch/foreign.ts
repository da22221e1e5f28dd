/*
 * Judges whether a member received its newest data from its own ensemble. A quorum accepts an epoch before its leader
 * writes in it, and each member stores acceptedEpoch before it receives any data (Learner.registerWithLeader).
 */
import { maxOf } from '../../../support/bigint.ts'
import { type EpochFiles, numberIn } from './files.ts'
import { signedEpochOf } from './start.ts'

/** `source` tells whether the member's own files or the other members contradict the data. */
export type EpochAcceptance =
  | { readonly answer: 'yes' | 'unknown' }
  | { readonly answer: 'no'; readonly source: 'files' | 'peers'; readonly knownEpoch: bigint; readonly why: string }

/** Whether the epoch of `lastZxid` was accepted. `peerEpochs` has the highest epoch that each other member knows. */
export function epochAcceptance(files: EpochFiles, lastZxid: bigint, peerEpochs: readonly bigint[]): EpochAcceptance {
  const epoch = signedEpochOf(lastZxid)
  // Epoch 0 is that of a standalone server, which accepts none.
  if (epoch <= 0n) return { answer: 'yes' }
  const accepted = numberIn(files.accepted)
  const recorded = accepted ?? numberIn(files.current)
  if (recorded !== null && recorded < epoch) {
    const why =
      accepted === null
        ? `no file shows that this member accepted epoch ${epoch} of its data (currentEpoch is ${recorded})`
        : `this member never accepted epoch ${epoch} of its data (acceptedEpoch is ${recorded})`
    return { answer: 'no', source: 'files', knownEpoch: recorded, why }
  }
  const knownEpoch = peerEpochs.reduce(maxOf, 0n)
  if (peerEpochs.length > 0 && knownEpoch < epoch) {
    const why = `this member has data of epoch ${epoch}, but the other members that were checked have only reached epoch ${knownEpoch}`
    return { answer: 'no', source: 'peers', knownEpoch, why }
  }
  return { answer: recorded === null ? 'unknown' : 'yes' }
}
