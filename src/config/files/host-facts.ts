/* Reads this machine's resources for --detect from /proc and the cgroup. Unavailable facts are null. */

import { totalmem } from 'node:os'
import { textOrEmptySync } from '../../support/text-or-empty.ts'
import type { HostFacts } from '../rules/facts.ts'
import { cgroupLimits } from './cgroup.ts'

export function hostFacts(): HostFacts {
  const swapKib = /^SwapTotal:\s+(\d+) kB/m.exec(textOrEmptySync('/proc/meminfo'))?.[1]
  return {
    ramBytes: Math.min(totalmem(), cgroupLimits().memoryBytes),
    swapBytes: Number(swapKib ?? 0) * 1024,
    swappiness: readIntegerFile('/proc/sys/vm/swappiness'),
    openFiles: openFiles(),
  }
}

/** Returns the hard limit, because a service can raise its soft limit that far. */
function openFiles(): number | null {
  const hard = /^Max open files\s+\S+\s+(\d+)/m.exec(textOrEmptySync('/proc/self/limits'))?.[1]
  return hard === undefined ? null : Number(hard)
}

function readIntegerFile(file: string): number | null {
  const text = textOrEmptySync(file).trim()
  return /^\d+$/.test(text) ? Number(text) : null
}
