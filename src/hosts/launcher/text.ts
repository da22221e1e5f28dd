/* Edits the JVM flags in shell files, environment files and units. edit.ts verifies each edit with the launcher. Pure. */

import { flagName } from '../../config/launcher/flag-name.ts'
import { escapeInQuotes } from '../../support/shell-words.ts'
import { heapBytesOf, MAX_HEAP, MIB, type WantedFlags } from './flags.ts'
import type { Assignment } from './systemd-syntax.ts'

export type Syntax = 'shell' | 'environment' | 'unit'

/** A flag begins a word, or the value of an assignment such as `JVMFLAGS=` or `Environment=JVMFLAGS=`. */
const FLAG_POSITION = /(?<=^|[\s"']|^[\w ]*=|[\s"]\w+=|=\w+=)/
/** A flag ends at a space, a quote, or a semicolon that ends the command. */
const FLAG_TEXT = /--?[A-Za-z](?:\\\S|[^\s"'\\;]|;(?=[^\s"']))*/
/** Captures the space before a flag, which is removed with it, and the flag. */
const FLAG = new RegExp(`( ?)${FLAG_POSITION.source}(${FLAG_TEXT.source})`, 'g')
/** The number of MiB from which zkEnv.sh builds -Xmx. */
const SERVER_HEAP = /(?<=\bZK_SERVER_HEAP=["']?)\d+\b/g
/** Comments, and the flags of other programs. */
const FOREIGN_LINE = /^\s*(?:[#;]|Exec(?!Start=)|(?:export +)?\w*CLIENT\w*=)/
/** `NAME="$NAME"`, which remains when the last flag of a line is removed. */
const SELF_ASSIGNMENT = /^(?:export +)?(\w+)="\$\1 *"$/
/** These characters need no quotes or escapes in any of the files. */
const NEEDS_NO_ESCAPES = /^[\w.,:=/@+*-]+$/

/**
 * Replaces or removes the flags that the text already has. If a new flag needs escapes, the old one is only removed,
 * and the caller appends the new one.
 * Occurrences are numbered from 0, and only those for which `isChosen` returns true are edited.
 */
export function replaceFlags(
  text: string,
  wanted: WantedFlags,
  isChosen: (occurrence: number) => boolean = () => true,
): string {
  let occurrence = 0
  const heapBytes = heapBytesOf(wanted[MAX_HEAP])
  const replaceFlag = (match: string, space: string, flag: string): string => {
    // The replacement is undefined for a flag that stays as it is, and null for one that must be removed.
    const replacement = wanted[flagName(flag)]
    if (replacement === undefined || !isChosen(occurrence++)) return match
    return replacement !== null && NEEDS_NO_ESCAPES.test(replacement) ? space + replacement : ''
  }
  const replaceSize = (size: string): string =>
    heapBytes !== null && isChosen(occurrence++) ? String(Math.round(heapBytes / MIB)) : size
  const lines = text.split('\n').flatMap((line) => {
    if (FOREIGN_LINE.test(line)) return line
    const edited = line.replace(FLAG, replaceFlag).replace(SERVER_HEAP, replaceSize)
    return edited !== line && SELF_ASSIGNMENT.test(edited) ? [] : edited
  })
  return lines.join('\n')
}

/** The numbers of the occurrences that `replaceFlags` can replace. */
export function occurrencesIn(text: string, wanted: WantedFlags): readonly number[] {
  const occurrences: number[] = []
  replaceFlags(text, wanted, (occurrence) => {
    occurrences.push(occurrence)
    return false
  })
  return occurrences
}

export const mentions = (text: string, name: string): boolean => replaceFlags(text, { [name]: null }) !== text

/** Escapes text for use between double quotes in a file of this syntax. */
function escaped(text: string, syntax: Syntax): string {
  return syntax === 'unit' ? text.replace(/["\\]/g, '\\$&').replaceAll('%', '%%') : escapeInQuotes(text)
}

function appendLine(text: string, line: string): string {
  const separator = text === '' || text.endsWith('\n') ? '' : '\n'
  return `${text}${separator}${line}\n`
}

export function appendToShell(text: string, variable: string, flags: readonly string[]): string {
  return appendLine(text, `${variable}="$${variable} ${escaped(flags.join(' '), 'shell')}"`)
}

/** Adds an assignment to an environment file or a drop-in. systemd expands no variables, so `value` must be complete. */
export function assignInUnit(text: string, syntax: Syntax, variable: string, value: string): string {
  if (syntax !== 'unit') return appendLine(text, `${variable}="${escaped(value, syntax)}"`)
  return appendLine(text || '[Service]', `Environment="${variable}=${escaped(value, syntax)}"`)
}

/** Adds flags to the end of an assignment's value. */
export function extendAssignment(
  text: string,
  syntax: Syntax,
  assignment: Assignment,
  flags: readonly string[],
): string {
  const oldText = text.slice(assignment.start, assignment.end)
  const suffix = ` ${flags.join(' ')}`
  const replace = (newText: string): string => text.slice(0, assignment.start) + newText + text.slice(assignment.end)

  // The flags go inside the closing quote where possible. Otherwise, the extended text is put in double quotes.
  if (oldText.endsWith('"')) return replace(`${oldText.slice(0, -1)}${escaped(suffix, syntax)}"`)
  if (syntax !== 'unit') return replace(`"${escaped(assignment.value + suffix, syntax)}"`)
  if (oldText.endsWith("'")) return replace(`${oldText.slice(0, -1)}${escaped(suffix, syntax)}'`)
  return replace(`"${oldText}${escaped(suffix, syntax)}"`)
}

/** Adds flags to a unit that calls Java itself. */
export function extendCommand(text: string, flags: readonly string[]): string {
  // systemd needs each dollar sign doubled. In a replacement pattern, `$$$$` stands for two dollar signs.
  const suffix = escaped(flags.join(' '), 'unit').replaceAll('$', '$$$$')
  return text.replace(/^\s*ExecStart\s*=\S*java(?=\s)/gm, (start) => `${start} ${suffix}`)
}
