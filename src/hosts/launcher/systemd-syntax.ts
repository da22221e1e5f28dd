/* Parses the assignments and the command in systemd's units and environment files. Pure. */

/**
 * A variable and its unquoted value. `start` and `end` are offsets in the file, and include any quotes: they enclose
 * the value in an environment file, and the whole `NAME=value` word in a unit.
 */
export interface Assignment {
  readonly name: string
  readonly value: string
  readonly start: number
  readonly end: number
}

const QUOTED_TEXT = /"(?:\\.|[^"\\])*"|'[^']*'/.source
/** The rest of a line and its continuation lines, without trailing spaces. */
const BARE_VALUE = /(?:\\.|[^\n\\])*?(?=[ \t\r]*$)/.source
/** Captures the name and the value of `NAME=value`. */
const FILE_ASSIGNMENT = new RegExp(String.raw`^[ \t]*(\w+)[ \t]*=[ \t]*(${QUOTED_TEXT}|${BARE_VALUE})`, 'dgms')

/** The assignments of a file that EnvironmentFile names. */
export function fileAssignments(text: string): readonly Assignment[] {
  return [...text.matchAll(FILE_ASSIGNMENT)].map((match) => {
    const [start, end] = match.indices![2]!
    return { name: match[1]!, value: unquoteFileValue(match[2]!), start, end }
  })
}

/** Single quotes keep their content as it is. Otherwise, continuation lines are joined and escapes are removed. */
function unquoteFileValue(rawValue: string): string {
  if (rawValue.startsWith("'")) return rawValue.slice(1, -1)
  const joined = rawValue.replaceAll('\\\n', '')
  return joined.startsWith('"') ? joined.slice(1, -1).replace(/\\(["\\$`])/g, '$1') : joined.replace(/\\(.)/g, '$1')
}

/** A word, which can contain quoted text and escaped characters. */
const UNIT_WORD = new RegExp(String.raw`(?:${QUOTED_TEXT}|\\\S|[^\s"'\\])+`, 'gs')

/** The values of a setting in a unit file, with their offsets. */
function unitSettings(text: string, key: string): readonly { readonly value: string; readonly start: number }[] {
  const setting = new RegExp(String.raw`^[ \t]*${key}[ \t]*=((?:\\.|[^\n\\])*)`, 'dgms')
  return [...text.matchAll(setting)].map((match) => ({ value: match[1]!, start: match.indices![1]![0] }))
}

/** Joins continuation lines, removes quotes and escapes, and expands the specifiers %%, %i and %I. */
function unquoteUnitWord(word: string, instance: string): string {
  return word
    .replaceAll('\\\n', ' ')
    .replace(/"((?:\\.|[^"\\])*)"|'([^']*)'/g, '$1$2')
    .replace(/\\(["\\])/g, '$1')
    .replace(/%[%iI]/g, (specifier) => (specifier === '%%' ? '%' : instance))
}

/** The assignments of a unit file or drop-in. Null stands for an empty Environment=, which discards the earlier ones. */
export function unitAssignments(text: string, instance: string): readonly (Assignment | null)[] {
  return unitSettings(text, 'Environment').flatMap((setting) => {
    if (setting.value.trim() === '') return [null]
    return [...setting.value.matchAll(UNIT_WORD)].flatMap((match): (Assignment | null)[] => {
      const [, name, value = ''] = /^(\w+)=(.*)/s.exec(unquoteUnitWord(match[0], instance)) ?? []
      const start = setting.start + match.index
      return name === undefined ? [] : [{ name, value, start, end: start + match[0].length }]
    })
  })
}

/** The words of each command of the setting `key`, before its variables are expanded. */
export function unitCommands(texts: readonly string[], key: string, instance: string): readonly (readonly string[])[] {
  const lines = texts.flatMap((text) => unitSettings(text, key))
  return lines.map(({ value }) => (value.match(UNIT_WORD) ?? []).map((word) => unquoteUnitWord(word, instance)))
}
