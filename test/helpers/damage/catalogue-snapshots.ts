/* Failures of snapshots (S). */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type CatalogueEntry, empty, entry, noise } from './catalogue-entry.ts'
import { type DamagedDirectory, nodeOffsets, pathsIn } from './damaged-directory.ts'

const TYPES_ON = ['zookeeper.extendedTypesEnabled=true']

export const SNAPSHOTS: readonly CatalogueEntry[] = [
  entry('S1', 'newest snapshot empty', (v) => void v.snapshot().cut(0)),
  entry('S1', 'newest snapshot cut', (v) => void v.snapshot().cut(v.snapshot().bytes.length >> 1)),
  entry('S1', 'newest snapshot all zeros', (v) => void v.snapshot().zero(0)),
  entry('S1', 'zeros at the end', (v) => void v.snapshot().zero(v.snapshot().bytes.length - 40)),
  entry('S1', 'noise behind the end', (v) => void v.snapshot().edit((bytes) => Buffer.concat([bytes, noise(50)]))),
  entry('S1', 'a directory named like a snapshot', (v) => void mkdirSync(join(v.version2, 'snapshot.f0'))),
  entry('S2', 'flipped bit in a value', (v) => {
    const { aclAt } = nodeOffsets(v.snapshot().bytes, pathsIn(v.snapshot().bytes).at(-1)!)
    v.snapshot().flip(aclAt - 1)
  }),
  entry('S2', 'length of a path', (v) => {
    const { at } = nodeOffsets(v.snapshot().bytes, pathsIn(v.snapshot().bytes).at(-1)!)
    v.snapshot().edit((bytes) => void bytes.writeInt32BE(3, at))
  }),
  entry('S2', 'a parent that is not there', (v) => {
    const { at } = nodeOffsets(v.snapshot().bytes, pathsIn(v.snapshot().bytes).at(-1)!)
    v.snapshot().flip(at + 5)
  }),
  entry('S2', 'another magic', (v) => void v.snapshot().flip(0)),
  entry('S2', 'another version and dbid, sealed', (v) => {
    v.snapshot().reseal((bytes) => {
      bytes[7]! ^= 1
      bytes[15]! ^= 1
    })
  }),
  entry('S2', 'flipped bit in what is behind the nodes', (v) => void v.snapshot().flip(-20)),
  entry('S3', 'owner that no session has, seal wrong', (v) => {
    const bytes = v.snapshot().bytes
    const path = pathsIn(bytes).find((one) => bytes.readBigInt64BE(nodeOffsets(bytes, one).aclAt + 52) === 0n)!
    const { aclAt } = nodeOffsets(bytes, path)
    v.snapshot().edit((all) => void all.writeBigInt64BE(0x123456789abcdefn, aclAt + 52))
  }),
  entry('S3', 'owner in the last znodes, seal wrong', (v) => {
    const bytes = v.snapshot().bytes
    for (const path of pathsIn(bytes).slice(-4)) {
      const { aclAt } = nodeOffsets(bytes, path)
      v.snapshot().edit((all) => void all.writeBigInt64BE(0x123456789abcdefn, aclAt + 52))
    }
  }),
  entry('S2', 'flipped bit in a session', (v) => void v.snapshot().flip(21)),
  entry('S2', '100 snapshots that fail in front', (v) => failing(v, 100)),
  entry('S2', '99 snapshots that fail in front', (v) => failing(v, 99)),
  entry('S3', 'an owner of no kind, seal wrong', (v) => own(v, -0x00ff00000000ffffn)),
  entry('S3', 'an owner of no kind, seal wrong, types on', (v) => own(v, -0x00ff00000000ffffn), { flags: TYPES_ON }),
  entry('S3', 'the owner of a TTL, seal wrong', (v) => own(v, BigInt.asIntN(64, 0xff00000000001234n))),
  entry('S3', 'the owner of a TTL, seal wrong, types on', (v) => own(v, BigInt.asIntN(64, 0xff00000000001234n)), {
    flags: TYPES_ON,
  }),
  entry('S3', 'the owner of a container, seal wrong', (v) => own(v, -(1n << 63n))),
  entry('S3', 'packed snapshot with a flipped byte', (v) => {
    const packed = v.snapshot().gzip()
    packed.flip(packed.bytes.length >> 1, 3)
  }),
  entry('S4', 'ACL vector null', (v) => {
    v.snapshot().edit((bytes) => {
      // behind the header and the sessions: count, then the first id
      const sessions = bytes.readInt32BE(16)
      bytes.writeInt32BE(-1, 20 + 12 * sessions + 4 + 8)
      return bytes
    })
  }),
  entry('S4', 'too many access lists', (v) => {
    v.snapshot().edit((bytes) => void bytes.writeInt32BE(0x7fffffff, 20 + 12 * bytes.readInt32BE(16)))
  }),
  entry('S4', 'an access list too long', (v) => {
    v.snapshot().edit((bytes) => void bytes.writeInt32BE(0x40000000, 20 + 12 * bytes.readInt32BE(16) + 12))
  }),
  entry('S4', 'unknown extended owner, types on', unknownOwner, { flags: ['zookeeper.extendedTypesEnabled=true'] }),
  entry('S4', 'unknown extended owner, types off', unknownOwner),
  entry('S5', 'newest snapshot cut, its log gone', (v) => {
    v.snapshot().cut(v.snapshot().bytes.length >> 1)
    v.log(1).remove()
  }),
  entry('S6', 'no snapshots', removeSnapshots),
  entry('S6', 'no snapshots, trusted', removeSnapshots, { flags: ['zookeeper.snapshot.trust.empty=true'] }),
  entry(
    'S6',
    'no snapshots and the first log gone, trusted',
    (v) => {
      removeSnapshots(v)
      v.log(v.logs.length - 1).remove()
    },
    { flags: ['zookeeper.snapshot.trust.empty=true'] },
  ),
  entry('S6', 'all snapshots cut', (v) => {
    for (let i = 0; i < v.snapshots.length; i++) v.snapshot(i).cut(v.snapshot(i).bytes.length - 3)
  }),
  entry('S6', 'only an empty log', (v) => {
    removeSnapshots(v)
    for (const name of v.logs) rmSync(join(v.version2, name))
    v.write('log.1', '')
  }),
  entry('S7', 'all snapshots fail their seal', corruptSnapshotChecksums),
  entry('S7', 'all snapshots fail, trusted', corruptSnapshotChecksums, {
    flags: ['zookeeper.snapshot.trust.empty=true'],
  }),
  entry('S7', 'only a packed one, damaged', (v) => {
    while (v.snapshots.length > 1) v.snapshot(1).remove()
    const packed = v.snapshot().gzip()
    packed.cut(packed.bytes.length - 30)
  }),
  entry('S8', 'only an empty snapshot', (v) => {
    for (const name of v.logs) rmSync(join(v.version2, name))
    while (v.snapshots.length > 1) v.snapshot(1).remove()
    v.snapshot().cut(0)
  }),
  entry('S8', 'only a cut snapshot', (v) => {
    for (const name of v.logs) rmSync(join(v.version2, name))
    while (v.snapshots.length > 1) v.snapshot(1).remove()
    v.snapshot().cut(100)
  }),
  entry('S8', 'nothing at all', empty),
  entry('S8', 'nothing, db.autocreate off', empty, { flags: ['zookeeper.db.autocreate=false'] }),
  entry(
    'S8',
    'nothing, db.autocreate off, initialize',
    (v) => {
      empty(v)
      writeFileSync(join(v.dir, 'initialize'), '')
    },
    { flags: ['zookeeper.db.autocreate=false'] },
  ),
  entry('S8', 'whole, db.autocreate off', () => {}, { flags: ['zookeeper.db.autocreate=false'] }),
  entry('S8', 'no version-2', (v) => rmSync(v.version2, { recursive: true })),
  entry('S8', 'no version-2, datadir.autocreate off', (v) => rmSync(v.version2, { recursive: true }), {
    flags: ['zookeeper.datadir.autocreate=false'],
  }),
  entry('S9', 'no logs', (v) => {
    for (const name of v.logs) rmSync(join(v.version2, name))
  }),
  entry('S10', 'newest snapshot named too high', (v) => v.snapshot().rename('snapshot.60')),
  entry('S10', 'newest snapshot named above all', (v) => v.snapshot().rename('snapshot.f000')),
  entry('S10', 'newest snapshot named too low', (v) => v.snapshot().rename('snapshot.20')),
  entry('S10', 'the oldest snapshot over the newest', (v) => {
    const oldest = v.snapshot(v.snapshots.length - 1).bytes
    v.snapshot().edit(() => oldest)
  }),
  entry('S10', 'a name that is no signed long', (v) => v.snapshot().rename('snapshot.ffffffffffffffff')),
  entry('S10', 'a negative name', (v) => v.snapshot().rename('snapshot.-5')),
  entry('S10', 'newest snapshot renamed .bak', (v) => v.snapshot().rename(`${v.snapshots.at(-1)}.bak`)),
  entry('S10', 'only a snapshot .bak, no logs', (v) => {
    for (const name of v.logs) rmSync(join(v.version2, name))
    while (v.snapshots.length > 1) v.snapshot(1).remove()
    v.snapshot().rename(`${v.snapshots.at(-1)}.bak`)
  }),
  entry('S11', 'cut behind the first seal', (v) => {
    v.snapshot().edit((bytes) =>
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
  entry('S11', 'a wrong digest, sealed', (v) => {
    v.snapshot().reseal((bytes) => {
      for (const left of [67, 46]) {
        const at = bytes.length - left
        if (bytes.subarray(at - 5, at).equals(Buffer.from([0, 0, 0, 1, 0x2f]))) bytes[at + 13 + 19]! ^= 1
      }
    })
  }),
  entry('S11', 'a value edited, sealed', (v) => {
    const path = pathsIn(v.snapshot().bytes).at(-1)!
    v.snapshot().reseal((bytes) => {
      const { aclAt } = nodeOffsets(bytes, path)
      bytes[aclAt - 1]! ^= 1
    })
  }),
  entry('S11', 'digests off', () => {}, { flags: ['zookeeper.digest.enabled=false'] }),
  entry('S11', 'digests and last zxid off', () => {}, {
    flags: ['zookeeper.digest.enabled=false', 'zookeeper.serializeLastProcessedZxid.enabled=false'],
  }),
  entry('S12', 'packed and whole', (v) => void v.snapshot().gzip()),
  entry('S12', 'packed and cut', (v) => {
    const packed = v.snapshot().gzip()
    packed.cut(packed.bytes.length >> 1)
  }),
  entry('S12', 'packed and empty', (v) => void v.snapshot().gzip().cut(0)),
  entry(
    'S12',
    'packed under the plain name',
    (v) =>
      void v
        .snapshot()
        .gzip(v.snapshots.at(-1)!.concat('.x'))
        .rename(v.snapshots.at(-1) ?? 'snapshot.1'),
  ),
  entry('S12', 'packed by snappy', (v) => void v.snapshot().snappy()),
  entry('S12', 'packed by snappy and cut', (v) => {
    const packed = v.snapshot().snappy()
    packed.cut(packed.bytes.length >> 1)
  }),
  entry('S12', 'packed by snappy with a flipped byte', (v) => {
    const packed = v.snapshot().snappy()
    packed.flip(packed.bytes.length >> 1, 3)
  }),
  entry('S12', 'packed by snappy and empty', (v) => void v.snapshot().snappy().cut(0)),
  entry('S12', 'not packed, but named so', (v) => v.snapshot().rename(`${v.snapshots.at(-1)}.snappy`)),
  entry('S12', 'noise behind what is packed', (v) => {
    v.snapshot()
      .gzip()
      .edit((bytes) => Buffer.concat([bytes, noise(20)]))
  }),
  entry('S12', 'upper-case ending', (v) => {
    const name = v.snapshots.at(-1)!
    v.snapshot().gzip(`${name}.GZ`)
  }),
]

/** Gives the first znode of nobody an owner, the seal unchanged. */
function own(v: DamagedDirectory, owner: bigint): void {
  const bytes = v.snapshot().bytes
  const path = pathsIn(bytes).find((one) => bytes.readBigInt64BE(nodeOffsets(bytes, one).aclAt + 52) === 0n)!
  const { aclAt } = nodeOffsets(bytes, path)
  v.snapshot().edit((all) => void all.writeBigInt64BE(owner, aclAt + 52))
}

function failing(v: DamagedDirectory, count: number): void {
  const bytes = Buffer.concat([noise(30), Buffer.from([0, 0, 0, 1, 0x2f])])
  for (let i = 0; i < count; i++) v.write(`snapshot.${(0x1000 + i).toString(16)}`, bytes)
}

function unknownOwner(v: DamagedDirectory): void {
  const path = pathsIn(v.snapshot().bytes).at(-1)!
  v.snapshot().reseal((bytes) => {
    bytes.writeBigInt64BE(BigInt.asIntN(64, 0xff01000000001234n), nodeOffsets(bytes, path).aclAt + 52)
  })
}

export function removeSnapshots(v: DamagedDirectory): void {
  for (const name of v.snapshots) rmSync(join(v.version2, name))
}

export function corruptSnapshotChecksums(v: DamagedDirectory): void {
  for (let i = 0; i < v.snapshots.length; i++) v.snapshot(i).flip(10)
}
