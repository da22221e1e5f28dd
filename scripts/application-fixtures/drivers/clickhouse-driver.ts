/* Two ClickHouse servers. The answers are system.replicas and system.mutations of those that run. */
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fourLetterCommand } from '../../../src/net/admin/four-letter.ts'
import { withSession } from '../../../src/net/client/session.ts'
import { type ClickHouse, startClickHouse } from '../../../test/helpers/programs/clickhouse.ts'

type Row = Readonly<Record<string, string | number>>

const [connect, ...free] = process.argv.slice(2) as [string, ...string[]]
const zookeeper = { host: '127.0.0.1', port: Number(connect.split(':')[1]) }
const PORTS = [free.slice(0, 3).map(Number), free.slice(3, 6).map(Number)]
const QUIET_MS = 1500
const EVENTS = '/clickhouse/tables/01/events'
const VISITS = '/clickhouse/tables/01/visits'
const CLEANUP = 'cleanup_delay_period = 1, cleanup_delay_period_random_add = 1'
const REPLICA_COLUMNS = `zookeeper_path, replica_name, is_leader, is_readonly, queue_size, log_max_index, log_pointer,
  total_replicas, active_replicas`

const running = new Map<string, ClickHouse>()

async function start(name: string, ports: readonly number[]): Promise<ClickHouse> {
  const replicas = PORTS.map(([, port]) => `<replica><host>127.0.0.1</host><port>${port}</port></replica>`).join('')
  const cluster = `<remote_servers><pair><shard>${replicas}</shard></pair></remote_servers>`
  mkdirSync(name)
  const config = `<macros><replica>${name}</replica></macros>${cluster}`
  const server = await startClickHouse(resolve(name), zookeeper.port, { ports, config })
  running.set(name, server)
  return server
}

async function stop(name: string): Promise<void> {
  await running.get(name)!.stop()
  running.delete(name)
}

async function restart(name: string, server: ClickHouse): Promise<void> {
  await server.start()
  running.set(name, server)
}

async function rows(server: ClickHouse, sql: string): Promise<readonly Row[]> {
  const text = await server.query(`${sql} FORMAT JSON`)
  return JSON.parse(text).data
}

async function zxid(): Promise<string> {
  const reply = await fourLetterCommand(zookeeper.host, zookeeper.port, 'srvr', { timeoutMs: 30_000, routes: null })
  return /Zxid: (\S+)/.exec(reply)![1]!
}

async function until(server: ClickHouse, condition: string): Promise<void> {
  for (let tries = 0; (await server.query(`SELECT ${condition}`)) !== '1'; tries++) {
    assert(tries < 120, `timed out waiting for ${condition}`)
    await sleep(500)
  }
}

async function settled(): Promise<void> {
  const isIdle = 'queue_size = 0 AND log_pointer >= log_max_index AND NOT is_readonly'
  for (const server of running.values()) {
    await until(server, `min(${isIdle}) FROM system.replicas`)
    await until(server, "countIf(NOT active) = 0 FROM system.parts WHERE table = 'events'")
    await until(server, 'countIf(NOT is_done) = 0 FROM system.mutations')
  }
}

/** Records the answers once the tree has not changed while they were collected. */
async function moment(name: string): Promise<void> {
  for (let tries = 0; tries < 40; tries++) {
    const at = await zxid()
    await sleep(QUIET_MS)
    const replicas: Row[] = []
    const mutations: Row[] = []
    for (const [replica, server] of running) {
      replicas.push(...(await rows(server, `SELECT ${REPLICA_COLUMNS} FROM system.replicas`)))
      const sql = `SELECT '${replica}' AS replica_name, table, mutation_id, is_done FROM system.mutations`
      mutations.push(...(await rows(server, sql)))
    }
    if ((await zxid()) !== at) continue
    const tables = [...new Set(replicas.map((row) => row.zookeeper_path))].sort().map((path) => ({ path }))
    const results = { clickhouse: { tables } }
    console.log(`MOMENT ${JSON.stringify({ name, at, results, system: { replicas, mutations } })}`)
    return
  }
  throw new Error(`the tree does not come to rest at "${name}"`)
}

