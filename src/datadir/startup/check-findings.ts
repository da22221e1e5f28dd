import { ASK_DOCTOR } from '../../support/advice.ts'
import type { FindingCatalogue } from '../../support/finding.ts'

/** The codes of the checks on limits, the loaded tree and the older files. */
export const CHECK_FINDINGS = {
  'data.acl-undefined': {
    summary: 'A znode refers to an ACL that the server does not have.',
    cause:
      'A snapshot that was written while the ACL changed, or damage. Since 3.8.4 and 3.9.2, a logged transaction on the znode also prevents the start.',
    evidence: 'The znode, its ACL id and the number of affected znodes.',
    remedy: ASK_DOCTOR,
    source: 'ReferenceCountedACLCache.convertLong, "Failed to fetch acls for"; ZOOKEEPER-4846',
  },
  'data.earlier-loss': {
    summary: 'Older snapshots or logs contain data that the current tree lacks.',
    cause:
      'An earlier start with an empty snapshot, snapshot.trust.empty, or a missing or damaged log. A deliberate restore has the same effect. On a member, the last transactions of an epoch may never have been committed.',
    evidence: 'The znodes that are missing or outdated, a snapshot whose digest contradicts the log, or reused zxids.',
    remedy:
      'Copy both directories now, before a purge deletes the older files. Restore a backup, or resync the member with zkops data repair --remedy data.resync. Otherwise recover the values from the older files with "zkops log dump" and zkops snapshot dump.',
    source: 'ZooKeeperServer.loadData writes a snapshot of whatever it loaded',
  },
  'data.heap': {
    summary: 'The Java heap is too small for the data tree.',
    cause: 'The tree has grown, or -Xmx was lowered. A server keeps every znode in memory.',
    evidence:
      'The heap size and the estimated size of the tree: paths, values and about 350 bytes per znode. "zkops data doctor" exempts the warning from its exit code if the heap size is unknown.',
    remedy:
      'Raise -Xmx to at least twice the size of the tree. Otherwise find the largest subtrees with zkops snapshot du, and empty them with zkops snapshot build --empty.',
    source: 'DataTree.deserialize, "java.lang.OutOfMemoryError: Java heap space"',
  },
  'data.history': {
    summary: 'The extent of the comparison with the older files.',
    cause: '--check-history was passed.',
    evidence: 'The number of transactions compared, and the zxid ranges that no readable log covers.',
    remedy: 'No action is needed. Gaps are normal after a purge or a resync.',
    source: 'zkops data doctor --check-history',
  },
  'data.limit-overflow': {
    summary: 'The server computes a negative length limit and rejects all data.',
    cause:
      'jute.maxbuffer plus its extra size overflows a 32-bit integer. From 3.5.7 on, 1 GiB is enough. Fixed in 3.8.5 and 3.9.3.',
    evidence: 'The release, jute.maxbuffer and zookeeper.jute.maxbuffer.extrasize.',
    remedy: 'Set jute.maxbuffer to a positive value below 1 GiB. Do not change the data files.',
    source: 'BinaryInputArchive.checkLength, "Unreasonable length"; ZOOKEEPER-4843',
  },
  'data.property-ignored': {
    summary: 'The server ignores a property that was meant to set its length limit.',
    cause: 'The value has a unit or exceeds 2147483647, or the name has the wrong prefix.',
    evidence: 'The property and its value.',
    remedy: 'Set -Djute.maxbuffer or -Dzookeeper.jute.maxbuffer.extrasize to a number of bytes.',
    source: 'BinaryInputArchive; Integer.getInteger',
  },
  'data.record-oversized': {
    summary: 'An intact log record is longer than the server reads.',
    cause:
      'jute.maxbuffer was lowered, or a session with many ephemeral znodes ended. The limit is jute.maxbuffer plus its extra size, or before 3.5.7 plus 1024 bytes.',
    evidence: 'The type, session, first path and size of the record, and the size of the longest record.',
    remedy: 'Start all members with a jute.maxbuffer that covers the longest record. Do not truncate the log.',
    source: 'BinaryInputArchive.checkLength, "Unreasonable length"; ZOOKEEPER-4306',
  },
  'data.root-quota': {
    summary: 'A quota is set on the root znode, which stops servers before 3.8.8 and 3.9.7.',
    cause: 'A client created /zookeeper/quota/zookeeper_limits directly. The setquota command refuses the root.',
    evidence: 'The transaction that created the znode.',
    remedy:
      'Start the server with 3.8.8, 3.9.7 or later, and delete the znode. For other repairs, run zkops data doctor.',
    source: 'DataTree.createNode, PathTrie.addPath, "Invalid path"',
  },
} satisfies FindingCatalogue
