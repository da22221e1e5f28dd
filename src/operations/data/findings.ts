import { type FindingCatalogue, findingFactory } from '../../support/finding.ts'

/** Findings about the files in a data directory. */
export const DATA_FINDINGS = {
  'data.snapshot-incomplete': {
    summary: 'A snapshot is incomplete.',
    cause: 'A crash or a full disk while the snapshot was being written. Servers expect and tolerate this.',
    evidence:
      'An uncompressed snapshot does not end with the path "/", or a compressed one does not begin with its magic number.',
    remedy:
      'No action is needed if an older snapshot and the logs after it are intact ("zkops data ls" shows the chain). The file can be quarantined.',
    source: 'SnapStream.isValidSnapshot, Util.isValidSnapshot',
  },
  'data.misplaced': {
    summary: 'A transaction log is in the snapshot directory, or a snapshot is in the log directory.',
    cause: 'dataLogDir was added, removed or swapped with dataDir after files had been written.',
    evidence: 'The file and the two specified directories.',
    remedy:
      'Compare the two directories before moving anything: each may contain a different history. Servers refuse to start until this is fixed.',
    source: 'FileTxnSnapLog, LogDirContentCheckException, SnapDirContentCheckException; ZOOKEEPER-2967',
  },
  'data.root-owned': {
    summary: 'The new directories are owned by root because the service user could not be determined.',
    cause: 'zkops data init was run as root, and root owns the parent directories, as on a new disk.',
    evidence: 'The owner of the parent directories.',
    remedy:
      'No action is needed if the server runs as root. Otherwise change the owner to the service user (chown -R) before the first start.',
    source: 'FileTxnSnapLog, "Cannot write to data directory"',
  },
  'data.stray-copy': {
    summary: 'The data directory contains a copy of a log or snapshot.',
    cause: 'A backup next to the original, or the output of a tool.',
    evidence: 'The file name has more than two dot-separated parts.',
    remedy: 'Run zkops data doctor. ZooKeeper 3.6 and later read the copy as a separate data file.',
    source: 'Util.getZxidFromName',
  },
} satisfies FindingCatalogue

export const PURGE_FINDINGS = {
  'purge.bad-snapshot': {
    summary: 'A snapshot is not counted toward the retention limit.',
    cause: 'Corruption, a crash while the snapshot was being written, or a server that is still writing it.',
    evidence: 'The result of reading the entire snapshot.',
    remedy:
      'No action is needed for the purge: older valid snapshots are kept instead. Inspect a damaged snapshot before the next start.',
    source: 'PurgeTxnLog counts snapshots without reading them, and may keep only damaged ones',
  },
  'purge.keeps-all': {
    summary: 'Nothing is purged, because too little data would remain.',
    cause: 'There are fewer valid snapshots than --keep, none is older than --keep-for, or the logs have a gap.',
    evidence: 'The number of valid snapshots, or the gap.',
    remedy:
      'No action is needed for a new directory. Otherwise run "zkops data ls --verify" to see why snapshots are invalid.',
    source: 'zkops data purge',
  },
  'purge.gap': {
    summary: 'The logs that are kept have a gap.',
    cause: 'The member received a snapshot from the leader instead of the transactions, or a log was deleted.',
    evidence: 'The zxids on both sides of the gap, and a valid snapshot after it.',
    remedy:
      "None for the purge: older files cannot fill the gap. Use another member's files to restore a point inside it.",
    source: 'LearnerHandler.syncFollower (SNAP)',
  },
  'purge.foreign': {
    summary: 'A file is kept because it does not have a name that a server generates.',
    cause: 'A copy next to the original.',
    evidence: 'The file name has more than two dot-separated parts.',
    remedy: 'No action is needed.',
    source: 'Util.getZxidFromName',
  },
} satisfies FindingCatalogue

