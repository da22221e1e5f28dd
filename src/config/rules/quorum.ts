/* Lint rules about reconfiguration and the other optional features of a quorum. */

import { isQuorum, votersOf } from '../ensemble.ts'
import { effectiveOf, isOn, settingOf } from '../member.ts'
import { isSince } from '../release.ts'
import { isEnsembleMember, isMembershipUnknown } from '../topology.ts'
import { findMismatches } from './mismatches.ts'
import { ensembleRule, filesRule, memberRule, membershipRule, type Rule } from './rule.ts'

/** config.blocking-group skips larger ensembles, because it simulates every failure. */
const MAX_SIMULATED_VOTERS = 255

export const QUORUM_RULES: readonly Rule[] = [
  membershipRule({
    code: 'config.standalone-enabled',
    level: 'MEDIUM',
    summary: 'standaloneEnabled is not false.',
    cause:
      'By default, a single server runs standalone: it cannot grow into an ensemble at run time, and an ensemble cannot shrink below two members.',
    evidence: 'The value.',
    remedy: 'Set standaloneEnabled=false. This requires initLimit, syncLimit, a server entry and myid.',
    source: 'dynamic reconfiguration guide',
    *check(member, { release }) {
      if (release.minor < 5 || effectiveOf(member, 'standaloneEnabled', release)?.toLowerCase() === 'false') return
      const voterCount = votersOf(member.ensemble).length
      const isSingle = voterCount < 2 && !isMembershipUnknown(member)
      const issue = { setting: member.settings.get('standaloneEnabled'), key: 'standaloneEnabled' }
      if (isSingle) {
        yield {
          ...issue,
          message: 'standaloneEnabled is not false: a single server cannot grow into an ensemble',
          remedy:
            'If the server is to stay single, change nothing and pass --ignore config.standalone-enabled. To grow it, set standaloneEnabled=false, initLimit, syncLimit, a server entry and myid, and then add two voters.',
        }
      } else {
        yield {
          ...issue,
          // Two voters are one removal away from the limit, so they keep the level of the rule (undefined).
          level: voterCount === 2 ? undefined : 'LOW',
          message: 'standaloneEnabled is not false: reconfig cannot shrink the ensemble to one voter',
        }
      }
    },
  }),
  ensembleRule({
    code: 'config.reconfig-differs',
    level: 'MEDIUM',
    summary: 'reconfigEnabled differs between members.',
    cause: "The leader's value applies, so an election can enable or disable reconfiguration.",
    evidence: 'The value on each member.',
    remedy: 'Use the same value on every member.',
    source: 'PrepRequestProcessor',
    check: ({ members, release }) => (release.minor < 5 ? [] : findMismatches(members, 'reconfigEnabled', release)),
  }),
  memberRule({
    code: 'config.reconfig-disabled',
    level: 'INFO',
    summary: 'The membership cannot be changed at run time.',
    cause: 'reconfigEnabled is not true.',
    evidence: 'The value; whether the dynamic file was written by a reconfiguration.',
    remedy:
      'Use "zkops reconfig enable" to set reconfigEnabled and a superuser, or change the membership with rolling restarts.',
    source: 'QuorumPeerConfig; ZOOKEEPER-2014',
    *check(member, { release }) {
      if (release.minor < 5 || !isEnsembleMember(member) || isOn(member, 'reconfigEnabled', release)) return
      // A server appends the hexadecimal configuration version to the name of each dynamic file that it writes.
      const wasReconfigured = /\.dynamic\.[0-9a-f]+$/.test(member.settings.get('dynamicConfigFile')?.value ?? '')
      const message = wasReconfigured
        ? 'the dynamic file was written by a reconfiguration, but reconfigEnabled is off'
        : 'reconfigEnabled is off: membership changes require file edits and restarts'
      yield {
        setting: member.settings.get('reconfigEnabled'),
        key: 'reconfigEnabled',
        message,
        level: wasReconfigured ? 'MEDIUM' : 'INFO',
      }
    },
  }),
  memberRule({
    code: 'config.open-reconfig',
    level: 'HIGH',
    summary: 'Any client can change the membership.',
    cause: 'reconfigEnabled=true together with skipACL=yes.',
    evidence: 'Both lines.',
    remedy: 'Remove skipACL.',
    source: 'PrepRequestProcessor, ZooKeeperServer.skipACL',
    *check(member, { release }) {
      const skipAcl = settingOf(member, 'skipACL')
      if (release.minor >= 5 && isOn(member, 'reconfigEnabled', release) && skipAcl?.value === 'yes') {
        yield { setting: skipAcl, message: 'with skipACL=yes, any client that can connect can change the membership' }
      }
    },
  }),
  memberRule({
    code: 'config.groups-and-reconfig',
    level: 'LOW',
    summary: 'Groups prevent adding and removing individual members.',
    cause: 'With groups and weights the server refuses incremental reconfiguration (BadArguments).',
    evidence: 'The groups.',
    remedy: 'Specify the complete new membership, or use majority quorums.',
    source: 'PrepRequestProcessor.pRequest2Txn',
    *check(member, { release }) {
      if (release.minor >= 5 && member.ensemble.groups.size > 0 && isOn(member, 'reconfigEnabled', release)) {
        yield {
          message:
            'with groups, the membership can only be replaced as a whole: incremental reconfiguration is rejected',
        }
      }
    },
  }),
  membershipRule({
    code: 'config.blocking-group',
    level: 'MEDIUM',
    summary: 'Losing one group or one server breaks the quorum.',
    cause: 'The weights or the number of groups leave no fault tolerance.',
    evidence: 'The groups and servers that the quorum depends on.',
    remedy: 'Use three or more groups of similar weight, each with more than one server.',
    source: 'QuorumHierarchical.containsQuorum',
    *check(member) {
      const { groups } = member.ensemble
      const groupedIds = new Set([...groups.values()].flat())
      if (groups.size === 0 || groupedIds.size > MAX_SIMULATED_VOTERS) return

      // A group or a server is blocking if the remaining servers cannot form a quorum.
      const survivorsWithout = (lost: readonly bigint[]) => new Set([...groupedIds].filter((id) => !lost.includes(id)))
      const blockingGroups = [...groups]
        .filter(([, ids]) => !isQuorum(member.ensemble, survivorsWithout(ids)))
        .map(([id]) => `group.${id}`)
      const blockingServers = [...groupedIds]
        .filter((id) => !isQuorum(member.ensemble, survivorsWithout([id])))
        .map((id) => `server.${id}`)
      const blockingKeys = [...blockingGroups, ...blockingServers]
      if (blockingKeys.length > 0) {
        yield {
          message: `there is no quorum without ${blockingKeys.join(', or without ')}`,
          evidence: { blocking: blockingKeys },
        }
      }
    },
  }),
  filesRule({
    code: 'config.oracle',
    level: 'HIGH',
    summary: 'The oracle can allow two servers to lead at the same time.',
    cause: 'Both servers read the same oracle, or the ensemble does not have exactly two voters.',
    evidence: 'The path and the number of voters.',
    remedy: 'Use oraclePath with exactly two voters, and an oracle that authorizes only one of them.',
    source: 'QuorumOracleMaj',
    *check({ members, release }) {
      if (!isSince(release, '3.8.0')) return
      const membersWithOracle = members.filter(({ settings }) => settings.has('oraclePath'))
      for (const member of membersWithOracle) {
        const setting = member.settings.get('oraclePath')!
        const voterCount = votersOf(member.ensemble).length
        if (voterCount !== 2 && !isMembershipUnknown(member)) {
          yield {
            member,
            setting,
            message: `oraclePath requires two voters, not ${voterCount}`,
            evidence: { voters: voterCount },
          }
        }

        const peerWithSameOracle = membersWithOracle.find(
          (peer) => peer !== member && peer.settings.get('oraclePath')!.value === setting.value,
        )
        if (peerWithSameOracle !== undefined) {
          yield {
            member,
            setting,
            message: `${peerWithSameOracle.file} names the same oracle ${setting.value}: if the file is shared, both may lead at once`,
            evidence: { other: peerWithSameOracle.file },
          }
        }
      }
    },
  }),
  memberRule({
    code: 'config.multi-address-old',
    level: 'MEDIUM',
    summary: 'multiAddress.enabled requires 3.6 on every member.',
    cause: 'The setting changes the protocol between servers.',
    evidence: 'The location of the setting.',
    remedy: 'Keep it off until all members run 3.6 or later, then enable it in a second rolling restart.',
    source: 'QuorumCnxManager; ZOOKEEPER-3188',
    *check(member, { release }) {
      const setting = settingOf(member, 'multiAddress.enabled') ?? member.flags.get('zookeeper.multiAddress.enabled')
      const isEnabled = setting?.value.toLowerCase() === 'true'
      if (isEnabled && release.minor < 6) {
        yield { setting, message: 'multiAddress.enabled=true before all members run 3.6', evidence: { old: [] } }
      }
    },
  }),
]
