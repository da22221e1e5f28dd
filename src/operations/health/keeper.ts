/* The health rules that apply to ClickHouse Keeper. All others depend on Zab, the JVM, zoo.cfg or metrics that it lacks. */

import type { Overview } from '../../ensemble/overview.ts'
import type { Remedy } from '../../ensemble/remedies.ts'
import { isKeeper, KEEPER } from '../../net/observe/keeper.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'
import { plural } from '../../support/plural.ts'
import { type Rule, ruleName } from './rule.ts'

interface Applicable {
  /** Replaces a remedy that names ZooKeeper's settings or a command that does not apply. */
  readonly remedy?: Remedy
  /** The rule is checked only if some member reports this metric. */
  readonly metric?: string
}

const RAFT = 'keeper_server.raft_configuration'
const SERVER_ID = `Compare keeper_server.server_id with the ids in ${RAFT}, and list each member once.`
const POSITIONS = 'Compare the Raft log positions with the four-letter command lgif.'
const RESYNC = `${POSITIONS} If the difference persists at equal positions, keep the data of every member.`
const START =
  'Start the voters that are down. Do not delete log_storage_path or snapshot_storage_path to make a server start.'

const APPLICABLE: Readonly<Record<string, Applicable>> = {
  'no-answer': {},
  'no-quorum': {
    remedy: `${START} If a majority is lost for good, see "Recovering after losing quorum" in the manual of ${KEEPER}.`,
  },
  'no-leader': {
    remedy: `An election normally takes seconds. If it does not finish, check that the members can reach the ports in ${RAFT}.`,
  },
  'two-leaders': { remedy: `Compare ${RAFT} and server_id on all members before allowing any writes.` },
  'no-spare': {},
  standalone: { remedy: `Keep clients away from it, and compare its ${RAFT} and its data with those of the others.` },
  'member-down': {},
  'member-unreachable': {
    remedy: "List every member's tcp_port in --connect, or check the member on its own host.",
  },
  'tls-mismatch': {},
  'pod-unready': {},
  'service-unready': {},
  'not-serving': { remedy: `Read the member's log, and check that it can reach the ports in ${RAFT}.` },
  'no-session': { remedy: 'Check the leader first, then the disks of all voters. Writes are blocked meanwhile.' },
  'wrong-id': { remedy: SERVER_ID },
  'same-id': { remedy: SERVER_ID },
  'role-differs': { remedy: `Compare the role in zkops.yaml with can_become_leader in ${RAFT}.` },
  'config-differs': { remedy: `Compare /keeper/config and ${RAFT} on all members.` },
  'members-differ': {
    remedy: 'Update the list of servers to match the running membership: zkops znode get /keeper/config',
  },
  'members-unknown': { remedy: `List all servers of ${RAFT}, with their tcp_port, in --connect.` },
  'even-voters': { remedy: `Add or remove a server in ${RAFT}.` },
  'domain-majority': { remedy: `Spread the servers of ${RAFT} so that no zone holds a majority.` },
  'zxid-back': { remedy: `${POSITIONS} If the member was restored on purpose, delete the state file.` },
  'zxid-lag': { remedy: `Check the member's disk and network. ${POSITIONS}`, metric: 'znode_count' },
  'znodes-differ': { remedy: RESYNC, metric: 'znode_count' },
  'ephemerals-differ': { remedy: RESYNC, metric: 'ephemerals_count' },
  'learners-stuck': {
    remedy: `Check that every server of ${RAFT} is running. ${POSITIONS}`,
    metric: 'synced_followers',
  },
  'leader-changed': {
    remedy:
      'If the previous leader was not restarted, check its log around that time for slow disks and network errors.',
  },
  restarted: { metric: 'packets_received' },
  'versions-differ': { remedy: 'Finish the upgrade.', metric: 'znode_count' },
  'slow-answer': { remedy: "Compare with the member's request latency." },
  'avg-latency': {
    remedy: 'Check the disk of log_storage_path first, then the clients that send the requests.',
    metric: 'avg_latency',
  },
  outstanding: {
    remedy: 'Check the disk of log_storage_path, and find the busiest client with the four-letter command cons.',
    metric: 'outstanding_requests',
  },
  'open-files': { metric: 'max_file_descriptor_count' },
  'certificate-expiry': { remedy: 'Renew the certificate in openSSL.server.certificateFile.' },
  'backup-age': {},
  blind: {},
}

type Members = Pick<Overview, 'members'>

const entryOf = (code: string): Applicable | undefined => APPLICABLE[ruleName(code)]

/** Returns the rules that can be evaluated. For ZooKeeper, all rules apply. */
export function applicableRules(rules: readonly Rule[], { members }: Members): readonly Rule[] {
  if (!members.some(isKeeper)) return rules
  return rules.filter(({ code }) => {
    const entry = entryOf(code)
    const metric = entry?.metric
    return entry !== undefined && (metric === undefined || members.some(({ answer }) => answer?.metrics.has(metric)))
  })
}

export const keeperRemedy = (code: string): Remedy | undefined => entryOf(code)?.remedy

/** Adds a finding that lists the `rules` that could not be evaluated. */
export function forKeeper(findings: readonly Finding[], rules: readonly Rule[], overview: Members): readonly Finding[] {
  if (!overview.members.some(isKeeper)) return findings
  const applied = applicableRules(rules, overview)
  const unchecked = rules.filter((rule) => !applied.includes(rule)).map(({ code }) => code)
  if (unchecked.length === 0) return findings
  const examples =
    unchecked.length > 5 ? ', such as those for disks, fsync times, memory and snapshots' : `: ${unchecked.join(', ')}`
  const message = `${plural(unchecked.length, 'rule')} could not be checked on ${KEEPER}${examples}`
  const notChecked = makeFinding('health.keeper', 'info', message, {
    evidence: { unchecked },
    remedy: "Monitor these with Keeper's own Prometheus endpoint.",
  })
  return [...findings, notChecked]
}
