/* The data that each rule needs. If any member lacks it, the rule counts as not checked, even if it found no fault. */

import { memberKey } from '../../ensemble/overview.ts'
import { type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { treeForecasts } from './forecast/of-tree.ts'
import { type Gap, isUnresponsive, type Reason, whyNotFromAdmin, whyUnreported } from './gaps.ts'
import { FSYNCS, hasRecentRun, latencyOf, READS, REQUESTS, type Timer, WRITES } from './latency.ts'
import type { LocalFacts } from './local.ts'
import { type Limits, metric, type Rule, ruleName } from './rule.ts'
import type { HealthView } from './view.ts'

const HOST_REASONS: readonly Reason[] = ['host', 'exec', 'off']

type Need = (view: HealthView, limits: Limits) => Gap | undefined
type HasData = (member: ObservedMember, view: HealthView, limits: Limits) => boolean
type Why = Reason | ((member: ObservedMember) => Reason)

const ensembleNeed =
  (reason: Reason, has: (view: HealthView) => boolean): Need =>
  (view) =>
    has(view) ? undefined : { reason }

const memberNeed =
  (why: Why, has: HasData): Need =>
  (view, limits) => {
    const lacking = view.members.filter((member) => !has(member, view, limits))
    if (lacking.length === 0) return undefined
    const members = lacking.length === view.members.length ? undefined : lacking
    const responsive = lacking.find((member) => !isUnresponsive(member))
    const reason = typeof why === 'string' ? why : why(responsive ?? lacking[0]!)
    return { reason: responsive === undefined && !HOST_REASONS.includes(reason) ? 'silent' : reason, members }
  }

/** The first gap that is not explained by an unresponsive member, or else the first gap. */
const all =
  (...needs: readonly Need[]): Need =>
  (view, limits) => {
    const gaps = needs.flatMap((need) => need(view, limits) ?? [])
    return gaps.find(({ reason }) => reason !== 'silent') ?? gaps[0]
  }

/** A standalone server cannot have the faults of an ensemble. */
const inEnsemble =
  (...needs: readonly Need[]): Need =>
  (view, limits) =>
    view.isEnsemble ? all(...needs)(view, limits) : undefined

const reports = (...names: readonly string[]): Need =>
  memberNeed(whyUnreported, (member) => names.every((name) => metric(member, name) !== null))

const adminReports = (...names: readonly string[]): Need =>
  memberNeed(whyNotFromAdmin, (member) => names.every((name) => metric(member, name) !== null))

/** A need that any member's response can meet. */
const reportedByAny = (has: (view: HealthView) => boolean): Need =>
  memberNeed(whyUnreported, (_member, view) => has(view))

const leaderNeed = (has: (leader: ObservedMember) => boolean): Need =>
  inEnsemble(({ leader }) => {
    if (leader === null) return { reason: 'silent' }
    return has(leader) ? undefined : { reason: whyUnreported(leader) }
  })

const hasLeader = leaderNeed(() => true)
const stateful = ensembleNeed('stateless', ({ expected, before }) => !expected.stateless || before !== null)
const earlier = all(
  stateful,
  memberNeed('history', (member, view) => member.answer !== null && view.lastSample(member) !== null),
)

const counter = (name: string): Need =>
  all(
    reports(name),
    stateful,
    memberNeed('history', (member, view) => view.delta(member, name) !== null),
  )

const hostChecks = ensembleNeed('off', ({ skipsHosts }) => !skipsHosts)
const surveyed = all(
  hostChecks,
  memberNeed('exec', (member, { hostFailures }) => !hostFailures?.has(memberKey(member))),
  memberNeed('host', (member, { local }) => local.has(memberKey(member))),
)

const onHost = (has: (facts: LocalFacts) => boolean): Need =>
  all(
    surveyed,
    memberNeed('process', (member, { local }) => {
      const facts = local.get(memberKey(member))
      return facts !== undefined && has(facts)
    }),
  )

const timed = (timer: Timer, otherwise: HasData = () => false): Need =>
  memberNeed(
    whyUnreported,
    (member, view, limits) =>
      !['unreported', 'unsampled'].includes(latencyOf(member, view, timer, limits).kind) ||
      otherwise(member, view, limits),
  )

const noNeed: Need = () => undefined
const answers = memberNeed('silent', ({ answer }) => answer !== null)
const roles = memberNeed(whyUnreported, (member) => !['unknown', 'serving'].includes(stateOf(member)))
const zxids = memberNeed(whyUnreported, ({ answer }) => answer?.zxid != null)
const ids = inEnsemble(memberNeed(whyUnreported, ({ answer }) => answer?.id != null))
const voters = ensembleNeed('membership', ({ moreVoters, expected }) => !moreVoters || expected.singleMember)
const versions = memberNeed(whyUnreported, ({ answer }) => answer?.version != null)
const tree = all(adminReports('heap_max'), reports('approximate_data_size', 'znode_count'))
const started = onHost(({ config, startedAtMs }) => config !== null && startedAtMs !== null)

const NEEDS: Readonly<Record<string, Need>> = {
  'no-answer': noNeed,
  'no-quorum': ensembleNeed('membership', ({ hasQuorum, isEnsemble }) => hasQuorum || !isEnsemble),
  'no-leader': hasLeader,
  'two-leaders': all(voters, roles),
  'no-spare': ensembleNeed(
    'membership',
    ({ moreVoters, unseenVoters, quorum }) => !moreVoters && (unseenVoters === 0 || quorum.canLose > 0),
  ),
  standalone: roles,
  'member-down': all(
    voters,
    memberNeed('membership', (member) => member.answer !== null || stateOf(member) === 'down'),
  ),
  'member-unreachable': voters,
  'tls-mismatch': noNeed,
  'client-port': memberNeed('port', (member, { clientPorts }) => {
    const ports = clientPorts?.get(memberKey(member)) ?? []
    return ports.length === 0
      ? member.answer?.refusesClients === true
      : ports.every(({ answer }) => answer !== 'unknown')
  }),
  'not-serving': memberNeed(whyUnreported, (member) => stateOf(member) !== 'unknown'),
  'no-session': all(
    reports('outstanding_requests'),
    memberNeed(
      'session',
      (member, { progress }) =>
        (metric(member, 'outstanding_requests') ?? 0) <= 0 || progress?.get(memberKey(member))?.kind === 'working',
    ),
  ),
  'read-only': roles,
  'wrong-id': ids,
  'same-id': ids,
  'role-differs': inEnsemble(
    roles,
    memberNeed(whyUnreported, ({ address }) => address.role !== null),
  ),
  'config-differs': inEnsemble(memberNeed(whyUnreported, ({ answer }) => answer?.membership != null)),
  'members-differ': inEnsemble(
    ensembleNeed('unused', ({ expected }) => expected.servers !== null),
    reportedByAny(({ membership }) => membership !== null),
  ),
  'members-unknown': noNeed,
  'even-voters': voters,
  'domain-majority': inEnsemble(
    ensembleNeed('unused', ({ expected }) => expected.zones.size > 0),
    roles,
  ),
  'epoch-differs': inEnsemble(zxids),
  'zxid-back': all(zxids, earlier),
  'tree-shrank': all(
    reports('znode_count'),
    stateful,
    ensembleNeed('history', ({ before }) =>
      Object.values(before?.members ?? {}).some(({ metrics }) => 'znode_count' in metrics),
    ),
  ),
  'zxid-lag': inEnsemble(zxids, hasLeader, earlier),
  'zxid-rollover': inEnsemble(
    leaderNeed(({ answer }) => answer!.zxid !== null),
    stateful,
    ensembleNeed('history', ({ leader, lastSample }) => leader === null || lastSample(leader) !== null),
  ),
  'znodes-differ': inEnsemble(voters, reports('znode_count')),
  'ephemerals-differ': inEnsemble(voters, reports('ephemerals_count')),
  'learners-stuck': leaderNeed(
    (leader) => metric(leader, 'learners') !== null && metric(leader, 'synced_followers') !== null,
  ),
  'leader-changed': inEnsemble(
    hasLeader,
    stateful,
    ensembleNeed('history', ({ before }) => before?.leader != null),
  ),
  'leader-young': leaderNeed((leader) => metric(leader, 'leader_uptime') !== null),
  elections: inEnsemble(zxids, counter('looking_count')),
  restarted: all(reports('packets_received'), earlier),
  'sessions-collapse': all(
    reportedByAny(({ leader }) => leader !== null && metric(leader, 'global_sessions') !== null),
    earlier,
  ),
  'versions-differ': versions,
  'release-unknown': versions,
  'slow-answer': answers,
  'avg-latency': timed(
    REQUESTS,
    (member, view) => hasRecentRun(member, view) && view.delta(member, 'packets_received') !== null,
  ),
  'update-latency': timed(WRITES, (member, { measured }) => !isUnresponsive(member) && measured?.write !== undefined),
  'read-latency': timed(READS),
  outstanding: reports('outstanding_requests'),
  'fsync-mean': timed(FSYNCS),
  'fsync-slow': all(
    memberNeed(
      whyNotFromAdmin,
      (member) => member.answer?.via === 'admin' || metric(member, 'fsync_threshold_exceed_count') !== null,
    ),
    counter('fsync_threshold_exceed_count'),
  ),
  // The counters exist even if jvm.pause.monitor is off, but then stay at 0.
  'jvm-pause': all(
    reports('sum_jvm_pause_time_ms'),
    memberNeed('unused', (member) => metric(member, 'cnt_jvm_pause_time_ms') !== 0),
    counter('sum_jvm_pause_time_ms'),
  ),
  'open-files': reports('open_file_descriptor_count', 'max_file_descriptor_count'),
  'disk-usage': onHost(({ disks }) => disks.length > 0),
  'anonymous-volume': onHost(
    ({ disks }) => disks.length > 0 && disks.every(({ mountRoot }) => mountRoot !== undefined),
  ),
  purge: started,
  heap: adminReports('heap_used', 'heap_max'),
  'heap-tree': tree,
  'tree-growth': all(
    tree,
    stateful,
    ensembleNeed('history', ({ at, before }) => at.getTime() - Date.parse(before?.trend?.[0]?.at ?? '') >= 86_400_000),
  ),
  'init-limit': reportedByAny(
    (view) => !view.isEnsemble || !treeForecasts(view, []).unseen.some(({ what }) => what === 'init-limit'),
  ),
  watches: all(adminReports('heap_max'), reports('watch_count')),
  swapped: onHost(({ swappedBytes }) => swappedBytes !== null),
  'client-connections': memberNeed(whyUnreported, (member, { clients }) => {
    const limit = Number(member.answer?.settings.get('maxClientCnxns'))
    return (
      limit === 0 || clients.has(memberKey(member)) || (metric(member, 'num_alive_connections') ?? Infinity) < limit / 2
    )
  }),
  'certificate-expiry': ensembleNeed('unused', ({ certificates }) => certificates.length > 0),
  'clock-offset': inEnsemble(adminReports('clock_low', 'clock_high')),
  'next-start': all(
    surveyed,
    memberNeed('process', (member, { nextStarts }) =>
      (nextStarts?.get(memberKey(member)) ?? []).some(
        ({ question, answer }) => question === 'config' && answer !== 'unknown',
      ),
    ),
  ),
  'file-differs': all(
    onHost(({ config }) => config !== null),
    memberNeed(whyUnreported, ({ answer }) => (answer?.settings.size ?? 0) > 0),
  ),
  'restart-pending': started,
  'reconfig-pending': onHost(({ config }) => config !== null),
  'rejected-connections': counter('connection_rejected'),
  'auth-failures': counter('ensemble_auth_fail'),
  'snapshot-errors': counter('snapshot_error_count'),
  'snapshot-age': adminReports('snapshot_counter'),
  'backup-age': all(
    ensembleNeed('unused', ({ backup }) => backup != null),
    reportedByAny(({ members }) => members.some(({ answer }) => answer?.zxid != null)),
  ),
  'digest-mismatches': inEnsemble(reports('digest_mismatches_count')),
  'unrecoverable-errors': counter('unrecoverable_error_count'),
  'exec-failed': all(
    hostChecks,
    ensembleNeed('host', ({ hostFailures }) => hostFailures !== undefined),
  ),
  blind: noNeed,
}

/** Undefined if the rule had all its data. */
export function gapOf({ code }: Rule, view: HealthView, limits: Limits): Gap | undefined {
  const need = NEEDS[ruleName(code)]
  if (need === undefined) throw new Error(`${code} does not declare the data that it needs`)
  const noneResponds = view.members.every((member) => ['down', 'unknown'].includes(stateOf(member)))
  return need(view, limits) ?? (noneResponds ? { reason: 'silent' } : undefined)
}
