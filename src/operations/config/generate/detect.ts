/* config detect: reads this machine's resources from /proc and /sys, without starting any program. */

import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { availableParallelism, totalmem } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { cgroupLimits } from '../../../config/files/cgroup.ts'
import { type DeviceFacts, deviceFacts, nearestExisting, readMounts } from '../../../config/files/devices.ts'
import { hostFacts } from '../../../config/files/host-facts.ts'
import { finding } from '../../../config/profiles/findings.ts'
import { DEFAULT_SWAPPINESS } from '../../../config/rules/memory.ts'
import { attempt } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { fileSystemOf } from '../../../support/free-space.ts'
import { textOrEmptySync } from '../../../support/text-or-empty.ts'
import { type BlockDevice, blockDevices } from './block-devices.ts'
import { type Hardware, logDeviceFacts } from './detected.ts'
import { type FsyncLatency, probeFsync } from './fsync.ts'

export interface DetectResult {
  readonly ramBytes: number
  /** The cgroup memory limit, if it is below the physical memory. */
  readonly cgroupBytes: number | null
  /** The number of cores that this process may use. */
  readonly cores: number
  readonly devices: readonly BlockDevice[]
  readonly swapBytes: number
  readonly swappiness: number | null
  /** `always`, `madvise` or `never`. */
  readonly hugePages: string | null
  readonly openFiles: number | null
  /** Null if unknown. */
  readonly clockSynchronized: boolean | null
  readonly java: { readonly path: string; readonly version: string | null } | null
  readonly fsync: FsyncLatency | null
  readonly findings: readonly Finding[]
}

/** sysfs puts the active mode in brackets: "always [madvise] never". */
const SELECTED_MODE = /\[(\w+)\]/

/** `probe` is the directory in which to measure fsync. Only that measurement throws `input.*`. */
export async function detect(probe: string | undefined, signal: AbortSignal): Promise<DetectResult> {
  const { swapBytes, swappiness, openFiles } = hostFacts()
  const ramBytes = totalmem()
  const cgroup = cgroupLimits().memoryBytes
  const machine = {
    ramBytes,
    cgroupBytes: cgroup < ramBytes ? cgroup : null,
    cores: usableCores(),
    devices: blockDevices(),
    swapBytes,
    swappiness,
    openFiles,
    hugePages: SELECTED_MODE.exec(textOrEmptySync('/sys/kernel/mm/transparent_hugepage/enabled'))?.[1] ?? null,
    // systemd-timesyncd creates this file. Other time services have no such marker.
    clockSynchronized: existsSync('/run/systemd/timesync/synchronized') ? true : null,
    java: findJava(),
    fsync: probe === undefined ? null : await probeFsync(probe, signal),
  }
  return { ...machine, findings: [...detectFindings(machine)] }
}

/** Implements generate --detect with --server, which names no host to read. */
export function localHardware(dataDir: string, logDir: string): Hardware {
  const { totalBytes } = fileSystemOf(nearestExisting(logDir))
  const device = logDeviceFacts(deviceOf(dataDir), { ...deviceOf(logDir), totalBytes })
  return { ramBytes: hostFacts().ramBytes, cores: usableCores(), ...device }
}

function deviceOf(directory: string): DeviceFacts {
  return deviceFacts(nearestExisting(directory), readMounts())
}

function usableCores(): number {
  return Math.max(1, Math.floor(Math.min(availableParallelism(), cgroupLimits().cores)))
}

/** Finds the Java executable that would start a server, and reads its version from the `release` file. */
function findJava(): DetectResult['java'] {
  const homes = process.env.JAVA_HOME ? [join(process.env.JAVA_HOME, 'bin')] : []
  const directories = [...homes, ...(process.env.PATH ?? '').split(delimiter).filter((directory) => directory !== '')]
  const path = directories.map((directory) => join(directory, 'java')).find((file) => existsSync(file))
  if (path === undefined) return null
  const release = attempt(() => readFileSync(join(dirname(realpathSync(path)), '../release'), 'utf8')) ?? ''
  return { path, version: /^JAVA_VERSION="([^"]*)"/m.exec(release)?.[1] ?? null }
}

const SLOW_FSYNC_MS = 20
const VERY_SLOW_FSYNC_MS = 100
const MAX_SWAPPINESS = 1
const MIN_OPEN_FILES = 8192

function* detectFindings(machine: Omit<DetectResult, 'findings'>): Generator<Finding> {
  const { swapBytes, swappiness, hugePages, openFiles, fsync } = machine
  if (swapBytes > 0 && (swappiness ?? DEFAULT_SWAPPINESS) > MAX_SWAPPINESS) {
    yield finding('detect.swap', 'warning', `swap is enabled, and vm.swappiness is ${swappiness}`, {
      evidence: { swapBytes, swappiness },
    })
  }
  if (hugePages === 'always') {
    yield finding('detect.huge-pages', 'info', 'transparent huge pages are always on', { evidence: { hugePages } })
  }
  if (openFiles !== null && openFiles < MIN_OPEN_FILES) {
    yield finding('detect.open-files', 'info', `the open file limit is ${openFiles}`, { evidence: { openFiles } })
  }
  if (fsync !== null && fsync.p99Ms > SLOW_FSYNC_MS) {
    const severity = fsync.p99Ms > VERY_SLOW_FSYNC_MS ? 'error' : 'warning'
    const { directory, p50Ms, p99Ms } = fsync
    yield finding('detect.fsync-slow', severity, `the p99 fsync latency in ${directory} is ${p99Ms} ms`, {
      evidence: { p50Ms, p99Ms },
    })
  }
}
