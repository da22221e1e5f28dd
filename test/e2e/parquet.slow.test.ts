/* Parquet exports of the built program, read by DuckDB. */
import { spawn, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DuckDBInstance } from '@duckdb/node-api'
import { create as createTar } from 'tar'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { OP } from '../../src/formats/txnlog/ops.ts'
import type { TxnBody } from '../../src/formats/txnlog/types.ts'
import { hex64 } from '../../src/support/bigint.ts'
import { encodeBody } from '../helpers/builders/encode.ts'
import { closeSession, create, creates, deletions, log, text, txn, writeOldFile } from '../helpers/builders/log.ts'
import { BASE, node, snapshot } from '../helpers/builders/snapshot.ts'
import { unusualTxns } from '../helpers/builders/unusual-txns.ts'
import { peakMemoryMiB } from '../helpers/cli/peak-memory.ts'
import { BIN, ROOT, zkops } from '../helpers/cli/run.ts'
import { FULL, fixtureLogs, fixtureSnapshots, golden, seeded } from '../helpers/fixtures/fixtures.ts'

// biome-ignore lint/suspicious/noExplicitAny: The rows of SQL queries and of JSON lines have no static type.
type Row = Record<string, any>

const cwd = mkdtempSync(join(tmpdir(), 'zkops-parquet-'))
const database = await DuckDBInstance.create(':memory:', { threads: '1', autoinstall_known_extensions: 'false' })
const connection = await database.connect()
await connection.run(`SET file_search_path = '${cwd}'`)
afterAll(() => {
  connection.closeSync()
  database.closeSync()
  rmSync(cwd, { recursive: true })
})

const query = async (sql: string): Promise<Row[]> => (await connection.runAndReadAll(sql)).getRowObjectsJS()
const column = async (sql: string): Promise<unknown[]> => (await query(sql)).map((row) => Object.values(row)[0])
const run = (line: string) => zkops(line.split(' '), { cwd })

let exports = 0
/** Returns the name of the new file, quoted for SQL. */
async function exported(line: string, exitCode = 0): Promise<string> {
  const file = `${++exports}.parquet`
  expect(await run(`${line} --format parquet --output ${file}`)).toMatchObject({
    exitCode,
    stdout: expect.stringMatching(/^Wrote [\d,]+ rows? to /),
  })
  return `'${file}'`
}

const IDS = 'zxid session digest czxid mzxid pzxid ephemeralOwner id dbId value'.split(' ')

/** A row in the notation of JSON lines, without its nulls and without the columns that JSON lines lack. */
function comparable({ file: _file, dataBytes: _bytes, redacted: _redacted, ...row }: Row): Row {
  const entries = Object.entries(row).filter(([, value]) => value !== null && value !== undefined)
  return Object.fromEntries(
    entries.map(([name, value]) => {
      if (typeof value === 'bigint') return [name, IDS.includes(name) ? hex64(value) : Number(value)]
      if (value instanceof Date) return [name, value.toISOString()]
      if (name !== 'data') return [name, value]
      return [
        name,
        (value instanceof Uint8Array ? Buffer.from(value) : Buffer.from(value.value, value.encoding)).toString('hex'),
      ]
    }),
  )
}

const setData = (path: string, data: string): TxnBody => ({
  kind: 'setData',
  path: text(path),
  data: text(data),
  version: 1,
})
const op = (type: number, body: TxnBody) => ({ type, body, data: encodeBody(body) })
const SECRET_PATH = '/config/users/alice'
const SECRET = '{"SCRAM-SHA-256":"hunter2"}'

