/* Failures of snapshots (S). */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type CatalogueEntry, empty, entry, noise } from './catalogue-entry.ts'
import { type DamagedDirectory, nodeOffsets, pathsIn } from './damaged-directory.ts'

const TYPES_ON = ['zookeeper.extendedTypesEnabled=true']

export const SNAPSHOTS: readonly CatalogueEntry[] = [
  entry('S1', 'newest snapshot empty', (d) => void d.snapshot().cut(0)),
  entry('S1', 'newest snapshot cut', (d) => void d.snapshot().cut(d.snapshot().bytes.length >> 1)),
  entry('S1', 'newest snapshot all zeros', (d) => void d.snapshot().zero(0)),
  entry('S1', 'zeros at the end', (d) => void d.snapshot().zero(d.snapshot().bytes.length - 40)),
  entry('S1', 'noise after the end', (d) => void d.snapshot().edit((bytes) => Buffer.concat([bytes, noise(50)]))),
  entry('S1', 'a directory named like a snapshot', (d) => void mkdirSync(join(d.version2, 'snapshot.f0'))),
  entry('S2', 'flipped bit in a value', (d) => {
    const { aclAt } = nodeOffsets(d.snapshot().bytes, pathsIn(d.snapshot().bytes).at(-1)!)
    d.snapshot().flip(aclAt - 1)
  }),
  entry('S2', 'length of a path', (d) => {
    const { at } = nodeOffsets(d.snapshot().bytes, pathsIn(d.snapshot().bytes).at(-1)!)
    d.snapshot().edit((bytes) => void bytes.writeInt32BE(3, at))
  }),
  entry('S2', 'a parent that is missing', (d) => {
    const { at } = nodeOffsets(d.snapshot().bytes, pathsIn(d.snapshot().bytes).at(-1)!)
    d.snapshot().flip(at + 5)
  }),
  entry('S2', 'another magic', (d) => void d.snapshot().flip(0)),
  entry('S2', 'another version and dbid, checksums recomputed', (d) => {
    d.snapshot().reseal((bytes) => {
      bytes[7]! ^= 1
      bytes[15]! ^= 1
    })
  }),
  entry('S2', 'flipped bit after the nodes', (d) => void d.snapshot().flip(-20)),
  entry('S3', 'owner that no session has, wrong checksum', (d) => {
    const bytes = d.snapshot().bytes
    const path = pathsIn(bytes).find((one) => bytes.readBigInt64BE(nodeOffsets(bytes, one).aclAt + 52) === 0n)!
    const { aclAt } = nodeOffsets(bytes, path)
    d.snapshot().edit((all) => void all.writeBigInt64BE(0x123456789abcdefn, aclAt + 52))
  }),
  entry('S3', 'owner in the last znodes, wrong checksum', (d) => {
    const bytes = d.snapshot().bytes
    for (const path of pathsIn(bytes).slice(-4)) {
      const { aclAt } = nodeOffsets(bytes, path)
      d.snapshot().edit((all) => void all.writeBigInt64BE(0x123456789abcdefn, aclAt + 52))
    }
  }),
  entry('S2', 'flipped bit in a session', (d) => void d.snapshot().flip(21)),
  entry('S2', '100 snapshots that are newer and invalid', (d) => addInvalidSnapshots(d, 100)),
  entry('S2', '99 snapshots that are newer and invalid', (d) => addInvalidSnapshots(d, 99)),
  entry('S3', 'an owner of an unknown kind, wrong checksum', (d) => setOwner(d, -0x00ff00000000ffffn)),
  entry('S3', 'an owner of an unknown kind, wrong checksum, types on', (d) => setOwner(d, -0x00ff00000000ffffn), {
    flags: TYPES_ON,
  }),
  entry('S3', 'the owner of a TTL, wrong checksum', (d) => setOwner(d, BigInt.asIntN(64, 0xff00000000001234n))),
  entry(
    'S3',
    'the owner of a TTL, wrong checksum, types on',
    (d) => setOwner(d, BigInt.asIntN(64, 0xff00000000001234n)),
    {
      flags: TYPES_ON,
    },
  ),
  entry('S3', 'the owner of a container, wrong checksum', (d) => setOwner(d, -(1n << 63n))),
  entry('S3', 'compressed snapshot with a flipped byte', (d) => {
    const compressed = d.snapshot().gzip()
    compressed.flip(compressed.bytes.length >> 1, 3)
  }),
  entry('S4', 'ACL vector null', (d) => {
    d.snapshot().edit((bytes) => {
      // The ACL count and the first ACL id follow the header and the sessions.
      const sessions = bytes.readInt32BE(16)
      bytes.writeInt32BE(-1, 20 + 12 * sessions + 4 + 8)
      return bytes
    })
  }),
  entry('S4', 'too many ACLs', (d) => {
    d.snapshot().edit((bytes) => void bytes.writeInt32BE(0x7fffffff, 20 + 12 * bytes.readInt32BE(16)))
  }),
  entry('S4', 'an ACL too long', (d) => {
    d.snapshot().edit((bytes) => void bytes.writeInt32BE(0x40000000, 20 + 12 * bytes.readInt32BE(16) + 12))
  }),
  entry('S4', 'unknown extended owner, types on', unknownOwner, { flags: ['zookeeper.extendedTypesEnabled=true'] }),
  entry('S4', 'unknown extended owner, types off', unknownOwner),
  entry('S5', 'newest snapshot cut, its log gone', (d) => {
    d.snapshot().cut(d.snapshot().bytes.length >> 1)
    d.log(1).remove()
  }),
  entry('S6', 'no snapshots', removeSnapshots),
  entry('S6', 'no snapshots, trusted', removeSnapshots, { flags: ['zookeeper.snapshot.trust.empty=true'] }),
  entry(
    'S6',
    'no snapshots and the first log gone, trusted',
    (d) => {
      removeSnapshots(d)
      d.log(d.logs.length - 1).remove()
    },
    { flags: ['zookeeper.snapshot.trust.empty=true'] },
  ),
  entry('S6', 'all snapshots cut', (d) => {
    for (let i = 0; i < d.snapshots.length; i++) d.snapshot(i).cut(d.snapshot(i).bytes.length - 3)
  }),
  entry('S6', 'only an empty log', (d) => {
    removeSnapshots(d)
    for (const name of d.logs) rmSync(join(d.version2, name))
    d.write('log.1', '')
  }),
  entry('S7', 'all snapshots have a wrong checksum', corruptSnapshotChecksums),
  entry('S7', 'all snapshots fail, trusted', corruptSnapshotChecksums, {
    flags: ['zookeeper.snapshot.trust.empty=true'],
  }),
  entry('S7', 'only a compressed snapshot, damaged', (d) => {
    while (d.snapshots.length > 1) d.snapshot(1).remove()
    const compressed = d.snapshot().gzip()
    compressed.cut(compressed.bytes.length - 30)
  }),
  entry('S8', 'only an empty snapshot', (d) => {
    for (const name of d.logs) rmSync(join(d.version2, name))
    while (d.snapshots.length > 1) d.snapshot(1).remove()
    d.snapshot().cut(0)
  }),
  entry('S8', 'only a cut snapshot', (d) => {
    for (const name of d.logs) rmSync(join(d.version2, name))
    while (d.snapshots.length > 1) d.snapshot(1).remove()
    d.snapshot().cut(100)
  }),
  entry('S8', 'nothing at all', empty),
  entry('S8', 'nothing, db.autocreate off', empty, { flags: ['zookeeper.db.autocreate=false'] }),
  entry(
    'S8',
    'nothing, db.autocreate off, initialize',
    (d) => {
      empty(d)
      writeFileSync(join(d.dir, 'initialize'), '')
    },
    { flags: ['zookeeper.db.autocreate=false'] },
  ),
  entry('S8', 'intact, db.autocreate off', () => {}, { flags: ['zookeeper.db.autocreate=false'] }),
  entry('S8', 'no version-2', (d) => rmSync(d.version2, { recursive: true })),
  entry('S8', 'no version-2, datadir.autocreate off', (d) => rmSync(d.version2, { recursive: true }), {
    flags: ['zookeeper.datadir.autocreate=false'],
  }),
  entry('S9', 'no logs', (d) => {
    for (const name of d.logs) rmSync(join(d.version2, name))
  }),
  entry('S10', 'newest snapshot named too high', (d) => d.snapshot().rename('snapshot.60')),
  entry('S10', 'newest snapshot named above all', (d) => d.snapshot().rename('snapshot.f000')),
  entry('S10', 'newest snapshot named too low', (d) => d.snapshot().rename('snapshot.20')),
  entry('S10', 'the oldest snapshot over the newest', (d) => {
    const oldest = d.snapshot(d.snapshots.length - 1).bytes
    d.snapshot().edit(() => oldest)
  }),
  entry('S10', 'a name beyond a signed long', (d) => d.snapshot().rename('snapshot.ffffffffffffffff')),
  entry('S10', 'a negative name', (d) => d.snapshot().rename('snapshot.-5')),
  entry('S10', 'newest snapshot renamed .bak', (d) => d.snapshot().rename(`${d.snapshots.at(-1)}.bak`)),
  entry('S10', 'only a snapshot .bak, no logs', (d) => {
    for (const name of d.logs) rmSync(join(d.version2, name))
    while (d.snapshots.length > 1) d.snapshot(1).remove()
    d.snapshot().rename(`${d.snapshots.at(-1)}.bak`)
  }),
  entry('S11', 'cut after the first checksum', (d) => {
    d.snapshot().edit((bytes) =>
      bytes.subarray(
        0,
        Math.max(
          ...[46, 67]
            .map((left) => bytes.length - left + 13)
            .filter((at) => bytes.subarray(at - 5, at).equals(Buffer.from([0, 0, 0, 1, 0x2f]))),
          0,
        ) || bytes.length,
      ),
    )
  }),
  entry('S11', 'a wrong digest, checksums recomputed', (d) => {
    d.snapshot().reseal((bytes) => {
      for (const left of [67, 46]) {
        const at = bytes.length - left
        if (bytes.subarray(at - 5, at).equals(Buffer.from([0, 0, 0, 1, 0x2f]))) bytes[at + 13 + 19]! ^= 1
      }
    })
  }),
  entry('S11', 'a value edited, checksums recomputed', (d) => {
    const path = pathsIn(d.snapshot().bytes).at(-1)!
    d.snapshot().reseal((bytes) => {
      const { aclAt } = nodeOffsets(bytes, path)
      bytes[aclAt - 1]! ^= 1
    })
  }),
  entry('S11', 'digests off', () => {}, { flags: ['zookeeper.digest.enabled=false'] }),
  entry('S11', 'digests and last zxid off', () => {}, {
    flags: ['zookeeper.digest.enabled=false', 'zookeeper.serializeLastProcessedZxid.enabled=false'],
  }),
  entry('S12', 'compressed and intact', (d) => void d.snapshot().gzip()),
  entry('S12', 'compressed and cut', (d) => {
    const compressed = d.snapshot().gzip()
    compressed.cut(compressed.bytes.length >> 1)
  }),
  entry('S12', 'compressed and empty', (d) => void d.snapshot().gzip().cut(0)),
  entry(
    'S12',
    'compressed under the plain name',
    (d) =>
      void d
        .snapshot()
        .gzip(d.snapshots.at(-1)!.concat('.x'))
        .rename(d.snapshots.at(-1) ?? 'snapshot.1'),
  ),
  entry('S12', 'snappy', (d) => void d.snapshot().snappy()),
  entry('S12', 'snappy and cut', (d) => {
    const compressed = d.snapshot().snappy()
    compressed.cut(compressed.bytes.length >> 1)
  }),
  entry('S12', 'snappy with a flipped byte', (d) => {
    const compressed = d.snapshot().snappy()
    compressed.flip(compressed.bytes.length >> 1, 3)
  }),
  entry('S12', 'snappy and empty', (d) => void d.snapshot().snappy().cut(0)),
  entry('S12', 'uncompressed with a .snappy name', (d) => d.snapshot().rename(`${d.snapshots.at(-1)}.snappy`)),
  entry('S12', 'noise after the compressed stream', (d) => {
    d.snapshot()
      .gzip()
      .edit((bytes) => Buffer.concat([bytes, noise(20)]))
  }),
  entry('S12', 'upper-case suffix', (d) => {
    const name = d.snapshots.at(-1)!
    d.snapshot().gzip(`${name}.GZ`)
  }),
]

