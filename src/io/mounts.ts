import { accessSync, constants, readFileSync, realpathSync } from 'node:fs'
import { systemErrorCode } from '../support/errors.ts'

/** Whether the path is on a read-only mount. */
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
    const real = `${realpathSync(path)}/`
    return readFileSync(`/proc/${pid}/mountinfo`, 'utf8')
      .trim()
      .split('\n')
      .map((line) => line.split(' '))
      .map((fields) => ({ point: unescapeOctal(fields[4]!), options: fields[5]!, fileSystemOptions: fields.at(-1)! }))
      .filter(({ point }) => point === '/' || real.startsWith(`${point}/`))
      .sort((a, b) => a.point.length - b.point.length)
      .at(-1)
  } catch {
    return undefined
  }
}

function unescapeOctal(text: string): string {
  return text.replace(/\\([0-7]{3})/g, (_, digits: string) => String.fromCharCode(Number.parseInt(digits, 8)))
}
