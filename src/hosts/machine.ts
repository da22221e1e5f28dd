/*
 * Reads what a survey leaves out about a host's hardware. templates/exec/machine.sh prints these sections:
 *
 *   cores COUNT                               "QUOTA PERIOD" follows for each control group of the server
 *   java                                      the version in the release file of the default Java
 *   directory DEVICE BLOCKS BLOCK_SIZE TYPE   "SYSFS_PATH ROTATIONAL PRODUCT" follows for each disk below it
 */

import { basename } from 'node:path'
import { type DiskReport, rotationOf } from '../config/files/disks.ts'
import type { DirectoryFacts } from '../config/rules/rule.ts'
import type { Executor } from '../net/remote/command.ts'
import { type Section, utf8 } from '../net/remote/frame.ts'
import { packagedScript } from '../net/remote/script.ts'
import { type HostOutput, queryHost } from './run-script.ts'
import { javaVersionIn } from './survey/process.ts'

/** The file system that has a directory, or that will have it once it is created. */
export interface Volume extends Pick<DirectoryFacts, 'device' | 'disks' | 'fileSystem' | 'rotational'> {
  readonly totalBytes: number | null
}

export interface Machine {
  /** The cores that the server may use. */
  readonly cores: number | null
  /** The version of the Java in JAVA_HOME or PATH. */
  readonly defaultJava: string | undefined
  /** One for each requested directory. */
  readonly volumes: readonly Volume[]
}

interface MachineRequest {
  /** The server's process, if it runs. */
  readonly pid: number | undefined
  /** Absolute paths. */
  readonly directories: readonly string[]
  readonly signal: AbortSignal
}

/** Throws the failures of `exec`. */
export async function readMachine(executor: Executor, { pid, directories, signal }: MachineRequest): Promise<Machine> {
  const args = [String(pid ?? ''), ...directories]
  const output = await queryHost(executor, packagedScript('machine'), { args, signal })
  return {
    cores: coresOf(output),
    defaultJava: javaVersionIn(output.text('java') ?? ''),
    volumes: output.sections.filter(({ kind }) => kind === 'directory').map(volumeOf),
  }
}

function coresOf({ detail, lines }: HostOutput): number | null {
  const quotas = lines('cores').map((line) => {
    const [quota, period] = line.split(' ')
    return Number(quota) / Number(period)
  })
  // A group without a limit has the quota "max" or -1.
  const limits = [Number(detail('cores')), ...quotas].filter((cores) => cores > 0)
  return limits.length === 0 ? null : Math.max(1, Math.floor(Math.min(...limits)))
}

function volumeOf({ detail, body }: Section): Volume {
  const [device, blocks, blockBytes, fileSystem] = detail.split(' ')
  const disks = utf8(body).split('\n').filter(Boolean).map(diskOf)
  return {
    device: device ? Number(device) : null,
    disks: disks.map(({ path }) => basename(path)),
    fileSystem: fileSystem || null,
    rotational: rotationOf(disks),
    totalBytes: Number(blocks) * Number(blockBytes) || null,
  }
}

function diskOf(line: string): DiskReport {
  const [path = '', rotational = '', ...product] = line.split(' ')
  return { path, rotational, product: product.join(' ') }
}
