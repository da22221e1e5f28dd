/* Counts the znodes of a change, of which there may be millions, and keeps the first ones for messages. */

import type { Check } from '../../support/change.ts'

/** A count, with the first few items. */
export interface Tally<T> {
  count: number
  readonly first: T[]
}

const SAMPLE_SIZE = 1000

export const tally = <T>(): Tally<T> => ({ count: 0, first: [] })

export function record<T>(into: Tally<T>, item: T): void {
  if (into.count++ < SAMPLE_SIZE) into.first.push(item)
}

export function recordAll<From, To>(into: Tally<To>, { count, first }: Tally<From>, convert: (item: From) => To): void {
  for (const item of first) record(into, convert(item))
  into.count += count - first.length
}

/** `the znode /a` for one znode, and `3 znodes (first: /a)` for more. */
export function tallyText({ count, first }: Tally<string>, noun = 'znode'): string {
  return count === 1 ? `the ${noun} ${first[0]}` : `${count} ${noun}s (first: ${first[0]})`
}

/** Builds the checks of one name. A check without paths is omitted. */
export function tallyCheck(check: string): (paths: Tally<unknown>, ok: boolean | null, detail: string) => Check[] {
  return (paths, ok, detail) => (paths.count === 0 ? [] : [{ check, ok, detail }])
}
