/* Human-readable counts, sizes, times, bars and sparklines. */

import { hex64 } from '../../support/bigint.ts'
import type { Style } from './style.ts'

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'] as const

/** `1,234,567`. */
export function countText(count: number): string {
  const [integer, fraction] = String(count).split('.')
  const grouped = integer!.replace(/\B(?=(\d{3})+$)/g, ',')
  return fraction === undefined ? grouped : `${grouped}.${fraction}`
}

/** `1 znode`, `1,234 znodes`. */
export function countOf(count: number, singular: string, plural = `${singular}s`): string {
  return `${countText(count)} ${count === 1 ? singular : plural}`
}

/** `1,023 B`, `95.4 MiB`. */
export function sizeText(bytes: number): string {
  let unit = 0
  let value = bytes
  while (value >= 1024 && unit < UNITS.length - 1) {
    value /= 1024
    unit++
  }
  return `${unit === 0 ? countText(value) : value.toFixed(1)} ${UNITS[unit]}`
}

/** Draws `part / total` as a bar of at most `width` characters. Any positive share is visible. */
export function bar(part: number, total: number, width: number, { unicode }: Style): string {
  if (part <= 0 || total <= 0) return ''
  const eighths = Math.max(1, Math.round((part / total) * width * 8))
  if (!unicode) return '#'.repeat(Math.max(1, Math.round(eighths / 8)))
  return '█'.repeat(eighths >> 3) + ['', '▏', '▎', '▍', '▌', '▋', '▊', '▉'][eighths & 7]
}

/** Draws one character per value, scaled to the maximum. Zero is a space. */
export function sparkline(values: readonly number[], { unicode }: Style): string {
  const levels = unicode ? '▁▂▃▄▅▆▇█' : '.:-=+*#@'
  const highest = Math.max(...values)
  return values
    .map((value) => (value === 0 ? ' ' : levels[Math.max(0, Math.ceil((value / highest) * levels.length) - 1)]))
    .join('')
}

/** Table cells for values that may be unknown. */
export const orDash = (value: string | number | null): string => String(value ?? '-')
export const countOrDash = (value: number | null): string => (value === null ? '-' : countText(value))
export const sizeOrDash = (bytes: number | null): string => (bytes === null ? '-' : sizeText(bytes))
export const hexOrDash = (value: bigint | null): string => (value === null ? '-' : hex64(value))

export { spanText } from '../../support/duration.ts'

/** Converts an ISO 8601 time with milliseconds to the form `2026-11-23 13:36:34`. */
export function clockText(time: string | null): string {
  return time === null ? '(no time)' : time.slice(0, time.indexOf('.')).replace('T', ' ')
}

/** The same with the milliseconds: `2026-11-23 13:36:34.843`. */
export function preciseClockText(time: string): string {
  return time.slice(0, 'YYYY-MM-DDThh:mm:ss.sss'.length).replace('T', ' ')
}
