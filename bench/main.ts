import { cpus, loadavg } from 'node:os'
import { parseArgs } from 'node:util'
import { addition } from './addition.ts'
import { backup, backupArchive, backupSmallLogs } from './backup.ts'
import { backupArchivers } from './backup-archivers.ts'
import { backupPlan } from './backup-plan.ts'
import { changes } from './changes.ts'
import { config } from './config.ts'
import { diagnose } from './diagnose.ts'
import { divergence } from './divergence.ts'
import { doctor } from './doctor.ts'
import { everyday } from './everyday.ts'
import { failedWrite } from './failed-write.ts'
import { growthFiles, growthLive, growthServerLogs } from './growth/suites.ts'
import { health } from './health.ts'
import { inspectLive, inspectOffline } from './inspect.ts'
import { log } from './log.ts'
import { logDiff } from './log-diff.ts'
import { updateManual } from './manual.ts'
import { member } from './member.ts'
import { nextStart } from './next-start.ts'
import { parquet } from './parquet.ts'
import { preflight } from './preflight.ts'
import { readers } from './readers.ts'
import { relay } from './relay.ts'
import { repair } from './repair.ts'
import { restoring } from './restore.ts'
import type { Row } from './rows.ts'
import { snapshot } from './snapshot.ts'
import { snapshotDiff } from './snapshot-diff.ts'
import { snapshotLs } from './snapshot-ls.ts'
import { startup } from './startup.ts'
import { targets } from './targets.ts'
import { walk } from './walk.ts'
import { znodes } from './znodes.ts'

export interface BenchOptions {
  /** Size of the generated files. */
  readonly megabytes: number
}

type Suite = (root: string, options: BenchOptions) => Row[] | Promise<Row[]> | AsyncGenerator<Row>

const SUITES: Readonly<Record<string, Suite>> = {
  startup,
  everyday,
  log,
  'log-diff': logDiff,
  snapshot,
  'snapshot-diff': snapshotDiff,
  'snapshot-ls': snapshotLs,
  readers,
  parquet,
  restore: restoring,
  inspect: inspectOffline,
  'inspect-live': inspectLive,
  backup,
  'backup-small-logs': backupSmallLogs,
  'backup-plan': backupPlan,
  'backup-archive': backupArchive,
  'backup-archivers': backupArchivers,
  doctor,
  diagnose,
  'failed-write': failedWrite,
  config,
  health,
  changes,
  preflight,
  'next-start': nextStart,
  relay,
  targets,
  member,
  repair,
  addition,
  walk,
  znodes,
  divergence,
  growth: growthFiles,
  'growth-live': growthLive,
  'growth-diagnose': growthServerLogs,
}

// npm run bench [-- SUITE… --size MB --write]: each suite measures zkops beside its peers, and a missed target exits with 1.
// --write updates the measured rows of the table in docs/performance.md.
const DEFAULT_MEGABYTES = '1000'
const root = process.cwd()
const { positionals: names, values } = parseArgs({
  allowPositionals: true,
  options: {
    size: { type: 'string', default: process.env.ZKOPS_BENCH_MB ?? DEFAULT_MEGABYTES },
    write: { type: 'boolean' },
  },
})
const megabytes = Number(values.size)
if (!(megabytes >= 10)) throw new Error(`--size ${values.size}: a number of megabytes from 10 on`)
if (values.write && values.size !== DEFAULT_MEGABYTES) throw new Error('--write requires the default --size')
const unknown = names.find((name) => !Object.hasOwn(SUITES, name))
if (unknown !== undefined) throw new Error(`no suite ${unknown}; there are ${Object.keys(SUITES).join(', ')}`)

console.log(`${cpus()[0]?.model ?? 'unknown processor'}, ${cpus().length} cores, Node ${process.version}`)
const judged: Row[] = []
for (const name of names.length === 0 ? Object.keys(SUITES) : names) {
  const rows = await run(name)
  if (values.write) updateManual('docs/performance.md', rows)
  judged.push(...rows.filter(({ ok }) => ok !== null))
}
const met = judged.filter(({ ok }) => ok).length
console.log(`\n${met} of ${judged.length} targets met`)
process.exitCode = met === judged.length ? 0 : 1

/** Prints each row as soon as it is measured. */
async function run(name: string): Promise<readonly Row[]> {
  console.log(`\n${name}, load average ${loadavg()[0]!.toFixed(1)}`)
  const rows: Row[] = []
  for await (const row of await SUITES[name]!(root, { megabytes })) {
    rows.push(row)
    const mark = row.ok === null ? '' : row.ok ? 'ok' : 'MISSED'
    console.log(`  ${mark.padEnd(6)} ${row.job.padEnd(52)} ${row.value.padStart(46)}   ${row.target}`.trimEnd())
  }
  return rows
}
