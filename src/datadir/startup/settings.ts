/* The aspects of a server's release and properties that determine how it loads a data directory. */

import { isTrue } from '../../config/java/values.ts'
import { juteLimit } from '../../config/jute-limit.ts'
import { hasBehavior, SWAPS_DIRECTORIES } from '../../config/patch-releases.ts'
import { isSince, type Release } from '../../config/release.ts'
import { payloadLimit } from '../../formats/txnlog/scan.ts'
import { RULE, rulesOf } from '../../tree/rules.ts'

export type Role = 'standalone' | 'quorum'

export interface LoaderSettings {
  readonly release: Release
  readonly role: Role
  /** Raised to account for a larger jute.maxbuffer.extrasize, because readers derive their limit from this alone. */
  readonly juteMaxbuffer: number
  /** The longest string or buffer in bytes. */
  readonly limit: number
  /** The server computes a negative limit and rejects every string. */
  readonly limitOverflows: boolean
  /** Refuses logs in dataDir and snapshots in dataLogDir. */
  readonly checksMixed: boolean
  /** See tree/rules.ts. */
  readonly rules: number
  /** Reads the paths of a closeSession. */
  readonly closeLists: boolean
  readonly extendedTypes: boolean
  /** Reads the digest block of snapshots, and compares digests. */
  readonly digests: boolean
  /** Reads the last-zxid block of snapshots. */
  readonly lastZxidBlock: boolean
  /** Recognizes file names with more than two parts. */
  readonly longNames: boolean
  /** Replays logs onto an empty tree if there is no snapshot. */
  readonly trustEmpty: boolean
  /** Without a snapshot, starts empty and does not read the logs. */
  readonly ignoresLogs: boolean
  /** An empty directory starts at zxid 0 if true, and at -1 if false. */
  readonly createsDatabase: boolean
  readonly createsDirectories: boolean
  /** Deletes an empty last log. */
  readonly deletesEmptyLog: boolean
  /** Refuses a gap between two replayed transactions of an epoch. */
  readonly refusesGaps: boolean
  /** Fails at a transaction on a znode whose ACL is missing. */
  readonly looksUpAcls: boolean
  /** Loads a snapshot or log that has a quota on the root. */
  readonly ignoresRootQuota: boolean
  /** Supports containers, TTL nodes, create2 and reconfig. */
  readonly newTypes: boolean
  /** The suffix of the snapshots that the server writes: '', '.gz' or '.snappy'. */
  readonly snapshotEnding: string
}

/** `properties`: Java system properties by full name. */
export function loaderSettings(release: Release, role: Role, properties: ReadonlyMap<string, string>): LoaderSettings {
  const isAtLeast = (first: string) => isSince(release, first)
  const booleanProperty = (name: string, defaultValue: boolean) => {
    const value = properties.get(`zookeeper.${name}`)
    return value === undefined ? defaultValue : isTrue(value)
  }

  const extraSize = properties.get('zookeeper.jute.maxbuffer.extrasize')
  const { maxbuffer, limit, overflows } = juteLimit(release, properties.get('jute.maxbuffer'), extraSize)
  // Readers allow twice this value, so half of the server's limit makes them accept a larger extra size too.
  const juteMaxbuffer = limit > payloadLimit(maxbuffer) ? Math.ceil(limit / 2) : maxbuffer

  const trustsEmptySnapshot = hasBehavior(release, 'readsTrustEmpty') && booleanProperty('snapshot.trust.empty', false)
  // With snapshot.trust.empty, 3.5.6 ignores the logs (ZOOKEEPER-3644), while later releases replay them.
  const trustEmptyReplaysLogs = hasBehavior(release, 'trustEmptyReplays')
  const closeLists = isAtLeast('3.6.0') && booleanProperty('closeSessionTxn.enabled', true)
  const rules = rulesOf(`3.${release.minor}.${release.patch}`)
  const digests = isAtLeast('3.6.0') && booleanProperty('digest.enabled', true)
  return {
    release,
    role,
    juteMaxbuffer,
    limit,
    limitOverflows: overflows,
    checksMixed: hasBehavior(release, 'checksMixed'),
    rules: closeLists ? rules : rules & ~RULE.closeList,
    closeLists,
    extendedTypes: isAtLeast('3.5.3') && booleanProperty('extendedTypesEnabled', false),
    digests,
    lastZxidBlock: isAtLeast('3.9.0') && booleanProperty('serializeLastProcessedZxid.enabled', true),
    longNames: isAtLeast('3.6.0'),
    trustEmpty: !hasBehavior(release, 'requiresSnapshot') || (trustsEmptySnapshot && trustEmptyReplaysLogs),
    ignoresLogs: trustsEmptySnapshot && !trustEmptyReplaysLogs,
    createsDatabase: !isAtLeast('3.6.0') || booleanProperty('db.autocreate', true),
    createsDirectories: !isAtLeast('3.5.0') || booleanProperty('datadir.autocreate', true),
    deletesEmptyLog: hasBehavior(release, 'deletesEmptyLog'),
    refusesGaps: hasBehavior(release, 'refusesGaps'),
    looksUpAcls: hasBehavior(release, 'looksUpAcls'),
    ignoresRootQuota: hasBehavior(release, 'ignoresRootQuota'),
    newTypes: isAtLeast('3.5.1'),
    snapshotEnding: isAtLeast('3.6.0')
      ? compressionSuffix(properties.get('zookeeper.snapshot.compression.method'))
      : '',
  }
}

/** Members running 3.4.11 swap dataDir and dataLogDir (ZOOKEEPER-2960). */
export function directoriesByUse<T>(
  release: Release,
  role: Role,
  dataDir: T,
  dataLogDir: T,
): { snapshots: T; logs: T } {
  const isSwapped = role === 'quorum' && release.name === SWAPS_DIRECTORIES
  return isSwapped ? { snapshots: dataLogDir, logs: dataDir } : { snapshots: dataDir, logs: dataLogDir }
}

/** Whether a server that finds no snapshot refuses to start with these logs (FileTxnSnapLog.restore). */
export function needsSnapshot(logs: readonly unknown[], { trustEmpty, ignoresLogs }: LoaderSettings): boolean {
  return logs.length > 0 && !trustEmpty && !ignoresLogs
}

/** As in SnapStream.StreamMode.fromString, an unknown method means no compression. */
function compressionSuffix(method: string | undefined): string {
  return method === 'gz' || method === 'snappy' ? `.${method}` : ''
}
