/* Reduces znodes to values that can be compared between restored trees, logs and running servers. */

import { crc32 } from 'node:zlib'
import type { Acl } from '../../change/znodes/model.ts'

/** Whether all members must have the same znode at this path. */
export const isShared = (path: string): boolean => !path.startsWith('/zookeeper/')

/** The size of a stat as the digest covers it. */
const DIGESTED_STAT_BYTES = 60

const ZERO_STAT = new Uint8Array(DIGESTED_STAT_BYTES)

/**
 * A restored tree keeps no values, only the CRC of each znode's path, value and stat. A CRC is linear, so an XOR with the
 * CRC of the stat leaves a number that depends on the path and the value alone.
 */
export const withoutStat = (digest: number, stat: Uint8Array): number => digest ^ crc32(stat)

/** Computes the `value` of a `ZnodeState`. The digest uses an empty path for the root znode. */
export function valueFingerprint(path: string, data: Uint8Array | null): number {
  const start = crc32(data ?? new Uint8Array(), crc32(Buffer.from(path === '/' ? '' : path)))
  return withoutStat(crc32(ZERO_STAT, start), ZERO_STAT)
}

/** Computes the `acl` of a `ZnodeState`, ignoring order and duplicates. */
export function aclFingerprint(acl: readonly Acl[]): string {
  return [...new Set(acl.map(({ perms, scheme, id }) => `${perms} ${scheme} ${id}`))].sort().join('\n')
}
