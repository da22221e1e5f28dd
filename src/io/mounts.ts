import { accessSync, constants, readFileSync, realpathSync } from 'node:fs'
import { systemErrorCode } from '../support/errors.ts'
import { isWithin } from '../support/znode-path.ts'

export function isReadOnly(path: string): boolean {
  try {
    accessSync(path, constants.W_OK)
    return false
  } catch (error) {
    const code = systemErrorCode(error)
    // On a bind mount, Linux reports missing permissions before it reports the mount.
    return code === 'EROFS' || (code === 'EACCES' && isReadOnlyView(path))
  }
}

/** Whether the path is on a read-only bind mount of a writable file system, as `docker run -v …:ro` creates. */
export function isReadOnlyView(path: string): boolean {
  const mount = mountOf(path)
  return mount?.options.startsWith('ro') === true && mount.fileSystemOptions.startsWith('rw')
}

export interface Mount {
  readonly point: string
  readonly options: string
  readonly fileSystemOptions: string
}

/** Finds the mount that contains a path for a process. Undefined on systems without /proc. */
export function mountOf(path: string, pid: number | 'self' = 'self'): Mount | undefined {
  try {
    const mounts = readFileSync(`/proc/${pid}/mountinfo`, 'utf8').trim().split('\n').map(parseMount)
    return findMount(mounts, realpathSync(path))
  } catch {
    return undefined
  }
}

/** The fields of a line of mountinfo (see proc(5)). The last one follows a variable number of optional fields. */
const MOUNT_FIELD = { point: 4, options: 5, fileSystemOptions: -1 } as const

function parseMount(line: string): Mount {
  const fields = line.split(' ')
  return {
    point: unescapeOctal(fields.at(MOUNT_FIELD.point)!),
    options: fields.at(MOUNT_FIELD.options)!,
    fileSystemOptions: fields.at(MOUNT_FIELD.fileSystemOptions)!,
  }
}

/** The kernel escapes whitespace and backslashes in a mount point as three octal digits. */
export function unescapeOctal(text: string): string {
  return text.replace(/\\([0-7]{3})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)))
}

/** The deepest mount that contains the path applies. Among mounts at the same point, the last one hides the others. */
export function findMount<M extends { readonly point: string }>(mounts: readonly M[], realPath: string): M | undefined {
  const enclosingMounts = mounts.filter(({ point }) => isWithin(realPath, point))
  return enclosingMounts.sort((a, b) => a.point.length - b.point.length).at(-1)
}
