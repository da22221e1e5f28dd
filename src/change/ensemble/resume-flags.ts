/* The connection and login flags for the commands that resume or abort a change. */
import { resolve } from 'node:path'
import { quoted, shellWords } from '../../support/shell-words.ts'
import type { Journal } from './journal.ts'

const FILE_FLAG = /^--(inventory|config|jaas|(admin-)?(password-file|client-config|tls-(ca|cert|key)))$/

/** Makes file names absolute, so that the flags work in any directory. */
export function portableFlags(flags: string): string {
  const { words } = shellWords(flags)
  return words
    .map((word, i) => ` ${quoted(i % 2 === 1 && FILE_FLAG.test(words[i - 1]!) ? resolve(word) : word)}`)
    .join('')
}

/** Journals of earlier releases have the flags only in the undo command of a reconfig. Otherwise `fallback` is used. */
export function flagsOf({ flags, kind, plan }: Journal, fallback: string): string {
  if (typeof flags === 'string') return flags
  return (
    (kind === 'reconfig' ? / --(inventory|ensemble|connect|config) .*/.exec(plan.undo)?.[0] : undefined) ?? fallback
  )
}
