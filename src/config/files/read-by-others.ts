import { existsSync, statSync } from 'node:fs'
import type { Member } from '../member.ts'

const OTHERS_READ = 0o004

/** Whether the file is world-readable. */
export function isWorldReadable(file: string): boolean {
  try {
    const stat = statSync(file)
    return stat.isFile() && (stat.mode & OTHERS_READ) !== 0
  } catch {
    return false
  }
}

/** Returns the mode for copies of a member's files: 0600 if any is private, or undefined for the default mode. */
export function modeForCopies({ file, jvm }: Member): number | undefined {
  const sources = [file, ...(jvm?.files ?? [])]
  return sources.every((one) => !existsSync(one) || isWorldReadable(one)) ? undefined : 0o600
}
