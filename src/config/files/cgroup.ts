/* The limits of this process's control group and its ancestors, for cgroup v1 and v2. */
import { join } from 'node:path'
import { textOrEmptySync } from '../../support/text-or-empty.ts'

export interface CgroupLimits {
  /** Both are Infinity when there is no limit. */
  readonly memoryBytes: number
  readonly cores: number
}

/** The single hierarchy of cgroup v2 has no controller name. */
const V2_CONTROLLER = ''
/** A line of /proc/self/cgroup: `ID:CONTROLLER,…:PATH`. */
const CGROUP_LINE = /^\d+:([^:]*):(.*)$/gm

export function cgroupLimits(root = '/'): CgroupLimits {
  const v2Groups = groupDirectories(root, V2_CONTROLLER)
  const memoryLimits = [
    ...v2Groups.flatMap((group) => readNumbers(group, 'memory.max')),
    ...groupDirectories(root, 'memory').flatMap((group) => readNumbers(group, 'memory.limit_in_bytes')),
  ]
  const coreLimits = [...v2Groups.map(v2CoreLimit), ...groupDirectories(root, 'cpu').map(v1CoreLimit)]
  return { memoryBytes: lowestLimit(memoryLimits), cores: lowestLimit(coreLimits) }
}

function v2CoreLimit(group: string): number {
  const [quota, period] = readNumbers(group, 'cpu.max')
  return quota! / period!
}

function v1CoreLimit(group: string): number {
  const [quota] = readNumbers(group, 'cpu.cfs_quota_us')
  const [period] = readNumbers(group, 'cpu.cfs_period_us')
  return quota! / period!
}

function readNumbers(group: string, file: string): number[] {
  return textOrEmptySync(join(group, file)).split(/\s/).map(Number)
}

/** A group without a limit has `max`, -1 or no such file. None of these is read as a positive number. */
const isLimit = (value: number): boolean => value > 0

function lowestLimit(values: readonly number[]): number {
  return Math.min(...values.filter(isLimit))
}

/** Lists the directories from the mount point down to the process's group. */
function groupDirectories(root: string, controller: string): readonly string[] {
  const names = groupPath(root, controller).split('/')
  return names.map((_, i) => join(root, 'sys/fs/cgroup', controller, ...names.slice(0, i + 1)))
}

function groupPath(root: string, controller: string): string {
  const text = textOrEmptySync(join(root, 'proc/self/cgroup'))
  for (const [, controllers, path] of text.matchAll(CGROUP_LINE)) {
    if (controllers!.split(',').includes(controller)) return path!
  }
  return ''
}
