import { type FindingCatalogue, findingFactory } from '../support/finding.ts'

/** What to do if the requested point may be newer than the backups. */
export const BEHIND_REMEDY =
  'If a member still has its data, first back it up with "zkops backup create". To put back one subtree from its files, without downtime, use "zkops znode restore".'

const source = 'zkops help backup'

export const BACKUP_FINDINGS = {
  'backup.gap': {
    summary: 'The repository lacks transactions between two restorable ranges.',
    cause: 'The member purged its logs before they were backed up, or caught up through a snapshot sync.',
    evidence: 'The zxids on both sides of the gap.',
    remedy:
      'Back up more often than the logs are purged. In an ensemble, fill the gap: back up another member, which may still have these logs, with "zkops backup create --member ID".',
    source,
  },
  'backup.discarded': {
    summary: 'Archived proposals were discarded by the ensemble.',
    cause:
      'A member logged them, but the next leader continued from an earlier zxid. After an election, no client saw them succeed. A rollback of the members to older data, or a clone that shares the repository, looks the same, unless a snapshot or the backups of a majority confirm them.',
    evidence: 'The discarded zxid range.',
    remedy:
      'None needed after an election. After a rollback, pass the last of these zxids and --accept-loss to "zkops backup restore".',
    source,
  },
  'backup.rolled-back': {
    summary: 'The ensemble lost committed transactions, and continued from older data.',
    cause: 'The members were started from volume snapshots or copies of their data directories.',
    evidence: 'The data reuses stored zxids, or omits transactions that were confirmed as committed.',
    remedy:
      'If the rollback was not intended, restore the lost writes from the abandoned timeline, which "zkops backup ls" lists. It does not expire until you pass it to "zkops backup expire --retire-timeline ID".',
    source,
  },
  'backup.several-timelines': {
    summary: 'Several timelines could each be that of the ensemble.',
    cause: 'A clone of the data and its original, or a member that missed a rollback, use the same repository.',
    evidence: 'The timelines, and the members that have reached the end of each.',
    remedy:
      'Stop the backups of the unwanted copy if they still run, then pass its timeline to "zkops backup expire --retire-timeline ID". Until then, restores need --timeline, and these timelines do not expire.',
    source,
  },
  'backup.mixed-branches': {
    summary: 'A timeline has transactions from before and after a rollback.',
    cause: 'An earlier release skipped new transactions whose zxids were already stored, and appended the later ones.',
    evidence: 'Stored transactions contradict a snapshot, a member, or the tree that they are applied to.',
    remedy: 'Back up a member with "zkops backup create", which stores the current branch on a new timeline.',
    source,
  },
  'backup.not-logging': {
    summary: 'The member writes no transaction logs.',
    cause: 'It is an observer with syncEnabled=false, so its files lack everything since its last snapshot sync.',
    evidence: 'The setting in its configuration.',
    remedy: 'Back up a voting member, or set syncEnabled=true on the observer with zkops roll config.',
    source,
  },
  'backup.unsaved': {
    summary: 'The archiver stopped without storing the last transactions.',
    cause: 'Its last pass failed: the repository is full or unreachable, or the logs cannot be read.',
    evidence: 'The unsaved zxids and the error.',
    remedy: 'Fix the cause, and run "zkops backup create" before the data directory is deleted or purged.',
    source,
  },
  'backup.undecided': {
    summary: 'Archived proposals may have been discarded by the ensemble.',
    cause:
      'A later epoch exists, but no backup shows the zxid that its leader continued from. A snapshot sync leaves this state, and so does a rollback that has lost these writes.',
    evidence: 'The undecided zxid range.',
    remedy:
      'Back up a member that has the logs of both epochs with "zkops backup create --member ID". Otherwise, the writes do not expire until you pass their timeline to "zkops backup expire --retire-timeline ID".',
    source,
  },
  'backup.unconfirmed': {
    summary: 'The newest transactions are logged, but not known to be committed.',
    cause:
      'A log does not record commits. Only the backups of a majority, or a later snapshot or epoch, confirm a transaction.',
    evidence: 'The last confirmed zxid.',
    remedy: 'None needed after the loss of an ensemble: a new leader would commit these transactions too.',
    source,
  },
  'backup.other-members': {
    summary: 'The backup may belong to another ensemble.',
    cause: 'The restored tree lists none of the members whose data it replaces.',
    evidence: 'The addresses in its /zookeeper/config.',
    remedy: 'Check --repo or --from, unless the ensemble has moved to other hosts.',
    source,
  },
  'backup.not-restorable': {
    summary: 'The newest data in the repository cannot be restored.',
    cause: 'No intact snapshot precedes it, or the snapshot is fuzzy and the logs that complete it are missing.',
    evidence: 'The last stored zxid.',
    remedy: "Back up a member's data directory with its snapshots and transaction logs.",
    source,
  },
  'backup.damaged-object': {
    summary: 'An object in the repository is damaged or missing.',
    cause: 'The storage changed or lost it, or it was deleted.',
    evidence: 'The key of the object and the failed check.',
    remedy: 'Delete the object, then back up a member that still has the data with "zkops backup create --member ID".',
    source,
  },
  'backup.digest': {
    summary: 'Replaying the backup does not produce the tree that the servers had.',
    cause: "The member's snapshot or logs were already inconsistent when they were backed up.",
    evidence: 'The first zxid at which the replay fails.',
    remedy:
      'Check the member with "zkops data doctor", and back up another member. The finding ends when "zkops backup expire" deletes the affected range.',
    source,
  },
  'backup.skipped-file': {
    summary: 'A file of the member was not backed up.',
    cause: 'The file is damaged, is still being written, or was purged during the backup.',
    evidence: 'The file and the reason.',
    remedy: 'If the next backup skips the file too, check the member with "zkops data doctor".',
    source,
  },
  'backup.new-timeline': {
    summary: 'The data starts a new timeline.',
    cause:
      'The data was restored, edited, rolled back or cloned, or nothing proves that it continues the stored history.',
    evidence: 'The timeline that it branches from.',
    remedy: 'Earlier timelines stay restorable with --timeline.',
    source,
  },
  'backup.other-timelines': {
    summary: 'The result covers one of several timelines.',
    cause: 'A restore, an edit, a rollback or a clone has started a new timeline, and the command reads only one.',
    evidence: 'The timeline that was read, and the others.',
    remedy: 'To read another one, such as the history before a restore, pass --timeline.',
    source,
  },
  'backup.unreferenced': {
    summary: 'The repository has objects that no manifest lists.',
    cause: 'A backup is running or was interrupted, or a manifest was deleted.',
    evidence: 'The number of objects.',
    remedy: 'None needed unless a gap is reported too. "zkops backup expire" deletes these objects after a day.',
    source,
  },
  'backup.behind': {
    summary: 'Transactions before the requested point in time may be missing.',
    cause:
      'The repository was last confirmed current before that time, or another timeline has later transactions. For "before delete", the last deletion may not be backed up, so that an older one is selected.',
    evidence: 'The time of the last confirmation, or a creation of the znode or a gap after its last stored deletion.',
    remedy: BEHIND_REMEDY,
    source,
  },
  'backup.default-settings': {
    summary: 'The restored members get a minimal configuration.',
    cause: 'A backup contains no zoo.cfg, and none was passed.',
    evidence: 'The --from flag is missing.',
    remedy: 'Pass a zoo.cfg to --from, so that TLS, authentication and limits match your deployment.',
    source,
  },
  'backup.retrying': {
    summary: 'The archiver could not read the member or write to the repository.',
    cause: 'The repository is full or unreachable, or the data directory is unavailable.',
    evidence: 'The error.',
    remedy: 'Fix the cause before the member purges its logs. The archiver retries automatically.',
    source,
  },
} satisfies FindingCatalogue

export const backupFinding = findingFactory(BACKUP_FINDINGS)
