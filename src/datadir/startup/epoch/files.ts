/*
 * Reads a member's epoch files like QuorumPeer.readLongFromFile: the first line, untrimmed, as a Java long. A server
 * treats a file that it cannot open as missing (FileNotFoundException).
 */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { JavaError, parseInt64 } from '../../../config/java/values.ts'
import { openQuietly } from '../../../io/quiet-open.ts'
import { attemptUnless, systemErrorCode } from '../../../support/errors.ts'
import { readAndClose } from '../../../support/limits.ts'

export type EpochValue =
  | { readonly state: 'missing' }
  /** The file exists but cannot be opened. A server treats it as missing, unless it is currentEpoch.tmp. */
  | { readonly state: 'hidden'; readonly why: string }
  /** `text` is the first line, or null for an empty file. */
  | { readonly state: 'bad'; readonly text: string | null }
  | { readonly state: 'value'; readonly value: bigint }

export interface EpochFiles {
  readonly current: EpochValue
  readonly accepted: EpochValue
  readonly currentTmp: EpochValue
  /** Whether updatingEpoch exists, the marker of 3.4.6 to 3.4.14. */
  readonly updating: boolean
  /** The names of temporary files left by writes of the epoch files. */
  readonly leftovers: readonly string[]
}

/** Only ensemble members have these files; a standalone server has none. */
export const EPOCH_FILES = ['currentEpoch', 'acceptedEpoch'] as const

export const EPOCH_LEFTOVERS = ['acceptedEpoch.tmp', 'currentEpoch.tmp', 'updatingEpoch']

export async function readEpochFiles(directory: string): Promise<EpochFiles> {
  // A server opens these files without listing the directory, so a failed listing is not an error.
  const names: readonly string[] = await readdir(directory).catch(() => [])
  return {
    current: await readEpoch(join(directory, 'currentEpoch')),
    accepted: await readEpoch(join(directory, 'acceptedEpoch')),
    currentTmp: await readEpoch(join(directory, 'currentEpoch.tmp')),
    updating: names.includes('updatingEpoch'),
    leftovers: names.filter((name) => EPOCH_LEFTOVERS.includes(name)),
  }
}

async function readEpoch(file: string): Promise<EpochValue> {
  let bytes: Buffer
  try {
    bytes = await readAndClose(await openQuietly(file), MAX_BYTES, 0)
  } catch (error) {
    const code = systemErrorCode(error)
    if (code === undefined) throw error
    const why = REASONS[code]
    return why === undefined ? { state: 'missing' } : { state: 'hidden', why }
  }
  const text = bytes.length === 0 ? null : bytes.toString('utf8').split(/\r\n|\r|\n/, 1)[0]!
  const value = attemptUnless(JavaError, () => parseInt64(text ?? ''))
  return value === undefined ? { state: 'bad', text } : { state: 'value', value }
}

const REASONS: Readonly<Record<string, string>> = { EACCES: 'Permission denied', EISDIR: 'Is a directory' }

/** Longer than any valid number. */
const MAX_BYTES = 4096

export function numberIn(epoch: EpochValue): bigint | null {
  return epoch.state === 'value' ? epoch.value : null
}
