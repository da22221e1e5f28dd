/* How much of a file system's free space only root may use. Pure. */
import type { StatsFs } from 'node:fs'

/** The magic numbers of ext2 to ext4, and of overlayfs, which reports the figures of its upper layer. */
const RESERVING_TYPES: ReadonlySet<number> = new Set([0xef53, 0x794c7630])
/** ext4 withholds 2% of the device even from root. That is up to 2.5% of the reported size, which excludes metadata. */
const WITHHELD_SHARE = 0.025
const MAX_WITHHELD_BLOCKS = 4096

type Figures = Pick<StatsFs, 'type' | 'bsize' | 'blocks' | 'bfree' | 'bavail'>

/** The bytes that a user may write beyond `bavail`. On Btrfs or NFS, the rest of `bfree` is not available to root either. */
export function reservedBytesFor(uid: number | undefined, { type, bsize, blocks, bfree, bavail }: Figures): number {
  if (uid !== 0 || !RESERVING_TYPES.has(type)) return 0
  const withheld = Math.min(Math.ceil(blocks * WITHHELD_SHARE), MAX_WITHHELD_BLOCKS)
  return Math.max(0, bfree - bavail - withheld) * bsize
}
