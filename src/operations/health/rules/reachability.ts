/* Members that do not respond to this machine, or do not serve their clients. */

import { memberKey, memberName, memberStateText, type Overview } from '../../../ensemble/overview.ts'
import { isCountedByLeader } from '../../../ensemble/reachability.ts'
import {
  type ObservedMember,
  platformOf,
  routeFailureOf,
  sessionTimeoutOf,
  stateOf,
} from '../../../net/observe/model.ts'
import { isKnownDown } from '../../../net/platform/model.ts'
import { podAddressOf } from '../../../net/platform/pod-host.ts'
import { GET_HOSTS } from '../../../support/advice.ts'
import { secondsText } from '../../../support/duration.ts'
import { plural } from '../../../support/plural.ts'
import { allOf, knownRoles, knownVoters, memberNeed, reports } from '../coverage.ts'
import { whyUnreported } from '../gaps.ts'
import { type Issue, memberRule, metric, type Rule, rule } from '../rule.ts'
import { isStrayAddress } from '../view.ts'
import { clientPort, tlsMismatch } from './client-ports.ts'

export function unreachableIssues(overview: Overview): readonly Issue[] {
  return [...networkIssues(overview), ...unresolvedIssues(overview)]
}

/** If other members are reachable directly, a name that does not resolve is a fault, which `exec` must not hide. */
function unresolvedIssues({ members }: Overview): readonly Issue[] {
  if (!members.some(({ answer }) => answer !== null && answer.relay === undefined)) return []
  return members
    .filter(({ answer }) => answer?.relay?.isFallback)
    .map((member) => ({
      severity: 'warning',
      member,
      message: memberStateText(
        memberName(member),
        `reachable only through its host: ${member.address.host} does not resolve on this host`,
      ),
    }))
}

/** The platform reports a stopped container, but the ensemble shows that the member may be running. */
const OTHER_CONTAINER =
  'Check that the address or the inventory names the pod or container of this member, in the right context.'
const BROKEN_ROUTE =
  "Restore the access to the member's host. To accept a partial view, pass --skip member-unreachable to the health check."

function networkIssues(overview: Overview): readonly Issue[] {
  return overview.members
    .filter(({ unreachable }) => unreachable === 'network')
    .map((member): Issue => {
      const isSynced = isCountedByLeader(member, overview)
      const platform = platformOf(member)
      const causeByDesign = configuredCause(member)
      const why = causeByDesign ?? member.failures.at(-1)?.message ?? 'no response'
      const routeRemedy = routeFailureOf(member) === undefined ? undefined : BROKEN_ROUTE
      const podRemedy = podAddressOf(member.address.host) && `To read the state of its pod, ${GET_HOSTS}.`
      const quorumNote = overview.hasQuorum ? ', but the ensemble has a quorum' : ''
      const state = isSynced ? 'the leader counts it as synced' : `its state is unknown${quorumNote}`
      return {
        // If an advertised address fails, clients on this host cannot use the member either.
        severity: isSynced && causeByDesign !== undefined ? 'info' : 'warning',
        member,
        message: memberStateText(memberName(member), `not reachable from here (${why}); ${state}`),
        evidence: { countedByLeader: isSynced, nodeSilent: platform?.isNodeSilent },
        remedy: platform?.state === 'down' ? OTHER_CONTAINER : (platform?.remedy ?? routeRemedy ?? podRemedy),
      }
    })
}

/** Why the deployment gives this host no usable address for the member. Undefined if its address should work. */
function configuredCause({ address, failures }: ObservedMember): string | undefined {
  if (address.loopbackOnly && address.clientPort !== null) {
    return 'its client address is the loopback interface of its host'
  }
  if (address.unroutable) return 'the configured addresses are not routed from this host'
  // Another server has answered on the port that zkops guessed.
  const wrongGuess = address.guessed && failures.at(-1)?.code === 'server.other'
  const hasNoPort = address.clientPort === null && address.securePort === null
  return wrongGuess || hasNoPort ? 'its client port is unknown' : undefined
}

const ERROR_AFTER_MS = 30_000

export const noSession: Rule = memberRule({
  code: 'health.no-session',
  summary: 'A member reports that it is serving but does not accept client sessions.',
  cause:
    'A transaction log device hangs, the leader is hung or partitioned and the member has not noticed yet, or the ensemble is overloaded.',
  evidence:
    'The time waited and the state that the member reports. A member with outstanding requests is sampled again after 100 ms. If its zxid has not advanced, zkops opens a session. The finding is critical if the member neither grants the session nor advances within --timeout.',
  remedy: 'Check the leader first, then the disks and JVM pauses of all voters. Writes are blocked meanwhile.',
  source:
    'a client session, opened only if requests are outstanding and the zxid does not advance, or if conf, voting_view and mntr do not report the membership',
  needs: allOf(
    reports('outstanding_requests'),
    memberNeed(
      'session',
      (member, { progress }) =>
        (metric(member, 'outstanding_requests') ?? 0) <= 0 || progress?.get(memberKey(member))?.kind === 'working',
    ),
  ),
  expectedInMaintenance: false,
  *check(member, { progress }) {
    const timeoutFailure = sessionTimeoutOf(member)
    const state = stateOf(member)
    if (timeoutFailure !== undefined) {
      yield { severity: 'error', message: `the server is ${state}, but ${timeoutFailure.message}`, evidence: { state } }
    }
    const memberProgress = progress?.get(memberKey(member))
    if (memberProgress?.kind !== 'stalled') return
    const { waitedMs, outstanding } = memberProgress
    yield {
      severity: 'error',
      message: `the server makes no progress: with ${plural(outstanding, 'request')} outstanding, it completed no write and granted no session in ${secondsText(waitedMs)}`,
      evidence: { state, waitedMs, outstanding },
      remedy:
        state === 'standalone' ? 'Check the transaction log device for hung I/O, and take a thread dump.' : undefined,
    }
  },
})

