/* The comments on dataDir and dataLogDir in a generated zoo.cfg: the space and the device that each needs. */

import type { LogDevice } from './facts.ts'
import type { ValueInputs } from './generated-value.ts'
import { mib } from './sizing.ts'
import { dataSpaceOf, logSpaceReason } from './space.ts'

const RECOMMENDED_DEVICES = { ssd: 'a dedicated SSD', nvme: 'a dedicated NVMe' } as const
const DEVICE_NAMES: Readonly<Record<LogDevice, string>> = {
  ssd: 'an SSD',
  nvme: 'an NVMe',
  hdd: 'a spinning disk, so every write is slow',
  shared: 'a shared device, so writes compete with other I/O',
  network: 'a network disk, so every write waits for the network',
}

export function dataDirReason(inputs: ValueInputs): string {
  const bytes = dataSpaceOf(inputs)
  const space = bytes === undefined ? '' : ` Snapshots use up to ${mib(bytes)} between purges: provide twice that.`
  return `Directory for snapshots and myid.${space}`
}

export function logDirReason(inputs: ValueInputs): string {
  const rule = 'Directory for transaction logs; every write waits for an fsync here'
  return `${rule}${logDeviceNote(inputs)}. ${logSpaceReason(inputs)}`
}

function logDeviceNote({ facts, profile }: ValueInputs): string {
  if (facts.logDevice !== null) return `. The directory is on ${DEVICE_NAMES[facts.logDevice]}`
  if (profile.logDevice === 'any' || profile.logDevice === 'none') return ''
  return `. The directory should be on ${RECOMMENDED_DEVICES[profile.logDevice]} (not checked)`
}
