import type { FindingCatalogue } from '../../../support/finding.ts'

export const DIFF_FINDINGS = {
  'diff.different-txn': {
    summary: 'The same zxid has two different transactions.',
    cause:
      'The histories diverged: an epoch number was reused after a member was wiped, a split configuration formed two ensembles, a server was started standalone on a copy, or a log was edited.',
    evidence: 'The first such zxid, the differing field with both values, and both files and offsets.',
    remedy:
      'Keep clients away from both sides, and compare all members with "zkops data compare". Wipe no member until it names one to continue with, or until you have saved the znodes that it lists.',
    source: 'Leader.getEpochToPropose; ZOOKEEPER-4394 and related incidents',
  },
  'diff.digest-differs': {
    summary: 'The same transaction has two different tree digests.',
    cause:
      'The data trees differed when the transaction was proposed: an earlier transaction is missing or different on one side.',
    evidence: 'The zxid and both digests.',
    remedy: 'Find the first earlier difference in the logs and snapshots, then see diff.different-txn.',
    source: 'DataTree.compareDigest, TxnDigest (3.6)',
  },
  'diff.branch': {
    summary: 'One side has transactions of an older epoch; the other skips them and continues in a later epoch.',
    cause:
      'A leader logged proposals that no majority accepted before the next election, so they were never committed. When it rejoins, the new leader either makes it truncate them (TRUNC) or sends a snapshot, which leaves them in the log as a dead branch. In rare cases they were committed and a majority has lost them.',
    evidence: 'The zxids of these transactions, and the epoch in which the other side continues.',
    remedy:
      'Compare all members with "zkops data compare". It shows whether the transactions were committed, and which member to continue with.',
    source: 'LearnerHandler.syncFollower; FileTxnLog.truncate',
  },
  'diff.hole': {
    summary: 'One side lacks transactions in the middle of its logs.',
    cause:
      'A log was deleted, lost or damaged, or the server itself left the gap (ZOOKEEPER-4394, 4925). If it has a snapshot after the gap, its data may still be correct.',
    evidence: 'The missing zxids, and the zxids before and after the gap.',
    remedy:
      'If the member belongs to a running ensemble, resync it with zkops data repair, which first checks that the others have its writes. Otherwise fill the gap from the complete side with zkops log patch.',
    source: 'ZKDatabase.addCommittedProposal (3.9.4); ZOOKEEPER-4925',
  },
  'diff.snapshot-sync': {
    summary: 'One side received a snapshot instead of transactions.',
    cause: 'The member was too far behind, and the leader sent it a snapshot (SNAP).',
    evidence: 'A snapshot ends exactly where the log continues, and no earlier snapshot exists.',
    remedy: 'None.',
    source: 'LearnerHandler.syncFollower, Learner.syncWithLeader',
  },
  'diff.before': {
    summary: "One side's logs start later.",
    cause: 'Older logs were purged, or the member started from a snapshot.',
    evidence: 'The first zxid of each side.',
    remedy: 'None.',
    source: 'PurgeTxnLog; Learner.syncWithLeader',
  },
  'diff.behind': {
    summary: "One side's logs end later.",
    cause: 'The other member is behind or was stopped earlier, or the last transactions were never committed.',
    evidence: 'The last zxid of each side.',
    remedy: 'None. A member that is behind receives the transactions when it joins.',
    source: 'LearnerHandler.syncFollower',
  },
  'diff.nothing-common': {
    summary: 'The logs have no zxid in common, so nothing was compared.',
    cause:
      'One side was purged or received a snapshot after the end of the other side, or the logs are from different ensembles.',
    evidence: 'The zxid range of each side.',
    remedy: 'Compare snapshots, or use older logs from a backup.',
    source: 'The ranges do not overlap.',
  },
  'diff.common-gap': {
    summary: 'Both sides lack the same transactions.',
    cause:
      'Both sides received a snapshot there, a leader with a gap passed it on (ZOOKEEPER-4394, 4925), or the same logs were deleted.',
    evidence: 'The zxids on both sides of the gap.',
    remedy: 'Compare with a third member or a backup.',
    source: 'ZOOKEEPER-4925',
  },
  'diff.form-digest': {
    summary: 'The same transactions have a digest on one side only.',
    cause: 'Digests are disabled on one member, or it runs 3.5 or older.',
    evidence: 'The number of transactions and their zxids.',
    remedy: 'None. Use the same setting on all members so that they can detect diverging data trees.',
    source: 'SerializeUtils.deserializeTxn, zookeeper.digest.enabled',
  },
  'diff.form-failed-multi': {
    summary: 'A failed multi is encoded differently on the two sides.',
    cause:
      'A server overwrites the operation types of a failed multi with -1 when it processes the multi, and may log it afterwards. A failed multi never changes any data.',
    evidence: 'The number of transactions and their zxids; all bodies are the same.',
    remedy: 'None.',
    source: 'DataTree.processTxn; all releases',
  },
  'diff.form-close-session': {
    summary: 'A closeSession record lists the deleted paths on one side only.',
    cause: 'One member runs 3.5 or older, or with closeSessionTxn.enabled=false.',
    evidence: 'The number of transactions and their zxids.',
    remedy: 'None. Use the same release and setting on all members.',
    source: 'ZOOKEEPER-3145; zookeeper.closeSessionTxn.enabled',
  },
  'diff.form-trailing': {
    summary: 'The trailing bytes after a transaction differ.',
    cause: 'One release writes more fields than the others read.',
    evidence: 'The number of transactions and their zxids.',
    remedy: 'None. Readers ignore these bytes.',
    source: 'SerializeUtils.deserializeTxn',
  },
} satisfies FindingCatalogue
