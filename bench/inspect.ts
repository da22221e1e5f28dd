import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { withSession } from '../src/net/client/session.ts'
import { startEnsemble } from '../test/helpers/servers/ensemble.ts'
import { generateApplications, kafkaTree } from './generate-applications.ts'
import { generateClickHouse } from './generate-clickhouse.ts'
import { generateSnapshot, SNAPSHOT_NAME } from './generate-snapshot.ts'
import type { BenchOptions } from './main.ts'
import { type Command, median, runInTurn } from './measure.ts'
import { atMost, type Row, slower } from './rows.ts'
import { SERVER_JVM_FLAGS } from './server-flags.ts'

const ROUNDS = 3
const BATCH = 1000
/** Tables with a full deduplication window, and many small ones. */
const CLICKHOUSE_TABLE_NODES = [1000, 200]

function zkops(root: string, ...args: string[]): Command {
  return [process.execPath, join(root, 'bin/run.js'), ...args]
}

/** The overview of a million znodes at the default size, against `snapshot show`, which loads the tree and counts it. */
export async function* inspectOffline(root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  const nodes = megabytes * 1000
  const directory = mkdtempSync(join(tmpdir(), 'zkops-bench-'))
  const trees = [
    ['applications', join(directory, 'snapshot.1'), generateApplications],
    ['unknown layouts', join(directory, SNAPSHOT_NAME), generateSnapshot],
  ] as const
  try {
    for (const [name, file, generate] of trees) {
      generate(file, nodes)
      const [inspect, load] = runInTurn([zkops(root, 'inspect', file), zkops(root, 'snapshot', 'show', file)], ROUNDS)
      yield slower(`inspect : loading, ${nodes.toLocaleString('en')} znodes of ${name}`, inspect!, load!, 2)
      yield atMost('the same, peak memory', median(inspect!.map((run, i) => run.peakMiB / load![i]!.peakMiB)), 1.3, 'x')
    }
    for (const nodesPerTable of CLICKHOUSE_TABLE_NODES) {
      const file = join(directory, 'snapshot.1')
      const tables = generateClickHouse(file, nodes, nodesPerTable).toLocaleString('en')
      const names = ['inspect', 'inspect clickhouse']
      const commands = ['snapshot show', ...names].map((name) => zkops(root, ...name.split(' '), file))
      const [load, ...inspections] = runInTurn(commands, ROUNDS, { exits: [0, 1] })
      for (const [at, runs] of inspections.entries()) {
        yield slower(`${names[at]} : loading, ${nodes.toLocaleString('en')} znodes in ${tables} tables`, runs, load!, 2)
        yield atMost('the same, peak memory', median(runs.map((run, i) => run.peakMiB / load![i]!.peakMiB)), 1.3, 'x')
      }
    }
  } finally {
    rmSync(directory, { recursive: true })
  }
}

/** A Kafka cluster of 100,000 partitions at the default size, on a standalone server. */
export async function* inspectLive(root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  const partitions = megabytes * 100
  await using server = await startEnsemble({ members: 0, jvmFlags: SERVER_JVM_FLAGS })
  const { connect } = server
  // The znodes are persistent, because this process cannot keep a session alive while it waits for the commands.
  const creates = [...kafkaTree('/kafka', partitions)].map(
    ([path, data = '']) => ({ type: 'create', path, data: Buffer.from(data) }) as const,
  )
  await withSession({ connect, timeoutMs: 120_000, routes: null }, async (session) => {
    for (let at = 0; at < creates.length; at += BATCH) await session.multi(creates.slice(at, at + BATCH))
  })
  const live = (...args: string[]): Command => zkops(root, ...args, '--connect', connect, '--timeout', '60s')
  const commands = [live('inspect', 'kafka'), live('inspect', 'kafka', '--json'), live('znode', 'du', '/kafka')]
  const [text, json, du] = runInTurn(commands, ROUNDS, { exits: [0, 1] })
  yield slower(`inspect kafka : znode du, ${partitions.toLocaleString('en')} partitions`, text!, du!, 2)
  yield slower('the same with --json', json!, du!, 2)
}
