/* Times everything that users call, on a tenth and a hundredth of `--size`. */
import { cpSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FIELD } from '../../src/formats/txnlog/ops.ts'
import { type MultiOp, withSession } from '../../src/net/client/session.ts'
import { hex64 } from '../../src/support/bigint.ts'
import { startEnsemble } from '../../test/helpers/servers/ensemble.ts'
import { logBlocks, writeLog } from '../diagnose.ts'
import type { Entry } from '../generate-applications.ts'
import { filesOf, recordsOf } from '../generate-small-logs.ts'
import type { BenchOptions } from '../main.ts'
import { type Command, runOnce } from '../measure.ts'
import type { Row } from '../rows.ts'
import { SERVER_JVM_FLAGS } from '../server-flags.ts'
import { jobsOf, type Values } from './jobs.ts'
import { SHAPES, type Shape } from './shapes.ts'
import { survey, zkops } from './survey.ts'

const FILE_COMMANDS = /^(log|snapshot|data|epoch|inspect|backup)\b/
/** `ensemble divergence` needs several members, and has a suite of its own. */
const LIVE_COMMANDS = /^(znode|inspect|health|ensemble:(?!logs|divergence)|reconfig:show)/
const MULTI_BYTES = 900_000
const MULTI_OPS = 1000

/** Filters that need no knowledge of the input. Each keeps a part of it. */
const FILTERS: Values = {
  type: 'delete',
  kind: 'ephemeral',
  acl: 'digest',
  match: '/**/*7',
  data: 'leader',
  'min-bytes': '900',
  'max-bytes': '20',
  'older-than': '1d',
  'newer-than': '1d',
  limit: '100',
  lines: '1000',
  top: '1000',
  depth: '9',
}

const scalesOf = (megabytes: number) => ({ small: megabytes / 100, large: megabytes / 10 })
const scratch = () => mkdtempDisposableSync(join(tmpdir(), 'zkops-bench-'))
const named = (names: readonly string[], value: Values[string]): Values =>
  Object.fromEntries(names.map((name) => [name, value]))

function selectedShapes(): [string, Shape][] {
  const names = process.env.ZKOPS_BENCH_SHAPES?.split(',') ?? Object.keys(SHAPES)
  return Object.entries(SHAPES).filter(([name]) => names.includes(name))
}

async function filesInput(root: string, folder: string, shape: Shape, scale: number): Promise<Values> {
  const [data, copy, repo, output] = ['data', 'copy', 'repo', 'output'].map((name) => join(folder, `${name}-${scale}`))
  await shape.write(data!, scale)
  cpSync(data!, copy!, { recursive: true })
  runOnce(zkops(root, 'backup', 'create', data!, '--repo', repo!), [0])
  const records = filesOf(data!, 'log').flatMap(recordsOf)
  const zxidOf = (record: Buffer): bigint => record.readBigUInt64BE(FIELD.zxid)
  const middle = records.sort((a, b) => Number(zxidOf(a) - zxidOf(b)))[records.length >> 1]!
  return {
    ...FILTERS,
    ...named(['<directory>', '<dir>', '<place>', '<files>', '<a>'], data!),
    '<b>': copy!,
    '<places>': [data!, copy!],
    '<file>': filesOf(data!, 'snapshot'),
    ...named(['<path>', '<znode>', 'root'], shape.parent),
    ...named(['<session>', 'session', 'owner'], hex64(middle.readBigUInt64BE(FIELD.session))),
    ...named(['at', 'at-a', 'from-zxid', 'to-zxid'], hex64(zxidOf(middle))),
    ...named(['since', 'until'], new Date(Number(middle.readBigInt64BE(FIELD.timeMs))).toISOString()),
    ...named(['output', 'html', 'ncdu', 'backup:create repo'], output!),
    ...named(['backup:ls repo', 'backup:verify repo', 'backup:restore repo'], repo!),
    path: `${shape.parent}/**/*77`,
  }
}

export async function* growthFiles(root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  const scales = scalesOf(megabytes)
  for (const [name, shape] of selectedShapes()) {
    using folder = scratch()
    const small = await filesInput(root, folder.path, shape, scales.small)
    const large = await filesInput(root, folder.path, shape, scales.large)
    const plainRead = ['log', 'snapshot'].map((topic) => zkops(root, topic, 'verify', String(large['<directory>'])))
    yield* survey(root, jobsOf(root, FILE_COMMANDS, large), { name, small, large, plainRead })
  }
}

async function liveInput(connect: string, folder: string, parent: string, tree: readonly Entry[]): Promise<Values> {
  const creates = tree.map(([path, data = '']) => ({ type: 'create', path, data: Buffer.from(data) }) as const)
  const largest = creates.reduce((most, { data }) => Math.max(most, data.length), 1)
  const batch = Math.min(MULTI_OPS, Math.floor(MULTI_BYTES / largest))
  await withSession({ connect, timeoutMs: 120_000, routes: null }, async (session) => {
    for (let at = 0; at < creates.length; at += batch) await session.multi(creates.slice(at, at + batch) as MultiOp[])
  })
  return {
    ...FILTERS,
    connect,
    timeout: '60s',
    ...named(['<znode>', 'root', 'path'], parent),
    ...named(['<a>', '<b>'], connect),
    ...named(['output', 'html'], join(folder, 'output')),
  }
}

export async function* growthLive(root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  const scales = scalesOf(megabytes)
  const settings = { members: 0, jvmFlags: [...SERVER_JVM_FLAGS, `-Xmx${Math.max(96, Math.round(megabytes * 0.9))}m`] }
  for (const [name, { parent, tree }] of selectedShapes()) {
    if (tree === undefined) continue
    using folder = scratch()
    await using smallServer = await startEnsemble(settings)
    await using largeServer = await startEnsemble(settings)
    const small = await liveInput(smallServer.connect, folder.path, parent, tree(scales.small))
    const large = await liveInput(largeServer.connect, folder.path, parent, tree(scales.large))
    const plainRead = [zkops(root, 'znode', 'du', '--connect', largeServer.connect)]
    yield* survey(root, jobsOf(root, LIVE_COMMANDS, large), { name, small, large, plainRead })
  }
}

export async function* growthServerLogs(root: string, { megabytes }: BenchOptions): AsyncGenerator<Row> {
  const scales = scalesOf(megabytes)
  for (const [name, block] of Object.entries(logBlocks(root))) {
    using folder = scratch()
    const input = (scale: number): Values => {
      const log = join(folder.path, `zookeeper-${scale}.log`)
      writeLog(log, block, scale)
      return { '<paths>': log, ...named(['output', 'html'], join(folder.path, 'output')) }
    }
    const [small, large] = [input(scales.small), input(scales.large)]
    const countLines = 'fs.readFileSync(process.argv[1], "latin1").split("\\n").length'
    const plainRead: Command[] = [[process.execPath, '-e', countLines, String(large['<paths>'])]]
    yield* survey(root, jobsOf(root, /^diagnose$/, large), { name, small, large, plainRead })
  }
}
