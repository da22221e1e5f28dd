/* Resolves host names with the system resolver and a timeout of two seconds. */

import { systemErrorCode } from '../../support/errors.ts'
import { withTimeout } from '../../support/with-timeout.ts'
import type { Resolved } from '../java/inet.ts'

const LOOKUP_TIMEOUT_MS = 2000

/** The addresses of a name, or Java's error message. */
type LookupResult = readonly string[] | string

const isLookupError = (result: LookupResult): result is string => typeof result === 'string'

let hasTimedOut = false

/** True if a lookup has timed out. The system resolver continues it, which would keep the process alive. */
export function hasAbandonedLookups(): boolean {
  return hasTimedOut
}

/** Returns all addresses of each name, IPv4 first, or Java's error message if the name does not resolve. */
export async function lookUp(hosts: Iterable<string>): Promise<ReadonlyMap<string, LookupResult>> {
  const uniqueHosts = [...new Set(hosts)]
  if (uniqueHosts.length === 0) return new Map()
  const { lookup } = await import('node:dns')
  const results = new Map<string, LookupResult>()
  const lookUpHost = (host: string) =>
    new Promise<void>((resolve) => {
      lookup(host, { all: true, order: 'ipv4first' }, (error, addresses) => {
        results.set(host, error === null ? addresses.map(({ address }) => address) : javaLookupError(host, error))
        resolve()
      })
    })
  await withTimeout(Promise.all(uniqueHosts.map(lookUpHost)), LOOKUP_TIMEOUT_MS)
  for (const host of uniqueHosts) {
    if (results.has(host)) continue
    hasTimedOut = true
    results.set(host, `${host}: Temporary failure in name resolution`)
  }
  return results
}

/** Returns the first address of each name, which is the one that the server's parser uses. */
export async function resolveForServer(hosts: Iterable<string>): Promise<ReadonlyMap<string, Resolved>> {
  const results = await lookUp(hosts)
  return new Map([...results].map(([host, result]) => [host, firstAddress(host, result)]))
}

function firstAddress(host: string, result: LookupResult): Resolved {
  if (isLookupError(result)) return { error: result }
  return result.length === 0 ? { error: host } : { address: result[0]! }
}

function javaLookupError(host: string, error: NodeJS.ErrnoException): string {
  const isTemporary = systemErrorCode(error) === 'EAI_AGAIN'
  return `${host}: ${isTemporary ? 'Temporary failure in name resolution' : 'Name or service not known'}`
}
