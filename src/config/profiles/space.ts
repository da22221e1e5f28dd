/*
 * Estimates the disk space for snapshots and logs from the retention settings.
 *
 *   log file    3/4 of snapCount transactions, in steps of preAllocSize; the default transaction size is 400 B
 *   log space   transactions between purges + a log file for each kept snapshot and one more + preAllocSize
 */
import type { SizingFacts } from './facts.ts'
import type { Profile } from './profile.ts'
import { MEAN_SNAP_COUNT_SHARE, MIB, mib, roundUp, snapCount as snapCountForLoad, snapshotBytes } from './sizing.ts'

export interface SpaceInputs {
  readonly profile: Profile
  readonly facts: SizingFacts
  /** The values of --set, by key. */
  readonly set: ReadonlyMap<string, string>
}

/** The settings that determine how many snapshots and logs are kept. */
interface Retention {
  readonly snapCount: number
  readonly retainedSnapshots: number
  readonly purgeHours: number
  readonly preAllocBytes: number
}

export const DEFAULT_PRE_ALLOC_KIB = 65_536
const SECONDS_PER_HOUR = 3600
const DEFAULT_TXN_BYTES = 400
export const DEFAULT_SNAP_COUNT = 100_000
/** The server raises smaller values to these minimums. */
const MIN_SNAP_COUNT = 2
export const MIN_RETAINED_SNAPSHOTS = 3
const AUTOPURGE_OFF = 0
/** Without autopurge, a daily cleanup is assumed. */
const MANUAL_PURGE_HOURS = 24
/** A volume should be this many times as large as the estimated usage. */
export const SPACE_HEADROOM = 2

/** The space that snapshots use between purges, or undefined if unknown. A volume should have twice as much. */
export function dataSpaceOf(inputs: SpaceInputs): number | undefined {
  const { dataBytes, writesPerSecond } = inputs.facts
  if (dataBytes === null || writesPerSecond === null) return undefined
  const { purgeHours, snapCount, retainedSnapshots } = retentionOf(inputs)
  const snapshotsPerPurge = Math.ceil(
    (SECONDS_PER_HOUR * purgeHours * writesPerSecond) / (MEAN_SNAP_COUNT_SHARE * snapCount),
  )
  // One more snapshot is being written.
  return snapshotBytes({ ...inputs.facts, dataBytes }) * (retainedSnapshots + snapshotsPerPurge + 1)
}

/** The disk space for logs between two purges. If the write rate is unknown, only the retained logs count. */
export function logSpaceOf(inputs: SpaceInputs): number {
  const { purgeHours, snapCount, retainedSnapshots, preAllocBytes } = retentionOf(inputs)
  const txnBytes = inputs.facts.txnBytes ?? DEFAULT_TXN_BYTES
  const fileBytes = roundUp(MEAN_SNAP_COUNT_SHARE * snapCount * txnBytes, Math.max(1, preAllocBytes))
  const writtenBytes = SECONDS_PER_HOUR * purgeHours * (inputs.facts.writesPerSecond ?? 0) * txnBytes
  // Each retained snapshot keeps one log file, and one more is being written.
  return writtenBytes + (retainedSnapshots + 1) * fileBytes + preAllocBytes
}

/** Returns the recommended volume sizes, which are never below the profile's minimum. */
export function volumesOf(inputs: SpaceInputs): { readonly dataBytes: number; readonly logBytes: number } {
  const roundUpToGib = (bytes: number) => roundUp(bytes, 1024 * MIB)
  return {
    dataBytes: roundUpToGib(Math.max(inputs.profile.dataSpaceBytes, SPACE_HEADROOM * (dataSpaceOf(inputs) ?? 0))),
    logBytes: roundUpToGib(Math.max(inputs.profile.logSpaceBytes, SPACE_HEADROOM * logSpaceOf(inputs))),
  }
}

/** True if the dataLogDir device is known to be smaller than twice the space that the logs need. */
export function isLogDeviceSmall(inputs: SpaceInputs): boolean {
  const { logDeviceBytes } = inputs.facts
  return logDeviceBytes !== null && logDeviceBytes < SPACE_HEADROOM * logSpaceOf(inputs)
}

export function logSpaceReason(inputs: SpaceInputs): string {
  const { logDeviceBytes } = inputs.facts
  const requirement = `Logs use up to ${mib(logSpaceOf(inputs))} between purges: provide twice that.`
  if (logDeviceBytes === null) return requirement
  const warning = isLogDeviceSmall(inputs) ? ', which is too small' : ''
  return `${requirement} The device has a capacity of ${mib(logDeviceBytes)}${warning}.`
}

function retentionOf(inputs: SpaceInputs): Retention {
  const retainCount = numericSetting(inputs, 'autopurge.snapRetainCount', MIN_RETAINED_SNAPSHOTS)
  const purgeInterval = numericSetting(inputs, 'autopurge.purgeInterval', AUTOPURGE_OFF)
  const preAllocKib = numericSetting(inputs, 'preAllocSize', DEFAULT_PRE_ALLOC_KIB)
  return {
    snapCount: Math.max(MIN_SNAP_COUNT, generatedSnapCount(inputs)),
    retainedSnapshots: Math.max(MIN_RETAINED_SNAPSHOTS, retainCount),
    purgeHours: purgeInterval > AUTOPURGE_OFF ? purgeInterval : MANUAL_PURGE_HOURS,
    preAllocBytes: Math.max(0, preAllocKib) * 1024,
  }
}

/** The value of --set, or else the profile's value adjusted to the write rate. */
function generatedSnapCount(inputs: SpaceInputs): number {
  const profileValue = inputs.profile.settings.snapCount?.value ?? String(DEFAULT_SNAP_COUNT)
  const adjustedCount = snapCountForLoad(profileValue, inputs.facts)?.value ?? Number(profileValue)
  return inputs.set.has('snapCount') ? numericSetting(inputs, 'snapCount', adjustedCount) : adjustedCount
}

/** A value that is not a number is replaced with the default here. Reporting it is left to config lint. */
function numericSetting({ profile, set }: SpaceInputs, key: string, defaultValue: number): number {
  const value = Number(set.get(key) ?? profile.settings[key]?.value ?? defaultValue)
  return Number.isFinite(value) ? value : defaultValue
}