writeOldFile(
  join(cwd, 'log.1'),
  log([
    create(1n, '/app', null),
    create(2n, '/app/config', ''),
    txn(3n, OP.multi, {
      kind: 'multi',
      ops: [op(OP.setData, setData('/app/config', '{"a":1}')), op(OP.setData, setData(SECRET_PATH, SECRET))],
    }),
    txn(4n, OP.setData, setData('/app/config', 'two')),
    deletions(5n, { '/app/config': OP.delete, '/other': OP.delete }),
    txn(6n, OP.error, { kind: 'error', code: -101 }, { session: -2n }),
    txn(7n, OP.multi, { kind: 'multi', ops: [op(OP.error, setData(SECRET_PATH, SECRET))] }),
    txn(8n, OP.multi, { kind: 'multi', ops: [] }, { timeMs: 0n }),
  ]),
)
const READ_ONLY = [{ perms: 1, scheme: text('world'), id: text('anyone') }]
writeFileSync(
  join(cwd, 'snapshot.1'),
  snapshot(
    [...BASE, node('/app', { aclRef: 1n }), node('/app/a', { aclRef: 9n }), node('/security.json', { data: SECRET })],
    {
      acls: [[1n, READ_ONLY]],
      sessions: [{ id: 5n, timeoutMs: 4000 }],
    },
  ),
)

describe('files of real servers', () => {
  const sample = <T extends { name: string }>(all: readonly T[]): readonly T[] =>
    FULL ? all : all.filter(({ name }) => /^(3\.4|3\.9)[^/]*\/standalone/.test(name))

  test.each(sample(fixtureLogs()))('$name has the operations that the server reads', async (fixture) => {
    const rows = await query(`FROM ${await exported(`log dump ${fixture.file}`)}`)
    const expected = golden(fixture).flatMap(({ ops, digest, ...record }: Row) => {
      const shared = { ...record, digest: digest?.value }
      return ops?.length ? ops.map((one: Row, opIndex: number) => ({ ...shared, ...one, opIndex })) : [shared]
    })
    expect(rows.map(comparable)).toEqual(expected.map(comparable))
  })

  test.each(sample(fixtureSnapshots()).slice(FULL ? 0 : -3))(
    '$name has the entries of JSON lines',
    async ({ file }) => {
      const rows = await query(
        `FROM ${await exported(`snapshot dump ${file} --kind node,session,header,digest,lastZxid`)}`,
      )
      const lines = (await run(`snapshot dump ${file} --format jsonl`)).stdout.trim().split('\n')
      const expected = lines.map((line) => JSON.parse(line)).map(({ stat, ...entry }) => ({ ...entry, ...stat }))
      expect(rows.map(comparable)).toEqual(expected.map(comparable))
    },
  )
})

describe('docs/parquet.md', () => {
  const page = readFileSync(join(ROOT, 'docs/parquet.md'), 'utf8')

  test('the example queries give the right answers', async () => {
    await run('log dump log.1 --format parquet --output history.parquet')
    await run('snapshot dump snapshot.1 --format parquet --output znodes.parquet')
    const results: Row[][] = []
    for (const [, sql] of page.matchAll(/```sql\n(.*?)```/gs)) results.push(await query(sql!))
    expect(results).toMatchObject([
      [{ path: '/app/config', writes: 2n, bytes: 10n }, { path: SECRET_PATH }],
      [{ transactions: 7n, operations: 9n }, { hour: null }],
      [{ zxid: '0x5', session: '0x100004bec300000', path: '/app/config' }],
      [{ value: '' }, { value: '{"a":1}' }, { value: 'two' }],
      [{ name: 'NONODE', failures: 1n }],
      [
        { subtree: '/app', znodes: 2n, bytes: 2n },
        { subtree: '/zookeeper' },
        { subtree: '/' },
        { subtree: '/security.json' },
      ],
      [{ path: '/' }, { path: '/zookeeper' }, { path: '/zookeeper/quota' }],
    ])
  })

  test.each([
    ['log dump log.1', 'Logs'],
    ['snapshot dump snapshot.1', 'Snapshots'],
  ])('lists the columns of %s with their types', async (line, heading) => {
    const types: Row = {
      string: 'VARCHAR',
      binary: 'BLOB',
      int32: 'INTEGER',
      int64: 'BIGINT',
      boolean: 'BOOLEAN',
      timestamp: 'TIMESTAMP WITH TIME ZONE',
      'list of strings': 'VARCHAR[]',
      'list of structs': 'STRUCT(perms VARCHAR, scheme VARCHAR, id VARCHAR)[]',
    }
    const sections = page.split('\n### ').filter((section, i) => i === 0 || section.startsWith(heading))
    const documented = [...sections.join('\n').matchAll(/^\| (`.+?`) \| (.+?) \|/gm)].flatMap(([, names, type]) =>
      names!.split(', ').map((name) => `${name.slice(1, -1)} ${types[type!]}`),
    )
    const actual = await query(`DESCRIBE FROM ${await exported(`${line} --decode`)}`)
    expect(actual.map((row) => `${row.column_name} ${row.column_type}`).sort()).toEqual(documented.sort())
  })
})

