/*
 * Behavior that changed within a release line. Each entry lists the first release with the behavior in every release
 * line. Differences in how transactions are applied are in tree/rules.ts.
 * test/config/patch-releases/ checks each entry on the releases before and after it.
 */
import { isSince, type Release } from './release.ts'

const SINCE = {
  /** The error for a low acceptedEpoch names the two epochs in the right order. */
  acceptedEpochMessage: '3.4.7 3.5.2',
  /** Refuses to start if a directory is not writable. */
  checksWritable: '3.4.10 3.5.3',
  /** Refuses to start with logs in dataDir or snapshots in dataLogDir (ZOOKEEPER-2967). */
  checksMixed: '3.4.12 3.5.4',
  /** Reports a null ACL in a snapshot with a message instead of a NullPointerException. */
  missingAclsMessage: '3.4.13 3.5.4',
  /** Refuses to start with logs but no snapshot (ZOOKEEPER-2325). */
  requiresSnapshot: '3.5.3',
  /** Changes its membership without deadlocks or crashes (ZOOKEEPER-2982 and others). */
  reconfiguresSafely: '3.5.5',
  /** Reads snapshot.trust.empty (ZOOKEEPER-3056). */
  readsTrustEmpty: '3.5.6',
  /** Replays the logs under snapshot.trust.empty (ZOOKEEPER-3644). */
  trustEmptyReplays: '3.5.7',
  /** Adds zookeeper.jute.maxbuffer.extrasize to jute.maxbuffer instead of 1024 bytes. */
  readsExtraSize: '3.5.7',
  /** A leader does not publish its server list while reconfig is disabled (ZOOKEEPER-3829). */
  keepsListPrivate: '3.5.9 3.6.2',
  /** Keeps its data when the log disk is full (ZOOKEEPER-3701). */
  survivesFullLogDisk: '3.5.7',
  /** Discards the tree of an interrupted sync (ZOOKEEPER-3642). */
  discardsPartialSync: '3.5.10 3.6.3',
  /** Replaces a currentEpoch that is too low with currentEpoch.tmp (ZOOKEEPER-4269). */
  readsTemporaryEpoch: '3.5.10 3.6.3 3.7.1',
  /** Applies a create2 inside a multi (ZOOKEEPER-4026). */
  appliesMultiCreate2: '3.7.2 3.8.2 3.9.0',
  /** Loses no transactions in a DIFF sync (ZOOKEEPER-4785). */
  syncsDiffSafely: '3.8.5 3.9.2',
  /** Looks up the ACL of a znode when it replays a transaction on it. */
  looksUpAcls: '3.8.4 3.9.2',
  /** Caps jute.maxbuffer plus the extra size instead of overflowing (ZOOKEEPER-4843). */
  capsLimit: '3.8.5 3.9.3',
  /** Deletes an empty last log. */
  deletesEmptyLog: '3.9.3',
  /** Refuses a gap between replayed transactions. */
  refusesGaps: '3.9.4',
  /** Does not log in to a peer with DIGEST-MD5 in fips-mode (ZOOKEEPER-4889). */
  fipsSendsNoDigest: '3.8.5 3.9.4',
  /** Refuses logins with DIGEST-MD5 in fips-mode. */
  fipsRefusesDigest: '3.9.6',
  /** Trusts every certificate of a PEM trust store, and not only the last of each subject. */
  trustsEqualSubjects: '3.9.6',
  /** Verifies the host names of quorum members in fips-mode too. */
  verifiesHostsInFipsMode: '3.8.7 3.9.6',
  /** Ignores a quota on the root instead of failing on it. */
  ignoresRootQuota: '3.8.8 3.9.7',
  /** Spells "Incorrect" correctly in the message for a null ACL. */
  missingAclsSpelling: '3.10.0',
} as const

export type Behavior = keyof typeof SINCE

export const BEHAVIORS = Object.keys(SINCE) as readonly Behavior[]

export function hasBehavior(release: Release, behavior: Behavior): boolean {
  return isSince(release, SINCE[behavior])
}

/** Members that run this release use dataDir and dataLogDir for each other's files (ZOOKEEPER-2960). */
export const SWAPS_DIRECTORIES = '3.4.11'
/** This release can lose data (ZOOKEEPER-4925). */
export const LOSES_DATA = '3.9.3'
