/*
 * Estimates the disk space for snapshots and logs from the retention settings.
 *
 *   log file    3/4 of snapCount transactions, in steps of preAllocSize; the default transaction size is 400 B
 *   log space   transactions between purges + a log file for each kept snapshot and one more + preAllocSize
 */
import type { SizingFacts } from './facts.ts'
import type { Profile } from './profile.ts'
import { MEAN_SNAP_COUNT_SHARE, MIB, mib, roundUp, snapCount, snapshotBytes } from './sizing.ts'

export interface SpaceInputs {
  readonly profile: Profile
  readonly facts: SizingFacts
  /** The values of --set, by key. */
  readonly set: ReadonlyMap<string, string>
}

/** The settings that determine how many snapshots and logs are kept. */
interface Retention {
  readonly snapCount: number
  readonly retained: number
  readonly purgeHours: number
  readonly preAllocBytes: number
}

export const DEFAULT_PRE_ALLOC_KIB = 65_536
const SECONDS_PER_HOUR = 3600
const TXN_BYTES = 400

/** The space that snapshots use between purges, or undefined if unknown. A volume should have twice as much. */
export function dataSpaceOf(inputs: SpaceInputs): number | undefined {
  const { dataBytes, writesPerSecond } = inputs.facts
  if (dataBytes === null || writesPerSecond === null) return undefined
  const { purgeHours, snapCount, retained } = retentionOf(inputs)
  const created = Math.ceil((SECONDS_PER_HOUR * purgeHours * writesPerSecond) / (MEAN_SNAP_COUNT_SHARE * snapCount))
  // One more snapshot is being written.
  return snapshotBytes({ ...inputs.facts, dataBytes }) * (retained + created + 1)
}

/** The disk space for logs between two purges. If the write rate is unknown, only the retained logs count. */
export function logSpaceOf(inputs: SpaceInputs): number {
  const { purgeHours, snapCount, retained, preAllocBytes } = retentionOf(inputs)
  const perTxn = inputs.facts.txnBytes ?? TXN_BYTES
  const fileBytes = roundUp(MEAN_SNAP_COUNT_SHARE * snapCount * perTxn, Math.max(1, preAllocBytes))
  const writtenBytes = SECONDS_PER_HOUR * purgeHours * (inputs.facts.writesPerSecond ?? 0) * perTxn
  return writtenBytes + (retained + 1) * fileBytes + preAllocBytes
}

/** Returns the recommended volume sizes, which are never below the profile's minimum. */
export function volumesOf(inputs: SpaceInputs): { readonly dataBytes: number; readonly logBytes: number } {
  const roundUpToGib = (bytes: number) => roundUp(bytes, 1024 * MIB)
  return {
    dataBytes: roundUpToGib(Math.max(inputs.profile.dataSpaceBytes, 2 * (dataSpaceOf(inputs) ?? 0))),
    logBytes: roundUpToGib(Math.max(inputs.profile.logSpaceBytes, 2 * logSpaceOf(inputs))),
  }
}

/** True if the dataLogDir device is known to be smaller than twice the space that the logs need. */
export function isLogDeviceSmall(inputs: SpaceInputs): boolean {
  const { logDeviceBytes } = inputs.facts
  return logDeviceBytes !== null && logDeviceBytes < 2 * logSpaceOf(inputs)
}

export function logSpaceReason(inputs: SpaceInputs): string {
  const { logDeviceBytes } = inputs.facts
  const needed = `Logs use up to ${mib(logSpaceOf(inputs))} between purges: provide twice that.`
  if (logDeviceBytes === null) return needed
  const warning = isLogDeviceSmall(inputs) ? ', which is too small' : ''
  return `${needed} The device has a capacity of ${mib(logDeviceBytes)}${warning}.`
}

function retentionOf({ profile, facts, set }: SpaceInputs): Retention {
  // config lint reports values that are not numbers.
  const number = (key: string, defaultValue: number) => {
    const value = Number(set.get(key) ?? profile.settings[key]?.value ?? defaultValue)
    return Number.isFinite(value) ? value : defaultValue
  }
  const base = profile.settings.snapCount?.value ?? '100000'
  const sized = snapCount(base, facts)?.value ?? Number(base)
  return {
    // The server raises a smaller snapCount to 2.
    snapCount: Math.max(2, set.has('snapCount') ? number('snapCount', sized) : sized),
    // The server retains at least three snapshots.
    retained: Math.max(3, number('autopurge.snapRetainCount', 3)),
    // Without autopurge, assume a daily cleanup.
    purgeHours: number('autopurge.purgeInterval', 0) > 0 ? number('autopurge.purgeInterval', 0) : 24,
    preAllocBytes: Math.max(0, number('preAllocSize', DEFAULT_PRE_ALLOC_KIB)) * 1024,
  }
}
