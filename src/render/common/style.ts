/* The colours and characters of terminal output. The same word has the same colour in every command. */

import { Chalk, type ChalkInstance } from 'chalk'
import type { Severity } from '../../support/finding.ts'

/** The colours and characters that a renderer may use, and how much it shows. */
export interface Style {
  readonly color: ChalkInstance
  readonly unicode: boolean
  /** Set by --verbose. Without it, notes and passed checks are counted, and repeated lines are grouped. */
  readonly verbose: boolean
  /** Completes advice that the renderer writes itself. That of a result is complete already. */
  advice(text: string): string
}

export function createStyle(options: { color: boolean; unicode: boolean; verbose?: boolean }): Style {
  const { color, unicode, verbose = false } = options
  return { color: new Chalk({ level: color ? 1 : 0 }), unicode, verbose, advice: (text) => text }
}

/**
 * Makes text from a file or server safe for a terminal. Control characters (C0, DEL, C1), bidirectional overrides and
 * lone surrogates are escaped, as in `\n`, `\t`, `\x1b` and `\u202e`.
 */
export function printable(text: string): string {
  if (!MAY_BE_UNSAFE.test(text)) return text
  return text.replace(UNSAFE, (char) => {
    const code = char.charCodeAt(0)
    if (char === '\n') return '\\n'
    if (char === '\t') return '\\t'
    if (char === '\r') return '\\r'
    return code < 0x100 ? `\\x${code.toString(16).padStart(2, '0')}` : `\\u${code.toString(16).padStart(4, '0')}`
  })
}

/** Like `printable`, but keeps tabs. */
export function printableLine(text: string): string {
  if (PLAIN_LINE.test(text)) return text
  return text.replace(UNSAFE, (char) => (char === '\t' ? char : printable(char)))
}

/** Like `printable`, but also escapes non-ASCII characters, so that every character is one column wide. */
export function asciiText(text: string): string {
  return printable(text).replace(/[^\x20-\x7e]/gu, (char) => `\\u{${char.codePointAt(0)!.toString(16)}}`)
}

/** Truncates to `width` characters, including the ellipsis. */
export function shortened(text: string, width: number): string {
  return text.length <= width ? text : `${text.slice(0, width - 1)}…`
}

/**
 * Has three alternatives: a control character or an invisible one (bidirectional, zero-width, line separator or
 * annotation), a high surrogate without its low one, and a low surrogate without its high one.
 */
const UNSAFE =
  /[\u0000-\u001f\u007f-\u009f\u061c\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff\ufff9-\ufffb]|[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/g

/** Nearly every line is plain, and this test is much faster than a search for UNSAFE, even more so in steps of eight. */
const PLAIN_LINE = new RegExp(`^\t*(?:${'[ -~]'.repeat(8)})*[ -~]{0,7}$`)
const MAY_BE_UNSAFE = /[^ -~\u00a0-\u061b]/

export const SEVERITY_COLORS: Readonly<Record<Severity, 'red' | 'yellow' | 'cyan'>> = {
  error: 'red',
  warning: 'yellow',
  info: 'cyan',
}

export const STATUS_COLORS = { ok: 'green', warning: 'yellow', critical: 'red', unknown: 'magenta' } as const

export const COMPARISON_COLORS = { identical: 'green', prefix: 'yellow', hole: 'red', diverged: 'red' } as const
