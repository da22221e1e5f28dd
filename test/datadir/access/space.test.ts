import { expect, test } from 'vitest'
import { reservedBytesFor } from '../../../src/datadir/access/space.ts'

const EXT4 = { type: 0xef53, bsize: 4096, blocks: 1_000_000, bfree: 5096, bavail: 0 }

test.each([
  ['root on ext4', 0, {}, 1000],
  ['root on an ext4 that root has filled', 0, { bfree: 4096 }, 0],
  ['the same on 200 MiB', 0, { blocks: 43_852, bfree: 1024 }, 0],
  ['root on Btrfs', 0, { type: 0x9123683e }, 0],
  ['another user', 5, {}, 0],
  ['an unknown user', undefined, {}, 0],
])('the reserved blocks of %s', (_, uid, figures, blocks) => {
  expect(reservedBytesFor(uid, { ...EXT4, ...figures })).toBe(blocks * 4096)
})
