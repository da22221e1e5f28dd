/* Identifies JVM flags by name, and turns a request into the flags that a server must have. Pure. */
import { redactJvmFlag } from '../../../config/disclosure.ts'
import { parseJvmFlags } from '../../../config/jvm-env.ts'
import { flagName } from '../../../config/launcher/flag-name.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { SUSPECT_NAME } from '../../../support/secrets.ts'
import { sizeBytes } from '../../../support/size.ts'

/**
 * The flag for each name, or null if a server must have no flag of that name. A name is a flag without its value, as in
 * `{ '-Xmx': '-Xmx2g', '-Djute.maxbuffer': null }`.
 */
export type WantedFlags = Readonly<Record<string, string | null>>

export interface FlagOptions {
  readonly heap: string | undefined
  readonly set: readonly string[]
  readonly unset: readonly string[]
}

export const MAX_HEAP = '-Xmx'
const START_HEAP = '-Xms'
export const MIB = 2 ** 20
const MIB_PER_GIB = 1024
const MIN_HEAP_BYTES = 16 * MIB
/** -D, -X or -XX: without the name that must follow. */
const NAMELESS_FLAG = /^-(?:D(?:=|$)|X$|XX:?[+-]?$)/
/** Anything but printable ASCII, and also quotes and backslashes. */
const UNSUPPORTED_CHARACTER = /[^!-~]|["'\\]/
/** The options of `java` that decide what it runs. */
const PROGRAM_OPTION = /^--?(?:cp|class-?path|jar|version|help|dry-run|module|m)(?:=|$)/

/** The flags by name. As in Java, the last flag of a name wins. */
export function effectiveFlags(flags: readonly string[]): ReadonlyMap<string, string> {
  return new Map(flags.map((flag) => [flagName(flag), flag]))
}

/** Null unless the flag is a valid -Xmx or -Xms. */
export function heapBytesOf(flag: string | null | undefined): number | null {
  const { heapBytes, startHeapBytes } = parseJvmFlags('', flag == null ? [] : [flag])
  return heapBytes ?? startHeapBytes
}

/** Heap flags are compared by size, so that -Xmx1g equals -Xmx1024m. */
const meaningOf = (flag: string | null): string | number | null => heapBytesOf(flag) ?? flag

/** The part of `wanted` that `flags` do not fulfil. */
export function unmetFlags(wanted: WantedFlags, flags: readonly string[]): WantedFlags {
  const present = valuesIn(flags, wanted)
  return Object.fromEntries(
    Object.entries(wanted).filter(([name, flag]) => meaningOf(flag) !== meaningOf(present[name] ?? null)),
  )
}

export const isEmpty = (flags: WantedFlags): boolean => Object.keys(flags).length === 0

/** What `flags` have for each name in `wanted`. */
export function valuesIn(flags: readonly string[], wanted: WantedFlags): WantedFlags {
  const effective = effectiveFlags(flags)
  return Object.fromEntries(Object.keys(wanted).map((name) => [name, effective.get(name) ?? null]))
}

export function heapFlag(bytes: number): string {
  const mib = Math.round(bytes / MIB)
  return mib % MIB_PER_GIB === 0 ? `${MAX_HEAP}${mib / MIB_PER_GIB}g` : `${MAX_HEAP}${mib}m`
}

/** The initial heap follows the maximum if they were equal, or if it would exceed it. */
export function withStartHeap(wanted: WantedFlags, flags: readonly string[]): WantedFlags {
  const effective = effectiveFlags(flags)
  const maxBytes = heapBytesOf(wanted[MAX_HEAP])
  const startBytes = heapBytesOf(effective.get(START_HEAP))
  if (maxBytes === null || startBytes === null || START_HEAP in wanted) return wanted
  const follows = startBytes > maxBytes || startBytes === heapBytesOf(effective.get(MAX_HEAP))
  return follows ? { [START_HEAP]: heapFlag(maxBytes).replace(MAX_HEAP, START_HEAP), ...wanted } : wanted
}

/** Shows a flag without a value that may be secret, or says that there is none of this name. */
export function flagText(name: string, flag: string | null): string {
  return flag === null ? `no ${redactJvmFlag(name)}` : redactJvmFlag(flag)
}

/** A value with a suspect name, or a URL with a password. */
const SECRET = new RegExp(String.raw`${SUSPECT_NAME}\s*[=:]|//[^/]*:[^/]*@`, 'i')

export const isSecretFlag = (flag: string): boolean => SECRET.test(flag)

/** Throws `usage`. */
export function requestedFlags({ heap, set, unset }: FlagOptions): WantedFlags {
  const entries: [name: string, flag: string | null][] = []
  if (heap !== undefined) entries.push([MAX_HEAP, heapFlag(parseHeap(heap))])
  for (const flag of set) entries.push([flagName(checkedFlag(flag)), checkedValue(flag)])
  for (const flag of unset) entries.push([flagName(checkedFlag(flag)), null])

  const wanted = Object.fromEntries(entries)
  // `wanted` has the last entry of each name, so an entry that differs from it is contradicted by a later one.
  const conflict = entries.find(([name, flag]) => meaningOf(flag) !== meaningOf(wanted[name] ?? null))
  if (conflict === undefined) return wanted
  throw new ZkopsError('usage', `${redactJvmFlag(conflict[0])} was specified twice, with different values`)
}

/** Accepts `2g`, `2GB` and `-Xmx2g`. The B is dropped so that, as for Java, every unit is a power of 1024. */
function parseHeap(text: string): number {
  const size = text.trim().replace(/^-Xmx/, '')
  const bytes = sizeBytes(size.replace(/(?<=[kmgt])b$/i, ''))
  if (bytes !== undefined && bytes >= MIN_HEAP_BYTES) return bytes
  throw new ZkopsError('usage', `invalid heap size "${text}": expected at least 16m, with a unit, such as 512m or 2g`)
}

function checkedFlag(flag: string): string {
  const problem = problemOf(flag)
  if (problem === undefined) return flag
  throw new ZkopsError('usage', `invalid JVM flag "${redactJvmFlag(flag)}": ${problem}`)
}

function problemOf(flag: string): string | undefined {
  if (!/^--?[a-z]/i.test(flag) || NAMELESS_FLAG.test(flag)) {
    return 'expected a flag such as -Dname=value or -XX:+UseG1GC'
  }
  if (/\s/.test(flag)) return 'launchers split flags at spaces. Pass each flag separately'
  if (UNSUPPORTED_CHARACTER.test(flag)) return 'quotes, backslashes and characters outside ASCII are not supported'
  return PROGRAM_OPTION.test(flag) ? 'the launcher selects the class path and the program' : undefined
}

function checkedValue(flag: string): string {
  const [fatal] = parseJvmFlags('', [flag]).fatal
  if (fatal === undefined) return flag
  throw new ZkopsError('usage', `invalid JVM flag: ${fatal.message}`)
}
