import { type FindingCatalogue, findingFactory } from '../../support/finding.ts'
import { CHECK_FINDINGS } from './check-findings.ts'

/** The finding codes that are specific to the doctor. */
export const DATA_FINDINGS = {
  ...CHECK_FINDINGS,
  'data.acl-missing': {
    summary: 'A transaction accesses a znode whose ACL is not defined in the snapshot.',
    cause: 'A fuzzy snapshot that missed an ACL (ZOOKEEPER-4846), or corruption.',
    evidence: 'The transaction at which startup fails.',
    remedy:
      'Run zkops data repair. An older snapshot with complete logs restores the ACL, which the logged create transaction contains.',
    source: 'ReferenceCountedACLCache, "Failed to fetch acls for"; 3.8.4, 3.9.2 and later',
  },
  'data.config': {
    summary: 'A configuration error stops the server before it reads its data.',
    cause: 'An invalid myid, dynamic configuration file or setting, as named in the message.',
    evidence: 'The error message of the server.',
    remedy: 'Fix the configuration and leave the data unchanged. Run "zkops config lint" for details.',
    source: 'QuorumPeerConfig.parse; QuorumPeer.start',
  },
  'data.dead-ephemerals': {
    summary: 'Ephemeral znodes whose sessions are not in the session table are deleted at startup.',
    cause: 'Usually the sessions have ended. Corruption or an edit can also produce an unknown owner.',
    evidence: 'The number of affected znodes.',
    remedy: 'No action is needed if the sessions have ended. The deletions are not logged as transactions.',
    source: 'ZooKeeperServer.loadData, killSession',
  },
  'data.digest-mismatch': {
    summary: 'The tree differs from the one to which the transactions were originally applied.',
    cause: 'Lost or foreign transactions, an edited snapshot, or closeSessionTxn being disabled.',
    evidence: 'The first transaction whose digest differs.',
    remedy:
      'Back up the directory first: startup writes a snapshot with a matching digest, so later starts report nothing. Compare a member with the others (zkops data compare --trees), which shows the one that differs.',
    source: 'DataTree.compareDigest, "First digest mismatch on txn"',
  },
  'data.disk-full': {
    summary: 'The disk has no space for the transaction log, or for the snapshot that is written at startup.',
    cause: 'Unrelated files, logs that are never purged, or a disk quota.',
    evidence:
      'The free space and the size of the tree, or "No space left on device" in the log. "zkops data doctor" exempts the warning from its exit code if a start has space, but less than 1 MiB is free.',
    remedy:
      'Enlarge the volume, or free space outside version-2. Delete data files only with zkops data purge; never delete individual logs.',
    source: 'ZooKeeperServer.takeSnapshot terminates the process (exit code 10)',
  },
  'data.elsewhere': {
    summary: 'Data files are in a directory that the server does not read.',
    cause:
      'Files were restored next to version-2, one version-2 was copied into another, or dataDir points to the parent directory.',
    evidence:
      'The directory and the highest zxid in its file names. "zkops data doctor" exempts the warning from its exit code if you inspect a copy of version-2.',
    remedy:
      'Do not start the server: it would begin a new history. First move the files into place with zkops data repair.',
    source: 'FileTxnSnapLog reads version-2 in dataDir and dataLogDir',
  },
  'data.empty-start': {
    summary: 'The server would start with an empty database.',
    cause:
      'An unmounted disk, a wrong dataDir, a directory that cannot be listed, or a damaged snapshot and no other data.',
    evidence:
      'No usable snapshot and no transaction log were found. "zkops data doctor" exempts the warning from its exit code, because the server may be new or emptied for a resync. An empty directory without myid or a zoo.cfg gets no verdict.',
    remedy: 'Check that this is the right directory. Start an ensemble member with zookeeper.db.autocreate=false.',
    source: 'FileTxnSnapLog.restore',
  },
  'data.epoch-accepted': {
    summary: 'acceptedEpoch is lower than currentEpoch.',
    cause:
      'A manual edit, or a file restored from an older copy. Before 3.4.7 and 3.5.2, the message of the server swaps the two epochs.',
    evidence: 'Both values.',
    remedy: 'Run zkops epoch repair. The command raises acceptedEpoch if another member confirms currentEpoch.',
    source: 'QuorumPeer.loadDataBase, "The accepted epoch, … is less than the current epoch"',
  },
  'data.epoch-behind': {
    summary: 'currentEpoch is lower than the epoch of the last transaction.',
    cause:
      'A crash between writing the snapshot and writing the epoch file, or a log from another ensemble. From 3.5.10, 3.6.3 and 3.7.1 on, a server uses currentEpoch.tmp instead if that exists.',
    evidence: 'The epoch of the last zxid and the value in the file.',
    remedy: 'If the data is correct, run "zkops data repair" to write the epoch of the last zxid.',
    source: 'QuorumPeer.loadDataBase, "The current epoch, … is older than the last zxid"',
  },
  'data.epoch-unreadable': {
    summary: 'An epoch file does not contain a valid number.',
    cause: 'A full disk or a crash during the write, or a manual edit. A trailing space is enough.',
    evidence: 'The first line of the file.',
    remedy: 'Run "zkops data repair" to write the value derived from the data.',
    source: 'QuorumPeer.readLongFromFile, "Found … in"',
  },
  'data.hole': {
    summary: 'Transactions are missing between the snapshot and the end of the logs.',
    cause: 'A log was deleted or purged, or an earlier start discarded the end of a log.',
    evidence: 'The first and last missing zxid.',
    remedy:
      'Resync an ensemble member with zkops data repair --remedy data.resync. Otherwise patch the logs from a copy that has the missing transactions.',
    source:
      'FileTxnSnapLog.fastForwardFromEdits does not check for gaps; 3.9.4 and later check between replayed transactions',
  },
  'data.leaked-ephemerals': {
    summary: 'A damaged snapshot leaves stale ephemeral state in memory, which deletes znodes at startup.',
    cause: 'The server falls back to an older snapshot without clearing the sessions and ephemerals of the failed one.',
    evidence: 'The number of znodes deleted from the older snapshot.',
    remedy: 'Quarantine the damaged snapshot with "zkops data repair" before starting the server.',
    source: 'DataTree.deserialize clears nodes only',
  },
  'data.missing': {
    summary: 'A directory is missing and cannot be created.',
    cause: 'An unmounted disk, zookeeper.datadir.autocreate=false, or missing permissions.',
    evidence: 'The directory.',
    remedy: 'Mount the disk. Create the directory only if it is meant to be empty.',
    source: 'FileTxnSnapLog, ZOOKEEPER-1161',
  },
  'data.mixed': {
    summary: 'Transaction logs or snapshots are in the wrong directory.',
    cause:
      'dataLogDir was added or changed, or the two directories were swapped. Releases before 3.4.12 and 3.5.4 serve without these files; later ones refuse to start. A member of 3.4.11 swaps the two directories itself.',
    evidence: 'The directory.',
    remedy: 'Move the logs to dataLogDir and the snapshots to dataDir with zkops data repair.',
    source: 'FileTxnSnapLog.checkLogDir, checkSnapDir; ZOOKEEPER-2967',
  },
  'data.no-logs': {
    summary: 'A snapshot exists, but no transaction log.',
    cause:
      'The logs were deleted, the dataLogDir disk is not mounted, or dataLogDir is unset or wrong. This is normal after a snapshot sync with no later writes, and after a repair that left a single snapshot.',
    evidence:
      'The log directory and the zxid of the snapshot. "zkops data doctor" exempts the warning from its exit code after a snapshot sync, after a repair that quarantined the last log, or if the snapshot is the only one, as after snapshot build. Otherwise this is an error with an unknown loss.',
    remedy:
      'Find the logs before starting the server: mount their disk, or set dataLogDir to their directory. If they are lost, resync a member of an ensemble with zkops data repair --remedy data.resync. For an only server, restore a backup (zkops help restore), or start from the snapshot, which loses every write after the snapshot.',
    source: 'FileTxnSnapLog.restore replays only the logs that it finds',
  },
  'data.no-snapshot': {
    summary: 'Transaction logs exist, but no usable snapshot.',
    cause:
      'The snapshots were deleted, truncated or are unreadable, or the data is from 3.4, which writes no initial snapshot. Releases before 3.5.3 replay the logs; later ones refuse to start. With snapshot.trust.empty, 3.5.5 still refuses, 3.5.6 serves an empty tree, and 3.5.7 and later replay the logs.',
    evidence: 'The files that were found and the first zxid in the logs.',
    remedy:
      'Find the cause first. If the logs begin with the first transaction, run zkops data seed. snapshot.trust.empty loses everything before the first log.',
    source: 'FileTxnSnapLog.restore, ZOOKEEPER-2325',
  },
  'data.no-valid-snapshot': {
    summary: 'Snapshots exist, but the server cannot read any of them.',
    cause: 'All snapshots are damaged.',
    evidence: 'The reason for each snapshot.',
    remedy:
      'If intact snapshots are unreadable, fix their permissions or raise jute.maxbuffer. Otherwise run zkops data repair, or restore a backup.',
    source: 'FileSnap.deserialize, "Not able to find valid snapshots"',
  },
  'data.not-writable': {
    summary: 'The server cannot write to its data directory, or to a file that a start overwrites.',
    cause:
      'A start or a copy as root has left files with the wrong owner, or the file system is read-only. Releases before 3.4.10 and 3.5.3 load the data of a directory that is not writable; later ones refuse to start.',
    evidence: "Owners, modes and mounts, checked for the server's user.",
    remedy:
      "Make the server's user the owner; for the command, run zkops data doctor. If the file system is read-only, check dmesg for disk errors before you remount it.",
    source: 'FileTxnSnapLog, "Cannot write to"; ZooKeeperServer.loadData',
  },
  'data.other-id': {
    summary: 'A member has the server id of another member.',
    cause: "The disk belongs to another member, or that member's directory was copied along with its myid.",
    evidence:
      'The address of that id in the server list, or the myid of a --peer. "zkops data doctor" exempts the warning from its exit code if it concerns a --peer, which may be a copy of this member.',
    remedy: 'Write the correct server id to myid. The data can be kept.',
    source: 'QuorumCnxManager.Listener, "Cannot assign requested address", "Address already in use"',
  },
  'data.peer-part': {
    summary: 'A peer has only some of the transactions that are lost at startup.',
    cause: 'That member was lagging, or has purged its logs.',
    evidence: "The peer's directory and the zxid ranges that it has.",
    remedy:
      'Pass a --peer that has all of the transactions. "zkops log patch" copies what a peer has and reports what is still missing.',
    source: 'zkops data doctor --peer DIR',
  },
  'data.peer-without-logs': {
    summary: 'A directory passed with --peer has no transaction logs.',
    cause: 'The member was wiped, or has a separate dataLogDir.',
    evidence: 'The directory that was checked. "zkops data doctor" exempts the warning from its exit code.',
    remedy: "Pass that member's zoo.cfg or its transaction log directory.",
    source: 'zkops data doctor --peer DIR',
  },
  'data.repeated': {
    summary: 'Transactions are replayed again after later ones.',
    cause: 'A copy of a log, overlapping logs, or a renamed file.',
    evidence: 'The number of repeated records.',
    remedy: 'Run "zkops data doctor" to find the extra file. Replaying old transactions can overwrite newer writes.',
    source: 'FileTxnSnapLog.fastForwardFromEdits, "(highestZxid) > … (next log)"',
  },
  'data.save-first': {
    summary: 'The directory needs a backup before the server is started.',
    cause: 'Startup writes a new snapshot and log, which overwrites the evidence.',
    evidence: 'The data that startup would discard or overwrite.',
    remedy: 'Back up version-2 of both dataDir and dataLogDir.',
    source: 'ZooKeeperServer.loadData takes a snapshot; FileTxnLog.append truncates a log of the same name',
  },
  'data.snapshot-blocked': {
    summary: 'A directory has the name of the snapshot that is written at startup.',
    cause: 'The directory was created manually or by a faulty copy.',
    evidence: 'The directory, whose name contains the last zxid reached at startup.',
    remedy: 'Quarantine the directory with zkops data repair. ZooKeeper never creates such a directory.',
    source: 'ZooKeeperServer.takeSnapshot terminates the process (exit code 10)',
  },
  'data.snapshot-failed': {
    summary: 'A newer snapshot is damaged, and the server falls back to an older one.',
    cause: 'Corruption, or a crash while the snapshot was being written.',
    evidence:
      'Why the snapshot is not loaded, and how the server handles it. "zkops data doctor" exempts the warning from its exit code if the server misses nothing.',
    remedy:
      'If the logs reach back to the older snapshot without a gap, quarantine the damaged one before starting the server.',
    source: 'FileSnap.findNValidSnapshots, FileSnap.deserialize',
  },
  'data.snapshot-oversized': {
    summary: 'An intact snapshot contains a znode that is larger than the server reads.',
    cause: 'jute.maxbuffer is lower than it was when the znode was written.',
    evidence: 'The size in bytes of the longest data or path in the snapshot.',
    remedy:
      'Start all members with a jute.maxbuffer of at least that size, then shrink the znode. Do not quarantine the snapshot.',
    source: 'BinaryInputArchive.checkLength, "Unreasonable length"',
  },
  'data.snapshot-refused': {
    summary: 'A snapshot makes startup fail, even if older snapshots are usable.',
    cause:
      'Corruption that causes an exception other than IOException. A null ACL gives "missing acls", or before 3.4.13 and 3.5.4 a NullPointerException.',
    evidence: 'The exception.',
    remedy: 'If the logs reach back to the previous snapshot without a gap, quarantine the damaged one.',
    source: 'FileSnap.deserialize catches IOException only',
  },
  'data.ttl-lost': {
    summary: 'TTL znodes are deleted at startup.',
    cause: 'zookeeper.extendedTypesEnabled is not set, so TTL znodes are treated as ephemerals of expired sessions.',
    evidence: 'The number of affected znodes.',
    remedy: 'Start all members with -Dzookeeper.extendedTypesEnabled=true again.',
    source: 'EphemeralType.get',
  },
  'data.unlistable': {
    summary: 'The directory cannot be listed.',
    cause: 'The directory lacks read permission.',
    evidence: 'The access rights to the directory, checked for the user running zkops.',
    remedy:
      'Restore the permissions (u+rwx) before starting the server. Otherwise it starts empty and overwrites log.1.',
    source: 'File.listFiles returns null, which FileTxnSnapLog treats as an empty directory',
  },
  'data.unproven-log': {
    summary: 'The transactions in a log have no digests, although earlier transactions do.',
    cause: 'Digests were disabled, an older release wrote the log, or the log is from another ensemble or history.',
    evidence: 'The log and its first zxid.',
    remedy:
      'If digests were not disabled, compare the log with another member (zkops log diff). A server would replay a foreign log, and its higher zxids would win an election.',
    source: 'FileTxnLog.append writes digests since 3.6; DataTree.compareDigest skips transactions without one',
  },
  'data.unreadable': {
    summary: 'A file is not readable.',
    cause: 'A wrong owner or missing permissions.',
    evidence: 'The access rights to the file, checked for the user running zkops.',
    remedy:
      'Make the service user the owner (chown) and grant u+rw. An unreadable log makes startup fail; an unreadable snapshot is skipped.',
    source: 'FileNotFoundException (Permission denied)',
  },
} satisfies FindingCatalogue

export const dataFinding = findingFactory(DATA_FINDINGS)
