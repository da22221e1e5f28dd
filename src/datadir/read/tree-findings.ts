import { type FindingCatalogue, findingFactory } from '../../support/finding.ts'

/** Findings from opening the tree at a point in time. */
export const TREE_FINDINGS = {
  'tree.digest': {
    summary: 'The restored tree differs from the tree that the servers had.',
    cause: 'Missing transactions, damage that no checksum detected, or a server bug during a restore or write.',
    evidence: 'The first transaction after which the digest differs, its first path, and the suspected cause.',
    remedy: "Start from an older snapshot and its logs, or use another member's files.",
    source: 'DataTree.compareDigest',
  },
  'tree.hole': {
    summary: 'Transactions before the requested point are missing, either after the snapshot or between logs.',
    cause:
      'A log was deleted, snapshots and logs from different backups were combined, or the member received a snapshot instead of transactions (SNAP sync).',
    evidence: 'The zxids on both sides.',
    remedy:
      'Find the missing log, or use a snapshot that the logs follow without a gap. No server ever had the tree that is shown.',
    source: 'FileTxnSnapLog.restore',
  },
  'tree.no-logs': {
    summary: 'Snapshots but no logs were found, so the tree is that of the newest snapshot.',
    cause:
      'The logs are in a separate directory (dataLogDir), possibly on an unmounted disk; only a snapshot was kept; or the member received a snapshot and no transactions since.',
    evidence: 'The zxid of the tree, and the directory that was searched.',
    remedy:
      'Pass the log directory with --log-dir, or pass the zoo.cfg instead of the data directory. Check that the log disk is mounted.',
    source: 'FileTxnSnapLog.restore replays the logs that it finds',
  },
  'tree.short': {
    summary: 'The files end before the requested point in time.',
    cause: 'The member stopped or was copied earlier, its later logs are elsewhere, or nothing was written since.',
    evidence: 'The last zxid in the files, and its time.',
    remedy: "Check --at and its time zone, pass later logs with --log-dir, or use another member's files.",
    source: 'zkops',
  },
  'tree.maybe-uncommitted': {
    summary: 'The last transactions of the restored tree may never have been committed.',
    cause:
      'Servers log a proposal before it is committed. After a leader change, a snapshot sync discards uncommitted proposals but leaves them in the old log.',
    evidence:
      "The restore point is near the end of an epoch in this member's logs, and a snapshot of a later epoch follows.",
    remedy: "Compare the members with zkops data compare, or build from another member's files.",
    source: 'LearnerHandler.syncFollower (SNAP)',
  },
  'tree.loss-accepted': {
    summary: 'A snapshot is built from an incomplete or unverified tree because --accept-loss was passed.',
    cause: 'The logs have a gap, are damaged or end too early, or a digest does not match.',
    evidence: 'The reason why the build would otherwise be refused.',
    remedy:
      "Find the missing data (another member's logs or a backup) and build again. Never install the result on a single member while the other members keep their own data.",
    source: 'zkops',
  },
} satisfies FindingCatalogue

export const treeFinding = findingFactory(TREE_FINDINGS)
