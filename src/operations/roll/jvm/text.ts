/* Edits the JVM flags in shell files, environment files and units. The launcher has the last word on the result. Pure. */

import { flagName } from '../../../config/launcher/flag-name.ts'
import { escapeInQuotes } from '../../../support/shell-words.ts'
import { heapBytesOf, MAX_HEAP, type WantedFlags } from './flags.ts'

export type Syntax = 'shell' | 'environment' | 'unit'

/** `start` and `end` enclose the text that a longer value replaces. */
export interface Assignment {
  readonly name: string
  readonly value: string
  readonly start: number
  readonly end: number
}

const FLAG = /( ?)(?<=^|[\s"']|^[\w ]*=|[\s"]\w+=|=\w+=)(--?[A-Za-z](?:\\\S|[^\s"'\\;]|;(?=[^\s"']))*)/g
const SERVER_HEAP = /(?<=\bZK_SERVER_HEAP=["']?)\d+\b/g
/** Comments, and the flags of other programs. */
const FOREIGN_LINE = /^\s*(?:[#;]|Exec(?!Start=)|(?:export +)?\w*CLIENT\w*=)/
const IDLE_LINE = /^(?:export +)?(\w+)="\$\1 *"$/
/** These characters need no quotes or escapes in any of the files. */
const PLAIN = /^[\w.,:=/@+*-]+$/

/**
 * Replaces or removes the flags that the text already has. One that needs escapes is removed, to be appended again.
 * `isChosen` is called with the number of each occurrence.
 */
export function replaceFlags(
  text: string,
  wanted: WantedFlags,
  isChosen: (occurrence: number) => boolean = () => true,
): string {
  let occurrence = 0
  const heapBytes = heapBytesOf(wanted[MAX_HEAP])
  const replaceFlag = (match: string, space: string, flag: string): string => {
    const replacement = wanted[flagName(flag)]
    if (replacement === undefined || !isChosen(occurrence++)) return match
    return replacement !== null && PLAIN.test(replacement) ? space + replacement : ''
  }
  const replaceSize = (size: string): string =>
    heapBytes !== null && isChosen(occurrence++) ? String(Math.round(heapBytes / 2 ** 20)) : size
  const lines = text.split('\n').flatMap((line) => {
    if (FOREIGN_LINE.test(line)) return line
    const edited = line.replace(FLAG, replaceFlag).replace(SERVER_HEAP, replaceSize)
    return edited !== line && IDLE_LINE.test(edited) ? [] : edited
  })
  return lines.join('\n')
}

/** The numbers of the occurrences that `replaceFlags` can replace. */
export function occurrencesIn(text: string, wanted: WantedFlags): readonly number[] {
  const found: number[] = []
  replaceFlags(text, wanted, (occurrence) => {
    found.push(occurrence)
    return false
  })
  return found
}

/** Whether the text sets a flag of this name. */
export const mentions = (text: string, name: string): boolean => replaceFlags(text, { [name]: null }) !== text

/** For the inside of double quotes. */
function escaped(text: string, syntax: Syntax): string {
  return syntax === 'unit' ? text.replace(/["\\]/g, '\\$&').replaceAll('%', '%%') : escapeInQuotes(text)
}

const withLine = (text: string, line: string): string => `${text}${/(?:^|\n)$/.test(text) ? '' : '\n'}${line}\n`

export function appendToShell(text: string, variable: string, flags: readonly string[]): string {
  return withLine(text, `${variable}="$${variable} ${escaped(flags.join(' '), 'shell')}"`)
}

/** Adds an assignment to an environment file or a drop-in. systemd expands no variables, so `value` must be complete. */
export function assignInUnit(text: string, syntax: Syntax, variable: string, value: string): string {
  if (syntax !== 'unit') return withLine(text, `${variable}="${escaped(value, syntax)}"`)
  return withLine(text || '[Service]', `Environment="${variable}=${escaped(value, syntax)}"`)
}

/** Adds flags to the end of an assignment's value. */
export function extendAssignment(
  text: string,
  syntax: Syntax,
  assignment: Assignment,
  flags: readonly string[],
): string {
  const written = text.slice(assignment.start, assignment.end)
  const added = ` ${flags.join(' ')}`
  const replace = (longer: string): string => text.slice(0, assignment.start) + longer + text.slice(assignment.end)
  if (written.endsWith('"')) return replace(`${written.slice(0, -1)}${escaped(added, syntax)}"`)
  if (syntax !== 'unit') return replace(`"${escaped(assignment.value + added, syntax)}"`)
  if (written.endsWith("'")) return replace(`${written.slice(0, -1)}${escaped(added, syntax)}'`)
  return replace(`"${written}${escaped(added, syntax)}"`)
}

/** Adds flags to a unit that calls Java itself. */
export function extendCommand(text: string, flags: readonly string[]): string {
  const added = escaped(flags.join(' '), 'unit').replaceAll('$', '$$$$')
  return text.replace(/^\s*ExecStart\s*=\S*java(?=\s)/gm, (start) => `${start} ${added}`)
}

const FILE_ASSIGNMENT = /^[ \t]*(\w+)[ \t]*=[ \t]*("(?:\\.|[^"\\])*"|'[^']*'|(?:\\.|[^\n\\])*?(?=[ \t\r]*$))/dgms

/** The assignments of a file that EnvironmentFile names. */
export function fileAssignments(text: string): readonly Assignment[] {
  return [...text.matchAll(FILE_ASSIGNMENT)].map((match) => {
    const [start, end] = match.indices![2]!
    return { name: match[1]!, value: unquotedValue(match[2]!), start, end }
  })
}

function unquotedValue(written: string): string {
  if (written.startsWith("'")) return written.slice(1, -1)
  const joined = written.replaceAll('\\\n', '')
  return joined.startsWith('"') ? joined.slice(1, -1).replace(/\\(["\\$`])/g, '$1') : joined.replace(/\\(.)/g, '$1')
}

const UNIT_WORD = /(?:"(?:\\.|[^"\\])*"|'[^']*'|\\\S|[^\s"'\\])+/gs

/** The values of a setting in a unit file, with their offsets. */
function unitSettings(text: string, key: string): readonly { readonly value: string; readonly start: number }[] {
  const setting = new RegExp(String.raw`^[ \t]*${key}[ \t]*=((?:\\.|[^\n\\])*)`, 'dgms')
  return [...text.matchAll(setting)].map((match) => ({ value: match[1]!, start: match.indices![1]![0] }))
}

function unquotedWord(word: string, instance: string): string {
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
      const [, name, value = ''] = /^(\w+)=(.*)/s.exec(unquotedWord(match[0], instance)) ?? []
      const start = setting.start + match.index
      return name === undefined ? [] : [{ name, value, start, end: start + match[0].length }]
    })
  })
}

/** The last ExecStart, before its variables are expanded. */
export function unitCommand(texts: readonly string[], instance: string): string {
  const line = texts.flatMap((text) => unitSettings(text, 'ExecStart')).at(-1)?.value ?? ''
  return (line.match(UNIT_WORD) ?? []).map((word) => unquotedWord(word, instance)).join(' ')
}
