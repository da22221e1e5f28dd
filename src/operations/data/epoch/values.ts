/*
 * The values that a repair may write. E is the epoch of the last zxid that a start reaches.
 *
 *     currentEpoch    below E, with E <= currentEpoch.tmp <= acceptedEpoch            currentEpoch.tmp
 *                     below E otherwise, or not a number                              E
 *                     above acceptedEpoch and E, and reached by no other member       E
 *     acceptedEpoch   below currentEpoch, or missing while E < currentEpoch           currentEpoch
 *                     not a number                                                    the highest of E, currentEpoch
 *                                                                                     and the others' acceptedEpoch
 *
 * Nothing else raises currentEpoch above E. acceptedEpoch is never lowered, because a leader relies on it (NEWEPOCH).
 */

import { type EpochFiles, numberIn } from '../../../datadir/startup/epoch/files.ts'
import { signedEpochOf } from '../../../datadir/startup/epoch/start.ts'
import { maxOf } from '../../../support/bigint.ts'
import type { MemberEpochs } from './inspect.ts'
import { highestKnownEpoch } from './suspicious.ts'

export interface EpochWrite {
  readonly name: 'currentEpoch' | 'acceptedEpoch'
  readonly value: bigint
  readonly why: string
}

export function epochWrites({ files, reach }: MemberEpochs, others: readonly MemberEpochs[]): readonly EpochWrite[] {
  const dataEpoch = signedEpochOf(reach.lastZxid)
  const currentWrite = currentEpochWrite(files, dataEpoch, others)
  // The server creates a missing currentEpoch from the data.
  const currentEpoch = currentWrite?.value ?? numberIn(files.current) ?? dataEpoch
  const acceptedWrite = acceptedEpochWrite(files, dataEpoch, currentEpoch, others)
  return [currentWrite, acceptedWrite].filter((write) => write !== undefined)
}

function currentEpochWrite(
  files: EpochFiles,
  dataEpoch: bigint,
  others: readonly MemberEpochs[],
): EpochWrite | undefined {
  const planWrite = (value: bigint, why: string): EpochWrite => ({ name: 'currentEpoch', value, why })
  if (files.current.state === 'bad') {
    return planWrite(dataEpoch, 'the file contains no valid number; using the epoch of the last zxid')
  }
  const currentEpoch = numberIn(files.current)
  const acceptedEpoch = numberIn(files.accepted)
  // The file is missing, and the server creates it from the data.
  if (currentEpoch === null) return undefined

  if (currentEpoch < dataEpoch) {
    // Newer servers would use currentEpoch.tmp, so the repair writes that value if it is in the valid range.
    const tmpEpoch = numberIn(files.currentTmp)
    const usesTmp = tmpEpoch !== null && tmpEpoch >= dataEpoch && tmpEpoch <= (acceptedEpoch ?? dataEpoch)
    const why = `the current value ${currentEpoch} is lower than the epoch of the last zxid`
    return usesTmp ? planWrite(tmpEpoch, `${why}; using the value from currentEpoch.tmp`) : planWrite(dataEpoch, why)
  }

  const isTooHigh = acceptedEpoch !== null && currentEpoch > acceptedEpoch && currentEpoch > dataEpoch
  if (!isTooHigh || others.some((other) => highestKnownEpoch(other) >= currentEpoch)) return undefined
  return planWrite(dataEpoch, `the current value ${currentEpoch} exceeds acceptedEpoch and is not a known epoch`)
}

/** `currentEpoch` is the value after the repair. */
function acceptedEpochWrite(
  files: EpochFiles,
  dataEpoch: bigint,
  currentEpoch: bigint,
  others: readonly MemberEpochs[],
): EpochWrite | undefined {
  const planWrite = (value: bigint, why: string): EpochWrite => ({ name: 'acceptedEpoch', value, why })
  if (files.accepted.state === 'bad') {
    const highestEpoch = others
      .map((other) => numberIn(other.files.accepted) ?? 0n)
      .reduce(maxOf, maxOf(dataEpoch, currentEpoch))
    return planWrite(highestEpoch, 'the file contains no valid number; using the highest known epoch, which is safe')
  }
  const acceptedEpoch = numberIn(files.accepted)
  // A server replaces a missing acceptedEpoch with the epoch of the data.
  if ((acceptedEpoch ?? dataEpoch) >= currentEpoch) return undefined
  const acceptedText =
    acceptedEpoch === null ? `the file is missing, and the server's default ${dataEpoch}` : `${acceptedEpoch}`
  return planWrite(currentEpoch, `${acceptedText} is lower than currentEpoch ${currentEpoch}`)
}
