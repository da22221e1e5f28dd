/* inspect clickhouse, compared with system.replicas and system.mutations of real servers at the same zxids. */
import { describe, expect, test } from 'vitest'
import { expectValid } from '../helpers/assertions/schema.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { type RecordedPoint, recordings } from '../helpers/fixtures/applications.ts'

interface Moment extends RecordedPoint {
  readonly system: Readonly<Record<'replicas' | 'mutations', readonly Record<string, string | number>[]>>
  /** The statement that led to it. */
  readonly statement?: string
}

const { clickhouse: OLD, 'clickhouse-current': CURRENT } = recordings()
const EVENTS = '/clickhouse/tables/01/events'
const VISITS = '/clickhouse/tables/01/visits'
const UUID_TABLE = '/clickhouse/tables/5f2a9c3e-7b1d-4e68-9a40-c3d2e1f0a7b6/01'
const DOWN = [`replica-inactive ${EVENTS}`, `replica-lost ${VISITS}`]

/** The warnings and errors of each broken state. All other states are healthy. */
const PROBLEMS: Readonly<Record<string, readonly string[]>> = {
  'fetches are stopped': [`queue-backlog ${EVENTS}`],
  'the leader is stopped': [`replica-inactive ${EVENTS}`, `replica-inactive ${VISITS}`],
  'the stopped replica is lost': DOWN,
  'ON CLUSTER hangs': ['ddl-hanging /clickhouse/task_queue/ddl', ...DOWN],
  'an insert was discarded': [`counter-behind ${EVENTS}`],
  'the only replica is read-only': [`read-only ${UUID_TABLE}`],
  'a replica is left over': ['read-only', 'replica-inactive', 'replica-lost'].map((code) => `${code} ${UUID_TABLE}`),
  'the leftover replica is dropped': [`read-only ${UUID_TABLE}`],
}

async function inspect(...args: string[]) {
  const { exitCode, stdout } = await zkopsInProcess(['inspect', ...args, '--json'])
  expect(stdout).not.toContain('made-up-password')
  return { exitCode, result: JSON.parse(stdout) }
}

function momentOf({ moments }: typeof OLD, name: string): Moment {
  return moments.find((moment) => moment.name === name) as Moment
}

const problemsIn = ({ findings }): string[] =>
  findings
    .filter(({ severity }) => severity !== 'info')
    .map(({ code, path }) => `${code.replace('clickhouse.', '')} ${path}`)

describe.each([
  ['18.16', OLD],
  ['26.11', CURRENT],
])('ClickHouse %s', (_release, { directory, moments }) => {
  test.each(moments as Moment[])('$name', async ({ name, at, system, results }) => {
    const { exitCode, result } = await inspect('clickhouse', directory, '--at', at)
    expect(result).toMatchObject({ complete: true, ...results.clickhouse })
    for (const row of system.replicas) {
      const table = result.tables.find(({ path }) => path === row.zookeeper_path)
      const replica = table.replicas.find((one) => one.name === row.replica_name)
      const unfinished = table.unfinishedMutations.filter(({ replicas }) => replicas.includes(replica.name))
      const mutations = system.mutations.filter(
        (one) => one.replica_name === replica.name && table.path.endsWith(`/${one.table}`) && !one.is_done,
      )
      const figures = {
        is_readonly: Number(!replica.active),
        queue_size: replica.queueSize,
        log_max_index: table.logMaxIndex ?? 0,
        log_pointer: replica.logPointer,
        total_replicas: table.totalReplicas,
        active_replicas: table.activeReplicas,
        ...('is_leader' in row && { is_leader: Number(table.leader === replica.name) }),
      }
      expect(figures).toEqual(Object.fromEntries(Object.keys(figures).map((key) => [key, Number(row[key])])))
      expect(unfinished.map(({ id }) => id)).toEqual(mutations.map((one) => one.mutation_id))
    }
    const expected = PROBLEMS[name] ?? []
    const overview = await inspect(directory, '--at', at)
    expect([problemsIn(result), problemsIn(overview.result)].map((list) => list.toSorted())).toEqual([
      expected,
      expected,
    ])
    expect([exitCode, overview.exitCode]).toEqual(expected.length > 0 ? [1, 1] : [0, 0])
    if (name === 'ON CLUSTER hangs') await expectValid('inspect-clickhouse', result)
  })
})

test('the lag of a stopped replica is measured from the last log pointer that it reported', async () => {
  const pointer = (name: string, replica: string): number => {
    const { replicas } = momentOf(OLD, name).system
    return Number(replicas.find((row) => row.zookeeper_path === EVENTS && row.replica_name === replica)!.log_pointer)
  }
  const lag = pointer('the leader is stopped', 'ch-2') - pointer('the backlog is cleared', 'ch-1')
  const { at } = momentOf(OLD, 'the leader is stopped')
  const { stdout } = await zkopsInProcess(['inspect', 'clickhouse', OLD.directory, '--at', at])
  expect(lag).toBeGreaterThanOrEqual(53)
  expect(stdout).toMatch(
    new RegExp(`replica ch-1 .* of table ${EVENTS} is inactive.* ${lag} entries behind, and holds`),
  )
})

test('reports a replica as incomplete while the suggested statement is dropping it', async () => {
  const [before, after] = ['a replica is left over', 'the leftover replica is dropped'].map((n) => momentOf(CURRENT, n))
  const states: string[] = []
  for (let zxid = Number(before.at); zxid < Number(after.at); zxid++) {
    const { result } = await inspect('clickhouse', CURRENT.directory, '--at', `0x${zxid.toString(16)}`)
    const finding = result.findings.find(({ evidence }) => evidence?.replica === 'ch-2')
    if (finding === undefined) continue
    expect(finding.remedy).toContain(after.statement)
    states.push(finding.code)
  }
  expect([...new Set(states)]).toEqual(['clickhouse.replica-lost', 'clickhouse.replica-incomplete'])
})

test('the history has the change of leader, and the replica that left and returned', async () => {
  const { at } = momentOf(OLD, 'the replica has returned')
  const { result } = await inspect('clickhouse', OLD.directory, '--history', '--root', EVENTS, '--at', at)
  const events = (wanted: string): string[] =>
    result.history.events.filter(({ role }) => role === wanted).map(({ event, who }) => `${who} ${event}`)
  expect(events('replica')).toEqual(['ch-1 joined', 'ch-2 joined', 'ch-1 left', 'ch-1 joined'])
  expect(events('leader')).toEqual(['ch-1 elected', 'ch-1 lost', 'ch-2 elected'])
})

test('a replication queue on its own is not called a Curator queue', async () => {
  const { at, system } = momentOf(OLD, 'fetches are stopped')
  const items = Math.max(...system.replicas.map((row) => Number(row.queue_size)))
  const { result } = await inspect(OLD.directory, '--root', `${EVENTS}/replicas/ch-2`, '--at', at)
  expect(result.applications).toMatchObject([{ type: 'generic queue', summary: `${items} items, 0 taken` }])
})
