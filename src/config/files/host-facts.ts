/* Reads this machine's resources for --detect from /proc and the cgroup. Unavailable facts are null. */

import { existsSync, realpathSync } from 'node:fs'
import { totalmem } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { javaMajor } from '../../support/java-version.ts'
import { textOrEmptySync } from '../../support/text-or-empty.ts'
import type { HostFacts } from '../rules/rule.ts'
import { cgroupLimits } from './cgroup.ts'

export function hostFacts(): HostFacts {
  const swapKib = /^SwapTotal:\s+(\d+) kB/m.exec(textOrEmptySync('/proc/meminfo'))?.[1]
  return {
    ramBytes: Math.min(totalmem(), cgroupLimits().memoryBytes),
    swapBytes: Number(swapKib ?? 0) * 1024,
    swappiness: readIntegerFile('/proc/sys/vm/swappiness'),
    openFiles: openFiles(),
    javaVersion,
  }
}

/** Reads the `release` file of the installation, because offline commands start no process. */
function javaVersion(executable: string | undefined): number | undefined {
  const { JAVA_HOME, PATH = '' } = process.env
  const directories = [...(JAVA_HOME ? [join(JAVA_HOME, 'bin')] : []), ...PATH.split(delimiter)]
  const candidates = executable === undefined ? directories.map((directory) => join(directory, 'java')) : [executable]
  const java = candidates.find((path) => existsSync(path))
  if (java === undefined) return undefined
  // In Java 8, the executable is in jre/bin.
  const home = dirname(dirname(realpathSync(java))).replace(/\/jre$/, '')
  return javaMajor(/^JAVA_VERSION="(.*)"/m.exec(textOrEmptySync(join(home, 'release')))?.[1] ?? '')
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
