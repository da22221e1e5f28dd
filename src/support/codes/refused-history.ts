/* Refusals to rebuild, truncate or salvage logs and snapshots. */
import { errorCatalogue } from '../finding.ts'

const SHARED = {
  evidence: 'The refusal names the file or the failed check. No changes were made (exit code 5).',
  source: 'zkops help logs; zkops help snapshots',
}

export const HISTORY_REFUSALS = errorCatalogue(SHARED, {
  'refused.acls-lost': {
    summary: 'Some znodes refer to ACLs that no file defines.',
    cause: 'The ACL table of the snapshot is damaged or incomplete, and a server fails on such znodes.',
    remedy:
      'Use another snapshot, open these znodes with zkops snapshot build --reset-acl, or pass --accept-loss to restrict them to the superuser.',
  },
  'refused.before-first': {
    summary: 'The restore point is before the first transaction.',
    cause: 'The tree would be empty at that point.',
    remedy: 'Check --at and the time zone.',
  },
  'refused.damaged': {
    summary: 'A file that the operation depends on is damaged.',
    cause: 'A log or snapshot cannot be read as far as necessary.',
    remedy: 'Run "zkops data doctor", then repair or salvage the file before you retry.',
  },
  'refused.digest': {
    summary: 'The restored tree does not match the recorded digest.',
    cause: 'A transaction is missing or corrupt, or the files belong to different histories.',
    remedy: 'Use the files of another member, or pass --accept-loss to write the unverified tree.',
  },
  'refused.diverged': {
    summary: 'The logs belong to different histories.',
    cause: 'They contain different transactions at the same position.',
    remedy: 'Compare them with "zkops log diff", and use the logs of one history.',
  },
  'refused.epoch': {
    summary: 'The requested epoch is out of range.',
    cause: 'It must exceed the highest known epoch, and stay within the limit that the refusal shows.',
    remedy: 'Pass another --epoch.',
  },
  'refused.fuzzy': {
    summary: 'The snapshot contains changes that the logs do not cover.',
    cause: 'Transactions continued while it was written, and the logs end before the last of them.',
    remedy: 'Supply the later logs or use an older snapshot. To accept the result, pass --accept-loss.',
  },
  'refused.hole': {
    summary: 'The transaction logs have a gap.',
    cause: 'A log before the restore point is missing, or the member was synced from a snapshot.',
    remedy: 'Supply the missing logs from another member or a backup, or pass --accept-loss.',
  },
  'refused.no-match': {
    summary: 'No peer log can supply the missing records.',
    cause: 'No peer has them together with matching records around the damage.',
    remedy: 'Supply the logs of another member, or resync this one with "zkops data repair --remedy data.resync".',
  },
  'refused.no-such-znode': {
    summary: 'The selected znode is not in the snapshot.',
    cause: 'The path is wrong, or the znode did not exist at that point in time.',
    remedy: 'Check the path with "zkops snapshot ls".',
  },
  'refused.not-a-boundary': {
    summary: 'The truncation point is not a transaction in the logs.',
    cause: 'No record has that zxid.',
    remedy: 'Choose an existing zxid. To list them, run "zkops log dump".',
  },
  'refused.not-deleted': {
    summary: 'The requested deletion is not in the logs.',
    cause: 'The path is wrong, or the log with the deletion was purged.',
    remedy: 'Check the path and the log directory, or specify a zxid or time instead.',
  },
  'refused.not-in-line': {
    summary: 'The target release does not support container or TTL znodes.',
    cause: 'ZooKeeper 3.4 would treat them as ephemerals of expired sessions, and delete them.',
    remedy: 'Choose release 3.5 or later, or exclude those znodes.',
  },
  'refused.not-proved': {
    summary: 'The tree at the requested point in time cannot be verified.',
    cause:
      'Loading the snapshot and replaying the logs produced an error finding, or the files may end before that point.',
    remedy: 'Resolve that finding, or choose another point in time.',
  },
  'refused.not-reached': {
    summary: 'The logs end before the requested point in time.',
    cause: 'Later logs are missing, or are in another directory.',
    remedy:
      'Supply the later logs or choose an earlier point. To build a snapshot of the older state, pass --accept-loss.',
  },
  'refused.nothing-valid': {
    summary: 'The input contains nothing to salvage.',
    cause: 'No valid record or intact znode was found.',
    remedy: 'Use the files of another member, or restore a backup.',
  },
  'refused.out-of-order': {
    summary: 'The transactions in the logs are out of order.',
    cause: 'The logs overlap, or belong to different histories.',
    remedy: 'Pass the logs of one history, with each transaction in only one file.',
  },
  'refused.overlap': {
    summary: 'The logs overlap and cannot be joined.',
    cause: 'One log begins and ends within the zxid range of another.',
    remedy: 'Salvage the logs one at a time.',
  },
  'refused.root-lost': {
    summary: 'The root znode could not be salvaged.',
    cause: 'Its record is damaged, and a server cannot start without it.',
    remedy: 'Use another snapshot, or pass --accept-loss to insert the default root.',
  },
  'refused.same-name': {
    summary: 'Two logs would have the same file name.',
    cause: 'They begin with the same zxid.',
    remedy: 'Compare them with "zkops log diff", and pass only one of them.',
  },
})
