import type { PortAnswer } from '../../../src/ensemble/client-ports/check.ts'
import type { PortFault } from '../../../src/ensemble/client-ports/judge.ts'
import { type Answer, no, unknown } from '../../../src/ensemble/preflight/answer.ts'
import type { PendingChange } from '../../../src/ensemble/preflight/pending.ts'
import type { HealthState } from '../../../src/ensemble/state/state.ts'
import type { TopClient } from '../../../src/net/observe/connections.ts'
import type { MemberAddress, MemberResponse } from '../../../src/net/observe/model.ts'
import type { ConfigFacts } from '../../../src/operations/health/config-facts.ts'
import type { HealthDetails } from '../../../src/operations/health/details.ts'
import type { LocalFacts } from '../../../src/operations/health/local.ts'
import type { Expectations } from '../../../src/operations/health/view.ts'
import type { Severity } from '../../../src/support/finding.ts'
import { recordedReports } from '../../helpers/fixtures/kubernetes.ts'

/** What differs from a healthy ensemble of three with server 2 leading, the run before a minute ago. */
export interface RuleCase {
  readonly code: string
  /** Null: the code is not found. */
  readonly severity: Severity | null
  readonly members?: Readonly<Record<number, MemberEdit>>
  /** Of the state that the run before left; null: there is none. */
  readonly before?: Partial<HealthState> | null
  readonly beforeMetrics?: Readonly<Record<number, Readonly<Record<string, number>>>>
  /** The process of server 1 in the previous run. */
  readonly process?: HealthState['members'][string]['process']
  /** How far the local clock has jumped since the previous run, if that is known. */
  readonly clockJumpMs?: number
  readonly highest?: Readonly<Record<number, string>>
  /** How long members had been away in the run before. */
  readonly awayMs?: Readonly<Record<number, number>>
  /** What a counter of server 1 grew by in an interval that began so many minutes ago. */
  readonly grown?: { readonly name: string; readonly by: number; readonly minutes: number }
  /** Since when, and for how many runs, codes have been found: `health.x 1`. */
  readonly breaches?: Readonly<Record<string, { readonly minutes: number; readonly runs: number }>>
  readonly membership?: readonly string[] | null
  readonly expected?: Partial<Expectations>
  /** How full the disk of server 1 is. */
  readonly disk?: number
  /** What is seen of server 1 on this machine. */
  readonly local?: Partial<LocalFacts>
  /** An answer of the preflight for server 1. */
  readonly nextStart?: Answer
  readonly pending?: readonly PendingChange[]
  readonly certificates?: HealthDetails['certificates']
  readonly clients?: Readonly<Record<string, TopClient>>
  readonly data?: HealthDetails['data']
  readonly formerVoters?: HealthDetails['formerVoters']
  readonly backup?: HealthDetails['backup']
  readonly measured?: HealthDetails['measured']
  readonly progress?: HealthDetails['progress']
  readonly clientPorts?: HealthDetails['clientPorts']
  readonly pods?: HealthDetails['pods']
  /** The host of server 1 could not be checked. */
  readonly exec?: 'fails' | 'times out'
}

/** When rules are applied; the run before was a minute ago. */
export const NOW = Date.parse('2026-11-25T12:00:00.000Z')
const FAULT = no('membership', 'server 1 would start with another list', 'Restore it')
const RISK = { answer: 'no', problem: 'a problem', remedy: 'Correct it.', evidence: {} } as const
const DAY = 86_400_000
const HOUR = 3_600_000

/** A repository that was confirmed current `hours` ago. Its last transaction is three days old. */
const backedUp = (hours: number, own = {}): HealthDetails['backup'] => {
  const status = { timeline: 1, zxid: 1n, timeMs: NOW - 3 * DAY, source: 'zk1', serverSeen: true }
  return { repo: '/backup', problem: null, latest: { ...status, confirmedMs: NOW - hours * HOUR, ...own } }
}

export interface MemberEdit {
  /** Null: it does not answer. */
  readonly answer?: Partial<Omit<MemberResponse, 'metrics' | 'membership'>> | null
  readonly metrics?: Readonly<Record<string, number>>
  readonly membership?: readonly string[]
  readonly address?: Partial<MemberAddress>
  readonly unreachable?: 'network' | 'tls'
  readonly login?: 'accepted' | 'rejected' | 'untested'
  /** Of a session. */
  readonly failure?: string
  /** Not among them at all. */
  readonly gone?: true
}

