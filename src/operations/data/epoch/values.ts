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

import { numberIn } from '../../../datadir/startup/epoch/files.ts'
import { signedEpochOf } from '../../../datadir/startup/epoch/start.ts'
import { maxOf } from '../../../support/bigint.ts'
import { highestKnownEpoch, type MemberEpochs } from './inspect.ts'

export interface EpochWrite {
  readonly name: 'currentEpoch' | 'acceptedEpoch'
  readonly value: bigint
  readonly why: string
}

export function epochWrites({ files, reach }: MemberEpochs, others: readonly MemberEpochs[]): readonly EpochWrite[] {
  const own = signedEpochOf(reach.lastZxid)
  const writes: EpochWrite[] = []
  const [found, tmp, accepted] = [files.current, files.currentTmp, files.accepted].map(numberIn)
  const write = (name: EpochWrite['name'], value: bigint, why: string) => writes.push({ name, value, why })
  // The server creates a missing currentEpoch from the data.
  let current = found ?? own
  if (files.current.state === 'bad') {
    write('currentEpoch', own, 'the file contains no valid number; using the epoch of the last zxid')
  } else if (current < own) {
    // Newer servers use currentEpoch.tmp without a repair.
    const usesTmp = tmp != null && tmp >= own && tmp <= (accepted ?? own)
    current = usesTmp ? tmp : own
    const why = `the current value ${found} is lower than the epoch of the last zxid`
    write('currentEpoch', current, usesTmp ? `${why}; using the value from currentEpoch.tmp` : why)
  } else if (accepted != null && accepted < current && current > own) {
    const known = others.some((other) => highestKnownEpoch(other) >= current)
    if (!known) {
      current = own
      write('currentEpoch', own, `the current value ${found} exceeds acceptedEpoch and is not a known epoch`)
    }
  }
  if (files.accepted.state === 'bad') {
    const highest = others.map((other) => numberIn(other.files.accepted) ?? 0n).reduce(maxOf, maxOf(own, current))
    write('acceptedEpoch', highest, 'the file contains no valid number; using the highest known epoch, which is safe')
  } else if ((accepted ?? own) < current) {
    const currentValueText = accepted === null ? `the file is missing, and the server's default ${own}` : `${accepted}`
    write('acceptedEpoch', current, `${currentValueText} is lower than currentEpoch ${current}`)
  }
  return writes
}
