import type { AcceptedWarnings } from './sites.ts'

/** The warnings of `log`, `snapshot`, `backup` and `data purge`, and the reading of files. */
export const BACKUP_WARNINGS: AcceptedWarnings = {
  'backup.behind':
    'An idle ensemble and missing backups look alike. The plan counts the loss, and "znode restore" asks the ensemble.',
  'backup.damaged-object': 'Intact objects give the same tree, and an expiry keeps an older snapshot.',
  'backup.default-settings': 'A backup has no configuration, so there is nothing to copy settings from.',
  'backup.discarded': 'The user has selected these transactions by zxid, with --accept-loss.',
  'backup.gap': 'The transactions are already gone from the source, and a restore of a point in the gap is refused.',
  'backup.mixed-branches': 'An earlier release has mixed the branches, and a restore reads only one of them.',
  'backup.other-members': 'The user has accepted the other ensemble, or the members keep their data in undo bundles.',
  'backup.rolled-back': 'The lost writes are kept, and the health check warns, until the operator retires them.',
  'backup.several-timelines': 'None of them expires, "latest" is refused, and the health check warns.',
  'backup.skipped-file': 'The file is unusable, and the exit code is 1 if the newest data depends on it.',
  'backup.undecided':
    'The writes are kept, and the health check warns, until a backup settles them or the operator retires them.',
  'backup/damage-retry.ts#retryWithoutDamaged': 'Other objects have the same transactions, or else the command fails.',
  'backup/damage-retry.ts#retryWithoutDamaged:2':
    'Other objects have the same transactions, or else the command fails.',
  'backup/fetch-range.ts#fetchRange': 'The content of a damaged manifest is unknown, and "backup verify" fails for it.',
  'backup/fetch.ts#fetchFromTimeline':
    'No later point can be restored, and the backup that stored the later data has failed.',
  'backup/fetch.ts#fetchFromTimeline:2':
    'The point is replayed without that manifest, and "latest" is refused if it may be newer.',
  'backup/history-findings.ts#historyFindings':
    'So many discarded writes are kept, and the health check warns, until they are retired.',
  'backup/root-document.ts#warnOfLostRoot': 'The manifests have a copy of the file, so nothing is lost.',
  'backup/root-document.ts#warnOfLostRoot:2': 'The manifests have a copy of the file, and the health check warns.',
  'commands/log/history.ts#LogHistory': 'The audit logs only add names to a history that is complete without them.',
  'data.dir-unknown': 'Nothing shows that a dataDir exists elsewhere, and the change is kept in an undo bundle.',
  'data.logs-skipped': 'The server has purged the log, so no start or restore depends on it.',
  'datadir/installation/passed-config.ts#readPassedConfig':
    'The file belongs to another server, and what depends on it counts as unknown.',
  'datadir/new-directory.ts#createStaging': 'The leftover only takes space, and no server reads it.',
  'datadir/read/disambiguate.ts#resolveUnixTime': 'The time is the only reading of the number that is in the data.',
  'datadir/read/file-findings.ts#dbIdFinding': 'The server ignores this header field, and a foreign log is an error.',
  'datadir/read/order-findings.ts#gapWarning':
    'The search shows all that the logs have, and a tree across the gap is an error.',
  'datadir/resolve/findings.ts#unknownFinding':
    'A change that depends on the fact is refused, and the doctor exits with 1.',
  'diff.common-gap': 'Neither side has these transactions, so there is nothing to compare.',
  'diff.nothing-common': 'The verdict already says that the logs cannot be compared.',
  'input/member/mirror.ts#Mirror': 'The server has purged the log, so a later run would give the same result.',
  'input/reader-directories.ts#logDirectories': 'Without the snapshots, more gaps are reported, and none is hidden.',
  'log.header-version': 'The server ignores the version, and the records are read all the same.',
  'log.junk-behind-end': 'The bytes follow the end of the log, and contain no intact record.',
  'log.length': 'The record is kept, and a server that cannot read it refuses to start.',
  'log.lost': 'The plan counts the loss, and the damaged input is not changed.',
  'log.overlap': 'The transactions are duplicates, and each is kept once.',
  'log.quarantined': 'The records are written to a separate file, and the input is not changed.',
  'log.snapshot-above': 'The output has no snapshot, and the input is not changed.',
  'log.stray-copy': 'The copy has the same records as the log that the server reads.',
  'log.torn-tail': 'The partial record was never acknowledged, and a missing transaction would be a gap.',
  'operations/backup/create-store.ts#storeBackup': 'The backup stores again what the damaged manifest may have listed.',
  'operations/backup/restore-parts.ts#reserveEpoch':
    'A recovery must work from a read-only repository, and the first backup records the epoch.',
  'operations/backup/ship/logs.ts#LogShipper':
    'The damaged records cannot be read, and damage in the newest data is an error.',
  'operations/backup/source-findings.ts#sourceFindings':
    'A cut-off member looks the same, and the health check compares the backups with the ensemble.',
  'operations/backup/source/choose.ts#collectVotes': 'Another member is backed up in its place.',
  'operations/backup/source/choose.ts#warnUnlessServing':
    'Its files are the best there are, and the health check compares the backups with the ensemble.',
  'operations/backup/unsaved-data.ts#warnUnsaved': 'The restore keeps the files of the members in undo bundles.',
  'operations/backup/verify-chains.ts#asWarnings':
    'The backup that found the mismatch has failed, and these points are refused.',
  'operations/backup/verify.ts#adjustFindings':
    'The ensemble has left that timeline, and a restore of its damaged end is refused.',
  'operations/log/diff/diff-findings.ts#runSeverity': 'The verdict and the exit code report the difference.',
  'operations/log/tail/notes.ts#changeFinding': 'It reports an event on the server, and the output continues.',
  'purge.bad-snapshot': 'The snapshot is not counted, so more files are kept.',
  'purge.gap': 'Older files cannot fill the gap, and a valid snapshot follows it.',
  'purge.keeps-all': 'Nothing is deleted, and the exit code is 1 if a fault is the cause.',
  'snapshot.acl-undefined': 'In a fuzzy snapshot, the logs after it supply the ACL. Otherwise it is an error.',
  'snapshot.altered': 'The altered znodes are replaced from the older snapshot and the logs.',
  'snapshot.damage-accepted': 'It accompanies the error for the damage, which sets the exit code.',
  'snapshot.ephemeral-without-session': 'The damage has destroyed the sessions, and the input is not changed.',
  'snapshot.flags': 'The server ignores these bytes, and the tree is intact.',
  'snapshot.name-form': 'The content is read as it is, and the doctor judges the start.',
  'snapshot.name-mismatch': 'Such a snapshot is never the start of a purge, and the doctor judges the start.',
  'snapshot.not-filled': 'The plan counts the missing znodes, and the input is not changed.',
  'snapshot.over-limit': 'The value is intact, and the limit of the servers is not in the file.',
  'snapshot.passed-over': 'An older snapshot and the logs give the same tree, or else that is an error.',
  'snapshot.root-quota': 'The file is intact, and only some releases refuse it, which the doctor judges.',
  'snapshot.stray-copy': 'The copy is not read in place of the snapshot, and the doctor judges the start.',
  'snapshot.unproved': 'Nothing can verify the salvaged tree. The plan counts the loss, and the input is not changed.',
  'story.omitted': 'The result has the number of omitted items, and the limit is documented.',
  'story.taken-back': 'The history shows every logged change, and marks where the version goes back.',
  'tail.jump': 'The member has never logged these transactions, so they cannot be shown.',
  'tree.loss-accepted': 'The user has passed --accept-loss for this loss.',
  'tree.maybe-uncommitted': "One member's files cannot show whether the selected transaction was committed.",
  'tree.no-logs': 'A member has no logs after a snapshot sync. A change is refused if they may be elsewhere.',
  'tree.short': 'The files of an idle ensemble end before the time too. Proven later transactions are an error.',
  'znode.earlier-deletes': 'The point is the requested one, and nothing shows that the earlier deletes were unwanted.',
}
