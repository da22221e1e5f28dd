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
