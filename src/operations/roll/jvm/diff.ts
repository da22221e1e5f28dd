/* The change of a member's JVM flags, as shown in the plan. Pure. */

import { REDACTED, redactJvmFlag } from '../../../config/disclosure.ts'
import { unmetFlags, type WantedFlags } from '../../../hosts/launcher/flags.ts'
import { type DiffLine, lineDiff } from '../../../support/line-diff.ts'
import { SUSPECT_NAME } from '../../../support/secrets.ts'
import type { ConfigDiff, SettingChange } from '../config/diff.ts'
import type { PlannedFlags } from './draft.ts'

/** A value can be quoted in too many ways to find its end, so the rest of the line is hidden. */
const SECRET_TAIL = new RegExp(`(${SUSPECT_NAME}\\s*[=:]).*`, 'is')

const FLAG_START = /(?<![^\s"'=])-/
const FLAG_PARTS = [
  /\\".*?\\"/, // text in escaped quotes
  /\\./, // an escaped character
  /(?<==)(?:"[^"]*"|'[^']*')/, // a quoted value
  /[^\s"']/, // an ordinary character
  /\s+(?=[^\s"'$\\-])/, // the space before a word that is neither a flag nor a variable
]
/** A flag with its value, as it is written in a file. */
const WRITTEN_FLAG = new RegExp(`${FLAG_START.source}(?:${FLAG_PARTS.map(({ source }) => source).join('|')})+`, 'g')

const shownLine = (line: string): string =>
  line.replace(WRITTEN_FLAG, redactJvmFlag).replace(SECRET_TAIL, `$1${REDACTED}`)

function shownValue(name: string, flag: string | null): string | null {
  if (flag === null) return null
  const shown = redactJvmFlag(flag)
  if (!shown.startsWith(name)) return shown
  const value = shown.slice(name.length).replace(/^[=:]/, '')
  return value === '' ? shown : value
}

/** One diff per changed file, of which the first lists the flags. If no file changes, the diff names the launcher. */
export function flagDiffs(plan: PlannedFlags): readonly ConfigDiff[] {
  const { id, before, after } = plan.draft
  const settings = settingChanges(plan)
  const files = Object.keys(after.files)
  if (files.length === 0) files.push(plan.next?.launcher.name ?? '')

  return files.map((file, i) => ({
    id,
    file,
    lines: redactedDiff(before.files[file], after.files[file]),
    settings: i === 0 ? settings : [],
    isLauncher: true,
  }))
}

/** A flag changes if the process or the files lack its new value. If both do, the old value is that of the process. */
function settingChanges({ draft: { before, after }, present: runningFlags }: PlannedFlags): SettingChange[] {
  const changesFrom = (flagsByName: WantedFlags): WantedFlags => {
    const flags = Object.values(flagsByName).filter((flag) => flag !== null)
    return unmetFlags(after.flags, flags)
  }

  const oldFlags = { ...before.flags }
  for (const name of Object.keys(changesFrom(runningFlags))) oldFlags[name] = runningFlags[name] ?? null

  return Object.entries(changesFrom(oldFlags)).map(([name, flag]) => ({
    key: redactJvmFlag(name),
    before: shownValue(name, oldFlags[name] ?? null),
    after: shownValue(name, flag),
    default: null,
  }))
}

type FileText = string | null | undefined

function redactedDiff(before: FileText, after: FileText): DiffLine[] {
  const linesOf = (text: FileText) => text?.replace(/\n$/, '').split('\n') ?? []
  return lineDiff(linesOf(before), linesOf(after)).map((line) => ({ ...line, text: shownLine(line.text) }))
}
