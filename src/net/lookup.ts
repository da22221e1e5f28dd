/*
 * Resolves member host names. Only two lookups run at a time (half of libuv's four threads), so two that hang block
 * all others and delay the exit of the process. Concurrent lookups of one name are therefore shared, and the C
 * library's resolver gives up on a name server after three fifths of the timeout.
 */
import type { LookupAddress } from 'node:dns'
import { lookup } from 'node:dns/promises'
import type { LookupFunction } from 'node:net'

/** The original value. Child processes, including servers, must not inherit the override below. */
export const RES_OPTIONS: string | undefined = process.env.RES_OPTIONS
process.env.RES_OPTIONS ??= resolverOptions(1)

function resolverOptions(seconds: number): string {
  return `timeout:${seconds} attempts:3`
}

/** The C library caps its timeout at this value. */
const MAX_ATTEMPT_SECONDS = 30
/** Each attempt gets a fifth of the timeout. */
const TIMEOUT_MS_PER_ATTEMPT_SECOND = 5000

let attemptSeconds = 1

/** Scales the resolver's timeout unless the user set RES_OPTIONS. The C library reads it at the first lookup. */
export function allowLookupTime(timeoutMs: number): void {
  const seconds = Math.min(MAX_ATTEMPT_SECONDS, Math.round(timeoutMs / TIMEOUT_MS_PER_ATTEMPT_SECOND))
  if (RES_OPTIONS !== undefined || seconds <= attemptSeconds) return
  attemptSeconds = seconds
  process.env.RES_OPTIONS = resolverOptions(seconds)
}

const SLOW_LOOKUP_MS = 250
const SLOW_LOOKUP_TTL_MS = 10_000

const lookups = new Map<string, Promise<readonly LookupAddress[]>>()

/** Returns the addresses in the resolver's order, and throws its errors. */
export function addressesOf(host: string): Promise<readonly LookupAddress[]> {
  return lookups.getOrInsertComputed(host, () => startLookup(host))
}

/** A slow result is cached briefly, because one check opens several connections to each member. */
function startLookup(host: string): Promise<readonly LookupAddress[]> {
  const started = performance.now()
  const forget = () => lookups.delete(host)
  const result = lookup(host, { all: true })
  result.then(
    () => (performance.now() - started < SLOW_LOOKUP_MS ? forget() : setTimeout(forget, SLOW_LOOKUP_TTL_MS).unref()),
    forget,
  )
  return result
}

/** The `lookup` option for sockets. */
export const lookupOnce: LookupFunction = (host, { all }, callback) => {
  addressesOf(host).then(
    (addresses) => {
      const { address, family } = addresses[0]!
      if (all) callback(null, [...addresses])
      else callback(null, address, family)
    },
    (error) => callback(error, ''),
  )
}
