import type { FindingCatalogue } from '../../support/finding.ts'

/** The findings reported while reading transaction logs. */
export const LOG_FINDINGS = {
  'log.torn-tail': {
    summary: 'The last record of the log is incomplete.',
    cause:
      'Power was lost or the server was killed during a write. This is normal in the newest log, and the incomplete record remains when the log gets older. If the file itself ends inside the record, it may instead have been cut, as by an interrupted copy.',
    evidence:
      'The file or its non-zero bytes end inside a record, and nothing valid follows. mayBeCut is true if no padding follows. "zkops data doctor" exits with 1 if the newest log may have been cut and preAllocSize does not explain its end. Otherwise it exempts the warning, as it does for other log damage that the server skips without missing anything.',
    remedy:
      "None if padding follows: the record was never fully written, so it was never acknowledged. The server ignores it and starts its next log at that zxid. If the file may have been cut, copy it again, or compare its last zxid with another member's.",
    source: 'FileTxnIterator.next; ZOOKEEPER-1573, all releases behave alike',
  },
  'log.zero-hole': {
    summary: 'A zeroed region in the middle of the log hides valid records.',
    cause: 'Lost sectors, a sparse copy, or a restore from a bad block.',
    evidence: 'A record length of 0, followed by records with valid checksums.',
    remedy:
      'Do not start the server: all releases treat a length of 0 as the end of the file and silently drop the rest. If the member belongs to a running ensemble, resync it with zkops data repair, which first checks that the others have its writes. Otherwise back up all files, then salvage the log.',
    source: 'Util.readTxnBytes: length 0 is the end of the file',
  },
  'log.checksum': {
    summary: "A record's checksum does not match its content.",
    cause: 'A flipped bit on disk or in memory, an overwritten block, or a manual edit.',
    evidence: 'The Adler-32 of the payload differs from the stored checksum.',
    remedy:
      'If the member belongs to a running ensemble, resync it with zkops data repair, which first checks that the others have its writes. Otherwise restore a backup and its logs, or see in "zkops data doctor" what a truncation would drop. All releases refuse to start, so nothing is lost yet. Never recompute the checksum (TxnLogToolkit -r): the server would apply the damaged record.',
    source: 'FileTxnIterator.next, "CRC check failed"; ZOOKEEPER-2994',
  },
  'log.length': {
    summary: "A record's length field is invalid or exceeds the limit.",
    cause: 'The length field is damaged, or a valid record was written with a larger jute.maxbuffer.',
    evidence:
      'The length is negative, exceeds jute.maxbuffer plus its extra size, or extends past the end of the file although valid records follow. The finding states whether the record is intact at that length.',
    remedy:
      'If the record is intact, start the server with the larger jute.maxbuffer. Otherwise the log is damaged: see "zkops explain log.checksum".',
    source: 'BinaryInputArchive.checkLength, "Unreasonable length"; Util.readTxnBytes',
  },
  'log.end-mark': {
    summary: 'The end marker of a record is not 0x42.',
    cause: 'A flipped bit in the end marker, or in a length field that now points elsewhere.',
    evidence: 'The byte that was found, and whether valid records follow.',
    remedy:
      'Do not start the server: all releases drop the rest of the file and only log "Last transaction was partial", as they do for a harmless incomplete last record. If the member belongs to a running ensemble, resync it with zkops data repair, which first checks that the others have its writes. Otherwise back up all files, then salvage the log.',
    source: 'FileTxnIterator.next, Util.readTxnBytes',
  },
  'log.undecodable': {
    summary: 'A record has a valid checksum but cannot be decoded as its type.',
    cause: 'The checksum was recomputed over damaged data, or the writer has a bug.',
    evidence: 'The body is too short for its fields, or contains an unreasonable length.',
    remedy:
      'Follow the remedy for log.checksum. A server silently treats a short body as the end of the file, and refuses to start on an unreasonable length.',
    source: 'SerializeUtils.deserializeTxn',
  },
  'log.unknown-type': {
    summary: 'A record has an unknown type.',
    cause: 'A newer version wrote the record, or the checksum was recomputed over damaged data.',
    evidence: 'The type number.',
    remedy: 'Start the version that wrote the record. Releases that do not know a type refuse to start.',
    source: 'SerializeUtils.deserializeTxn, "Unsupported Txn with type="',
  },
  'log.magic': {
    summary: 'The file does not begin with a log header.',
    cause: 'The file is not a log, or its first block was zeroed or overwritten.',
    evidence: 'The first four bytes, and whether valid records start at offset 16.',
    remedy: 'Run zkops data repair, which rewrites the header if valid records start at offset 16.',
    source: 'FileTxnIterator.inStreamCreated, "invalid magic number"',
  },
  'log.header-short': {
    summary: 'The file is shorter than its 16-byte header.',
    cause: 'The disk filled up or the server crashed while the file was created.',
    evidence: 'The file size.',
    remedy:
      'If this is the newest log, quarantine it with zkops data repair; it cannot have contained any records. All releases refuse to start with it.',
    source: 'FileHeader, EOFException',
  },
  'log.empty': {
    summary: 'The log file is empty.',
    cause: 'The disk filled up or the server crashed between creating the file and writing its header.',
    evidence: 'The size of 0, and whether this is the newest log.',
    remedy:
      'If this is the newest log, quarantine it with zkops data repair (3.9.3 and later delete it automatically; older releases refuse to start). Otherwise its transactions are missing: do not delete it just to make the server start.',
    source: 'ZOOKEEPER-2332, ZOOKEEPER-1621',
  },
  'log.junk-behind-end': {
    summary: 'Bytes that are not records follow the end of the log.',
    cause: 'Recycled blocks, or a shorter log copied over a longer one.',
    evidence:
      'The first zero length and the non-zero bytes after it. Records with zxids that were already seen are counted.',
    remedy: 'None needed. No release reads past a zero length.',
    source: 'Util.readTxnBytes',
  },
  'log.gap': {
    summary: 'Transactions are missing between two adjacent records.',
    cause:
      'A log or part of a log was deleted, purged, or dropped during an earlier start. After a SNAP sync, a gap is normal if a snapshot covers it.',
    evidence: 'The zxids on both sides, and whether a snapshot exists at or after the last missing zxid.',
    remedy:
      'If the member belongs to a running ensemble, resync it with zkops data repair, which first checks that the others have its writes. Up to 3.9.3, a server starts and serves wrong data. 3.9.4 and later refuse a gap during replay, but not one directly after the snapshot.',
    source: 'ZKDatabase.addCommittedProposal (3.9.4); ZOOKEEPER-4925',
  },
  'log.duplicate': {
    summary: 'Two adjacent records have the same zxid, or a run of records is repeated.',
    cause:
      'A request that could not be marshalled is logged as an error with the current zxid; or a follower logged records again while it synchronized.',
    evidence: 'Both zxids and offsets.',
    remedy: 'None. All releases tolerate duplicate zxids.',
    source: 'PrepRequestProcessor.pRequestHelper',
  },
  'log.out-of-order': {
    summary: 'A zxid is lower than an earlier one.',
    cause: 'Mixed histories, overlapping logs, or a renamed file.',
    evidence: 'Both zxids.',
    remedy:
      'Find the file that does not belong here with zkops data doctor. A server applies such records again in file order, which can undo newer writes.',
    source: 'FileTxnIterator, "(highestZxid) > (next log)"',
  },
  'log.overlap': {
    summary: 'A log starts at or below the last zxid of the previous log.',
    cause: 'A copy, a restore over existing files, or two histories in one directory.',
    evidence: 'The last zxid of the previous log and the first zxid of this one.',
    remedy:
      'Find the log that does not belong here with zkops data doctor. The overlap is harmless only if both logs contain the same records.',
    source: 'FileTxnIterator reads by name',
  },
  'log.name-mismatch': {
    summary: 'The file name does not match the zxid of the first record.',
    cause: 'The file was renamed or restored incorrectly.',
    evidence: 'The file name and the first zxid.',
    remedy:
      'Rename the file with zkops data repair, which checks that the zxids are then continuous. Servers order logs by name, so old writes can be replayed over newer ones.',
    source: 'FileTxnLog.getLogFiles, Util.getZxidFromName',
  },
  'log.stray-copy': {
    summary: 'A copy with a longer name would be read as a log.',
    cause: 'A backup (.bak) or the output of a tool (.fixed, .chopped) left in version-2.',
    evidence: 'The file name: 3.6 and later ignore everything after its second dot.',
    remedy: 'Run zkops data doctor. 3.4 and 3.5 ignore the file, which leaves a silent gap if it is the only copy.',
    source: 'Util.getZxidFromName',
  },
  'log.epoch-step': {
    summary: 'The first transactions of a new epoch are missing.',
    cause: 'A log or part of a log is missing around a leader change. After a SNAP sync, a snapshot covers the gap.',
    evidence: 'The zxids on both sides: the later epoch is higher, and its counter is not 1.',
    remedy:
      'Follow the remedy for log.gap. No release detects this gap: the check in 3.9.4 and later works only within one epoch. A jump to counter 1 of a later epoch is normal and is not reported.',
    source: 'ZKDatabase.addCommittedProposal (3.9.4); ZxidUtils',
  },
  'log.foreign-dbid': {
    summary: 'The database id in a log header is not 0, or differs from that of the other logs.',
    cause: 'The log has another origin, or a byte in its header changed.',
    evidence: 'The dbid in the header and the dbid of most other logs. Servers write 0 and ignore this field.',
    remedy:
      'Compare the log with another member to check that it belongs to this history. If it does not, run "zkops data doctor" before a server replays it.',
    source: 'FileHeader; FileTxnLog.dbId is never set',
  },
  'log.header-version': {
    summary: 'The version in a log header is not 2.',
    cause: 'A byte changed, or a program other than ZooKeeper wrote the file.',
    evidence: 'The version. All releases ignore this field.',
    remedy: 'None needed for the records.',
    source: 'FileTxnLog.VERSION',
  },
  'log.directory': {
    summary: 'A directory has the name of a log.',
    cause: 'An operator error or a restore.',
    evidence: 'The directory name.',
    remedy: 'Quarantine the directory with zkops data repair. All releases try to open it and refuse to start.',
    source: 'FileTxnLog.getLogFiles lists names only; FileNotFoundException',
  },
  'log.compression': {
    summary: 'The file cannot be fully decompressed.',
    cause: 'A truncated or damaged gzip or snappy file.',
    evidence: 'The uncompressed offset that was reached.',
    remedy: 'Use another copy. The part that could be decompressed was read.',
    source: 'RFC 1952; snappy-java SnappyOutputStream',
  },
  'log.mended': {
    summary: 'The framing of a record was damaged, but its checksum verifies the payload.',
    cause:
      'A flipped bit in an end marker, a length field or the upper half of a checksum field; a truncated end marker; or a lost header.',
    evidence: 'The stored Adler-32 matches the payload at the reported length.',
    remedy: 'None. Salvage writes the record with repaired framing.',
    source: 'FileTxnLog.append: the checksum covers the payload only',
  },
  'log.snapshot-above': {
    summary: 'A snapshot contains transactions that log chop drops.',
    cause: 'The snapshot was taken after the truncation point.',
    evidence: 'The zxid in the file name.',
    remedy:
      'Do not start a server on the truncated logs together with this snapshot, which it would load. "zkops snapshot build --at ZXID" writes a complete directory.',
    source: 'FileTxnSnapLog.restore uses the newest snapshot',
  },
  'log.quarantined': {
    summary: 'Part of a log contains invalid or misplaced records.',
    cause: 'The log is damaged, or records from an older, longer file remain after its end.',
    evidence:
      'The byte range. Unless it is all zeros, it is saved in quarantine/, named after the log and the offsets.',
    remedy: 'Keep the quarantined bytes until you have confirmed that the data is correct.',
    source: 'zkops log salvage',
  },
  'log.lost': {
    summary: 'Transactions are lost, or may be lost.',
    cause: 'A log is damaged or missing.',
    evidence: 'The zxids on both sides. Within an epoch, every zxid between them was a transaction.',
    remedy:
      "Copy the transactions from another member's logs, if possible (zkops log patch). A server that starts from logs with a gap silently serves wrong data. 3.9.4 and later refuse to start, unless the gap is directly after the snapshot.",
    source: 'ZKDatabase.addCommittedProposal (3.9.4)',
  },
  'log.patched': {
    summary: "A gap was filled with another member's records.",
    cause: 'zkops log patch found the missing records.',
    evidence: 'The records on both sides of the gap are byte for byte the same in both histories.',
    remedy: 'None.',
    source: 'Within one history, a zxid identifies the same transaction on every member',
  },
} satisfies FindingCatalogue
