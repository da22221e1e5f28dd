import { readMemberFiles } from '../member-files.ts'

/** A text file of a data directory. `name` is relative to that directory. */
export interface MemberText {
  readonly name: string
  readonly text: string
}

/** Builds myid and the epoch files for a tree at `zxid`, based on the files at `path`. `given` overrides the myid. */
export async function memberTexts(
  path: string,
  given: number | undefined,
  zxid: bigint,
): Promise<readonly MemberText[]> {
  const source = await readMemberFiles(path)
  const myid = given ?? source.myid
  const texts = myid === null ? [] : [{ name: 'myid', text: `${myid}\n` }]
  if (given === undefined && source.acceptedEpoch === null && source.currentEpoch === null) return texts
  return [...texts, ...epochTexts(zxid, source.acceptedEpoch)]
}

/** Builds the epoch files for a tree at `zxid`. An earlier acceptedEpoch, if passed, is never lowered. */
export function epochTexts(zxid: bigint, previousAccepted: bigint | null): readonly MemberText[] {
  const epoch = BigInt.asUintN(64, zxid) >> 32n
  const accepted = previousAccepted !== null && previousAccepted > epoch ? previousAccepted : epoch
  return [
    { name: 'version-2/acceptedEpoch', text: String(accepted) },
    { name: 'version-2/currentEpoch', text: String(epoch) },
  ]
}