/** Sets an owner on the first persistent znode, without updating the checksum. */
function setOwner(d: DamagedDirectory, owner: bigint): void {
  const bytes = d.snapshot().bytes
  const path = pathsIn(bytes).find((one) => bytes.readBigInt64BE(nodeOffsets(bytes, one).aclAt + 52) === 0n)!
  const { aclAt } = nodeOffsets(bytes, path)
  d.snapshot().edit((all) => void all.writeBigInt64BE(owner, aclAt + 52))
}

function addInvalidSnapshots(d: DamagedDirectory, count: number): void {
  const bytes = Buffer.concat([noise(30), Buffer.from([0, 0, 0, 1, 0x2f])])
  for (let i = 0; i < count; i++) d.write(`snapshot.${(0x1000 + i).toString(16)}`, bytes)
}

function unknownOwner(d: DamagedDirectory): void {
  const path = pathsIn(d.snapshot().bytes).at(-1)!
  d.snapshot().reseal((bytes) => {
    bytes.writeBigInt64BE(BigInt.asIntN(64, 0xff01000000001234n), nodeOffsets(bytes, path).aclAt + 52)
  })
}

export function removeSnapshots(d: DamagedDirectory): void {
  for (const name of d.snapshots) rmSync(join(d.version2, name))
}

export function corruptSnapshotChecksums(d: DamagedDirectory): void {
  for (let i = 0; i < d.snapshots.length; i++) d.snapshot(i).flip(10)
}
