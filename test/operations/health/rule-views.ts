/* Builds the view that the rules judge from a case. */
import { overviewOf } from '../../../src/ensemble/overview.ts'
import type { HealthState } from '../../../src/ensemble/state/state.ts'
import { membershipOf } from '../../../src/net/observe/membership.ts'
import type { MemberResponse, ObservedMember } from '../../../src/net/observe/model.ts'
import { judge } from '../../../src/operations/health/judge.ts'
import { limitsFrom } from '../../../src/operations/health/limits.ts'
import { nextState } from '../../../src/operations/health/next-state.ts'
import { RULES } from '../../../src/operations/health/rules/index.ts'
import { type Expectations, healthView } from '../../../src/operations/health/view.ts'
import { ZkopsError } from '../../../src/support/errors.ts'
import { LINES, type MemberEdit, NOW, type RuleCase } from './rule-cases.ts'

export const MINUTE = 60_000
export const ago = (minutes: number) => new Date(NOW - minutes * MINUTE).toISOString()

const METRICS = { znode_count: 1000, ephemerals_count: 100, avg_latency: 1, outstanding_requests: 0, watch_count: 3 }

function memberOf(id: number, edit: MemberEdit = {}, lines: readonly string[] | null = LINES): ObservedMember {
  const address = {
    id,
    host: `zk${id}`,
    clientPort: 2181,
    securePort: null,
    admin: null,
    role: 'participant' as const,
    ...edit.address,
  }
  if (edit.answer === null)
    return {
      address,
      answer: null,
      ...(edit.unreachable && { unreachable: edit.unreachable }),
      failures: [{ source: '4lw', code: 'server.refused', message: 'refused' }],
    }
  const told = edit.membership ?? (lines === null ? null : withVersion(lines))
  const answer: MemberResponse = {
    via: '4lw',
    state: id === 2 ? 'leading' : 'following',
    id,
    version: '3.9.7',
    zxid: 0x1_0000_0500n,
    zabState: 'broadcast',
    voting: null,
    settings: new Map([['tickTime', '2000']]),
    missingData: [],
    answerMs: 10,
    ...edit.answer,
    metrics: new Map(Object.entries({ ...METRICS, ...edit.metrics })),
    membership: told === null ? null : membershipOf(told, 'conf'),
  }
  const { failure } = edit
  const failures = failure === undefined ? [] : [{ source: 'client', code: failure, message: 'no session' } as const]
  const login = edit.login && { outcome: edit.login, error: new ZkopsError('server.auth-failed', 'the login failed') }
  return { address, answer, failures, login }
}

const withVersion = (lines: readonly string[]) =>
  lines.some((line) => line.startsWith('version=')) ? lines : [...lines, 'version=100000000']

export function overview(one: Pick<RuleCase, 'members' | 'membership'>) {
  const lines = one.membership === undefined ? LINES : one.membership
  const members = [1, 2, 3].flatMap((id) => {
    const edit = one.members?.[id]
    return edit?.gone ? [] : [memberOf(id, edit, lines)]
  })
  const membership = lines === null ? null : membershipOf(withVersion(lines), 'conf')
  return overviewOf({ at: new Date(NOW), tookMs: 10, members, membership })
}

export const EXPECTED: Expectations = { servers: null, zones: new Map(), ensemble: true, singleMember: false }
export const limits = limitsFrom({}, { warn: [], critical: [] })
const FINE = { answer: 'yes' } as const
const LOCAL = {
  boot: FINE,
  memory: FINE,
  disks: [],
  pid: 7,
  startedAtMs: 0,
  swappedBytes: 0,
  config: null,
  staleStores: null,
  snapshotsAtMs: [],
}

export function stateBefore(one: Partial<RuleCase>): HealthState | null {
  if (one.before === null) return null
  const healthy = { ...overview({}), at: new Date(NOW - MINUTE) }
  const state = nextState(healthView(healthy, EXPECTED, null), 'prod', [])
  const members = Object.fromEntries(
    Object.entries(state.members).map(([id, memory]) => [
      id,
      {
        ...memory,
        at: new Date(Date.parse(one.before?.at ?? state.at) - (one.awayMs?.[Number(id)] ?? 0)).toISOString(),
        grown:
          id === '1' && one.grown ? { [one.grown.name]: [{ since: ago(one.grown.minutes), by: one.grown.by }] } : {},
        process: id === '1' ? one.process : undefined,
        clockOriginMs: 0,
        highestZxid: one.highest?.[Number(id)] ?? memory.highestZxid,
        metrics: { ...memory.metrics, ...one.beforeMetrics?.[Number(id)] },
      },
    ]),
  )
  const breaches = Object.fromEntries(
    Object.entries(one.breaches ?? {}).map(([key, { minutes, runs }]) => [key, { since: ago(minutes), runs }]),
  )
  const leaderChanges = (one.before?.leaderChanges ?? []).map((moment) => ago(-Number(moment.slice(1))))
  return { form: 1, ...state, members, breaches, ...one.before, leaderChanges }
}

export function findings(one: Partial<RuleCase>) {
  const disk = { directory: '/zk', usedPercent: one.disk ?? 5, freeBytes: 10 }
  const local = new Map([['1', { ...LOCAL, disks: [disk], ...one.local }]])
  const { certificates = [], clients = {}, data, backup, measured } = one
  const nextStarts = new Map([['1', { answers: [one.nextStart ?? []].flat(), pending: one.pending ?? [] }]])
  const looked = { local, nextStarts, certificates, clients: new Map(Object.entries(clients)), data, backup, measured }
  const hostFailures = new Map(one.exec ? [['1', { why: `exec ${one.exec}`, timedOut: one.exec === 'times out' }]] : [])
  const view = healthView(overview(one), { ...EXPECTED, ...one.expected }, stateBefore(one), {
    ...looked,
    hostFailures,
    progress: one.progress,
    formerVoters: one.formerVoters,
    clockOriginMs: one.clockJumpMs,
    clientPorts: one.clientPorts,
    pods: one.pods,
  })
  return { view, found: judge(view, RULES, limits, null) }
}
