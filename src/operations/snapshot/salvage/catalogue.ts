import type { FindingCatalogue } from '../../../support/finding.ts'

const FILL =
  'If the ensemble is healthy, let the member resync. Otherwise salvage with --from OLDER and --logs DIR to restore the data that can be verified.'

/** The findings of `snapshot salvage`, in addition to those of reading the snapshot. */
export const SALVAGE_FINDINGS = {
  'snapshot.lost': {
    summary: 'Part of a damaged snapshot is lost.',
    cause: 'Bytes were overwritten, flipped or removed, so nothing in the range can be trusted.',
    evidence: 'The byte range, the intact znodes around it, and the path found where a znode should start.',
    remedy: FILL,
    source: 'zkops; the layout is that of DataTree.serialize',
  },
  'snapshot.packed-lost': {
    summary: 'Part of a compressed snapshot cannot be decompressed.',
    cause: 'A gzip or snappy file is damaged. Snappy blocks are independent, but gzip cannot continue after damage.',
    evidence: 'The byte range in the compressed file.',
    remedy: FILL,
    source: 'java.util.zip.GZIPInputStream; snappy-java SnappyInputStream',
  },
  'snapshot.lost-parent': {
    summary: 'Intact znodes have lost ancestors.',
    cause: 'The records of their parents are damaged. A server loads a znode only if its parent precedes it.',
    evidence: 'The number of znodes, and the paths of the lost znodes as inferred from their children.',
    remedy: `Inspect the quarantined znodes with zkops snapshot dump FILE. ${FILL}`,
    source: 'DataTree.deserialize, "Invalid Datatree, unable to find parent"',
  },
  'snapshot.acl-lost': {
    summary: 'ACLs of a damaged snapshot are lost.',
    cause: 'The ACL table or the ACL reference of a znode is damaged.',
    evidence: 'The ACL ids and the number of znodes that refer to them.',
    remedy: `A server fails on such znodes, so --accept-loss gives them an ACL that admits only the superuser. Set their ACLs again as the superuser. ${FILL}`,
    source: 'ReferenceCountedACLCache.convertLong, "Failed to fetch acls for"',
  },
  'snapshot.mended': {
    summary: 'The structure around the znodes of a damaged snapshot was repaired.',
    cause: 'A header, count, checksum or digest block is damaged, or extra bytes follow the end.',
    evidence:
      'The repaired part. A checksum is repaired only if another checksum, or its intact remainder, verifies the data that it covers.',
    remedy: 'None.',
    source: 'FileSnap.serialize, SnapStream.sealStream',
  },
  'snapshot.proved': {
    summary: 'The salvaged snapshot is verified as complete.',
    cause:
      'The result matches a checksum of the damaged snapshot, its stored digest, or the digest of the transaction with its zxid.',
    evidence: 'The value that matched. A digest does not cover sessions, ACLs or znodes under /zookeeper.',
    remedy: 'None. You can start a server from the result and the logs that follow it.',
    source: 'DataTree.compareSnapshotDigests, DataTree.compareDigest',
  },
  'snapshot.unproved': {
    summary: 'The salvaged snapshot cannot be verified as complete.',
    cause: 'Data is lost, or the damaged snapshot has no digest to compare.',
    evidence:
      'incomplete: data is known to be lost. unproved: no loss is known, but a value may have changed. replayed: the logs reach the snapshot without a gap, but have no digests (3.4, 3.5).',
    remedy: `Use the result only to inspect or extract data. ${FILL}`,
    source: 'zkops',
  },
  'snapshot.filled': {
    summary: 'The lost data is restored from an older snapshot and the logs.',
    cause: 'The data is verified: the logs have no gap up to the zxid, or the stored digest matches.',
    evidence: 'The number of intact znodes that match, and the numbers of znodes restored and repaired.',
    remedy: 'None.',
    source: 'zkops',
  },
  'snapshot.not-filled': {
    summary: 'The older snapshot is not used.',
    cause: 'The logs have a gap, or intact znodes differ from the replayed tree, and no digest shows which is correct.',
    evidence: 'The reason why the older snapshot cannot be used.',
    remedy: 'Pass the missing logs, or a snapshot that is not older than the gap.',
    source: 'zkops',
  },
  'snapshot.altered': {
    summary: 'Znodes that appear intact are corrupted.',
    cause:
      'A changed value or counter leaves the file structure intact. Only a comparison with an older snapshot and the logs reveals it.',
    evidence: 'The number of such znodes, and the first one.',
    remedy: 'None. The result contains the verified data.',
    source: 'zkops',
  },
} satisfies FindingCatalogue