describe('rows', () => {
  test('null and empty values, negative sessions, empty multis and decoded values are kept apart', async () => {
    const rows = await query(`FROM ${await exported('log dump log.1 --decode')}`)
    expect(rows[0]).toMatchObject({ data: null, dataBytes: null, opIndex: null, file: 'log.1' })
    expect([rows[1]!.data.length, rows[1]!.dataBytes]).toEqual([0, 0])
    expect(JSON.parse(rows[2]!.decoded)).toMatchObject({ kind: 'json', value: { a: 1 } })
    expect(rows.find(({ zxid }) => zxid === 6n)).toMatchObject({ session: -2n, code: -101 })
    expect(rows.at(-1)).toMatchObject({ type: 'multi', opIndex: null, time: null })
  })

  test.each([
    ['--path /other', [5n, 5n]],
    ['--type setData', [4n]],
    ['--errors', [6n, 7n]],
    ['--from-zxid 0x2 --limit 2', [2n, 3n, 3n]],
    ['--path /nothing', []],
  ])('%s selects transactions', async (flags, zxids) => {
    expect(await column(`SELECT zxid FROM ${await exported(`log dump log.1 ${flags}`)}`)).toEqual(zxids)
  })

  test('a snapshot export takes filters and names undefined ACLs', async () => {
    const rows = await query(
      `SELECT path, acl, aclRef FROM ${await exported('snapshot dump snapshot.1 --path /app/*')}`,
    )
    expect(rows).toEqual([{ path: '/app/a', acl: null, aclRef: 9n }])
  })

  test.each(['log dump log.1', 'snapshot dump snapshot.1'])('%s redacts secrets unless asked', async (line) => {
    const leaks = (file: string) => column(`SELECT 1 FROM ${file} AS t WHERE t::VARCHAR LIKE '%hunter2%'`)
    const redacted = await exported(`${line} --decode`)
    expect(await leaks(redacted)).toEqual([])
    expect(await column(`SELECT dataBytes FROM ${redacted} WHERE redacted`)).toContain(SECRET.length)
    const shown = await exported(`${line} --show-secrets`)
    expect(await leaks(shown)).not.toEqual([])
    expect(statSync(join(cwd, redacted.slice(1, -1))).mode & 0o777).toBe(0o600)
    const sizes = await query(
      `SELECT count(data) AS data, max(dataBytes) > 0 AS sizes FROM ${await exported(`${line} --no-data`)}`,
    )
    expect(sizes).toEqual([{ data: 0n, sizes: true }])
  })

  test('invalid UTF-8 in a path and an impossible time leave the file readable', async () => {
    const odd = txn(1n, OP.delete, { kind: 'delete', path: Uint8Array.of(0x2f, 0xff) }, { timeMs: 2n ** 62n })
    writeOldFile(join(cwd, 'odd'), log([odd]))
    expect(await query(`SELECT path, time FROM ${await exported('log dump odd')}`)).toEqual([
      { path: '/\ufffd', time: null },
    ])
  })

  test('unusual and malformed operations have the fields of JSON lines', async () => {
    writeOldFile(join(cwd, 'unusual'), log(unusualTxns(1, 1500)))
    const lines = (await run('log dump unusual --format jsonl')).stdout.trim().split('\n')
    const expected = lines.flatMap((line) => {
      const { ops, digest, ...record } = JSON.parse(line, (key, value) => (key === 'perms' ? String(value) : value))
      const shared = { ...record, digest: digest?.value }
      if (!ops?.length) return [shared]
      return ops.map(({ body, ...one }: Row, opIndex: number) => {
        const undecoded = one.type === 'unknown' ? one.data : body
        return {
          ...shared,
          ...one,
          opIndex,
          ...(undecoded !== undefined && { data: Buffer.from(undecoded, 'base64') }),
        }
      })
    })
    const file = await exported('log dump unusual')
    expect((await query(`FROM ${file}`)).map(comparable)).toEqual(expected.map(comparable))
    // Engines skip row groups by these statistics.
    const statistics = `SELECT stats_min_value AS least, stats_max_value AS most, stats_null_count AS nulls`
    for (const name of ['session', 'cxid', 'digest', 'version', 'type', 'name', 'ephemeral', 'op', 'offset']) {
      const actual = `SELECT min("${name}")::VARCHAR AS least, max("${name}")::VARCHAR AS most, count(*) - count("${name}") AS nulls`
      expect(await query(`${statistics} FROM parquet_metadata(${file}) WHERE path_in_schema = '${name}'`)).toEqual(
        await query(`${actual} FROM ${file}`),
      )
    }
  })

  test('a list may have more items than a row group has rows', async () => {
    const paths = Array.from({ length: 70_000 }, (_, i) => `/${i % 40_000}`)
    writeOldFile(join(cwd, 'closed'), log([closeSession(1n, paths), closeSession(2n), closeSession(3n, ['/a'])]))
    expect(await column(`SELECT paths FROM ${await exported('log dump closed')}`)).toEqual([paths, null, ['/a']])
  })

  test('a log in an archive is named by its path there', async () => {
    await createTar({ cwd, file: join(cwd, 'logs.tar') }, ['log.1'])
    expect(await column(`SELECT DISTINCT file FROM ${await exported('log dump logs.tar')}`)).toEqual(['logs.tar/log.1'])
  })

  test('no value or null carries over from one row group to the next', async () => {
    writeOldFile(join(cwd, 'long'), log([...creates(33_000), txn(33_001n, OP.error, { kind: 'error', code: -101 })]))
    const file = await exported('log dump long')
    expect(await column(`SELECT num_row_groups FROM parquet_file_metadata(${file})`)).toEqual([2n])
    expect(await column(`SELECT count(*) FROM ${file} WHERE path = '/n/' || zxid`)).toEqual([33_000n])
    expect(await query(`FROM ${file} WHERE zxid > 33000`)).toMatchObject([
      { path: null, data: null, acl: null, ephemeral: null },
    ])
  })

  test('incompressible values of 1 MB are streamed in under 200 MiB', {
    timeout: 120_000,
  }, async () => {
    const count = FULL ? 1000 : 220
    const random = seeded(1)
    const value = new Uint8Array(1_000_000).map(() => random() * 256)
    const [input, output] = [join(cwd, 'large'), join(cwd, 'large.parquet')]
    writeOldFile(input, log([]))
    for (let i = 1; i <= count; i++)
      writeFileSync(input, log([create(BigInt(i), `/n${i}`, value)]).subarray(16), { flag: 'a' })
    expect(await peakMemoryMiB(0, 'log', 'dump', input, '--format', 'parquet', '--output', output)).toBeLessThan(200)
    expect(await column(`SELECT sum(octet_length(data)) FROM '${output}'`)).toEqual([BigInt(count * value.length)])
    for (const file of [input, output]) rmSync(file)
  })
})

