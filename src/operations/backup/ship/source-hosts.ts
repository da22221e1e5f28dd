/*
 * Tells a clone from its original by their hosts. The files cannot: a clone that is backed up first continues the
 * timeline, and would become "latest".
 */

import { isIP } from 'node:net'
import type { Catalog } from '../../../backup/catalog.ts'
import type { Position } from '../../../backup/format.ts'
import { ZkopsError } from '../../../support/errors.ts'
import type { Listing, Source } from '../source/source.ts'

/** Loopback and wildcard addresses, and the default name of a container, which changes with every run. */
const ANONYMOUS_HOST = /^(localhost(\..*)?|127\.[\d.]+|0\.0\.0\.0|\[?::1?\]?|[\da-f]{12})$/

/** The names that identify a member's ensemble: its own host, and those in its server list. */
export function hostsOf({ host }: Source, { memberHosts = [] }: Listing): readonly string[] | undefined {
  const names = [...(host === undefined ? [] : [host]), ...memberHosts].map((name) => name.toLowerCase())
  const hosts = [...new Set(names)].filter((name) => !ANONYMOUS_HOST.test(name))
  return hosts.length === 0 ? undefined : hosts
}

/** Throws `refused.other-host` if the source takes the place of a member that has no host in common with it. */
export function requireKnownHost(catalog: Catalog, timeline: number, source: Source, listing: Listing): void {
  const hosts = hostsOf(source, listing)
  if (hosts === undefined) return
  const { positions } = catalog.content(timeline)
  const isRelated = (position: Position): boolean =>
    position.source === source.label || somePair(position.hosts ?? [], hosts, isSameHost)
  if (positions.some(isRelated)) return

  // Without both server lists, a source with another id may be a member that was not backed up before.
  const isReplaced = ({ id, hosts: storedHosts = [] }: Position): boolean => {
    const hasBothLists = storedHosts.length > 1 && hosts.length > 1
    return (id === listing.id || hasBothLists) && somePair(storedHosts, hosts, areComparable)
  }
  const original = positions.findLast(isReplaced)
  if (original === undefined) return
  const { location } = catalog.repository.store
  const message = `${source.label} may be a clone: the backups in ${location} are of ${original.source}, and they have no host in common`
  throw new ZkopsError('refused.other-host', message, {
    hint: `Back up a clone to a repository of its own. If the server has moved or was renamed, pass --timeline ${timeline} once.`,
  })
}

function somePair(a: readonly string[], b: readonly string[], test: (a: string, b: string) => boolean): boolean {
  return a.some((first) => b.some((second) => test(first, second)))
}

/** A short name stands for any qualified form of it. */
const isSameHost = (a: string, b: string): boolean => a === b || a.startsWith(`${b}.`) || b.startsWith(`${a}.`)

/** A name and an address may be the same host. */
const areComparable = (a: string, b: string): boolean => isIP(a) === isIP(b)
