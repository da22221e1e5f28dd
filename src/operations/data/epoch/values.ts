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
  const current = currentWrite?.value ?? numberIn(files.current) ?? dataEpoch
  const acceptedWrite = acceptedEpochWrite(files, dataEpoch, current, others)
  return [currentWrite, acceptedWrite].filter((write) => write !== undefined)
}

function currentEpochWrite(
  files: EpochFiles,
  dataEpoch: bigint,
  others: readonly MemberEpochs[],
): EpochWrite | undefined {
  const write = (value: bigint, why: string): EpochWrite => ({ name: 'currentEpoch', value, why })
  if (files.current.state === 'bad') {
    return write(dataEpoch, 'the file contains no valid number; using the epoch of the last zxid')
  }
  const current = numberIn(files.current)
  const accepted = numberIn(files.accepted)
  if (current === null) return undefined

  if (current < dataEpoch) {
    // Newer servers use currentEpoch.tmp without a repair.
    const tmp = numberIn(files.currentTmp)
    const usesTmp = tmp !== null && tmp >= dataEpoch && tmp <= (accepted ?? dataEpoch)
    const why = `the current value ${current} is lower than the epoch of the last zxid`
    return usesTmp ? write(tmp, `${why}; using the value from currentEpoch.tmp`) : write(dataEpoch, why)
  }

  const isTooHigh = accepted !== null && current > accepted && current > dataEpoch
  if (!isTooHigh || others.some((other) => highestKnownEpoch(other) >= current)) return undefined
  return write(dataEpoch, `the current value ${current} exceeds acceptedEpoch and is not a known epoch`)
}

/** `current` is currentEpoch after the repair. */
function acceptedEpochWrite(
  files: EpochFiles,
  dataEpoch: bigint,
  current: bigint,
  others: readonly MemberEpochs[],
): EpochWrite | undefined {
  const write = (value: bigint, why: string): EpochWrite => ({ name: 'acceptedEpoch', value, why })
  if (files.accepted.state === 'bad') {
    const highest = others.map((other) => numberIn(other.files.accepted) ?? 0n).reduce(maxOf, maxOf(dataEpoch, current))
    return write(highest, 'the file contains no valid number; using the highest known epoch, which is safe')
  }
  const accepted = numberIn(files.accepted)
  if ((accepted ?? dataEpoch) >= current) return undefined
  const acceptedText = accepted === null ? `the file is missing, and the server's default ${dataEpoch}` : `${accepted}`
  return write(current, `${acceptedText} is lower than currentEpoch ${current}`)
}