let inserted = 0

async function insert(server: ClickHouse, table: string, count: number, day = '2026-01-15'): Promise<void> {
  for (let i = 0; i < count; i++) await server.query(`INSERT INTO ${table} VALUES ('${day}', ${++inserted})`)
}

function create(table: string, rest: string, parameters = ''): string {
  const name = table.split(' ')[0]
  const engine = `ReplicatedMergeTree('/clickhouse/tables/01/${name}', '{replica}'${parameters})`
  return `CREATE TABLE ${table} (day Date, n Int32) ENGINE = ${engine} ${rest}`
}

await using one = await start('ch-1', PORTS[0]!)
await using two = await start('ch-2', PORTS[1]!)

// The first replica of a table becomes its leader.
const events = create('events', `PARTITION BY toYYYYMM(day) ORDER BY n SETTINGS old_parts_lifetime = 1, ${CLEANUP}`)
for (const server of [one, two]) await server.query(events)
const shortLog = `min_replicated_logs_to_keep = 2, max_replicated_logs_to_keep = 5, ${CLEANUP}`
await one.query(create('visits ON CLUSTER pair', `ORDER BY n SETTINGS ${shortLog}`))
await settled()
await moment('new empty tables')

const SINGLE = {
  legacy: create('legacy', '', ', day, n, 8192'),
  daily: create('daily', 'PARTITION BY day ORDER BY n'),
  tupled: create('tupled', 'PARTITION BY (toYYYYMM(day), -intDiv(n, n)) ORDER BY n'),
  hashed: create('hashed', 'PARTITION BY toString(day) ORDER BY n'),
}
for (const [table, sql] of Object.entries(SINGLE)) {
  await two.query(sql)
  await insert(two, table, 2)
}
await insert(one, 'visits', 1)
await insert(one, 'events', 1, '2025-12-31')
await insert(one, 'events', 2)
await one.query('ALTER TABLE events DROP PARTITION 202512')
for (const table of ['events', 'legacy', 'daily']) await two.query(`ALTER TABLE ${table} DELETE WHERE n = 0`)
await settled()
await moment('inserts, mutations and a dropped partition')

await two.query('SYSTEM STOP FETCHES events')
await insert(one, 'events', 3)
await moment('a short backlog')
await insert(one, 'events', 20)
await moment('fetches are stopped')
await two.query('SYSTEM START FETCHES events')
await settled()

await two.query('SYSTEM STOP MERGES events')
await one.query('ALTER TABLE events DELETE WHERE n = -1')
await until(one, 'min(is_done) FROM system.mutations')
await moment('a mutation has begun')
await two.query('SYSTEM START MERGES events')
await settled()
await moment('the backlog is cleared')

await stop('ch-1')
await until(two, 'min(is_leader) FROM system.replicas')
await insert(two, 'events', 53)
await settled()
await moment('the leader is stopped')

await insert(two, 'visits', 8)
await until(two, `value = '1' FROM system.zookeeper WHERE path = '${VISITS}/replicas/ch-1' AND name = 'is_lost'`)
await settled()
await moment('the stopped replica is lost')

const remote = "(n Int32) ENGINE = MySQL('127.0.0.1:1', 'shop', 'orders', 'reader', 'made-up-password')"
const hanging = two.query(`CREATE TABLE orders ON CLUSTER pair ${remote}`).catch(String)
await until(two, "count() FROM system.tables WHERE name = 'orders'")
await moment('ON CLUSTER hangs')

await restart('ch-1', one)
await hanging
await settled()
await moment('the replica has returned')

// A copy tool that recreates a znode resets its sequence counter.
await withSession({ connect, timeoutMs: 30_000, routes: null }, (session) => {
  const path = `${EVENTS}/block_numbers/202601`
  return session.multi([
    { type: 'delete', path },
    { type: 'create', path, data: Buffer.alloc(0) },
  ])
})
const before = await one.query('SELECT count() FROM events')
await insert(one, 'events', 1)
assert.equal(await one.query('SELECT count() FROM events'), before, 'ClickHouse kept the insert')
await moment('an insert was discarded')

await stop('ch-1')
await stop('ch-2')
