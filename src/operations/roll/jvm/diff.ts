/* The change of a member's JVM flags, as shown in the plan. Pure. */
import { REDACTED, redactJvmFlag } from '../../../config/disclosure.ts'
import { lineDiff } from '../../../support/line-diff.ts'
import { SUSPECT_NAME } from '../../../support/secrets.ts'
import type { ConfigDiff, SettingChange } from '../config-diff.ts'
import type { PlannedFlags } from './draft.ts'
import { unmetFlags } from './flags.ts'

/** A value can be quoted in too many ways to find its end, so the rest of the line is hidden. */
const SECRET_TAIL = new RegExp(`(${SUSPECT_NAME}\\s*[=:]).*`, 'is')

/** A flag with its value, which can be quoted, or continue in words that are neither flags nor variables. */
const WRITTEN_FLAG = /(?<![^\s"'=])-(?:\\".*?\\"|\\.|(?<==)(?:"[^"]*"|'[^']*')|[^\s"']|\s+(?=[^\s"'$\\-]))+/g

const shownLine = (line: string): string =>
  line.replace(WRITTEN_FLAG, redactJvmFlag).replace(SECRET_TAIL, `$1${REDACTED}`)

function shownValue(name: string, flag: string | null): string | null {
  if (flag === null) return null
  const shown = redactJvmFlag(flag)
  if (!shown.startsWith(name)) return shown
  const value = shown.slice(name.length).replace(/^[=:]/, '')
  return value === '' ? shown : value
}

/** The first file lists the flags. If no file changes, the launcher stands in for it. */
export function flagDiffs({ draft: { id, before, after }, present, next }: PlannedFlags): readonly ConfigDiff[] {
  const changes = (from: PlannedFlags['present']) =>
    unmetFlags(
      after.flags,
      Object.values(from).flatMap((flag) => flag ?? []),
    )
  // A running server may already have a flag that its files lack.
  const old = {
    ...before.flags,
    ...Object.fromEntries(Object.keys(changes(present)).map((name) => [name, present[name] ?? null])),
  }
  const settings = Object.entries(changes(old)).map(
    ([name, flag]): SettingChange => ({
      key: redactJvmFlag(name),
      before: shownValue(name, old[name] ?? null),
      after: shownValue(name, flag),
      default: null,
    }),
  )
  const linesOf = (text: string | null | undefined) => text?.replace(/\n$/, '').split('\n') ?? []
  const paths = Object.keys(after.files)
  return (paths.length > 0 ? paths : [next?.launcher.name ?? '']).map((file, i) => ({
    id,
    file,
    lines: lineDiff(linesOf(before.files[file]), linesOf(after.files[file])).map((line) => ({
      ...line,
      text: shownLine(line.text),
    })),
    settings: i === 0 ? settings : [],
    isLauncher: true,
  }))
}
