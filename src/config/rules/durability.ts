/* Lint rules about settings and mounts that can cause or hide a loss of data. */

import { isFlagKnown } from '../jvm-env.ts'
import { type Member, settingOf } from '../member.ts'
import { isEnsembleMember } from '../topology.ts'
import { flagRemedy } from './flag-remedy.ts'
import { memberRule, type Rule, whenSet } from './rule.ts'

/** Reports a switch that is known not to be false. `precondition` starts the remedy. */
function* reportUnlessFalse(member: Member, key: string, effect: string, precondition: string) {
  const setting = settingOf(member, key)
  if (setting?.value.toLowerCase() === 'false') return
  // If the JVM flags are not fully known, one of them may set the switch, so nothing is reported.
  if (setting === undefined && !isFlagKnown(member.jvm, `-Dzookeeper.${key}=`)) return
  const fix = setting === undefined ? flagRemedy(member, `-Dzookeeper.${key}=false`) : 'Change the value to false.'
  yield { setting, key, message: `${key} is not false: ${effect}`, remedy: `${precondition} ${fix}` }
}

/** Network file system types. */
export const NETWORK_KINDS = /^(nfs|cifs|smb|ceph|gluster|fuse\.|9p|lustre|afs)/

export const DURABILITY_RULES: readonly Rule[] = [
  memberRule({
    code: 'config.db-autocreate',
    level: 'MEDIUM',
    summary: 'A member with an empty data directory votes immediately.',
    cause:
      'db.autocreate is not false. A voter that lost its disk can then form a quorum that lacks acknowledged writes.',
    evidence: 'The value.',
    remedy:
      'Pass -Dzookeeper.db.autocreate=false to the JVM after the first start of the ensemble. For a first start, create the initialize file next to version-2 in the log directory.',
    source: 'FileTxnSnapLog.restore; ZOOKEEPER-2325',
    *check(member, { release }) {
      if (release.minor < 6 || !isEnsembleMember(member)) return
      const effect = 'a member that lost its data still votes, with an empty database'
      yield* reportUnlessFalse(member, 'db.autocreate', effect, 'Wait until the ensemble has started once.')
    },
  }),
  memberRule({
    code: 'config.datadir-autocreate',
    level: 'MEDIUM',
    summary: 'Missing data directories are created silently.',
    cause: 'datadir.autocreate is not false. If the disk is not mounted, the server starts empty on the one beneath.',
    evidence: 'The value.',
    remedy: 'Pass -Dzookeeper.datadir.autocreate=false to the JVM.',
    source: 'FileTxnSnapLog',
    *check(member, { release }) {
      if (release.minor < 5) return
      const effect = 'the server starts empty if its disk is not mounted'
      const [issue] = reportUnlessFalse(
        member,
        'datadir.autocreate',
        effect,
        'Create version-2 in dataDir and dataLogDir first.',
      )
      // The risk is low in an ensemble, whose members do not start without the myid file in dataDir. For a standalone
      // server, undefined keeps the level of the rule.
      if (issue !== undefined) yield { ...issue, level: isEnsembleMember(member) ? 'LOW' : undefined }
    },
  }),
  memberRule({
    code: 'config.trust-empty',
    level: 'HIGH',
    summary: 'A missing snapshot is not detected.',
    cause: 'snapshot.trust.empty=true, which is for the upgrade from 3.4 only.',
    evidence: 'The line.',
    remedy: 'Remove snapshot.trust.empty once a snapshot has been written.',
    source: 'FileTxnSnapLog; ZOOKEEPER-3056',
    check: whenSet('snapshot.trust.empty', true, 'logs without a snapshot are treated as complete'),
  }),
  memberRule({
    code: 'config.digest-off',
    level: 'MEDIUM',
    summary: 'Corruption of the tree is not detected.',
    cause: 'digest.enabled=false.',
    evidence: 'The line.',
    remedy: 'Remove digest.enabled=false.',
    source: 'ZooKeeperServer, DataTree',
    check: whenSet('digest.enabled', false, 'divergence between members is not detected', { sinceMinor: 6 }),
  }),
  memberRule({
    code: 'config.network-file-system',
    level: 'MEDIUM',
    summary: 'Transaction logs are on a network file system.',
    cause: 'Every fsync waits for the network and the file server.',
    evidence: 'The file system.',
    remedy: 'Use a local device.',
    source: "Administrator's Guide: dataLogDir, a dedicated transaction log device",
    *check(member, { facts }) {
      const path = member.settings.get('dataLogDir')?.value ?? member.settings.get('dataDir')?.value ?? ''
      const fileSystem = facts.directories.get(path)?.fileSystem
      if (fileSystem != null && NETWORK_KINDS.test(fileSystem)) {
        yield { key: 'dataLogDir', message: `${path} is on ${fileSystem}`, evidence: { fileSystem } }
      }
    },
  }),
  memberRule({
    code: 'config.mount-options',
    level: 'MEDIUM',
    summary: 'The mount options may prevent an fsync from reaching the disk.',
    cause: 'The file system uses nobarrier, barrier=0 or a write-back cache without a battery.',
    evidence: 'The options.',
    remedy: 'Mount the file system with barriers, unless the cache is battery-backed.',
    source: 'ext4(5)',
    *check(member, { facts }) {
      for (const key of ['dataDir', 'dataLogDir']) {
        const path = member.settings.get(key)?.value ?? ''
        const options = facts.directories.get(path)?.mountOptions ?? []
        const unsafeOptions = options.filter((option) => /^(nobarrier|barrier=0|data=writeback)$/.test(option))
        // Disabled barriers keep the level of the rule (undefined), and data=writeback alone is reported as LOW.
        const level = unsafeOptions.some((option) => option.includes('barrier')) ? undefined : 'LOW'
        if (unsafeOptions.length > 0) {
          yield {
            key,
            level,
            message: `${path} is mounted with ${unsafeOptions.join(', ')}`,
            evidence: { options: unsafeOptions },
          }
        }
      }
    },
  }),
]
