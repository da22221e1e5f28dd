/* A real ClickHouse takes its block numbers from a sequence counter, and discards an insert whose number it has used. */
import { existsSync } from 'node:fs'
import { expect, onTestFinished, test, vi } from 'vitest'
import { javaClient } from '../../helpers/clients/java-client.ts'
import { removal, znodeCli } from '../../helpers/commands/znode.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { startClickHouse } from '../../helpers/programs/clickhouse.ts'
import { shouldTestWith } from '../../helpers/programs/required.ts'
import { startEnsemble } from '../../helpers/servers/ensemble.ts'

const DONE = { exitCode: 0, outcome: 'done' }
const WAIT = { timeout: 180_000, interval: 250 }
const TABLES = ['undone', 'imported', 'restored', 'accepted'] as const
const pathOf = (table: string): string => `/clickhouse/tables/${table}`

// Outside the full tier, counters.server.test.ts checks the counters on a real server.
test.runIf(FULL && (existsSync('/usr/sbin/clickhouse-server') || shouldTestWith('clickhouse-server')))(
  'ClickHouse keeps its inserts after an undo, an import and a restore, but not without the counters',
  { timeout: 900_000 },
  async () => {
    await using ensemble = await startEnsemble({ members: 0 })
    const { clientPort, config } = ensemble.status.servers[0]!
    const java = await javaClient(ensemble)
    onTestFinished(java.close)
    const cli = znodeCli(scratchDirectory(), ensemble.connect)
    await using clickhouse = await startClickHouse(scratchDirectory(), clientPort)
    const { query } = clickhouse
    for (const table of TABLES) {
      const engine = `ReplicatedMergeTree('${pathOf(table)}', 'r1') ORDER BY n`
      const cleanup = 'old_parts_lifetime = 1, cleanup_delay_period = 1, cleanup_delay_period_random_add = 1'
      await query(`CREATE TABLE ${table} (n UInt32) ENGINE = ${engine} SETTINGS ${cleanup}`)
      for (let n = 0; n < 8; n++) await query(`INSERT INTO ${table} VALUES (${n})`)
    }
    // Only after a merge does one part cover all the old block numbers.
    for (const table of TABLES) {
      await vi.waitFor(async () => {
        if ((await query(`SELECT count() FROM system.parts WHERE table = '${table}' AND active`)) !== '1') {
          await query(`OPTIMIZE TABLE ${table} FINAL`)
        }
        const paths = Object.keys(await java.dump(`${pathOf(table)}/replicas/r1/parts`))
        expect(paths.filter((path) => /^\/[^/]+$/.test(path))).toEqual([expect.stringMatching(/^\/all_0_7_/)])
      }, WAIT)
    }
    await clickhouse.stop()

    const removed = await cli.execute(...removal(pathOf('undone')))
    expect(removed.findings).toMatchObject([
      { code: 'znode.owned', remedy: expect.stringContaining('SYSTEM DROP REPLICA') },
    ])
    expect(await cli.execute('undo')).toMatchObject({ ...DONE, findings: [] })
    for (const table of ['imported', 'accepted']) await cli.json(['export', pathOf(table), '--output', table])
    for (const table of TABLES.slice(1)) await java.delete(pathOf(table))
    expect(await cli.execute('import', 'imported')).toMatchObject({ ...DONE, findings: [] })
    expect(await cli.execute('import', 'accepted', '--accept', 'sequence-counter')).toMatchObject(DONE)
    const at = `before delete ${pathOf('restored')}`
    expect(await cli.execute('restore', pathOf('restored'), '--from', config, '--at', at)).toMatchObject(DONE)

    await clickhouse.start()
    await vi.waitFor(async () => expect(await query('SELECT sum(is_readonly) FROM system.replicas')).toBe('0'), WAIT)
    const rows: Record<string, number> = {}
    for (const table of TABLES) {
      for (let n = 100; n < 103; n++) await query(`INSERT INTO ${table} VALUES (${n})`)
      rows[table] = Number(await query(`SELECT count() FROM ${table}`))
    }
    expect(rows).toEqual({ undone: 11, imported: 11, restored: 11, accepted: 8 })
    const queue = await cli.json([...removal('/clickhouse/task_queue'), '--dry-run'])
    expect(queue.findings).toMatchObject([{ code: 'znode.owned', evidence: { application: 'clickhouse' } }])
  },
)
