import { ASK_DOCTOR } from '../../support/advice.ts'
import type { FindingCatalogue } from '../../support/finding.ts'

const FALLBACK_REMEDY =
  "Quarantine the snapshot with zkops data repair, which checks that the logs reach back to an older one. Do not rely on the server's own fallback: ephemeral state from a partly loaded snapshot can leak into the next one."

/** The findings reported while reading snapshots. */
export const SNAPSHOT_FINDINGS = {
  'snapshot.truncated': {
    summary: 'The snapshot is truncated.',
    cause: 'A crash or a full disk during the write. Servers write snapshots in place, without fsync.',
    evidence: 'The offset and section where the file ends, and the number of znodes read before that.',
    remedy: FALLBACK_REMEDY,
    source: 'FileSnap.serialize, FileSnap.deserialize (EOFException); SnapStream.isValidCheckedStream',
  },
  'snapshot.seal': {
    summary: 'A snapshot checksum does not match.',
    cause: 'A flipped bit, an overwritten block or a manual edit.',
    evidence: 'The Adler-32 of all preceding data differs from the stored checksum, or no "/" follows the checksum.',
    remedy: FALLBACK_REMEDY,
    source: 'SnapStream.checkSealIntegrity, "CRC corruption"',
  },
  'snapshot.length': {
    summary: 'A length or count in the snapshot is invalid.',
    cause: 'A damaged length field, or damage before it.',
    evidence: 'The value and its offset.',
    remedy: FALLBACK_REMEDY,
    source: 'BinaryInputArchive.checkLength, "Unreasonable length"',
  },
  'snapshot.magic': {
    summary: 'The file does not begin with a snapshot header.',
    cause: 'The file is not a snapshot, or its first block was zeroed or overwritten.',
    evidence: 'The first four bytes.',
    remedy: FALLBACK_REMEDY,
    source: 'FileSnap.deserialize, "mismatching magic headers"',
  },
  'snapshot.null-path': {
    summary: 'A znode has a null path.',
    cause: 'The file is damaged, or a program other than ZooKeeper wrote it.',
    evidence: 'A path of length -1.',
    remedy:
      'Quarantine the snapshot with zkops data repair. A server refuses to start with it and does not try an older one.',
    source: 'DataTree.deserialize (NullPointerException)',
  },
  'snapshot.acl-null': {
    summary: 'An ACL in the snapshot is null, or has a null scheme or id.',
    cause: 'A damaged count or length in an ACL.',
    evidence: 'The ACL id.',
    remedy:
      'Quarantine the snapshot with zkops data repair. A server refuses to start with it and does not try an older one.',
    source: 'ReferenceCountedACLCache.deserialize, "missing acls", NullPointerException',
  },
  'snapshot.compression': {
    summary: 'The snapshot cannot be fully decompressed.',
    cause: 'A truncated or damaged gzip or snappy file.',
    evidence: 'The uncompressed offset that was reached, and the error.',
    remedy: FALLBACK_REMEDY,
    source: 'java.util.zip.GZIPInputStream; snappy-java SnappyInputStream',
  },
  'snapshot.junk-behind-end': {
    summary: 'Extra bytes follow the end of the snapshot.',
    cause: 'A shorter file was copied over a longer one, or data was appended.',
    evidence: 'The offset where the snapshot ends, and the number of extra bytes.',
    remedy:
      'Truncate a copy after the checksum; the snapshot is intact up to there and then loads. Servers silently skip an uncompressed snapshot that does not end with its checksum.',
    source: 'SnapStream.isValidCheckedStream',
  },
  'snapshot.orphan': {
    summary: 'A znode is not preceded by its parent.',
    cause: 'The file is damaged, or a program other than ZooKeeper wrote it. Servers write parents first.',
    evidence: 'The znode. All preceding znodes were checked.',
    remedy: FALLBACK_REMEDY,
    source: 'DataTree.deserialize, "Invalid Datatree, unable to find parent"',
  },
  'snapshot.root-replaced': {
    summary: 'A path without a slash would replace the root znode.',
    cause: 'A damaged path.',
    evidence: 'The path.',
    remedy: FALLBACK_REMEDY,
    source: 'DataTree.deserialize: a path without a slash is the root',
  },
  'snapshot.duplicate': {
    summary: 'A znode appears twice.',
    cause: 'A program other than ZooKeeper wrote the file, or the checksum was recomputed over damaged data.',
    evidence: 'The second occurrence.',
    remedy:
      'Use another snapshot, and find out what created this file. A server keeps only the last occurrence, without its children.',
    source: 'DataTree.deserialize',
  },
  'snapshot.acl-undefined': {
    summary: 'A znode refers to an ACL that the snapshot does not define.',
    cause:
      'The ACL was created while a fuzzy snapshot was written; ACLs are written before znodes. If the snapshot is not fuzzy, it is damaged.',
    evidence: 'The first such znode, the number of znodes, and the ACL ids.',
    remedy:
      'Run "zkops snapshot build" to create a complete snapshot from this one and the logs that follow it. Without those logs, run zkops data doctor. Since 3.8.5 and 3.9.4, replaying the creation of these znodes repairs them. Since 3.8.4 and 3.9.2, a server refuses to start if a replayed transaction touches one ("Failed to fetch acls for").',
    source: 'ReferenceCountedACLCache; ZOOKEEPER-4846',
  },
  'snapshot.ephemeral-without-session': {
    summary: 'An ephemeral znode belongs to a session that the snapshot does not list.',
    cause:
      'The session started or ended while the snapshot was written, a TTL znode uses the encoding of 3.5.3, or the session table is lost.',
    evidence: 'The first such znode, the number of znodes, and the sessions.',
    remedy:
      'None if the following logs create or close the session. A standalone server or a leader deletes any remaining such znodes at startup.',
    source: 'ZooKeeperServer.loadData: kills sessions that are not in the table',
  },
  'snapshot.over-limit': {
    summary: 'A znode is too large for servers with this jute.maxbuffer to read.',
    cause: 'The znode was written with a larger jute.maxbuffer.',
    evidence: 'The first such znode and the number of znodes. The limit is jute.maxbuffer plus its extra size.',
    remedy: 'Start servers with the larger jute.maxbuffer.',
    source: 'BinaryInputArchive.checkLength, "Unreasonable length"',
  },
  'snapshot.root-quota': {
    summary: 'A quota is set for the whole tree.',
    cause: 'The znode /zookeeper/quota/zookeeper_limits exists.',
    evidence: 'The quota znode.',
    remedy:
      'Use a snapshot from before the quota was set, or let the member resync. Servers before 3.8.8 and 3.9.7 refuse to start with this snapshot.',
    source: 'PathTrie.addPath rejects an empty path (IllegalArgumentException)',
  },
  'snapshot.digest-mismatch': {
    summary: 'The tree digest does not match the digest stored in the snapshot.',
    cause:
      'The tree changed without a transaction: through an edit with recomputed checksums, a bug, or a server that deleted ephemeral znodes of expired sessions at startup.',
    evidence: 'Both digests. They must be equal, because no transactions were applied while the snapshot was written.',
    remedy:
      'Compare all members with "zkops data compare" before you resync any of them. A server loads the snapshot and only logs the mismatch.',
    source: 'DataTree.compareSnapshotDigests, "Digests are not matching"',
  },
  'snapshot.digest-charset': {
    summary: 'The digest matches only in a locale without UTF-8.',
    cause:
      'The server ran in the C or POSIX locale (Java 17 or older), which replaces non-ASCII characters in paths with "?".',
    evidence: 'The digest matches only if these characters are replaced with "?".',
    remedy: 'Start all servers with -Dfile.encoding=UTF-8.',
    source: 'DigestCalculator: String.getBytes() in the default charset',
  },
  'snapshot.name-mismatch': {
    summary: 'The zxid in the file name is higher than the zxid at which the snapshot was taken.',
    cause: 'The file was renamed or restored incorrectly.',
    evidence: 'The zxid of the digest, or the stored last zxid, is lower than the zxid in the name.',
    remedy:
      'Rename the file with zkops data repair. Servers trust the name and silently skip the transactions in between.',
    source: 'FileSnap.deserialize: the zxid is that of the name',
  },
  'snapshot.name-form': {
    summary: 'The file extension does not match the compression of the snapshot.',
    cause: 'The file was compressed or decompressed manually.',
    evidence: 'The first bytes and the file extension.',
    remedy: `Servers trust the extension and silently skip the snapshot. ${ASK_DOCTOR}`,
    source: 'SnapStream.getStreamMode, SnapStream.isValidSnapshot',
  },
  'snapshot.stray-copy': {
    summary: 'A copy with a longer name would be read as a snapshot.',
    cause: 'A backup (.bak), or a .tmp file left by a crash.',
    evidence: 'The file name: 3.6 and later ignore everything after its second dot.',
    remedy: ASK_DOCTOR,
    source: 'Util.getZxidFromName',
  },
  'snapshot.flags': {
    summary: 'The snapshot has a last zxid but no digest.',
    cause: 'ZooKeeper 3.9 or later wrote the snapshot with zookeeper.digest.enabled=false.',
    evidence: 'The blocks after the znodes.',
    remedy:
      'Start servers with zookeeper.digest.enabled=false and, since 3.9, the original serializeLastProcessedZxid setting. Servers with digests enabled misread the last zxid as a digest and fail.',
    source: 'DataTree.deserializeZxidDigest, DataTree.deserializeLastProcessedZxid',
  },
  'snapshot.passed-over': {
    summary: 'A newer snapshot is damaged or too new for the requested point, so an older one is used.',
    cause:
      'The snapshot was damaged by a crash during the write or later, or it contains changes from after the requested point.',
    evidence: 'The first finding for the newer snapshot.',
    remedy: 'Run "zkops snapshot verify FILE" for details. To inspect the snapshot anyway, pass the file itself.',
    source: 'zkops',
  },
  'snapshot.not-loaded': {
    summary: 'A server with default settings does not load the snapshot.',
    cause: 'See the other findings.',
    evidence:
      'skips: the check of the first or last bytes fails. fails: reading ends with an error, and the next older snapshot is tried. refuses: the server does not start.',
    remedy: `Do not start the server yet. ${ASK_DOCTOR}`,
    source: 'FileSnap.findNValidSnapshots, FileSnap.deserialize in the newest release line',
  },
  'snapshot.damage-accepted': {
    summary: 'A server loads the damaged snapshot without a warning.',
    cause:
      'Servers do not detect all damage, such as bytes after the last checksum, duplicate znodes or a truncated compressed file.',
    evidence: 'All checks that a server performs pass.',
    remedy: `Do not start the server yet. ${ASK_DOCTOR}`,
    source: 'FileSnap.deserialize in the newest release line',
  },
} satisfies FindingCatalogue
