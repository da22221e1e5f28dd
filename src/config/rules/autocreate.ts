import { isFlagKnown } from '../jvm-env.ts'
import { type Member, settingOf } from '../member.ts'
import { isEnsembleMember } from '../topology.ts'
import { flagRemedy } from './flag-remedy.ts'
import { memberRule, type Rule } from './rule.ts'

/** Reports a switch that is known not to be false. `precondition` starts the remedy. */
function* unlessFalse(member: Member, key: string, effect: string, precondition: string) {
  const setting = settingOf(member, key)
  if (setting?.value.toLowerCase() === 'false') return
  if (setting === undefined && !isFlagKnown(member.jvm, `-Dzookeeper.${key}=`)) return
  const fix = setting === undefined ? flagRemedy(member, `-Dzookeeper.${key}=false`) : 'Change the value to false.'
  yield { setting, key, message: `${key} is not false: ${effect}`, remedy: `${precondition} ${fix}` }
}

export const dbAutocreate: Rule = memberRule(
  {
    id: 'L-D11',
    code: 'config.db-autocreate',
    level: 'MEDIUM',
    summary: 'A member with an empty data directory votes immediately.',
    cause:
      'db.autocreate is not false. A voter that lost its disk can then form a quorum that lacks acknowledged writes.',
    evidence: 'The value.',
    remedy:
      'Pass -Dzookeeper.db.autocreate=false to the JVM after the first start of the ensemble. For a first start, create the initialize file next to version-2 in the log directory.',
    source: 'FileTxnSnapLog.restore; ZOOKEEPER-2325',
  },
  function* (member, { release }) {
    if (release.minor < 6 || !isEnsembleMember(member)) return
    const effect = 'a member that lost its data still votes, with an empty database'
    yield* unlessFalse(member, 'db.autocreate', effect, 'Wait until the ensemble has started once.')
  },
)

export const datadirAutocreate: Rule = memberRule(
  {
    id: 'L-D12',
    code: 'config.datadir-autocreate',
    level: 'MEDIUM',
    summary: 'Missing data directories are created silently.',
    cause: 'datadir.autocreate is not false. If the disk is not mounted, the server starts empty on the one beneath.',
    evidence: 'The value.',
    remedy: 'Pass -Dzookeeper.datadir.autocreate=false to the JVM.',
    source: 'FileTxnSnapLog',
  },
  function* (member, { release }) {
    if (release.minor < 5) return
    const effect = 'the server starts empty if its disk is not mounted'
    const [issue] = unlessFalse(
      member,
      'datadir.autocreate',
      effect,
      'Create version-2 in dataDir and dataLogDir first.',
    )
    // A member does not start without the myid file in its dataDir.
    if (issue !== undefined) yield { ...issue, level: isEnsembleMember(member) ? 'LOW' : undefined }
  },
)
