/* Applies a server's check of its epoch files to the copies in a survey or a bundle. */
import { JavaError, parseInt64 } from '../../config/java/values.ts'
import type { Release } from '../../config/release.ts'
import type { EpochValue } from '../../datadir/startup/epoch/files.ts'
import { type EpochStart, epochRulesOf, simulateEpochCheck } from '../../datadir/startup/epoch/start.ts'
import { attemptUnless } from '../../support/errors.ts'
import type { RemoteFile, Survey } from './model.ts'

/** `content` is undefined for a missing file. */
export function epochIn(content: string | undefined): EpochValue {
  if (content === undefined) return { state: 'missing' }
  const text = content.split(/[\r\n]/, 1)[0]!
  const value = attemptUnless(JavaError, () => parseInt64(text))
  if (value !== undefined) return { state: 'value', value }
  return { state: 'bad', text: content === '' ? null : text }
}

function epochOfFile(file: RemoteFile | undefined): EpochValue | undefined {
  if (file?.status === 'read') return epochIn(file.content)
  return file?.status === 'missing' ? epochIn(undefined) : undefined
}

/** Undefined if a file was not read. That includes currentEpoch.tmp, which a server may use as currentEpoch. */
export function epochStartOf({ files, dataDir }: Survey, lastZxid: bigint, release: Release): EpochStart | undefined {
  const current = epochOfFile(files.currentEpoch)
  const accepted = epochOfFile(files.acceptedEpoch)
  const has = (wanted: string): boolean => dataDir?.dataFiles?.some(({ name }) => name === wanted) === true
  if (current === undefined || accepted === undefined || has('currentEpoch.tmp')) return undefined
  const epochs = { current, accepted, currentTmp: epochIn(undefined), updating: has('updatingEpoch'), leftovers: [] }
  return simulateEpochCheck(epochs, lastZxid, epochRulesOf(release), `${dataDir?.path}/version-2`)
}
