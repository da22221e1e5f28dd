/*
 * Prevents children from inheriting the native client's sockets, which are not close-on-exec. A long-lived child, such
 * as a server that is started during a session, would keep the connection open. If the remote server then dies, the
 * event loop still receives events for it, and ends the next session whose socket gets the same number (error -112).
 */
import { closeSync, fstatSync, openSync } from 'node:fs'
import { attempt } from './errors.ts'
import { namesIn } from './file-status.ts'
import { textOrEmptySync } from './text-or-empty.ts'

const FDINFO_DIRECTORY = '/proc/self/fdinfo'
const CLOSED_ON_EXEC = 0o2000000

type Output = 'ignore' | 'pipe' | number
type LeadingStdio = readonly ['ignore' | 'pipe', Output, Output]

/**
 * Starts a child with `stdio` as its first descriptors, and /dev/null in place of any that it would inherit. A child
 * that ends with zkops may keep all but the sockets. That saves time if a shell has passed a high number.
 */
export function withoutInheritedDescriptors<S extends LeadingStdio, T>(
  stdio: S,
  start: (stdio: [...S, ...('ignore' | number)[]]) => T,
  isShortLived = false,
): T {
  const isHarmful = (descriptor: number): boolean => !isShortLived || mayBeSocket(descriptor)
  const descriptorsToMask = new Set(
    inheritableDescriptors().filter((descriptor) => descriptor >= stdio.length && isHarmful(descriptor)),
  )
  if (descriptorsToMask.size === 0) return start([...stdio])
  const devNull = openSync('/dev/null', 'r+')
  try {
    // The position in `stdio` is the descriptor number, so every number up to the highest needs an entry.
    const highestDescriptor = Math.max(...descriptorsToMask)
    const extraStdio: ('ignore' | number)[] = []
    for (let descriptor = stdio.length; descriptor <= highestDescriptor; descriptor++) {
      extraStdio.push(descriptorsToMask.has(descriptor) ? devNull : 'ignore')
    }
    return start([...stdio, ...extraStdio])
  } finally {
    closeSync(devNull)
  }
}

function mayBeSocket(descriptor: number): boolean {
  return attempt(() => fstatSync(descriptor).isSocket()) ?? true
}

/** Lists the descriptors without close-on-exec. The list is empty if /proc is unavailable. */
function inheritableDescriptors(): readonly number[] {
  return namesIn(FDINFO_DIRECTORY).filter(isInheritable).map(Number)
}

function isInheritable(descriptor: string): boolean {
  // The descriptor that was used to list the directory is already closed, so its entry reads as empty.
  const flags = /^flags:\s*([0-7]+)$/m.exec(textOrEmptySync(`${FDINFO_DIRECTORY}/${descriptor}`))?.[1]
  return flags !== undefined && (Number.parseInt(flags, 8) & CLOSED_ON_EXEC) === 0
}
