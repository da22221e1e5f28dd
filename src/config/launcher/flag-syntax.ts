/* The syntax of one JVM argument: its name, the size that it sets, and the reason why Java rejects it. */

import type { Field } from './expansion.ts'
import type { Diagnostic } from './shell.ts'

const SIZE_FLAG = /^(?:-Xm[xsn]|-Xss|-XX:(?:MaxDirectMemory|MaxHeap|InitialHeap|MaxMetaspace)Size=)/
const ALIASES: Readonly<Record<string, string>> = { '-XX:MaxHeapSize=': '-Xmx', '-XX:InitialHeapSize=': '-Xms' }
/** A carriage return on its own, or after a switch or a number. In other options it becomes a part of the value. */
const BROKEN_BY_CARRIAGE_RETURN = /^(?:-XX:[+-]\w+|-XX:\w+=\d+[kmg]?|-server|-ea)?\r+$/i
const UNITS: Readonly<Record<string, number>> = { '': 1, k: 2 ** 10, m: 2 ** 20, g: 2 ** 30, t: 2 ** 40 }

/** Returns the part of a property or size flag that precedes its value, such as `-Djute.maxbuffer=` or `-Xmx`. */
export function nameOf({ prefix, text }: Field): string | undefined {
  const size = SIZE_FLAG.exec(prefix)?.[0]
  if (size !== undefined) return ALIASES[size] ?? size
  // A fully known `-Dname` without a value is the same as `-Dname=`.
  const knownText = prefix === text ? `${text}=` : prefix
  return /^-D[^=]+=/.exec(knownText)?.[0]
}

/** Returns why Java rejects an argument. A stray word is not quoted, because it may be part of a password. */
export function whyJavaRejects(text: string): Pick<Diagnostic, 'message' | 'isLineEnding'> | undefined {
  const badSize = SIZE_FLAG.test(text) && javaSize(text) === undefined
  if (text.includes('\r') && (badSize || BROKEN_BY_CARRIAGE_RETURN.test(text))) {
    const message = `the argument ${JSON.stringify(text)} contains a carriage return (CRLF line ending)`
    return { message, isLineEnding: true }
  }
  if (badSize) {
    return { message: `invalid size in ${JSON.stringify(text)}: expected an integer with an optional k, m or g suffix` }
  }
  if (/^[-@]/.test(text)) return undefined
  return { message: 'an argument does not start with "-", so Java treats it as the main class' }
}

export function javaSize(flag: string): number | undefined {
  const match = /^(\d+|0x[\da-f]+)([kmgt]?)$/i.exec(flag.replace(SIZE_FLAG, ''))
  return match === null ? undefined : Number(match[1]) * UNITS[match[2]!.toLowerCase()]!
}
