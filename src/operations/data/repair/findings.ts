import type { FindingCatalogue } from '../../../support/finding.ts'

/** The remedy codes, and the findings of data repair itself. */
export const REPAIR_FINDINGS = {
  'data.repair-unfinished': {
    summary: 'A change to the data directory was interrupted, leaving a mix of old and new files.',
    cause: 'zkops was killed, or a write failed.',
    evidence: 'The bundle in zkops-undo, which records the old and new files.',
    remedy:
      'Run "zkops data repair" to resume the change, or "zkops data undo" to undo it. Do not start the server until then.',
    source: 'zkops data repair, data seed, epoch repair',
  },
  'data.no-repair': {
    summary: 'The files need no repair.',
    cause: 'A start can also fail for a reason outside the data files, such as a port, a key store or the JVM.',
    evidence: 'The simulated start, and whether the ports were checked.',
    remedy: 'If the server does not start, pass its log to "zkops diagnose LOG".',
    source: 'zkops data doctor',
  },
  'data.undo-unreadable': {
    summary: 'An undo bundle cannot be read, so its change may be incomplete.',
    cause: 'Another zkops release wrote the bundle in a different format, or bundle.json is damaged.',
    evidence:
      'The bundle directory and its format version. "zkops data doctor" exempts the warning from its exit code, because no server reads undo bundles.',
    remedy:
      'Use the zkops release that wrote the bundle. If the change is complete and will not be undone, move the bundle out of zkops-undo. Until then, changes to the directory are refused.',
    source: 'zkops data undo',
  },
  'data.resync': {
    summary: 'A member is wiped and receives a full copy of the data from the leader.',
    cause: 'Proposed by zkops data doctor for damage on one member of a healthy ensemble.',
    evidence: 'The last zxid known to the member.',
    remedy:
      'Resync only while a quorum without this member is up and has its writes, which --connect checks. Never wipe a second member before the first has rejoined. Start the member with zookeeper.db.autocreate=false.',
    source: 'Learner.syncWithLeader; ZooKeeperServer.loadData, ZOOKEEPER-3512',
  },
  'data.set-aside': {
    summary: 'A member is stopped and emptied, after its tree was exported to this machine.',
    cause: 'The member has served outside the quorum. If it rejoined with its files, it would keep a different tree.',
    evidence: 'The other members serve without it.',
    remedy: 'Run "zkops data repair --member ID --remedy data.set-aside", and then "zkops diagnose --collect".',
    source: 'LearnerHandler.syncFollower compares only zxids',
  },
  'data.resync-others': {
    summary: 'All other members are emptied and receive the data of one member.',
    cause: 'A majority has lost its files, and may have formed a quorum with an empty tree.',
    evidence: 'The znodes in the files of every member.',
    remedy: 'For the member that has the data, run "zkops data repair --member ID --remedy data.resync-others".',
    source: 'ZOOKEEPER-261',
  },
  'data.ensemble': {
    summary: 'Whether the rest of the ensemble has the transactions that this member would lose.',
    cause: 'The repair was run with --ensemble or --connect.',
    evidence: 'The members that are leading or following at or past the last zxid that this member loses.',
    remedy:
      'If the other members have no quorum at that zxid, wait for them or accept the loss. If they do, keep them running until this member has rejoined.',
    source: 'FastLeaderElection.totalOrderPredicate; Learner.syncWithLeader',
  },
  'data.seed': {
    summary: 'A snapshot is built from logs that begin with the first transaction.',
    cause: 'Proposed by zkops data doctor for logs without a usable snapshot.',
    evidence: 'The zxid of the first record, and the digests checked during the replay.',
    remedy: 'Run "zkops data seed" instead of setting snapshot.trust.empty, which also accepts incomplete logs.',
    source: 'FileTxnSnapLog.restore, ZOOKEEPER-2325',
  },
  'data.snapshot-name': {
    summary: 'The zxid in the name of a snapshot is higher than that of its contents.',
    cause: 'The snapshot was renamed, restored under another name, or overwritten.',
    evidence: "The zxid in the snapshot's digest or last-zxid block.",
    remedy:
      'Rename the snapshot to the zxid that it contains with zkops data repair. Servers skip every transaction up to the zxid in the name.',
    source: 'FileSnap.deserialize takes the zxid from the name',
  },
  'log.mend': {
    summary: 'A log is rewritten from its own records, each verified by its checksum.',
    cause: 'Proposed by zkops data doctor for a damaged header, length field, end marker or checksum field.',
    evidence: 'The framing damage found around each record.',
    remedy: 'Run zkops data repair --remedy log.mend. Checksums are never recomputed over unverified bytes.',
    source: 'FileTxnLog',
  },
  'log.covered': {
    summary: 'A damaged log that startup does not need is quarantined, or its damaged beginning is removed.',
    cause:
      'Proposed by zkops data doctor because servers also read the log that precedes a snapshot, and fail if it is damaged.',
    evidence: 'The next log, or the intact records after the damage, continue the snapshot without a gap.',
    remedy:
      'Run zkops data repair --remedy log.covered. Without that log, points in time before the snapshot cannot be restored.',
    source: 'FileTxnLog.FileTxnIterator.init opens the last log named below the zxid',
  },
  'log.heal': {
    summary: 'A single wrong byte in a record is corrected.',
    cause: 'Proposed by zkops data doctor for a checksum mismatch caused by a flipped bit on disk or in memory.',
    evidence:
      'The offset and value of the only byte that makes the checksum match. The digests of that transaction and all later ones match the resulting tree.',
    remedy:
      'Run zkops data repair --remedy log.heal. This remedy requires digests, so it is unavailable with 3.4, 3.5 or digest.enabled=false.',
    source: 'Adler-32 in FileTxnLog; TxnDigest, ZOOKEEPER-3114',
  },
  'log.swapped': {
    summary: 'Transaction logs with swapped names are renamed.',
    cause:
      'Proposed by zkops data doctor for logs that were renamed or copied incorrectly. Servers order logs by name.',
    evidence: 'The first zxid of each of these logs matches the name of another.',
    remedy: 'Run "zkops data repair --remedy log.swapped" to name each log after its first record.',
    source: 'FileTxnLog.getLogFiles',
  },
  'log.patch': {
    summary: "Missing records are copied from another member's logs.",
    cause: 'Proposed by zkops data doctor for gaps that a --peer can fill.',
    evidence: 'The peer has identical records on both sides of the gap.',
    remedy: 'Run zkops data repair --remedy log.patch --peer DIR.',
    source: 'zkops log patch',
  },
  'log.truncate': {
    summary: 'The logs are truncated after the last verified record, and newer snapshots are quarantined.',
    cause: 'Proposed by zkops data doctor when the remaining transactions cannot be recovered.',
    evidence: 'The zxids, znodes and bytes that are discarded.',
    remedy:
      'Look for a backup or another member first. Never truncate the same range on a majority, because the other members then lose it too.',
    source: 'FileTxnLog.truncate keeps newer snapshots, which restore the truncated transactions',
  },
  'snapshot.directory': {
    summary: 'A directory has the name of a snapshot.',
    cause: 'An operator error or a faulty restore.',
    evidence: 'The directory.',
    remedy:
      'Quarantine the directory with zkops data repair. Servers skip it when loading, but treat its name as a zxid when counting snapshots.',
    source: 'FileSnap.findNValidSnapshots',
  },
  'snapshot.rebuild': {
    summary: 'A broken chain is replaced by one snapshot of everything that can still be replayed.',
    cause: 'Proposed by zkops data doctor for transactions that are permanently lost.',
    evidence: 'The missing zxids.',
    remedy: 'Look for a backup or another member first. The rebuild does not recover the missing transactions.',
    source: 'FileTxnSnapLog.restore; since 3.9.4, a gap between replayed transactions makes startup fail',
  },
  'epoch.repair': {
    summary: 'The epoch files are set to the values derived from the data.',
    cause: 'Proposed by zkops data doctor for a member that refuses to start because of its epoch files.',
    evidence: 'The epoch of the last zxid and the epochs of the other members.',
    remedy: 'Run zkops epoch repair.',
    source: 'QuorumPeer.loadDataBase',
  },
} satisfies FindingCatalogue
