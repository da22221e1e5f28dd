/* The changes to the members' files, as shown in the plan. */
import { compareMembers } from '../../../config/compare.ts'
import { loadMember } from '../../../config/files/load.ts'
import { type PropertiesFile, parseProperties } from '../../../config/java/properties.ts'
import type { Release } from '../../../config/release.ts'
import { redactConfigLines } from '../../../config/shown-lines.ts'
import type { Count } from '../../../support/json-types.ts'
import { type DiffLine, lineDiff } from '../../../support/line-diff.ts'
import { isSecretName } from '../../../support/secrets.ts'
import type { MemberDraft } from '../drafts/draft.ts'

/** @description Null means that the file does not set the key. Secrets are hidden. */
export interface SettingChange {
  readonly key: string
  readonly before: string | null
  readonly after: string | null
  /** @description The default that applies where the key is not set, if there is one. */
  readonly default: string | null
}

export interface ConfigDiff {
  readonly id: Count
  readonly file: string
  /** @description Removed and added lines. Secrets are hidden. */
  readonly lines: readonly DiffLine[]
  /**
   * @description The settings whose meaning changes. Order, comments and defaults that are written out do not count.
   */
  readonly settings: readonly SettingChange[]
  /** @description The file is one of the launcher's, and its settings are JVM flags. */
  readonly isLauncher?: boolean
}

export function diffOf({ id, file, before, after, pending }: MemberDraft, release: Release): ConfigDiff {
  // A file that a failed roll left on disk is the starting point, unless this roll only brings it into effect.
  const replacesPending = pending !== undefined && Buffer.compare(pending, after) !== 0
  const current = replacesPending ? pending : before
  const oldProperties = parseProperties(current)
  const newProperties = parseProperties(after)
  // The dynamic file is ignored: it is not replaced, and its path may refer to a different file on this machine.
  const load = (bytes: Uint8Array) => ({ ...loadMember(file, bytes).member, dynamic: null })
  const settings = compareMembers(load(current), load(after), release).map(({ key, a, b }): SettingChange => {
    const unsetSide = [a, b].find((side) => side.file === null)
    return { key, before: shownValue(a), after: shownValue(b), default: unsetSide?.value ?? null }
  })
  return {
    id,
    file,
    lines: lineDiff(linesOf(oldProperties, newProperties, '(old)'), linesOf(newProperties, oldProperties, '(new)')),
    settings,
  }
}

/** Null if no file sets the key. */
function shownValue({ file, value }: { readonly file: string | null; readonly value: string | null }): string | null {
  if (file === null) return null
  return redactConfigLines([value!])[0] ?? null
}

/** The lines of a file with secrets hidden. A changed secret is marked with `side`, so that it appears in the diff. */
function linesOf(properties: PropertiesFile, other: PropertiesFile, side: string): readonly string[] {
  const text = Buffer.from(properties.bytes).toString('latin1').replace(/\n$/, '').split('\n')
  const otherValues = new Map(other.entries.map(({ key, value }) => [key.trim(), value]))
  const entries = new Map(properties.entries.map((entry) => [entry.line, entry]))
  return redactConfigLines(text).map((line, i) => {
    const entry = entries.get(i + 1)
    if (entry === undefined) return line
    const key = entry.key.trim()
    const isChangedSecret = isSecretName(key) && otherValues.has(key) && otherValues.get(key) !== entry.value
    return isChangedSecret ? `${line} ${side}` : line
  })
}
