/* Keeps a copy of a replaced configuration file beside the new one. */
import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { readBytes } from '../../config/files/server-view.ts'
import { sha256 } from '../../support/sha256.ts'
import { quoted } from '../../support/shell-words.ts'

/** The name for the old file, whose content is `before`. An earlier copy that was edited keeps its name. */
export function backupFileName(file: string, before: Uint8Array): string {
  const directory = dirname(existsSync(file) ? realpathSync(file) : file)
  for (let copy = 1; ; copy++) {
    const name = `${basename(file)}.before-${sha256(before).slice(0, 8)}${copy === 1 ? '' : `-${copy}`}`
    if (!existsSync(join(directory, name)) || hasContent(join(directory, name), before)) return name
  }
}

/** The shell command that restores the old file. */
export function restoreCommand(file: string, backupName: string): string {
  return `mv ${quoted(join(dirname(file), backupName))} ${quoted(file)}`
}

/** Whether the file currently has this content. A null content means that the file must not exist. */
export function hasContent(file: string, content: Uint8Array | null): boolean {
  const now = readBytes(file)
  return content === null ? now === 'missing' : typeof now !== 'string' && Buffer.from(now).equals(content)
}
