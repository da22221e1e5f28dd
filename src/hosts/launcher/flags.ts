/* Identifies JVM flags by name, and compares the flags of a server with the wanted ones. Pure. */

import { redactJvmFlag } from '../../config/disclosure.ts'
import { parseJvmFlags } from '../../config/jvm-env.ts'
import { flagName } from '../../config/launcher/flag-name.ts'
import { SUSPECT_NAME } from '../../support/secrets.ts'

/**
 * The flag for each name, or null if a server must have no flag of that name. A name is a flag without its value, as in
 * `{ '-Xmx': '-Xmx2g', '-Djute.maxbuffer': null }`.
 */
export type WantedFlags = Readonly<Record<string, string | null>>

export const MAX_HEAP = '-Xmx'
const START_HEAP = '-Xms'
export const MIB = 2 ** 20
const MIB_PER_GIB = 1024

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
export const meaningOf = (flag: string | null): string | number | null => heapBytesOf(flag) ?? flag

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
