/* zkops inspect patroni, compared with what real Patroni answered at the same zxids. */
import { expect, test } from 'vitest'
import { inspectKind, withList } from '../../src/operations/inspect/inspect.ts'
import { inspectAll } from '../../src/operations/inspect/overview.ts'
import { expectValid } from '../helpers/assertions/schema.ts'
import { offlineAt, problemsOf } from '../helpers/builders/app-trees.ts'
import { zkopsInProcess } from '../helpers/cli/in-process.ts'
import { recordings } from '../helpers/fixtures/applications.ts'

const { directory, moments } = recordings().patroni
const ORDERS = '/service/orders'

const PROBLEMS: Readonly<Record<string, readonly string[]>> = {
  'healthy, with a standby cluster': [],
  'a replica lags': [`warning patroni.lagging ${ORDERS}`, `warning patroni.lagging ${ORDERS}`],
  'paused in synchronous mode after a switchover': [],
  'paused, and PostgreSQL of the replica is stopped': [
    `warning patroni.no-sync-standby ${ORDERS}`,
    `warning patroni.member-down ${ORDERS}`,
  ],
  'failover after the leader was killed': [`warning patroni.no-sync-standby ${ORDERS}`],
  'all members are stopped': [`error patroni.no-leader ${ORDERS}`],
  'waiting for leader to bootstrap': [
    'error patroni.not-initialized /service/fresh',
    `error patroni.waiting-for-bootstrap ${ORDERS}`,
  ],
}

function listRow({ scope, leader, standbyCluster }, { name, host, port, state, synchronous }) {
  const role = name === leader ? `${standbyCluster ? 'Standby ' : ''}Leader` : synchronous ? 'Sync Standby' : 'Replica'
  return { Cluster: scope, Member: name, Host: `${host}:${port}`, Role: role, State: state }
}

test.each(moments)('agrees with patronictl and the REST API: $name', async ({ name, at, results }) => {
  const result = await inspectKind('patroni', offlineAt(directory, at))
  const answers = results.patroni.clusters
  expect(result.entries.map(({ path }) => path)).toEqual(answers.map(({ path }) => path).sort())
  for (const { path, list, history, cluster } of answers) {
    const entry = result.entries.find((one) => one.path === path)
    expect(list).toMatchObject(entry.members.map((member) => listRow(entry, member)))
    expect(entry.members.map(({ timeline }) => timeline)).toEqual(list.map(({ TL }) => TL || null))
    expect(entry.timelines).toEqual(
      history.map((row) => ({
        timeline: row.TL,
        lsn: row.LSN,
        time: new Date(row.Timestamp),
        newLeader: row['New Leader'],
      })),
    )
    if (cluster === null) continue
    const bytes = (lag: unknown) => (typeof lag === 'number' ? lag : null)
    expect(entry.paused).toBe(cluster.pause ?? false)
    expect(entry.members).toMatchObject(
      cluster.members.map(({ lag, replay_lag }) => ({ lagBytes: bytes(lag), replayLagBytes: bytes(replay_lag) })),
    )
  }
  expect([result.complete, problemsOf(result)]).toEqual([true, PROBLEMS[name]])
  expect((await inspectAll(offlineAt(directory, at))).findings).toEqual(result.findings)
})

test('the history has each primary with the cause and the duration of the vacancy', async () => {
  const result = await inspectKind('patroni', offlineAt(directory, moments.at(-1).at, { root: ORDERS, limit: 100 }))
  await expectValid('inspect-patroni', withList('clusters', result))
  const elected = result.history.events.filter(({ event }) => event === 'elected')
  expect(elected).toMatchObject([
    { who: 'pg1', previous: null, vacantMs: null },
    { who: 'pg2', previous: 'pg1', cause: 'session-closed', reason: 'switchover', vacantMs: expect.any(Number) },
    { who: 'pg1', previous: 'pg2', cause: 'session-expired', reason: null, vacantMs: expect.any(Number) },
  ])
  const promoted = moments
    .at(-1)
    .results.patroni.clusters.at(-1)
    .history.map((row) => row['New Leader'])
  expect(elected.slice(1).map(({ who }) => who)).toEqual(promoted)
  for (const { name, at, results } of moments) {
    const members = new Set<string>()
    for (const { zxid, role, event, who } of result.history.events) {
      if (role === 'member' && zxid <= BigInt(at)) members[event === 'joined' ? 'add' : 'delete'](who)
    }
    const { list } = results.patroni.clusters.find(({ path }) => path === ORDERS)
    expect([...members].sort(), name).toEqual(list.map(({ Member }) => Member))
  }
})

test("the command names Patroni's own remedy, and exits with 1", async () => {
  const { exitCode, stdout } = await zkopsInProcess([
    'inspect',
    'patroni',
    directory,
    '--history',
    '--at',
    moments.at(-1).at,
  ])
  expect(exitCode).toBe(1)
  expect(stdout).toContain('"patronictl remove orders"')
  expect(stdout).toMatch(/primary elected: pg2, after pg1 \(switchover\), .* without one/)
})
