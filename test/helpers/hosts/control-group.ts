/* Where the control groups of hosts with systemd are created. */
import { accessSync, constants, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** The directory of this process's own group in the cgroup2 hierarchy, or undefined if there is none to write to. */
export function ownControlGroup(): string | undefined {
  try {
    const mount = /^\S+ (\S+) cgroup2 rw\b/m.exec(readFileSync('/proc/self/mounts', 'utf8'))?.[1]
    const group = /^0::(.*)$/m.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1]
    if (mount === undefined || group === undefined) return undefined
    const directory = join(mount, group)
    accessSync(directory, constants.W_OK)
    return directory
  } catch {
    return undefined
  }
}
