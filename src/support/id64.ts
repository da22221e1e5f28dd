/* Parses zxids, session ids and server ids from input. File names use hexadecimal without 0x, and Kafka prints decimal. */

import { hex64 } from './bigint.ts'
import { ZkopsError } from './errors.ts'

const MAX_UINT64 = (1n << 64n) - 1n
const MIN_INT64 = -(1n << 63n)

export type IdKind = 'zxid' | 'session id'

export interface ParsedId {
  /** Unsigned. Digits without 0x are read as decimal. */
  readonly value: bigint
  /** The same digits read as hexadecimal, if that is a different 64-bit value. */
  readonly hexReading?: bigint | undefined
}

/** Parses `0x…` or decimal digits. A session id may be negative, as Java prints a long. Throws `usage`. */
export function parseId(input: string, kind: IdKind): ParsedId {
  const text = input.trim()
  const isUnsigned = /^(0x[\da-f]+|\d+)$/i.test(text)
  const isNegativeSessionId = kind === 'session id' && /^-\d+$/.test(text)
  if (!isUnsigned && !isNegativeSessionId) {
    throw new ZkopsError('usage', `invalid ${kind} "${input}": expected 0x… or decimal digits`, { hint: hexHint(text) })
  }
  const signedValue = BigInt(text)
  if (signedValue > MAX_UINT64 || signedValue < MIN_INT64) {
    throw new ZkopsError('usage', `invalid ${kind} "${input}": does not fit in 64 bits`)
  }
  const value = BigInt.asUintN(64, signedValue)
  const couldBeHex = /^\d{1,16}$/.test(text)
  if (!couldBeHex) return { value }
  const hexReading = BigInt(`0x${text}`)
  return hexReading === value ? { value } : { value, hexReading }
}

/** A hint for text that looks like a file name, or like hexadecimal digits without 0x. */
export function hexHint(text: string): string | undefined {
  const digits = /^(?:log\.|snapshot\.)?([\da-f]{1,16})$/i.exec(text)?.[1]
  return digits === undefined ? undefined : `Write it as 0x${digits} if it is hexadecimal.`
}

/** Throws `usage.ambiguous-id` if the digits, read as hexadecimal, are a session in the data. `exists` takes an unsigned id. */
export function checkSessionId(id: ParsedId, exists: (id: bigint) => boolean): void {
  if (id.hexReading !== undefined && exists(id.hexReading)) throw ambiguousIds([id], 'session id')
}

/** The ids of one command line are taken to have the same base, so that one more run settles them all. */
export function ambiguousIds(ids: readonly ParsedId[], kind: IdKind): ZkopsError {
  const bareIds = ids.filter(({ hexReading }) => hexReading !== undefined)
  const spellings = (field: keyof ParsedId): Record<string, string> =>
    Object.fromEntries(bareIds.map((id) => [`${id.value}`, hex64(id[field]!)]))
  const digits = bareIds.map(({ value }) => `"${value}"`).join(' and ')
  return new ZkopsError('usage.ambiguous-id', `ambiguous ${kind} ${digits}: the digits may be hexadecimal or decimal`, {
    readings: [
      { meaning: 'hexadecimal', spellings: spellings('hexReading') },
      { meaning: 'decimal', spellings: spellings('value') },
    ],
  })
}

/** Parses `4` or `server.4`. Throws `usage`. */
export function parseServerId(text: string): number {
  const id = /^(?:server\.)?(\d{1,15})$/.exec(text)?.[1]
  if (id !== undefined) return Number(id)
  throw new ZkopsError('usage', `invalid server id "${text}": expected a number or server.N`)
}
