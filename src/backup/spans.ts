/* Arithmetic on ranges of zxids. */

import { ascending, maxOf } from '../support/bigint.ts'
import type { LogEntry } from './format.ts'

/** Both ends are inclusive. */
export interface Span {
  readonly fromZxid: bigint
  readonly toZxid: bigint
}

export const spanOf = ({ first, last }: LogEntry): Span => ({ fromZxid: first.zxid, toZxid: last.zxid })

export const contains = (spans: readonly Span[], zxid: bigint): boolean =>
  spans.some(({ fromZxid, toZxid }) => fromZxid <= zxid && zxid <= toZxid)

/** The parts of `wanted` that are in none of the sorted spans. */
export function subtractSpans(wanted: Span, present: readonly Span[]): Span[] {
  const parts: Span[] = []
  let { fromZxid } = wanted
  for (const span of present) {
    if (span.toZxid < fromZxid || span.fromZxid > wanted.toZxid) continue
    if (span.fromZxid > fromZxid) parts.push({ fromZxid, toZxid: span.fromZxid - 1n })
    fromZxid = span.toZxid + 1n
  }
  return fromZxid > wanted.toZxid ? parts : [...parts, { fromZxid, toZxid: wanted.toZxid }]
}

/** Joins spans that overlap or touch. */
export function union(
  spans: readonly Span[],
  touches = (zxid: bigint, next: bigint): boolean => next <= zxid + 1n,
): Span[] {
  const joinedSpans: Span[] = []
  for (const { fromZxid, toZxid } of spans.toSorted((a, b) => ascending(a.fromZxid, b.fromZxid))) {
    const last = joinedSpans.at(-1)
    if (last === undefined || !touches(last.toZxid, fromZxid)) joinedSpans.push({ fromZxid, toZxid })
    else joinedSpans[joinedSpans.length - 1] = { fromZxid: last.fromZxid, toZxid: maxOf(last.toZxid, toZxid) }
  }
  return joinedSpans
}

export const countTransactions = (spans: readonly Span[]): number =>
  spans.reduce((sum, { fromZxid, toZxid }) => sum + Number(toZxid - fromZxid) + 1, 0)
