import type { FindingCatalogue } from '../../../support/finding.ts'

const RULES = 'QuorumPeer.loadDataBase'

/** Findings about the epoch files of members. */
export const EPOCH_FINDINGS = {
  'epoch.unreadable': {
    summary: 'An epoch file does not contain a valid number.',
    cause: 'A full disk, a crash or a manual edit. Servers expect decimal digits with no trailing space.',
    evidence: 'The first line of the file, as quoted in the error message of the server.',
    remedy: 'Run zkops epoch repair. The member refuses to start, so no data is lost.',
    source: 'QuorumPeer.readLongFromFile, "Found … in …"',
  },
  'epoch.hidden': {
    summary: 'currentEpoch is too low, and the currentEpoch.tmp that would replace it cannot be opened.',
    cause: 'A wrong owner or missing permissions.',
    evidence: 'The access rights to the file, checked for the user running zkops.',
    remedy: 'Make the service user the owner (chown) and grant u+rw.',
    source: `${RULES}, FileNotFoundException`,
  },
  'epoch.current-behind': {
    summary: 'currentEpoch is lower than the epoch of the last zxid.',
    cause:
      'A crash after writing the snapshot or transactions of a new epoch but before updating the file, or a log from another ensemble.',
    evidence: 'The value in the file and the last zxid reached at startup.',
    remedy:
      'Run zkops epoch repair, which verifies the data and writes the epoch of the last zxid. Never write a higher value.',
    source: `${RULES}, "The current epoch, … is older than the last zxid"`,
  },
  'epoch.accepted-behind': {
    summary: 'acceptedEpoch is lower than currentEpoch, or would be created with a lower value.',
    cause: 'A manual edit, a restored file, or a missing acceptedEpoch, which a server recreates from the data alone.',
    evidence: 'Both files.',
    remedy: "Pass this member's directory to zkops epoch repair, followed by those of the other members.",
    source: `${RULES}, "The accepted epoch, … is less than the current epoch"`,
  },
  'epoch.tmp-taken': {
    summary: 'The server uses currentEpoch.tmp because currentEpoch is too low.',
    cause: 'A crash between writing and renaming the file.',
    evidence: 'Both files and the last zxid.',
    remedy: 'No action is needed since 3.5.10, 3.6.3, 3.7.1 and 3.8.0: the server repairs the file.',
    source: `${RULES}; ZOOKEEPER-4269`,
  },
  'epoch.tmp-too-low': {
    summary: 'currentEpoch.tmp is also too low, but the server uses it anyway.',
    cause: 'An earlier write was interrupted.',
    evidence: 'Both files and the last zxid.',
    remedy: 'Run zkops epoch repair. Otherwise the next start succeeds, but the one after it fails.',
    source: RULES,
  },
  'epoch.current-ahead': {
    summary: 'currentEpoch is more than one higher than the epoch of the last zxid.',
    cause: 'Several elections with no writes in between (harmless), or old data with a newer epoch file (dangerous).',
    evidence:
      'The value in the file and the last zxid. None of the other specified members has reached that epoch. "zkops data doctor" exempts the warning from its exit code.',
    remedy:
      'Compare the data with the other members. The highest currentEpoch wins an election, and the others discard what the winner lacks.',
    source: 'FastLeaderElection.totalOrderPredicate',
  },
  'epoch.without-data': {
    summary: 'currentEpoch was kept, but the data is gone.',
    cause: 'The directory was wiped except for its epoch files, or a disk is not mounted.',
    evidence: 'The file exists, but there are no snapshots or logs.',
    remedy: 'Do not start the member. If a healthy quorum has the data, run zkops data repair --remedy data.resync.',
    source: 'FastLeaderElection.totalOrderPredicate',
  },
  'epoch.accepted-ahead': {
    summary: 'acceptedEpoch is higher than the other members can reach in one election.',
    cause: 'Failed elections, or the other members were wiped or restored.',
    evidence: 'The acceptedEpoch of all specified members.',
    remedy:
      'Check all members with "zkops epoch check". Restart the leader with "zkops roll restart" only if it advises that: this member must not win the election. Never lower acceptedEpoch.',
    source: 'Learner.registerWithLeader, "Leaders epoch, … is less than accepted epoch, …"',
  },
  'epoch.foreign-data': {
    summary: 'The data is from an epoch that this member or its ensemble never accepted.',
    cause: 'Files of another ensemble were copied in, old epoch files were restored, or the other members lost data.',
    evidence: 'The epoch of the last zxid, acceptedEpoch, and the epochs of the other specified members.',
    remedy:
      'Run zkops data doctor, which proposes a quarantine or a resync. Only for a deliberate restore, run "zkops epoch repair" with --accept-loss.',
    source: 'Learner.registerWithLeader stores acceptedEpoch before any data arrives',
  },
  'epoch.leftover': {
    summary: 'A temporary epoch file was left over.',
    cause: 'A crash while the epoch file was being written.',
    evidence: 'The file name.',
    remedy: 'No action is needed.',
    source: 'AtomicFileOutputStream',
  },
} satisfies FindingCatalogue
