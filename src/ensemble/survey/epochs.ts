/* Applies a server's check of its epoch files to the copies in a survey or a bundle. */
import { JavaError, parseInt64 } from '../../config/java/values.ts'
import type { Release } from '../../config/release.ts'
import type { EpochValue } from '../../datadir/startup/epoch/files.ts'
import { type EpochStart, epochRulesOf, simulateEpochCheck } from '../../datadir/startup/epoch/start.ts'
import { attemptUnless } from '../../support/errors.ts'
import type { Survey } from './model.ts'

/** `content` is undefined for a missing file. */
export function epochIn(content: string | undefined): EpochValue {
  if (content === undefined) return { state: 'missing' }
  const text = content.split(/[\r\n]/, 1)[0]!
  const value = attemptUnless(JavaError, () => parseInt64(text))
  return value === undefined ? { state: 'bad', text: content === '' ? null : text } : { state: 'value', value }
}

/** Undefined if a file was not read. That includes currentEpoch.tmp, which a server may use as currentEpoch. */
export function epochStartOf({ files, dataDir }: Survey, lastZxid: bigint, release: Release): EpochStart | undefined {
  const [current, accepted] = [files.currentEpoch, files.acceptedEpoch].map((file) =>
    file?.status === 'read' ? epochIn(file.content) : file?.status === 'missing' ? epochIn(undefined) : undefined,
  )
  const has = (wanted: string): boolean => dataDir?.dataFiles?.some(({ name }) => name === wanted) === true
  if (current === undefined || accepted === undefined || has('currentEpoch.tmp')) return undefined
  const epochs = { current, accepted, currentTmp: epochIn(undefined), updating: has('updatingEpoch'), leftovers: [] }
  return simulateEpochCheck(epochs, lastZxid, epochRulesOf(release), `${dataDir?.path}/version-2`)
}
