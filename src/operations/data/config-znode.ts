/* Reads the membership from /zookeeper/config in a snapshot. Servers maintain that znode since 3.5. */

import { type ReadableSnapshot, type ReadSnapshotOptions, readSnapshot } from '../../datadir/read/read-snapshot.ts'
import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { ROW, ROW_WORDS } from '../../formats/snapshot/kernel/kernel.ts'
import { type Membership, membershipOf } from '../../net/observe/membership.ts'

const CONFIG = Buffer.from('/zookeeper/config')

/** Returns null if the snapshot has no membership. Damage after the znode is ignored. Throws `input.*`. */
export async function configIn(snapshot: ReadableSnapshot, options: ReadSnapshotOptions): Promise<Membership | null> {
  for await (const part of readSnapshot(snapshot, options)) {
    if (part.kind !== 'nodes') continue
    const { bytes, table, count } = part
    for (let row = 0; row < count; row++) {
      const pathAt = table[row * ROW_WORDS + ROW.at]! + INT_BYTES
      const dataAt = table[row * ROW_WORDS + ROW.dataAt]!
      if (CONFIG.compare(bytes, pathAt, dataAt) !== 0) continue
      const text = Buffer.from(bytes.subarray(dataAt + INT_BYTES, table[row * ROW_WORDS + ROW.aclAt]!)).toString()
      return membershipOf(text.split('\n'), 'config-znode')
    }
  }
  return null
}