const hidden = () => readdirSync(cwd).filter((name) => name.startsWith('.'))

describe('an export of many row groups', { timeout: 120_000 }, () => {
  const COUNT = 70
  const valueAt = (zxid: number): Buffer => createHash('shake256', { outputLength: 900_000 }).update(`${zxid}`).digest()
  const dump = (prefix: string, file: string) =>
    spawnSync(
      'sh',
      ['-c', `${prefix} "$0" "$1" log dump groups --format parquet --output ${file}`, process.execPath, BIN],
      {
        cwd,
        encoding: 'utf8',
      },
    )
  beforeAll(() => {
    const txns = Array.from({ length: COUNT }, (_, i) => create(BigInt(i + 1), `/n${i + 1}`, valueAt(i + 1)))
    writeOldFile(join(cwd, 'groups'), log(txns))
  }, 120_000)

  test.each([
    ['with threads', ''],
    ['under a limit on address space, without threads', 'ulimit -v 12000000;'],
  ])('has every value in its row, %s', async (_, prefix) => {
    expect(dump(prefix, 'groups.parquet').status).toBe(0)
    const digest = (i: number): string => createHash('md5').update(valueAt(i)).digest('hex')
    expect(await column("SELECT path || ' ' || md5(data) FROM 'groups.parquet'")).toEqual(
      Array.from({ length: COUNT }, (_, i) => `/n${i + 1} ${digest(i + 1)}`),
    )
  })

  test('leaves no file if a late write fails', () => {
    // The limit is in blocks of 512 bytes.
    expect(dump('ulimit -f 115000;', 'full.parquet')).toMatchObject({
      status: 6,
      stderr: expect.stringContaining('cannot write full.parquet: EFBIG'),
    })
    expect([existsSync(join(cwd, 'full.parquet')), hidden()]).toEqual([false, []])
  })
})

