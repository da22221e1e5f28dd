import { existsSync } from 'node:fs'
import { statOf } from '../../support/file-status.ts'
import type { Member } from '../member.ts'

const OTHERS_READ = 0o004

/** Whether the file is world-readable. */
export function isWorldReadable(file: string): boolean {
  const stat = statOf(file)
  return stat?.isFile() === true && (stat.mode & OTHERS_READ) !== 0
}

/** Returns the mode for copies of a member's files: 0600 if any is private, or undefined for the default mode. */
export function modeForCopies({ file, jvm }: Member): number | undefined {
  const sources = [file, ...(jvm?.files ?? [])]
  return sources.every((source) => !existsSync(source) || isWorldReadable(source)) ? undefined : 0o600
}
