/* Determines what the servers of a release line can read. formats/snapshot/writer.ts describes the blocks. */

import { KNOWN_RELEASES, releaseOf } from '../../config/release.ts'
import type { Compression } from '../../io/decompress.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { TreeCounts } from '../../tree/kernel/tree-kernel.ts'
import type { LoadedSnapshot } from '../../tree/load.ts'
import type { SnapshotContent } from './tree-bytes.ts'

/** The release line 3.N that introduced each feature. */
export const SINCE_MINOR = { containers: 5, configZnode: 5, compression: 6, digest: 6, lastZxid: 9 } as const

/** Selects the trailer blocks of the release line, or else keeps the source's, which reflect its writer's settings. */
export function blocksOf(
  zookeeper: string | undefined,
  snapshot: Pick<LoadedSnapshot, 'digest' | 'lastZxid'> | null,
  digests: boolean,
  compression: Compression,
): SnapshotContent['blocks'] {
  if (zookeeper === undefined) {
    if (snapshot === null) return { digest: digests, lastZxid: false }
    // A last-zxid block alone loads only with digests disabled. Without both blocks, any settings work.
    const digest = snapshot.digest !== null
    return { digest, lastZxid: digest && snapshot.lastZxid !== null }
  }
  const minor = minorOf(zookeeper)
  if (compression !== 'none' && minor < SINCE_MINOR.compression) {
    throw new ZkopsError('usage', `ZooKeeper ${zookeeper} cannot read compressed snapshots (added in 3.6)`)
  }
  return { digest: minor >= SINCE_MINOR.digest, lastZxid: minor >= SINCE_MINOR.lastZxid }
}

/** Refuses container and TTL znodes for a release line that would mistake them for ephemerals. */
export function releaseRefusal(
  zookeeper: string | undefined,
  { containers, ttls }: Pick<TreeCounts, 'containers' | 'ttls'>,
): Refusal | null {
  if (zookeeper === undefined || minorOf(zookeeper) >= SINCE_MINOR.containers || containers + ttls === 0) return null
  const why = `ZooKeeper ${zookeeper} would treat ${containers} containers and ${ttls} TTL znodes as ephemeral znodes of expired sessions and delete them at startup`
  return refusal('not-in-line', why, { containers, ttls })
}

/** Whether this release line creates /zookeeper/config in an empty tree; undefined if no release is specified. */
export function startsWithConfig(zookeeper: string | undefined): boolean | undefined {
  return zookeeper === undefined ? undefined : minorOf(zookeeper) >= SINCE_MINOR.configZnode
}

/** Throws `usage`. */
export function minorOf(zookeeper: string): number {
  const release = releaseOf(zookeeper)
  if (release === undefined) {
    throw new ZkopsError(
      'usage',
      `invalid ZooKeeper version "${zookeeper}": expected a release line from ${KNOWN_RELEASES}`,
    )
  }
  return release.minor
}
