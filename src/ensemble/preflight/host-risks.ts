/*
 * What the host of a healthy member says about its future: whether it starts at boot, whether its heap fits into its
 * memory, and whether its volume outlasts its container. Health, lint and the preflight all report these answers. Pure.
 */

import { parseJvmFlags } from '../../config/jvm-env.ts'
import { HEAP_REMEDY, heapExcess } from '../../config/profiles/memory.ts'
import { PERSISTENT_DIRECTORY_REMEDY } from '../../config/temporary-path.ts'
import type { Unit } from '../../datadir/installation/record.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import { type VolumeKind, volumeKindOf } from '../../hosts/survey/mounts.ts'
import type { BootFailure } from '../../hosts/trial/examine.ts'
import { MOUNT_NAMED_VOLUME } from '../../support/advice.ts'
import { SETUP_GAPS } from '../../support/setup-gaps.ts'
import { call } from '../../support/shell-words.ts'

export interface Risk {
  readonly answer: 'no'
  readonly problem: string
  readonly remedy: string
  readonly evidence: Readonly<Record<string, unknown>>
}

export type RiskVerdict = Risk | { readonly answer: 'yes' } | { readonly answer: 'unknown'; readonly why: string }

/** A server without a unit may be started by cron, an agent or a container engine, so the answer for it is unknown. */
export function startsAtBoot({ units = [], hasUndecidedUnits, dataDir, dataLogDir }: Survey): RiskVerdict {
  const mountPoint = dataDir?.manualMount ?? dataLogDir?.manualMount
  if (mountPoint !== undefined) {
    return {
      answer: 'no',
      problem: `${mountPoint} is neither in /etc/fstab nor a mount unit, so the server does not find its data after a boot`,
      remedy: 'Add that file system to /etc/fstab on its host.',
      evidence: { mountPoint },
    }
  }
  if (units.some(({ boot }) => boot === 'enabled')) return { answer: 'yes' }
  const mayBeStarted = hasUndecidedUnits || units.some(({ boot }) => boot === 'on-demand')
  const unit = units.find(({ hasServer }) => hasServer) ?? units[0]
  if (unit === undefined || mayBeStarted) return { answer: 'unknown', why: SETUP_GAPS.noUnit }
  return {
    answer: 'no',
    problem: `${unit.name} is not enabled, so the server does not start at boot`,
    remedy: `On its host, run: sudo ${enableCommand(unit)}`,
    evidence: { unit: unit.name },
  }
}

export function bootFailureRisk(failure: BootFailure | undefined): Risk | undefined {
  if (failure === undefined) return undefined
  const { error, temporaryData: directory } = failure
  if (directory !== undefined) {
    return {
      answer: 'no',
      problem: `the server loses its data and does not start if a boot empties ${directory}`,
      remedy: PERSISTENT_DIRECTORY_REMEDY,
      evidence: { error, directory },
    }
  }
  return {
    answer: 'no',
    problem: `the server does not start after a boot has emptied /run and /tmp: ${error}`,
    remedy: 'Let systemd create what it needs, with RuntimeDirectory= in its unit or a rule in /etc/tmpfiles.d.',
    evidence: { error },
  }
}

/** `systemctl enable` does nothing for a unit without an [Install] section. */
function enableCommand({ name, boot }: Unit): string {
  if (boot === 'static') return call('systemctl', 'add-wants', 'multi-user.target', name)
  return call('systemctl', 'enable', name)
}

/** Judges the heap of the running process. */
export function heapFits({ process, flags, flagsComplete, memoryBytes }: Survey): RiskVerdict {
  if (process === undefined) return { answer: 'unknown', why: SETUP_GAPS.noProcess }
  if (memoryBytes === undefined) return { answer: 'unknown', why: SETUP_GAPS.noMemory }
  const { heapBytes, directBytes } = parseJvmFlags('', flags)
  // Without -Xmx, Java derives the heap from the limit.
  if (heapBytes === null)
    return flagsComplete ? { answer: 'yes' } : { answer: 'unknown', why: SETUP_GAPS.noEnvironment }

  const excess = heapExcess(heapBytes, directBytes, memoryBytes)
  if (excess === undefined) return { answer: 'yes' }
  return { answer: 'no', problem: excess.message, remedy: HEAP_REMEDY, evidence: { heapBytes, ramBytes: memoryBytes } }
}

export const DETACHED_CONFIG =
  'the file that is mounted as its configuration has been replaced or deleted, and what a restart would read was not checked'

export const VOLUME_RISKS = {
  anonymous: {
    problem: 'is on an anonymous volume: a new container starts without its files',
    remedy: `Do not remove the container yet. ${MOUNT_NAMED_VOLUME}`,
  },
  'empty-dir': {
    problem: 'is on an emptyDir: its files are deleted with the pod',
    remedy: 'Take a backup before any pod is deleted. Then give the pods persistent volume claims.',
  },
} as const satisfies Record<VolumeKind, Pick<Risk, 'problem' | 'remedy'>>

/** Undefined unless the directory is on a volume that ends with its container. */
export function volumeRisk(
  directory: string,
  mountRoot: string | undefined,
): (Risk & { kind: VolumeKind }) | undefined {
  const kind = volumeKindOf(mountRoot ?? '')
  if (kind === undefined) return undefined
  const { problem, remedy } = VOLUME_RISKS[kind]
  return { answer: 'no', kind, problem: `${directory} ${problem}`, remedy, evidence: { directory, volume: mountRoot } }
}

export function volumesLast({ dataDir, dataLogDir }: Survey): RiskVerdict {
  const directories = [dataDir, dataLogDir]
  const [risk] = directories.flatMap(
    (directory) => (directory && volumeRisk(directory.path, directory.mountRoot)) ?? [],
  )
  if (risk !== undefined) return risk
  const areMountsKnown = directories.every((directory) => directory?.mountRoot !== undefined)
  return areMountsKnown ? { answer: 'yes' } : { answer: 'unknown', why: SETUP_GAPS.noMounts }
}
