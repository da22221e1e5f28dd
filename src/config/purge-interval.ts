/* autopurge.purgeInterval as 3.10 parses it (QuorumPeerConfig.parseProperties, Time.parseTimeInterval). */
import { DAY_MS, HOUR_MS } from '../support/duration.ts'
import { attemptUnless } from '../support/errors.ts'
import { JavaError, parseInt32 } from './java/values.ts'

const UNIT_MS: Readonly<Record<string, number>> = { S: 1000, M: 60_000, H: HOUR_MS, D: DAY_MS }

export interface PurgeInterval {
  readonly writtenMs: number
  /** Differs from `writtenMs` above 596 hours, because the server multiplies 32-bit integers. */
  readonly effectiveMs: number
}

/** The default unit is hours. Throws the same exceptions as the server's parser. */
export function parsePurgeInterval(value: string): PurgeInterval {
  const suffix = value.at(-1)
  if (suffix === undefined) throw new JavaError('StringIndexOutOfBoundsException', 'String index out of range: -1')
  if (/\p{Nd}/u.test(suffix)) return interval(value, HOUR_MS)
  if (/(ms|MS)$/.test(value)) return interval(value.slice(0, -2), 1)
  const unitMs = UNIT_MS[suffix.toUpperCase()]
  if (unitMs === undefined) throw new JavaError('NumberFormatException', `Illegal time interval suffix: ${value}`)
  return interval(value.slice(0, -1), unitMs)
}

/** Undefined for a value that the server rejects. */
export function purgeIntervalOf(value: string): PurgeInterval | undefined {
  return attemptUnless(JavaError, () => parsePurgeInterval(value))
}

function interval(digits: string, unitMs: number): PurgeInterval {
  const count = parseInt32(digits)
  return { writtenMs: count * unitMs, effectiveMs: Math.imul(count, unitMs) }
}
