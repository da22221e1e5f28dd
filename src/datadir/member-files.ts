/* Reads the files that identify an ensemble member: myid in the data directory and the epoch files in version-2. */

import { join, resolve } from 'node:path'
import { textOrEmpty } from '../support/text-or-empty.ts'
import { isDirectory, rootOf, versionDirectoryIn } from './data-files.ts'

export interface MemberFiles {
  /** Null if the file is missing or is not a number. */
  readonly myid: number | null
  readonly acceptedEpoch: bigint | null
  readonly currentEpoch: bigint | null
}

const NONE: MemberFiles = { myid: null, acceptedEpoch: null, currentEpoch: null }

/** Accepts a data directory or its version-2. For any other path, all fields are null. Throws `input.missing`. */
export async function readMemberFiles(path: string): Promise<MemberFiles> {
  if (path === '-' || !(await isDirectory(path))) return NONE
  const directory = resolve(await versionDirectoryIn(path))
  const myid = await readNumberFile(join(rootOf(directory), 'myid'))
  return {
    myid: myid === null ? null : Number(myid),
    acceptedEpoch: await readNumberFile(join(directory, 'acceptedEpoch')),
    currentEpoch: await readNumberFile(join(directory, 'currentEpoch')),
  }
}

async function readNumberFile(file: string): Promise<bigint | null> {
  const text = (await textOrEmpty(file)).trim()
  return /^\d{1,18}$/.test(text) ? BigInt(text) : null
}