export const LINES = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888:participant;0.0.0.0:2181`)
const versioned = (...lines: readonly string[]) => [...lines, 'version=100000000']
const down = { answer: null }
const looking = { answer: { state: 'looking' } } as const
/** Its zoo.cfg is of 3.4, and the others share its host: where clients connect to them stands nowhere. */
const unseen = { answer: null, address: { clientPort: null } } as const
export const blocked = { answer: null, unreachable: 'network' } as const
const loopback = { ...blocked, address: { loopbackOnly: true } } as const
const wrongTls = { answer: null, unreachable: 'tls' } as const
const all = (edit: MemberEdit) => ({ 1: edit, 2: edit, 3: edit })
const with1 = (metrics: Readonly<Record<string, number>>) => ({ 1: { metrics } })

const allMetrics = (metrics: Readonly<Record<string, number>>): RuleCase['beforeMetrics'] => ({
  1: metrics,
  2: metrics,
  3: metrics,
})
/** The tree after an election. It had 1000 znodes, of which 100 were ephemeral. */
const shrunk = (znode_count: number, ephemerals_count: number): RuleCase['members'] =>
  all({ metrics: { znode_count, ephemerals_count }, answer: { zxid: 0x2_0000_0001n } })

/** The state of the TLS port of servers 1, 2 and so on, for a check without a client certificate. */
function tlsPorts(...states: readonly (PortFault | 'yes' | 'unknown')[]): HealthDetails['clientPorts'] {
  const answers = states.map((state, i): PortAnswer => {
    const port = { kind: 'tls', host: `zk${i + 1}`, port: 2281, exposure: 'required' } as const
    if (state === 'yes') return { ...port, answer: state, probe: { outcome: 'presented' } }
    const failed = { ...port, why: `TLS client port ${port.host}:2281 fails`, probe: { outcome: 'closed' } } as const
    return state === 'unknown' ? { ...failed, answer: state } : { ...failed, answer: 'no', fault: state }
  })
  return new Map(answers.map((answer, i) => [String(i + 1), [answer]]))
}
const handshakes = (failed: number, plaintext: number): Partial<RuleCase> => ({
  clientPorts: tlsPorts('yes'),
  ...delta(
    { auth_failed_count: 0, non_mtls_remote_conn_count: 0 },
    { auth_failed_count: failed, non_mtls_remote_conn_count: plaintext },
  ),
})

const GIB = 2 ** 30
const heap = (used: number) => with1({ heap_used: used * GIB, heap_max: GIB })
const sustained = (code: string) => ({ [`${code} 1`]: { minutes: 6, runs: 3 } })
const ends = (days: number, fromDays = -100): HealthDetails['certificates'] => [
  { member: 1, where: 'client port zk1:2281', subject: 'CN=zk1', fromMs: NOW + fromDays * DAY, toMs: NOW + days * DAY },
]
/** 8 GB of it take three minutes to synchronise. */
const tree = (bytes: number, initLimit: string): MemberEdit => ({
  answer: { settings: new Map(Object.entries({ initLimit, tickTime: '2000' })) },
  metrics: { approximate_data_size: bytes },
})
/** So many bytes a day before, and as many more half a day before. */
const grewBy = (bytes: number, hours: number): Partial<HealthState> => ({
  trend: [2, 1].map((before) => ({
    at: new Date(NOW - (before * hours * HOUR) / 2).toISOString(),
    members: { 2: { approximate_data_size: 1e9 - before * bytes, znode_count: 1000 } },
  })),
})
const crowd = (connections: number) => ({ 1: { address: '10.0.0.9', connections } })
const limited = (maxClientCnxns: string) => ({
  1: { answer: { settings: new Map([['maxClientCnxns', maxClientCnxns]]) } },
})
const clock = (id: number, low: number) => ({ [id]: { metrics: { clock_low: low, clock_high: low + 2020 } } })
const WRONG_TLS: MemberEdit = { answer: null, unreachable: 'tls' }
const YESTERDAY = new Date(NOW - DAY).toISOString()

/** The members' uptimes, which were five seconds in the previous run. No election was counted since. */
const uptimes = (values: readonly number[]): Pick<RuleCase, 'members' | 'beforeMetrics'> => ({
  members: Object.fromEntries(values.map((uptime, i) => [i + 1, { metrics: { uptime, looking_count: 1 } }])),
  beforeMetrics: Object.fromEntries(values.map((_, i) => [i + 1, { uptime: 5000, looking_count: 1 }])),
})

const PROCESS = { startedAtMs: NOW - 10 * DAY, settings: 'a' }
const config = (some: Partial<ConfigFacts>): Partial<LocalFacts> => ({
  startedAtMs: NOW - 10 * DAY,
  config: {
    file: '/conf/zoo.cfg',
    changedAtMs: NOW - 20 * DAY,
    dynamic: false,
    proposedAtMs: null,
    purge: null,
    differences: [],
    ...some,
  },
})
const purging = (...ageHours: readonly number[]): Partial<LocalFacts> => ({
  ...config({ purge: { hours: 1, keep: 3 } }),
  snapshotsAtMs: ageHours.map((hours) => NOW - hours * HOUR),
})
const snapshotAt = (snapshot_counter: number, snapshot_epoch = 1) => ({
  1: { metrics: { snapshot_counter, snapshot_epoch }, answer: { zxid: 0x1_0040_0000n } },
})

/** The counters of a server that has been fast for a long time. */
const LONG_UPTIME: Readonly<Record<string, number>> = Object.fromEntries(
  ['readlatency', 'updatelatency', 'fsynctime'].flatMap((name) => [
    [`sum_${name}`, 2e6],
    [`cnt_${name}`, 1e6],
  ]),
)

const after = (before: typeof LONG_UPTIME, name: string, count: number, ms: number): typeof LONG_UPTIME => ({
  ...before,
  [`sum_${name}`]: before[`sum_${name}`]! + count * ms,
  [`cnt_${name}`]: before[`cnt_${name}`]! + count,
})

/** Server 1 has served `count` requests of `ms` each since the previous run. */
export const requests = (name: string, count: number, ms: number) =>
  delta(LONG_UPTIME, after(LONG_UPTIME, name, count, ms))

/** A run without state that saw these periods on server 1. */
export function sampled(name: string, ...periods: readonly (readonly [count: number, ms: number])[]) {
  let last = LONG_UPTIME
  const samples = periods.map(([count, ms]) => {
    last = after(last, name, count, ms)
    return new Map(Object.entries(last))
  })
  return { before: null, members: with1(LONG_UPTIME), measured: { samples: new Map([['1', samples]]) } }
}

export const RULE_CASES: readonly RuleCase[] = [
  { code: 'health.no-answer', severity: 'error', members: all(down) },
  { code: 'health.no-answer', severity: null, members: { 1: down, 2: down } },
  { code: 'health.no-quorum', severity: 'error', members: { 1: looking, 2: down, 3: down } },
  {
    code: 'health.no-quorum',
    severity: 'error',
    members: { 1: looking, 2: { gone: true }, 3: { gone: true } },
    membership: null,
    before: null,
  },
  { code: 'health.no-quorum', severity: null, members: { 1: down } },
  { code: 'health.no-quorum', severity: null, members: all({ answer: { state: 'unknown' } }), membership: null },
  { code: 'health.no-quorum', severity: null, members: { 2: unseen, 3: unseen }, membership: null },
  { code: 'health.no-quorum', severity: 'error', members: { 1: looking, 2: unseen, 3: unseen }, membership: null },
  { code: 'health.no-quorum', severity: 'error', members: { 1: looking, 2: down, 3: unseen }, membership: null },
  { code: 'health.no-session', severity: 'error', members: { 1: { failure: 'server.timeout' } }, membership: null },
  { code: 'health.no-session', severity: null, members: { 1: { failure: 'environment.native-client' } } },
  {
    code: 'health.no-session',
    severity: 'error',
    members: with1({ outstanding_requests: 1 }),
    progress: new Map([['1', { kind: 'stalled', waitedMs: 5000, outstanding: 1 }]]),
  },
  {
    code: 'health.no-session',
    severity: null,
    members: with1({ outstanding_requests: 9 }),
    progress: new Map([['1', { kind: 'working' }]]),
  },
  { code: 'health.no-leader', severity: 'error', members: all(looking) },
  { code: 'health.no-leader', severity: null, members: { 2: unseen }, membership: null },
  { code: 'health.no-leader', severity: 'warning', members: { 2: down } },
  { code: 'health.no-leader', severity: null, members: { 2: { gone: true } }, membership: null },
  { code: 'health.two-leaders', severity: 'error', members: { 1: { answer: { state: 'leading' } } } },
  { code: 'health.two-leaders', severity: null },
  { code: 'health.no-spare', severity: 'error', members: { 1: down } },
  { code: 'health.no-spare', severity: null, members: { 1: looking, 2: down, 3: down } },
  { code: 'health.no-spare', severity: null, members: { 2: unseen, 3: unseen }, membership: null },
  { code: 'health.no-spare', severity: null, members: { 1: down, 3: unseen }, membership: null },
  { code: 'health.no-quorum', severity: 'error', members: { 1: down, 3: unseen }, membership: null },
  {
    // who leads counts those who follow
    code: 'health.no-spare',
    severity: null,
    members: { 1: unseen, 2: { metrics: { synced_followers: 2 } }, 3: unseen },
    membership: null,
  },
  {
    code: 'health.no-spare',
    severity: 'error',
    members: { 1: unseen, 2: { metrics: { synced_followers: 1 } }, 3: unseen },
    membership: null,
  },
  {
    // the one that is down is an observer
    code: 'health.no-spare',
    severity: null,
    members: { 2: { metrics: { quorum_size: 2 } }, 3: down },
    membership: null,
  },
  { code: 'health.no-spare', severity: null },
  { code: 'health.standalone', severity: 'error', members: { 1: { answer: { state: 'standalone' } } } },
  {
    code: 'health.standalone',
    severity: 'error',
    members: { 1: { answer: { state: 'standalone' } }, 2: { gone: true }, 3: { gone: true } },
    membership: null,
    before: { voters: 3 },
  },
  {
    code: 'health.standalone',
    severity: 'error',
    members: { 1: { answer: { state: 'standalone' } }, 2: { gone: true }, 3: { gone: true } },
    membership: null,
    before: null,
    expected: { ensemble: false },
    formerVoters: [1, 2, 3],
  },
  {
    code: 'health.standalone',
    severity: null,
    members: { 1: { answer: { state: 'standalone' } }, 2: { gone: true }, 3: { gone: true } },
    membership: null,
    before: null,
    expected: { ensemble: false },
  },
  { code: 'health.member-down', severity: 'warning', members: { 3: down } },
  { code: 'health.member-down', severity: null, members: { 3: looking } },
  { code: 'health.member-down', severity: null, members: { 3: unseen } },
  { code: 'health.not-serving', severity: 'warning', members: { 3: looking } },
  {
    code: 'health.not-serving',
    severity: 'error',
    members: { 3: looking },
    breaches: { 'health.not-serving 3': { minutes: 2, runs: 2 } },
  },
  { code: 'health.not-serving', severity: null, members: { 3: down } },
  { code: 'health.read-only', severity: 'error', members: { 3: { answer: { state: 'read-only' } } } },
  { code: 'health.read-only', severity: null, members: { 3: looking } },
  { code: 'health.wrong-id', severity: 'error', members: { 3: { answer: { id: 2 } } } },
  { code: 'health.wrong-id', severity: null, members: { 3: { answer: { id: null } } } },
  { code: 'health.same-id', severity: 'warning', members: { 3: { answer: { id: 2 }, address: { id: 2 } } } },
  { code: 'health.same-id', severity: null, members: all({ answer: { id: 0, state: 'standalone' } }) },
  { code: 'health.same-id', severity: null, members: { 2: { answer: { id: null } }, 3: { answer: { id: null } } } },
  { code: 'health.role-differs', severity: 'warning', members: { 3: { answer: { state: 'observing' } } } },
  {
    code: 'health.role-differs',
    severity: null,
    members: { 3: { answer: { state: 'observing' }, address: { role: 'observer' } } },
    membership: versioned(...LINES.slice(0, 2), 'server.3=zk3:2888:3888:observer;0.0.0.0:2181'),
  },
  {
    code: 'health.config-differs',
    severity: 'warning',
    members: { 3: { membership: versioned(LINES[0]!, LINES[2]!) } },
  },
  {
    code: 'health.config-differs',
    severity: 'error',
    members: { 3: { membership: [...LINES, 'version=200000000'] } },
    breaches: { 'health.config-differs ': { minutes: 2, runs: 2 } },
  },
  {
    code: 'health.config-differs',
    severity: null,
    // the client part is each member's own business where it is not written down
    members: { 3: { membership: versioned(...LINES.map((line) => line.split(';')[0]!)) } },
  },
  {
    code: 'health.members-differ',
    severity: 'warning',
    expected: { servers: [1, 2, 4].map((id) => ({ id, role: 'participant' as const })) },
  },
  {
    code: 'health.members-differ',
    severity: null,
    expected: { servers: [1, 2, 3].map((id) => ({ id, role: 'participant' as const })) },
  },
  { code: 'health.member-unreachable', severity: 'warning', members: { 2: loopback, 3: loopback } },
  {
    code: 'health.member-unreachable',
    severity: 'info',
    members: { 2: { metrics: { synced_followers: 2 } }, 3: loopback },
  },
  {
    code: 'health.member-unreachable',
    severity: 'warning',
    members: { 2: { metrics: { synced_followers: 2 } }, 3: blocked },
  },
  { code: 'health.member-unreachable', severity: null, members: { 3: down } },
  { code: 'health.tls-mismatch', severity: 'warning', members: all(wrongTls) },
  { code: 'health.tls-mismatch', severity: null, members: all(down) },
  { code: 'health.login-rejected', severity: 'error', members: { 1: { login: 'rejected' }, 2: { login: 'accepted' } } },
  { code: 'health.login-rejected', severity: null, members: { 1: { login: 'untested' }, 2: { login: 'accepted' } } },
  { code: 'health.no-answer', severity: null, members: { ...all(wrongTls), 1: down } },
  { code: 'health.release-unknown', severity: 'info', members: all({ answer: { version: '3.11.0-SNAPSHOT' } }) },
  { code: 'health.release-loses-data', severity: 'warning', members: { 2: { answer: { version: '3.9.3' } } } },
  { code: 'health.release-loses-data', severity: null, members: all({ answer: { version: '3.9.4' } }) },
  { code: 'health.release-faults', severity: 'info', members: all({ answer: { version: '3.7.2' } }) },
  { code: 'health.release-faults', severity: 'info', members: all({ answer: { version: '3.9.6' } }) },
  { code: 'health.release-faults', severity: null, members: all({ answer: { version: '3.8.8' } }) },
  { code: 'health.release-unknown', severity: 'info', members: all({ answer: { version: '3.9.99' } }) },
  { code: 'health.not-enabled', severity: 'warning', local: { boot: RISK } },
  { code: 'health.not-enabled', severity: null, local: { boot: { answer: 'unknown', why: 'no unit' } } },
  { code: 'health.heap-too-large', severity: 'warning', local: { memory: RISK } },
  { code: 'health.heap-too-large', severity: null, local: { boot: RISK } },
  ...[
    ['/var/lib/kubelet/pods/1/volumes/kubernetes.io~empty-dir/data', 'warning'] as const,
    ['/var/lib/kubelet/pods/1/volumes/kubernetes.io~csi/pvc-1/mount', null] as const,
  ].map(([mountRoot, severity]) => ({
    code: 'health.empty-dir' as const,
    severity,
    local: { disks: [{ directory: '/data', usedPercent: 5, freeBytes: 10, mountRoot }] },
  })),
  { code: 'health.release-unknown', severity: null, members: all({ answer: { version: '3.9.5-SNAPSHOT' } }) },
  { code: 'health.two-leaders', severity: null, members: { 1: { answer: { state: 'leading', id: 2 } } } },
  { code: 'health.elections', severity: 'warning', members: { 2: { answer: { zxid: 0x3_0000_0000n } } } },
  {
    code: 'health.config-differs',
    severity: null,
    members: { 3: { membership: versioned(...LINES.map((line) => line.replace('zk3', '0.0.0.0'))) } },
  },
  {
    code: 'health.config-differs',
    severity: 'warning',
    members: { 3: { membership: versioned(...LINES.map((line) => line.replace('zk3:2888', '0.0.0.0:2889'))) } },
  },
  { code: 'health.members-unknown', severity: 'info', membership: null },
  {
    code: 'health.members-unknown',
    severity: 'warning',
    membership: null,
    members: { 1: { gone: true }, 2: { gone: true } },
  },
  { code: 'health.members-unknown', severity: null, membership: null, members: { 2: { metrics: { learners: 2 } } } },
  {
    code: 'health.even-voters',
    severity: 'warning',
    membership: versioned(...LINES, 'server.4=zk4:2888:3888:participant;0.0.0.0:2181'),
  },
  { code: 'health.even-voters', severity: null },
  {
    code: 'health.domain-majority',
    severity: 'warning',
    expected: {
      zones: new Map([
        [1, 'a'],
        [2, 'a'],
        [3, 'b'],
      ]),
    },
  },
  {
    code: 'health.domain-majority',
    severity: null,
    expected: {
      zones: new Map([
        [1, 'a'],
        [2, 'b'],
        [3, 'c'],
      ]),
    },
  },
  { code: 'health.domain-majority', severity: null },
  { code: 'health.epoch-differs', severity: 'warning', members: { 3: { answer: { zxid: 0x7_0000_0001n } } } },
  {
    code: 'health.epoch-differs',
    severity: null,
    members: { 2: { answer: { zxid: 0x2_0000_0000n } } },
  },
  { code: 'health.tree-shrank', severity: 'error', members: shrunk(5, 0) },
  { code: 'health.tree-shrank', severity: 'warning', members: shrunk(400, 100) },
  { code: 'health.tree-shrank', severity: null, members: shrunk(900, 0) },
  // Only the ephemeral znodes are gone.
  {
    code: 'health.tree-shrank',
    severity: null,
    members: shrunk(5, 0),
    beforeMetrics: allMetrics({ ephemerals_count: 995 }),
  },
  // The epoch and the zxid show no restart.
  { code: 'health.tree-shrank', severity: 'info', members: all({ metrics: { znode_count: 106 } }) },
  { code: 'health.tree-shrank', severity: 'warning', members: all({ metrics: { znode_count: 105 } }) },
  { code: 'health.tree-shrank', severity: 'error', members: all({ metrics: { znode_count: 106, uptime: 9000 } }) },
  {
    code: 'health.tree-shrank',
    severity: 'error',
    members: all({ metrics: { znode_count: 106, max_latency: 20 } }),
    beforeMetrics: allMetrics({ max_latency: 90 }),
  },
  // A single server was scaled up, and the new members elected a leader.
  {
    code: 'health.tree-shrank',
    severity: 'error',
    members: shrunk(5, 0),
    before: {
      members: { 'zk1:2181': { state: 'standalone', highestZxid: '0x20', zxid: '0x20', metrics: { znode_count: 16 } } },
    },
  },
  { code: 'health.zxid-back', severity: 'error', highest: { 3: '0x100000900' } },
  { code: 'health.zxid-back', severity: null, highest: { 3: '0x100000500' } },
  {
    code: 'health.zxid-lag',
    severity: 'info',
    members: { 3: { answer: { zxid: 0x1_0000_0001n } } },
    before: null,
  },
  {
    code: 'health.zxid-lag',
    severity: 'warning',
    members: { 3: { answer: { zxid: 0x1_0000_0001n } } },
    beforeMetrics: { 3: { lag: 1000 } },
  },
  {
    code: 'health.zxid-lag',
    severity: 'error',
    members: { 3: { answer: { zxid: 0x1_0000_0001n } } },
    beforeMetrics: { 3: { lag: 1000 } },
    breaches: { 'health.zxid-lag 3': { minutes: 6, runs: 6 } },
  },
  { code: 'health.zxid-lag', severity: null, members: { 3: { answer: { zxid: 0x1_0000_0401n } } } },
  {
    code: 'health.zxid-lag',
    severity: 'info',
    members: { 3: { answer: { zxid: 0x1_0000_0200n } } },
    beforeMetrics: { 3: { lag: 100 } },
  },
  {
    code: 'health.zxid-lag',
    severity: 'error',
    members: { 3: { answer: { zxid: 0x1_0000_0200n } } },
    beforeMetrics: { 3: { lag: 100 } },
    breaches: { 'health.zxid-lag 3': { minutes: 6, runs: 6 } },
  },
  {
    code: 'health.zxid-rollover',
    severity: 'warning',
    members: all({ answer: { zxid: 0x1_d000_0000n } }),
    before: null,
  },
  { code: 'health.zxid-rollover', severity: 'error', members: all({ answer: { zxid: 0x1_f800_0000n } }), before: null },
  {
    code: 'health.zxid-rollover',
    severity: 'error',
    members: all({ answer: { zxid: 0x1_8000_0000n } }),
    beforeMetrics: { 2: { counter: 0x7f00_0000, epoch: 1 } },
  },
  {
    code: 'health.zxid-rollover',
    severity: null,
    members: all({ answer: { zxid: 0x1_8000_0000n } }),
    beforeMetrics: { 2: { counter: 0x7fff_ff00, epoch: 1 } },
  },
  {
    // as much, in a day
    code: 'health.zxid-rollover',
    severity: null,
    members: all({ answer: { zxid: 0x1_8000_0000n } }),
    beforeMetrics: { 2: { counter: 0x7f00_0000, epoch: 1 } },
    awayMs: { 2: DAY },
  },
  { code: 'health.znodes-differ', severity: 'warning', members: with1({ znode_count: 900 }) },
  {
    code: 'health.znodes-differ',
    severity: 'error',
    members: with1({ znode_count: 800 }),
    breaches: { 'health.znodes-differ ': { minutes: 3, runs: 3 } },
  },
  { code: 'health.znodes-differ', severity: null, members: with1({ znode_count: 995 }) },
  {
    // it was asked 128 transactions before the others
    code: 'health.znodes-differ',
    severity: null,
    members: { 1: { metrics: { znode_count: 900 }, answer: { zxid: 0x1_0000_0480n } } },
  },
  { code: 'health.ephemerals-differ', severity: 'info', members: with1({ ephemerals_count: 50 }) },
  {
    code: 'health.ephemerals-differ',
    severity: 'warning',
    members: with1({ ephemerals_count: 50 }),
    breaches: { 'health.ephemerals-differ ': { minutes: 3, runs: 3 } },
  },
  { code: 'health.ephemerals-differ', severity: null, members: with1({ ephemerals_count: 98 }) },
  {
    code: 'health.learners-stuck',
    severity: 'info',
    members: { 2: { metrics: { learners: 3, synced_followers: 2, synced_observers: 0 } } },
  },
  {
    code: 'health.learners-stuck',
    severity: 'warning',
    members: { 2: { metrics: { learners: 3, synced_followers: 2, synced_observers: 0 } } },
    breaches: { 'health.learners-stuck ': { minutes: 2, runs: 2 } },
  },
  {
    code: 'health.learners-stuck',
    severity: null,
    members: { 2: { metrics: { learners: 3, synced_followers: 2, synced_observers: 1 } } },
  },
  {
    // 3.4 does not tell of observers, and nobody named this one
    code: 'health.learners-stuck',
    severity: null,
    members: { 2: { metrics: { learners: 3, synced_followers: 2 } } },
  },
  {
    code: 'health.learners-stuck',
    severity: 'info',
    members: { 2: { metrics: { learners: 2, synced_followers: 1 } } },
  },
  { code: 'health.leader-changed', severity: 'warning', before: { leader: 1 } },
  { code: 'health.leader-changed', severity: 'error', before: { leader: 1, leaderChanges: ['@-10', '@-5'] } },
  { code: 'health.leader-changed', severity: null, before: { leader: 2 } },
  { code: 'health.leader-young', severity: 'info', members: { 2: { metrics: { leader_uptime: 20_000 } } } },
  { code: 'health.leader-young', severity: null, members: { 2: { metrics: { leader_uptime: 900_000 } } } },
  { code: 'health.elections', severity: 'warning', ...delta({ looking_count: 1 }, { looking_count: 2 }) },
  { code: 'health.elections', severity: 'error', ...delta({ looking_count: 1 }, { looking_count: 4 }) },
  { code: 'health.elections', severity: null, ...delta({ looking_count: 2 }, { looking_count: 2 }) },
  { code: 'health.elections', severity: null, members: with1({ looking_count: 9 }), before: null },
  {
    code: 'health.elections',
    severity: 'error',
    ...delta({ looking_count: 3 }, { looking_count: 4 }),
    grown: { name: 'looking_count', by: 2, minutes: 50 },
  },
  {
    code: 'health.elections',
    severity: 'warning',
    ...delta({ looking_count: 3 }, { looking_count: 4 }),
    grown: { name: 'looking_count', by: 2, minutes: 70 },
  },
  { code: 'health.restarted', severity: 'warning', ...delta({ commit_count: 100 }, { commit_count: 3 }) },
  { code: 'health.restarted', severity: null, ...delta({ commit_count: 100 }, { commit_count: 100 }) },
  // The local clock has jumped by a day, while all uptimes have grown by a minute.
  { code: 'health.restarted', severity: null, ...uptimes([65_000, 65_000, 65_000]), before: { at: YESTERDAY } },
  // In a crash loop, the uptime can grow too, but less than that of the others.
  { code: 'health.restarted', severity: 'warning', ...uptimes([20_000, 65_000, 65_000]) },
  { code: 'health.restarted', severity: 'warning', ...uptimes([2000, 2000, 2000]) },
  // No server has kept running, so only this machine's clock shows that a minute has passed.
  { code: 'health.restarted', severity: 'warning', ...uptimes([20_000, 20_000, 20_000]), clockJumpMs: 0 },
  { code: 'health.restarted', severity: null, ...uptimes([20_000, 20_000, 20_000]), clockJumpMs: 45_000 },
  { code: 'health.restarted', severity: null, ...uptimes([65_000, 65_000, 65_000]), clockJumpMs: 0 },
  // before 3.6, or where srvr is all that is told
  { code: 'health.restarted', severity: 'warning', ...delta({ packets_received: 900 }, { packets_received: 5 }) },
  {
    code: 'health.restarted',
    severity: null,
    ...delta({ packets_received: 900 }, { packets_received: 5 }),
    before: { leader: 1 },
  },
  {
    code: 'health.sessions-collapse',
    severity: 'warning',
    members: { 2: { metrics: { global_sessions: 40 } } },
    beforeMetrics: { 2: { global_sessions: 100 } },
  },
  {
    code: 'health.sessions-collapse',
    severity: null,
    members: { 2: { metrics: { global_sessions: 2 } } },
    beforeMetrics: { 2: { global_sessions: 8 } },
  },
  {
    // only who is away remembers so many
    code: 'health.sessions-collapse',
    severity: null,
    members: { 2: { metrics: { global_sessions: 45 } }, 3: down },
    beforeMetrics: { 2: { global_sessions: 45 }, 3: { global_sessions: 100 } },
    awayMs: { 3: HOUR },
  },
  { code: 'health.versions-differ', severity: 'warning', members: { 1: { answer: { version: '3.8.6' } } } },
  { code: 'health.versions-differ', severity: null, members: { 1: { answer: { version: null } } } },
  { code: 'health.slow-answer', severity: 'info', members: { 1: { answer: { answerMs: 1000 } } } },
  {
    code: 'health.slow-answer',
    severity: 'warning',
    members: { 1: { answer: { answerMs: 1000 } } },
    breaches: sustained('health.slow-answer'),
  },
  { code: 'health.slow-answer', severity: null, members: { 1: { answer: { answerMs: 999 } } } },
  // whole milliseconds of all requests: the last ones took 59 at least
  {
    code: 'health.avg-latency',
    severity: 'warning',
    ...delta({ avg_latency: 59, packets_received: 1000 }, { avg_latency: 60, packets_received: 100_000 }),
  },
  // The packets include four-letter words, which leave the average of an earlier fault unchanged.
  ...[705, 680].map((now) => ({
    code: 'health.avg-latency',
    severity: 'info' as const,
    ...delta({ avg_latency: 705, packets_received: 2000 }, { avg_latency: now, packets_received: 2100 }),
  })),
  // Most earlier packets were four-letter words, so a few requests of 4 ms doubled the average.
  {
    code: 'health.avg-latency',
    severity: null,
    ...delta(
      { avg_latency: 1, packets_received: 100_000 },
      { avg_latency: 2.5, max_latency: 60, packets_received: 100_100 },
    ),
  },
  {
    code: 'health.avg-latency',
    severity: 'error',
    ...delta({ avg_latency: 10, packets_received: 1e6 }, { avg_latency: 13, packets_received: 1_010_000 }),
  },
  {
    code: 'health.avg-latency',
    severity: 'info',
    ...delta({ avg_latency: 60, packets_received: 1e6 }, { avg_latency: 60, packets_received: 1_001_000 }),
  },
  { code: 'health.avg-latency', severity: null, members: with1({ avg_latency: 49.9 }) },
  {
    // slow once, fast now: the average of all time does not count
    code: 'health.avg-latency',
    severity: null,
    ...delta(
      { sum_readlatency: 9000, cnt_readlatency: 10, sum_updatelatency: 0, cnt_updatelatency: 0 },
      { sum_readlatency: 9010, cnt_readlatency: 20, sum_updatelatency: 0, cnt_updatelatency: 0, avg_latency: 450 },
    ),
  },
  // what was slow once shows for ever in the average of all time
  { code: 'health.avg-latency', severity: 'info', members: with1({ avg_latency: 80 }), before: null },
  { code: 'health.avg-latency', severity: 'info', ...delta({ avg_latency: 80 }, { avg_latency: 80 }) },
  { code: 'health.avg-latency', severity: null, members: with1({ ...LONG_UPTIME, avg_latency: 80 }), before: null },
  // one slow request among a few
  { code: 'health.avg-latency', severity: null, members: with1({ avg_latency: 90, packets_received: 5 }) },
  { code: 'health.avg-latency', severity: null, ...requests('updatelatency', 2, 900) },
  { code: 'health.avg-latency', severity: 'warning', ...requests('updatelatency', 100, 80) },
  { code: 'health.avg-latency', severity: null, members: with1({ ...LONG_UPTIME, p50_updatelatency: 900 }) },
  { code: 'health.update-latency', severity: 'warning', ...requests('updatelatency', 100, 100) },
  { code: 'health.update-latency', severity: null, ...requests('updatelatency', 100, 99) },
  // The previous run was a day ago.
  { code: 'health.update-latency', severity: null, ...requests('updatelatency', 100, 900), awayMs: { 1: DAY } },
  { code: 'health.update-latency', severity: 'info', members: with1({ ...LONG_UPTIME, p99_updatelatency: 1749 }) },
  { code: 'health.update-latency', severity: null, members: with1({ p99_updatelatency: 500, cnt_updatelatency: 999 }) },
  { code: 'health.update-latency', severity: null, members: with1({ p99_updatelatency: 99 }) },
  { code: 'health.update-latency', severity: 'warning', ...sampled('updatelatency', [1, 900], [1, 900]) },
  { code: 'health.update-latency', severity: null, ...sampled('updatelatency', [1, 900], [9, 5]) },
  { code: 'health.update-latency', severity: null, ...sampled('updatelatency', [1, 120], [1, 120]) },
  {
    code: 'health.update-latency',
    severity: 'error',
    measured: { samples: new Map(), write: { member: '1', ms: 1800 } },
  },
  { code: 'health.update-latency', severity: null, measured: { samples: new Map(), write: { member: '1', ms: 9 } } },
  { code: 'health.read-latency', severity: 'error', ...requests('readlatency', 100, 200) },
  { code: 'health.read-latency', severity: 'info', members: with1({ p99_readlatency: 200 }) },
  { code: 'health.read-latency', severity: null, members: with1({ p99_readlatency: 19 }) },
  { code: 'health.fsync-mean', severity: 'error', ...sampled('fsynctime', [1, 900], [1, 900]) },
  { code: 'health.fsync-mean', severity: null, ...sampled('fsynctime', [1, 900]) },
  {
    code: 'health.fsync-slow',
    severity: null,
    ...delta({ fsync_threshold_exceed_count: 9 }, { fsync_threshold_exceed_count: 9 }),
    grown: { name: 'fsync_threshold_exceed_count', by: 9, minutes: 2 },
  },
  {
    code: 'health.jvm-pause',
    severity: null,
    ...delta({ sum_jvm_pause_time_ms: 9000 }, { sum_jvm_pause_time_ms: 9012 }),
    grown: { name: 'sum_jvm_pause_time_ms', by: 9000, minutes: 2 },
  },
  { code: 'health.outstanding', severity: 'info', members: with1({ outstanding_requests: 10 }) },
  { code: 'health.outstanding', severity: 'warning', members: with1({ outstanding_requests: 60 }), before: null },
  {
    code: 'health.outstanding',
    severity: 'error',
    members: with1({ outstanding_requests: 60 }),
    breaches: { 'health.outstanding 1': { minutes: 2, runs: 2 } },
  },
  { code: 'health.outstanding', severity: null, members: with1({ outstanding_requests: 9 }) },
  {
    code: 'health.fsync-mean',
    severity: 'warning',
    ...delta({ sum_fsynctime: 0, cnt_fsynctime: 0 }, { sum_fsynctime: 250, cnt_fsynctime: 10 }),
  },
  {
    code: 'health.fsync-mean',
    severity: null,
    ...delta({ sum_fsynctime: 9999, cnt_fsynctime: 10 }, { sum_fsynctime: 10_010, cnt_fsynctime: 20 }),
  },
  {
    // a minute ago: one is one, and not five within five minutes
    code: 'health.fsync-slow',
    severity: 'warning',
    ...delta({ fsync_threshold_exceed_count: 0 }, { fsync_threshold_exceed_count: 1 }),
  },
  {
    code: 'health.fsync-slow',
    severity: 'error',
    ...delta({ fsync_threshold_exceed_count: 0 }, { fsync_threshold_exceed_count: 5 }),
  },
  {
    code: 'health.fsync-slow',
    severity: null,
    ...delta({ fsync_threshold_exceed_count: 7 }, { fsync_threshold_exceed_count: 7 }),
  },
  {
    code: 'health.fsync-slow',
    severity: 'error',
    ...delta({ fsync_threshold_exceed_count: 4 }, { fsync_threshold_exceed_count: 5 }),
    grown: { name: 'fsync_threshold_exceed_count', by: 4, minutes: 4 },
  },
  {
    // a tenth of a millisecond too much in each half of a second
    code: 'health.jvm-pause',
    severity: null,
    ...delta({ sum_jvm_pause_time_ms: 0 }, { sum_jvm_pause_time_ms: 17_280 }),
    awayMs: { 1: DAY },
  },
  {
    code: 'health.jvm-pause',
    severity: 'error',
    ...delta(
      { sum_jvm_pause_time_ms: 0, max_jvm_pause_time_ms: 3 },
      { sum_jvm_pause_time_ms: 10_700, max_jvm_pause_time_ms: 10_000 },
    ),
    awayMs: { 1: HOUR },
  },
  { code: 'health.jvm-pause', severity: null, members: with1({ p99_jvm_pause_time_ms: 1200 }), before: null },
  {
    code: 'health.jvm-pause',
    severity: 'warning',
    ...delta({ sum_jvm_pause_time_ms: 0 }, { sum_jvm_pause_time_ms: 1500 }),
  },
  { code: 'health.jvm-pause', severity: null, members: with1({ sum_jvm_pause_time_ms: 99_999 }), before: null },
  {
    code: 'health.open-files',
    severity: 'error',
    members: with1({ open_file_descriptor_count: 950, max_file_descriptor_count: 1000 }),
  },
  {
    code: 'health.open-files',
    severity: null,
    members: with1({ open_file_descriptor_count: 740, max_file_descriptor_count: 1000 }),
  },
  {
    code: 'health.rejected-connections',
    severity: 'warning',
    ...delta({ connection_rejected: 0 }, { connection_rejected: 2 }),
  },
  {
    code: 'health.rejected-connections',
    severity: 'error',
    ...delta({ connection_rejected: 0 }, { connection_rejected: 9 }),
  },
  {
    code: 'health.rejected-connections',
    severity: null,
    ...delta({ connection_rejected: 9 }, { connection_rejected: 9 }),
  },
  {
    // a balancer that looks whether the port is open
    code: 'health.rejected-connections',
    severity: 'info',
    ...delta({ connection_drop_count: 9 }, { connection_drop_count: 50 }),
  },
  { code: 'health.auth-failures', severity: 'warning', ...delta({ auth_failed_count: 1 }, { auth_failed_count: 2 }) },
  {
    // the run before was a second ago
    code: 'health.auth-failures',
    severity: 'warning',
    ...delta({ auth_failed_count: 1 }, { auth_failed_count: 2 }),
    before: { at: new Date(NOW - 1000).toISOString() },
  },
  { code: 'health.auth-failures', severity: 'error', ...delta({ auth_failed_count: 1 }, { auth_failed_count: 12 }) },
  {
    // one in ten minutes
    code: 'health.auth-failures',
    severity: 'warning',
    ...delta({ auth_failed_count: 0 }, { auth_failed_count: 144 }),
    awayMs: { 1: DAY },
  },
  ...[
    [3, 3, null],
    [3, 4, 'warning'],
    [300, 300, 'error'],
  ].map(([unsuccessful_handshake, auth_failed_count, severity]) => ({
    code: 'health.auth-failures',
    severity,
    ...delta({ unsuccessful_handshake: 0, auth_failed_count: 0 }, { unsuccessful_handshake, auth_failed_count }),
  })),
  { code: 'health.auth-failures', severity: null, ...delta({ auth_failed_count: 2 }, { auth_failed_count: 2 }) },
  {
    code: 'health.snapshot-errors',
    severity: 'error',
    ...delta({ snapshot_error_count: 0 }, { snapshot_error_count: 1 }),
  },
  {
    code: 'health.snapshot-errors',
    severity: null,
    ...delta({ snapshot_error_count: 1 }, { snapshot_error_count: 1 }),
  },
  {
    code: 'health.digest-mismatches',
    severity: 'error',
    ...delta({ digest_mismatches_count: 0 }, { digest_mismatches_count: 1 }),
  },
  {
    code: 'health.digest-mismatches',
    severity: null,
    ...delta({ digest_mismatches_count: 3 }, { digest_mismatches_count: 3 }),
  },
  {
    // proved, so it needs no run before
    code: 'health.digest-mismatches',
    severity: 'error',
    before: null,
    members: with1({ digest_mismatches_count: 3 }),
    data: {
      verdict: 'different',
      findings: [{ code: 'divergence.digest', severity: 'error', message: 'differs', member: '1', zxid: 0x80n }],
    },
  },
  {
    code: 'health.digest-mismatches',
    severity: 'warning',
    before: null,
    data: {
      verdict: 'unknown',
      findings: [{ code: 'divergence.mismatches', severity: 'warning', message: 'may differ', member: '1' }],
    },
  },
  {
    code: 'health.digest-mismatches',
    severity: 'info',
    ...delta({ digest_mismatches_count: 0 }, { digest_mismatches_count: 1 }),
    data: { verdict: 'same', findings: [] },
  },
  {
    code: 'health.unrecoverable-errors',
    severity: 'error',
    ...delta({ unrecoverable_error_count: 0 }, { unrecoverable_error_count: 1 }),
  },
  { code: 'health.unrecoverable-errors', severity: 'info', members: with1({ unrecoverable_error_count: 1 }) },
  { code: 'health.unrecoverable-errors', severity: null, members: with1({ unrecoverable_error_count: 0 }) },
  {
    code: 'health.blind',
    severity: 'info',
    members: { 1: { answer: { missingData: [{ what: 'x', why: 'y', setting: 'z' }] } } },
  },
  { code: 'health.blind', severity: 'info', members: { 3: unseen } },
  { code: 'health.blind', severity: null, members: { 3: down } },
  { code: 'health.disk-usage', severity: 'warning', disk: 70 },
  { code: 'health.disk-usage', severity: 'error', disk: 85 },
  { code: 'health.disk-usage', severity: null, disk: 69 },
  { code: 'health.blind', severity: null },
  { code: 'health.heap', severity: 'error', members: heap(0.95), breaches: sustained('health.heap') },
  { code: 'health.heap', severity: 'warning', members: heap(0.95) },
  { code: 'health.heap', severity: 'info', members: heap(0.85) },
  { code: 'health.heap', severity: null, members: heap(0.5), breaches: sustained('health.heap') },
  { code: 'health.heap', severity: null },
  {
    code: 'health.heap-tree',
    severity: 'error',
    members: with1({ heap_max: GIB, heap_used: 0, approximate_data_size: 0.7 * GIB }),
  },
  {
    code: 'health.heap-tree',
    severity: 'warning',
    members: with1({ heap_max: GIB, heap_used: 0, approximate_data_size: 1000, znode_count: 1_600_000 }),
  },
  {
    code: 'health.heap-tree',
    severity: null,
    members: with1({ heap_max: GIB, heap_used: 0, approximate_data_size: 1000 }),
  },
  { code: 'health.init-limit', severity: 'error', members: all(tree(8e9, '5')) },
  { code: 'health.init-limit', severity: 'warning', members: all(tree(8e9, '200')) },
  { code: 'health.init-limit', severity: null, members: all(tree(8e9, '300')) },
  {
    // nobody follows an ensemble of one
    code: 'health.init-limit',
    severity: null,
    members: { 1: { gone: true }, 2: tree(8e9, '5'), 3: { gone: true } },
    membership: versioned(LINES[1]!),
  },
  { code: 'health.init-limit', severity: null, members: all({ metrics: { approximate_data_size: 8e9 } }) },
  { code: 'health.tree-growth', severity: 'error', members: all(tree(1e9, '20')), before: grewBy(5e7, 24) },
  { code: 'health.tree-growth', severity: 'warning', members: all(tree(1e9, '20')), before: grewBy(1e7, 24) },
  { code: 'health.tree-growth', severity: null, members: all(tree(1e9, '20')), before: grewBy(1e6, 24) },
  { code: 'health.tree-growth', severity: null, members: all(tree(1e9, '20')), before: grewBy(5e7, 6) },
  { code: 'health.watches', severity: 'error', members: with1({ heap_max: GIB, watch_count: 3_000_000 }) },
  { code: 'health.watches', severity: 'warning', members: with1({ heap_max: GIB, watch_count: 1_200_000 }) },
  { code: 'health.watches', severity: null, members: with1({ heap_max: GIB, watch_count: 100_000 }) },
  { code: 'health.snapshot-age', severity: 'error', members: snapshotAt(1) },
  { code: 'health.snapshot-age', severity: 'warning', members: snapshotAt(0x40_0000 - 300_000) },
  { code: 'health.snapshot-age', severity: null, members: snapshotAt(0x40_0000 - 100_000) },
  // another leader has begun an epoch since
  { code: 'health.snapshot-age', severity: null, members: snapshotAt(1, 0) },
  { code: 'health.client-connections', severity: 'error', members: limited('60'), clients: crowd(60) },
  { code: 'health.client-connections', severity: 'warning', members: limited('60'), clients: crowd(50) },
  { code: 'health.client-connections', severity: null, members: limited('60'), clients: crowd(30) },
  { code: 'health.client-connections', severity: null, members: limited('0'), clients: crowd(5000) },
  { code: 'health.backup-age', severity: null, backup: backedUp(25, { servedMs: NOW - 25 * HOUR }) },
  { code: 'health.backup-age', severity: 'info', backup: backedUp(0) },
  { code: 'health.backup-age', severity: 'warning', backup: backedUp(0, { zxid: 0n, timeMs: null, servedMs: NOW }) },
  { code: 'health.backup-age', severity: 'warning', backup: backedUp(0, { zxid: 1n << 60n, timeMs: NOW - HOUR }) },
  { code: 'health.backup-age', severity: null, backup: backedUp(0, { zxid: 1n << 60n, timeMs: NOW - 1000 }) },
  { code: 'health.backup-age', severity: 'warning', backup: backedUp(27) },
  {
    code: 'health.backup-age',
    severity: 'warning',
    backup: backedUp(0, { servedMs: NOW, abandoned: [{ timeline: 1, afterZxid: 3n, toZxid: 9n }] }),
  },
  { code: 'health.backup-age', severity: 'error', backup: backedUp(51) },
  { code: 'health.backup-age', severity: 'error', backup: { repo: '/backup', latest: null, problem: null } },
  { code: 'health.backup-age', severity: 'warning', backup: { repo: '/backup', latest: null, problem: 'denied' } },
  { code: 'health.backup-age', severity: 'info', backup: backedUp(0, { serverSeen: false }) },
  {
    code: 'health.backup-age',
    severity: 'error',
    backup: backedUp(0),
    breaches: { 'health.backup-age ': { minutes: 10, runs: 2 } },
  },
  { code: 'health.certificate-expiry', severity: 'error', certificates: ends(-1) },
  { code: 'health.certificate-expiry', severity: 'error', certificates: ends(3) },
  { code: 'health.certificate-expiry', severity: 'error', certificates: ends(300, 1) },
  { code: 'health.certificate-expiry', severity: 'warning', certificates: ends(20) },
  { code: 'health.certificate-expiry', severity: null, certificates: ends(40) },
  ...[
    [`/var/lib/docker/volumes/${'0a'.repeat(32)}/_data`, 'warning'] as const,
    [`/var/lib/containerd/io.containerd.grpc.v1.cri/containers/1/volumes/${'0a'.repeat(32)}`, 'warning'] as const,
    ['/var/lib/docker/volumes/orders_datalog/_data', null] as const,
  ].map(([mountRoot, severity]) => ({
    code: 'health.anonymous-volume' as const,
    severity,
    local: { disks: [{ directory: '/datalog', usedPercent: 5, freeBytes: 10, mountRoot }] },
  })),
  { code: 'health.client-port', severity: null, clientPorts: tlsPorts('yes', 'yes', 'unknown') },
  { code: 'health.client-port', severity: 'warning', clientPorts: tlsPorts('unreachable', 'yes', 'yes') },
  { code: 'health.client-port', severity: 'warning', clientPorts: tlsPorts('unreachable', 'unreachable', 'unknown') },
  { code: 'health.client-port', severity: 'error', clientPorts: tlsPorts('unreachable', 'unreachable', 'unreachable') },
  {
    code: 'health.client-port',
    severity: 'error',
    clientPorts: tlsPorts('unreachable', 'unreachable'),
    members: { 3: down },
  },
  {
    code: 'health.client-port',
    severity: 'warning',
    clientPorts: tlsPorts('unreachable', 'unreachable'),
    members: { 3: blocked },
  },
  { code: 'health.client-port', severity: 'error', clientPorts: tlsPorts('handshake', 'yes', 'yes') },
  { code: 'health.client-port', severity: 'warning', clientPorts: tlsPorts('mismatch', 'mismatch', 'mismatch') },
  { code: 'health.pod-unready', severity: null, pods: await recordedReports('healthy') },
  { code: 'health.pod-unready', severity: 'warning', pods: await recordedReports('all-unready') },
  { code: 'health.service-unready', severity: null, pods: await recordedReports('healthy') },
  { code: 'health.service-unready', severity: 'error', pods: await recordedReports('all-unready') },
  { code: 'health.auth-failures', severity: null, ...handshakes(1, 0) },
  { code: 'health.auth-failures', severity: null, ...handshakes(100, 100) },
  { code: 'health.auth-failures', severity: 'error', ...handshakes(100, 3) },
  // Several jobs without a client certificate have checked a server that has no plaintext port.
  { code: 'health.auth-failures', severity: 'info', ...handshakes(18, 0) },
  {
    code: 'health.auth-failures',
    severity: 'error',
    ...handshakes(18, 0),
    breaches: { 'health.auth-failures 1': { minutes: 2, runs: 2 } },
  },
  // The voters that are down decide, even if the last one cannot be queried with these TLS settings.
  { code: 'health.no-quorum', severity: 'error', members: { 1: { answer: null }, 2: WRONG_TLS, 3: { answer: null } } },
  { code: 'health.no-quorum', severity: null, members: { 1: { answer: null }, 2: WRONG_TLS, 3: WRONG_TLS } },
  { code: 'health.exec-failed', severity: 'warning', exec: 'fails' },
  { code: 'health.exec-failed', severity: 'info', exec: 'times out' },
  { code: 'health.exec-failed', severity: 'warning', exec: 'times out', expected: { stateless: true } },
  {
    code: 'health.exec-failed',
    severity: 'warning',
    exec: 'times out',
    breaches: { 'health.exec-failed 1': { minutes: 2, runs: 2 } },
  },
  { code: 'health.exec-failed', severity: null },
  { code: 'health.swapped', severity: 'warning', local: { swappedBytes: 4096 } },
  {
    code: 'health.swapped',
    severity: 'error',
    local: { swappedBytes: 8192 },
    beforeMetrics: { 1: { swapped_bytes: 4096 } },
  },
  { code: 'health.swapped', severity: null },
  { code: 'health.clock-offset', severity: 'error', members: { ...clock(1, -1000), ...clock(2, 3000) } },
  { code: 'health.clock-offset', severity: 'warning', members: { ...clock(1, -1000), ...clock(2, 1200) } },
  { code: 'health.clock-offset', severity: null, members: { ...clock(1, -1000), ...clock(2, 900) } },
  { code: 'health.clock-offset', severity: null, members: clock(1, 5000) },
  { code: 'health.purge', severity: 'warning', local: purging(0.5, 3, 4, 5, 6) },
  { code: 'health.purge', severity: null, local: purging(0.1, 0.5, 1, 1.5, 4, 5, 6) },
  { code: 'health.purge', severity: null, local: { ...purging(3, 4, 5, 6), startedAtMs: NOW - HOUR } },
  { code: 'health.purge', severity: null, local: { ...config({}), snapshotsAtMs: purging(3, 4, 5, 6).snapshotsAtMs! } },
  {
    code: 'health.file-differs',
    severity: 'warning',
    local: config({ differences: [{ key: 'tickTime', runs: '2000', says: '3000' }] }),
  },
  { code: 'health.file-differs', severity: null, local: config({}) },
  { code: 'health.next-start', severity: 'warning', nextStart: { ...FAULT, question: 'membership', server: 1 } },
  {
    code: 'health.next-start',
    severity: 'error',
    members: { 2: down },
    nextStart: { ...FAULT, question: 'start', server: 1 },
  },
  {
    code: 'health.next-start',
    severity: 'warning',
    nextStart: {
      answer: 'unknown',
      why: 'changed',
      warning: 'untested',
      inputs: ['/a.jar'],
      question: 'start',
      server: 1,
    },
  },
  {
    code: 'health.restart-pending',
    severity: 'warning',
    pending: [{ subject: 'Java', running: '17.0.9', next: '25' }],
  },
  {
    code: 'health.restart-pending',
    severity: 'info',
    pending: [{ subject: 'Java', running: '17.0.9', next: '17.0.12' }],
  },
  {
    code: 'health.next-start',
    severity: 'warning',
    nextStart: { ...FAULT, question: 'membership', server: 1, starts: true },
  },
  {
    code: 'health.next-start',
    severity: 'info',
    nextStart: { ...unknown('no probe'), question: 'quorum-tls', server: 1 },
  },
  { code: 'health.next-start', severity: null, nextStart: { ...unknown('unreadable'), question: 'config', server: 1 } },
  {
    code: 'health.restart-pending',
    severity: 'warning',
    process: PROCESS,
    local: config({ changedAtMs: NOW - DAY, settings: 'b' }),
  },
  {
    code: 'health.restart-pending',
    severity: null,
    process: PROCESS,
    local: config({ changedAtMs: NOW - DAY, settings: 'a' }),
  },
  { code: 'health.restart-pending', severity: 'info', local: config({ changedAtMs: NOW - DAY }) },
  { code: 'health.restarted', severity: 'warning', process: PROCESS, local: { startedAtMs: NOW - 30_000 } },
  // The clock of the member's host has jumped, and has moved the start time of the same process.
  {
    code: 'health.restarted',
    severity: null,
    ...uptimes([65_000, 65_000, 65_000]),
    process: { ...PROCESS, pid: 7 },
    local: { startedAtMs: NOW - 65_000 },
    before: { at: YESTERDAY },
  },
  { code: 'health.restarted', severity: null, process: PROCESS, local: { startedAtMs: PROCESS.startedAtMs + 5000 } },
  { code: 'health.restart-pending', severity: null, local: config({ changedAtMs: NOW - DAY, dynamic: true }) },
  { code: 'health.restart-pending', severity: null, local: config({}) },
  {
    code: 'health.stale-store',
    severity: 'warning',
    local: { staleStores: { files: ['/key.pem'], mayReload: false } },
  },
  { code: 'health.stale-store', severity: null, local: { staleStores: { files: [], mayReload: false } } },
  { code: 'health.reconfig-pending', severity: 'warning', local: config({ proposedAtMs: NOW - 10_000 }) },
  { code: 'health.reconfig-pending', severity: 'error', local: config({ proposedAtMs: NOW - HOUR }) },
  { code: 'health.reconfig-pending', severity: null, local: config({}) },
]

function delta(before: Readonly<Record<string, number>>, now: Readonly<Record<string, number>>) {
  return { beforeMetrics: { 1: before }, members: with1(now) }
}