/** Findings of data compare. Differences between the logs themselves have diff.* codes. */
export const COMPARE_FINDINGS = {
  'compare.no-logs': {
    summary: 'A directory contains no transaction logs, so its history cannot be compared.',
    cause: 'A separate dataLogDir, a member that never logged a transaction, or a wiped disk.',
    evidence: 'The directory.',
    remedy: 'If the logs are in a separate directory, pass it with --log-dir.',
    source: 'zkops data compare',
  },
  'compare.same-id': {
    summary: 'Two directories have the same myid.',
    cause: 'One is a copy of the other, such as a backup or a cloned machine.',
    evidence: 'The server id and the directories.',
    remedy:
      'Omit the copy to see what a majority has, because a copy has no vote. If these are two servers, they keep disconnecting each other: assign the new one its own id and start it empty.',
    source: 'QuorumCnxManager: one connection for each id',
  },
  'compare.tail': {
    summary: 'The last transactions of a history are not in a majority of the directories.',
    cause:
      'The directories were copied at different times, or a member logged the transactions before a quorum had them.',
    evidence:
      'The zxid range. Each directory counts as one member, so the result is inconclusive if the ensemble has more members. The transactions count as uncommitted if the logs of too many voters show that they never had them. An empty or purged directory shows nothing, and a standalone server commits all its transactions. A member that was restored from an old copy looks like one that lagged, so no other directory is recommended if these transactions change znodes.',
    remedy:
      'No action is needed. A leader without these transactions discards them (TRUNC), and a leader that has them commits them. Never copy them to other members manually.',
    source: 'Zab: a transaction is committed when a quorum has logged it',
  },
  'compare.prefix': {
    summary: 'Each history is a prefix of the next.',
    cause: 'A member lags, or the directories of running members were copied or read at different times.',
    evidence:
      'The lowest and the highest last zxid. This note is given only if the voter with the longest history would win an election. It names the directory that has every write.',
    remedy: 'No action is needed. A member that is behind catches up with the leader.',
    source: 'LearnerHandler.syncFollower (DIFF)',
  },
  'compare.given-up': {
    summary: 'A member discarded transactions in a snapshot sync, and they may have been committed.',
    cause:
      'One member was wiped while another was lagging, and the two formed a quorum without these transactions. Alternatively, they were never committed, and a member no longer has logs from that time.',
    evidence: "The zxids in the member's old log, and the number of voters that skipped them.",
    remedy: 'Run "zkops log dump" to see the transactions. Manually reapply the writes that clients need.',
    source: 'LearnerHandler.syncFollower; old logs remain after a SNAP sync',
  },
  'compare.wrong-winner': {
    summary: 'The member that would win the election does not have the correct data.',
    cause: 'A currentEpoch that is ahead of the data, a gap in the logs, or a divergent history.',
    evidence:
      "The member's currentEpoch and last zxid. A directory is recommended only if it is intact, matches its own digests, and has every write that another one has. If the trees differ, a majority must also agree with it. A directory is not intact if its logs have damage or a gap, or if its start would fail or leave a znode without its ACL. That start is simulated for the newest release that could have written the files, ignoring write permissions.",
    remedy:
      'Start the member with the correct data first, as part of a quorum. If the tree of the other member differs, resync it with zkops data repair --remedy data.resync.',
    source: 'FastLeaderElection.totalOrderPredicate: currentEpoch, last zxid, id',
  },
  'compare.no-tree': {
    summary: 'The tree of a directory cannot be restored.',
    cause: 'The snapshots are missing or damaged. With --trees, they may all be newer than the highest common zxid.',
    evidence: 'The directory.',
    remedy: 'Pass the directory that contains the snapshots, or check it with "zkops data doctor".',
    source: 'zkops data compare',
  },
  'compare.trees-differ': {
    summary: 'Directories have different trees for the same part of the history.',
    cause: 'A gap in the logs, a foreign log, an edited snapshot, or a replica that has diverged.',
    evidence:
      'The restored trees, including their ACLs. Sessions are compared only as the owners of ephemeral znodes. Before 3.6, pzxid can differ between healthy members and is ignored. Logs that start at different zxids are not a difference. If the trees are equal, a gap in old logs that ends at a snapshot counts as a snapshot sync.',
    remedy:
      'Do not wipe a member unless data compare names a directory to continue with. Compare two directories with "zkops snapshot diff" to list the znodes that differ.',
    source: 'DigestCalculator: the sum over all znodes',
  },
  'compare.digest-mismatch': {
    summary: "A member's tree does not match the digests in its own logs or snapshot.",
    cause: 'The member has diverged, or the leader that computed the digests had.',
    evidence: 'The first zxid whose digest does not match.',
    remedy: 'Keep the files of all members until a comparison of all of them has shown which tree is right.',
    source: 'DataTree.compareDigest',
  },
  'compare.exclusive': {
    summary: 'A member has writes that another member lacks.',
    cause:
      'Other members formed a quorum without them, for example after a wipe or beside a former standalone server. They may also be uncommitted, belong to another ensemble, or have been deleted in logs that are now purged. A znode that this member lacks also counts, unless its files show that it did not delete it.',
    evidence:
      'The number of znodes, the first 1000 paths, and the commands that save them. A deletion counts as a write. If a member lacks an old znode and the logs of that time are purged, its files may not show whether it deleted the znode or never received it, so no member is recommended. To keep the znode, compare the other members without that one.',
    remedy:
      'Run the printed commands before you start or wipe any member. Restore the znodes that you need with zkops znode import.',
    source: 'LearnerHandler.syncFollower: a member that joins a leader discards what the leader lacks',
  },
} satisfies FindingCatalogue

export const compareFinding = findingFactory(COMPARE_FINDINGS)