describe('the output file', () => {
  test('has the readable rows of a damaged log', async () => {
    const bytes = log(creates(3))
    bytes[bytes.indexOf('/n/2') + 3]! ^= 1
    writeOldFile(join(cwd, 'damaged'), bytes)
    const { exitCode, stdout } = await run('log dump damaged --format parquet --output damaged.parquet')
    expect([exitCode, stdout]).toEqual([
      3,
      expect.stringContaining('Wrote 1 row to damaged.parquet. The export may be incomplete'),
    ])
    expect(await column("SELECT zxid FROM 'damaged.parquet'")).toEqual([1n])
  })

  test('replaces an earlier export only when the new one is complete', async () => {
    const file = (await exported('log dump log.1')).slice(1, -1)
    const before = readFileSync(join(cwd, file))
    expect((await run(`log dump missing --format parquet --output ${file}`)).exitCode).toBe(3)
    const child = spawn(process.execPath, [BIN, 'log', 'dump', '-', '--format', 'parquet', '--output', file], { cwd })
    child.stdin.write(log(creates(3)))
    await vi.waitFor(() => expect(hidden()).toHaveLength(1), { timeout: 30_000 })
    child.kill('SIGTERM')
    expect(await once(child, 'exit')).toEqual([130, null])
    expect([readFileSync(join(cwd, file)), hidden()]).toEqual([before, []])
    expect((await run(`log dump log.1 --limit 1 --format parquet --output ${file}`)).exitCode).toBe(0)
    expect(await column(`SELECT zxid FROM '${file}'`)).toEqual([1n])
  })

  test.each([
    ['--format parquet', 2, 'requires --output FILE'],
    ['--output x.parquet', 2, 'requires --format parquet'],
    ['--format parquet --output log.1', 5, 'already exists'],
    ['--format parquet --output version-2', 5, 'already exists'],
    ['--format parquet --output version-2/x.parquet', 5, 'version-2 directory'],
    ['--format parquet --output nowhere/x.parquet', 6, 'cannot write nowhere/x.parquet'],
  ])('is not written with %s', async (flags, exitCode, message) => {
    mkdirSync(join(cwd, 'version-2'), { recursive: true })
    expect(await run(`log dump log.1 ${flags}`)).toMatchObject({ exitCode, stderr: expect.stringContaining(message) })
    expect([existsSync(join(cwd, 'x.parquet')), hidden()]).toEqual([false, []])
  })
})