export const REACHABILITY_RULES: readonly Rule[] = [
  rule({
    code: 'health.member-down',
    summary: 'A member does not respond.',
    cause: 'The server is down or hung, its host, pod or container is down, or the network path is blocked.',
    evidence:
      'The error from each interface, or the state that kubectl, docker or podman reports. A pod or container is down if it is pending, in a crash loop, OOM-killed, evicted, stopped or paused. A missing one is down only if its StatefulSet exists or another member answers through exec, because the namespace may be wrong. If exec fails, the state is unknown for a running container, a lost node, a workload such as deploy/zk1, or an error such as Forbidden. A member that the leader counts as synced is never down.',
    remedy: ({ askDiagnose }) => askDiagnose,
    source: 'no timely response from the AdminServer, srvr, mntr or a client session',
    needs: allOf(
      knownVoters,
      memberNeed('membership', (member) => member.answer !== null || stateOf(member) === 'down'),
    ),
    perMember: true,
    *check(view) {
      const members = view.members.filter((member) => !isStrayAddress(member, view))
      const isAnyUp = members.some(({ answer, unreachable }) => answer !== null || unreachable === 'tls')
      for (const member of members) {
        const platform = platformOf(member)
        // If no member responds, health.no-answer reports that, and only a reason from the platform adds to it.
        const addsInformation = isAnyUp || isKnownDown(platform)
        if (stateOf(member) !== 'down' || !addsInformation) continue
        const why = member.failures.at(-1)?.message ?? 'no query was sent'
        const subject = member.address.role === 'observer' ? 'the observer' : 'the server'
        yield {
          severity: 'warning',
          member,
          message: `${subject} ${isKnownDown(platform) ? 'is down' : 'does not respond'}: ${why}`,
          evidence: { sources: member.failures.map(({ source, message }) => ({ source, message })) },
          remedy: platform?.remedy,
        }
      }
    },
  }),
  rule({
    code: 'health.member-unreachable',
    summary: 'A member is not reachable from this host, but may be running.',
    cause:
      'A firewall, a name that does not resolve, a failing exec, a mapped port, an unknown client port, or a client port bound to the loopback interface.',
    evidence:
      "The connection error, and whether the leader's count of synced members includes the member. The finding is only a note if the leader counts the member as synced and it has no address that this host could use, as with loopback addresses or mapped ports. It is a warning if that count is missing or too low, or if an advertised address fails. Silent members also count as unreachable if the others lack a quorum or a leader, yet one of them grants a session or still serves a tick later.",
    remedy:
      'Check the member on its own host, or set a reachable clientHost and ports.client in zkops.yaml. To accept a partial view, pass --skip member-unreachable to the health check.',
    source: 'synced_followers and synced_observers of the leader; a session, which requires a quorum',
    needs: knownVoters,
    perMember: true,
    check: unreachableIssues,
  }),
  tlsMismatch,
  clientPort,
  memberRule({
    code: 'health.not-serving',
    summary: 'A member responds but is not serving requests.',
    cause:
      'The member is in leader election, is still loading or syncing, or has lost a critical thread. A leader with leaderServes=no gives the same response, and is recognized only by its AdminServer or if the other members can be queried.',
    evidence:
      'The duration and, if reported, the ZAB state. A leader with leaderServes=no gives the same response. Without the AdminServer, zkops takes the member as the leader if a follower grants a session and every other voter follows or is stopped. With --member, the other members are queried for this purpose.',
    remedy: ({ askDiagnose }) =>
      `Wait if it is receiving a snapshot, because a restart begins the transfer again. ${askDiagnose}`,
    source: 'ZooKeeperServer.isRunning; four-letter commands return "not currently serving requests"',
    needs: memberNeed(whyUnreported, (member) => stateOf(member) !== 'unknown'),
    *check(member, view) {
      if (stateOf(member) !== 'looking') return
      const { forMs } = view.breach('health.not-serving', memberKey(member))
      // A member may take up to initLimit to sync with its leader.
      const isOverdue = forMs > Math.max(ERROR_AFTER_MS, view.initLimitMs())
      const zab = member.answer!.zabState ?? null
      const since = forMs === 0 ? '' : ` for at least ${Math.round(forMs / 1000)} s`
      const phaseText = zab === null || zab === '' ? '' : ` (${zab})`
      const message = `the server responds but is not serving requests${since}${phaseText}`
      yield { severity: isOverdue ? 'error' : 'warning', message, evidence: { forMs, zabState: zab } }
    },
  }),
  noSession,
  memberRule({
    code: 'health.read-only',
    summary: 'A member is partitioned and serves only reads.',
    cause: 'The member has lost contact with the quorum, and readonlymode.enabled is set.',
    evidence: 'The server mode.',
    remedy: 'Find out why the member cannot reach the others. Its data may be stale.',
    source: 'ReadOnlyZooKeeperServer',
    needs: knownRoles,
    *check(member) {
      if (stateOf(member) !== 'read-only') return
      yield { severity: 'error', message: 'the server has lost the quorum and is read-only; its data may be stale' }
    },
  }),
]
