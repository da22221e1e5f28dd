/* Compares predicted starts with the loaders of real servers. One JVM per release loads all directories. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { releaseOf } from '../../../src/config/release.ts'
import { type Loss, lossesOf } from '../../../src/datadir/startup/loss.ts'
import { predictStart, type Start } from '../../../src/datadir/startup/predict.ts'
import { findServerPaths, type ServerPathOptions } from '../../../src/datadir/startup/server-paths.ts'
import { loaderSettings } from '../../../src/datadir/startup/settings.ts'
import type { DoctorResult } from '../../../src/operations/data/doctor/doctor.ts'
import { withLogDir } from '../../../src/operations/data/doctor/examine.ts'
import { messageOf, predictionOf } from '../../../src/operations/data/doctor/start/prediction.ts'
import { hex64, maxOf } from '../../../src/support/bigint.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { BIN, ROOT, run } from '../cli/run.ts'
import { DamagedFile } from '../damage/damaged-directory.ts'
import { FIXTURES } from '../fixtures/fixtures.ts'
import { runJava } from './zookeeper.ts'

/** A data directory on which a server is started. */
export interface StartCase {
  readonly name: string
  readonly role: 'standalone' | 'quorum'
  readonly dataDir: string
  readonly logDir: string
  /** System properties, without `-D`. */
  readonly flags: readonly string[]
}

/** A case whose data loss is known. */
export interface DoctorCase extends StartCase {
  /** The records before the damage. */
  readonly history: History
}

/** The records of intact logs, by zxid. */
export type History = ReadonlyMap<bigint, Buffer>

/** The outcome of a start. */
export interface Outcome {
  readonly serves: boolean
  readonly lastZxid: string | null
  readonly nodes: number | null
  readonly digest: string | null
}

export interface Predicted extends Outcome {
  readonly message: string
  readonly digestsFit: boolean
  readonly loss: readonly Loss[]
  /** The zxids of the records that are still in some file, byte for byte. */
  readonly present: ReadonlySet<bigint>
}

export interface Started extends Outcome {
  /** The message of the exception. */
  readonly message: string
  /** The replayed zxids, in order. */
  readonly applied: readonly string[]
  readonly log: readonly string[]
}

export async function predict(version: string, one: StartCase & Partial<DoctorCase>): Promise<Predicted> {
  const release = releaseOf(version)!
  const options: ServerPathOptions = { dir: one.dataDir, logDir: one.logDir, role: one.role, jvmFlags: one.flags }
  const paths = findServerPaths(withLogDir(options), release)
  const settings = loaderSettings(release, one.role, paths.properties)
  const context = { settings, signal: new AbortController().signal, progress: noProgress }
  const start = await predictStart(paths, context)
  const digestsFit = predictionOf(start, settings).digestMatches !== false
  const loss = await lossesOf(start, context)
  return {
    ...outcomeOf(start),
    message: messageOf(start, settings),
    digestsFit,
    loss,
    present: presentIn({ history: new Map(), ...one }),
  }
}

function outcomeOf({ refusal, lastZxid, digest, tree }: Start): Outcome {
  if (refusal !== null) return { serves: false, lastZxid: null, nodes: null, digest: null }
  const counts = { nodes: tree.counts().nodes + 1, digest: digest === null ? null : hex64(digest) }
  return { serves: true, lastZxid: hex64(lastZxid!), ...counts }
}

export function historyOf(dir: string): History {
  const history = new Map<bigint, Buffer>()
  for (const name of readdirSync(join(dir, 'version-2')).filter((one) => one.startsWith('log.'))) {
    const log = new DamagedFile(join(dir, 'version-2', name))
    const bytes = log.bytes
    for (const { at, end } of log.records()) history.set(bytes.readBigInt64BE(at + 24), bytes.subarray(at, end))
  }
  return history
}

function presentIn({ dataDir, logDir, history }: DoctorCase): ReadonlySet<bigint> {
  const present = new Set<bigint>()
  const byChecksum = new Map([...history].map((one) => [one[1].readUInt32BE(4), one] as const))
  for (const directory of new Set([dataDir, logDir].map((dir) => join(dir, 'version-2')))) {
    for (const name of existsSync(directory) ? readdirSync(directory) : []) {
      if (!statSync(join(directory, name), { throwIfNoEntry: false })?.isFile()) continue
      const bytes = readFileSync(join(directory, name))
      for (let at = 0; at + 8 <= bytes.length; at++) {
        const [zxid, record] = byChecksum.get(bytes.readUInt32BE(at + 4)) ?? []
        if (record !== undefined && bytes.subarray(at, at + record.length).equals(record)) present.add(zxid!)
      }
    }
  }
  return present
}

const JAVA = join(ROOT, 'test/helpers/java')
const LOGGING = [
  `-Dlog4j.configuration=file:${JAVA}/doctor-log4j.properties`,
  `-Dlogback.configurationFile=${JAVA}/doctor-logback.xml`,
]

/** A command prefix under which file permissions also apply to root. */
export const UNPRIVILEGED: readonly string[] =
  process.getuid?.() === 0
    ? ['setpriv', '--bounding-set', '-dac_override,-dac_read_search', '--inh-caps', '-dac_override,-dac_read_search']
    : []

/** Runs `data doctor` in a separate process, to which file permissions apply. */
export async function runDoctor(version: string, { dataDir, logDir, role, flags }: StartCase): Promise<DoctorResult> {
  const logDirFlags = dataDir === logDir ? [] : ['--log-dir', logDir]
  const jvmFlags = flags.flatMap((flag) => ['--jvm-flag', `-D${flag}`])
  const args = [
    'data',
    'doctor',
    dataDir,
    '--json',
    '--zookeeper',
    version,
    '--role',
    role,
    ...logDirFlags,
    ...jvmFlags,
  ]
  const command = [...UNPRIVILEGED, process.execPath, BIN, ...args]
  const { stdout, stderr } = await run(command[0]!, command.slice(1))
  if (stdout === '') throw new Error(stderr)
  return JSON.parse(stdout) as DoctorResult
}

/** Loads each case as a server of `version` does. This changes the directories. */
export async function startAll(
  version: string,
  cases: readonly StartCase[],
  jvmFlags: readonly string[] = [],
  wrapper: readonly string[] = [],
): Promise<readonly Started[]> {
  const lines = cases.map(({ role, dataDir, logDir, flags }) => {
    // The oracle bypasses QuorumPeerMain, which swaps the directories in 3.4.11.
    const directories = version === '3.4.11' && role === 'quorum' ? [logDir, dataDir] : [dataDir, logDir]
    return [role, ...directories, flags.join(',')].join('\t')
  })
  const output = await runJava(version, 'DoctorOracle', [], `${lines.join('\n')}\n`, [...LOGGING, ...jvmFlags], wrapper)
  const started: Started[] = []
  let log: string[] = []
  for (const line of output.split('\n')) {
    if (!line.startsWith('{"serves"')) log.push(line)
    else {
      started.push({ ...(JSON.parse(line) as Started), log })
      log = []
    }
  }
  return started
}

/** Copies a fixture's snapshots and logs into one version-2, as in a dataDir without dataLogDir. */
export function copyMerged(fixture: string, to: string): string {
  const version2 = join(to, 'version-2')
  mkdirSync(version2, { recursive: true })
  const from = join(FIXTURES, fixture)
  for (const part of ['data', 'datalog']) cpSync(join(from, part, 'version-2'), version2, { recursive: true })
  return to
}

/** Lists the differences between the prediction and the real start. */
export function mismatches(predicted: Predicted, started: Started, { history }: DoctorCase): readonly string[] {
  const problems: string[] = []
  const differs = (field: string, expected: unknown, actual: unknown) => {
    if (expected !== actual) problems.push(`${field}: ${String(expected)}, server: ${String(actual)}`)
  }
  differs('serves', predicted.serves, started.serves)
  if (predicted.serves !== started.serves) return [...problems, predicted.message, started.message]
  if (!predicted.serves) {
    // The oracle replaces these characters too.
    const message = predicted.message.replace(/[\\"\p{Cc}]/gu, ' ')
    if (!started.message.startsWith(message)) differs('message', message, started.message)
    return problems
  }
  differs('lastZxid', predicted.lastZxid, started.lastZxid)
  differs('nodes', predicted.nodes, started.nodes)
  if (predicted.digest !== null) differs('digest', predicted.digest, started.digest)
  const isLogged = predicted.message === '' || started.log.some((line) => line.includes(predicted.message))
  if (!isLogged) problems.push(`never logged: ${predicted.message}`)
  differs('digests fit', predicted.digestsFit, !started.log.some((line) => line.includes('Digests are not matching')))
  return [...problems, ...lossMismatches(predicted, started, history)]
}

/** Returns the zxid of the last snapshot that the server read. */
function snapshotOf({ log }: Started): bigint {
  const line = log.filter((one) => one.startsWith('Reading snapshot ')).at(-1)
  const zxid = line === undefined ? undefined : /snapshot\.([0-9a-f]+)/i.exec(line.split('/').at(-1)!)?.[1]
  return zxid === undefined ? 0n : BigInt(`0x${zxid}`)
}

/**
 * A transaction after the snapshot is lost if the server did not replay it, although it replayed later ones or the
 * record is still in a file. No replayed transaction is lost. The end of an epoch that another one follows can be gone
 * without a trace.
 */
function lossMismatches({ loss, present }: Predicted, started: Started, history: History): readonly string[] {
  // From 3.9.4 on, a server remembers only the transactions that are in order, and logs the others.
  const outOfOrder = started.log.flatMap((line) => /\(highestZxid\) > (-?\d+)\(next log\)/.exec(line)?.[1] ?? [])
  const applied = new Set([...started.applied, ...outOfOrder].map((zxid) => BigInt(zxid)))
  // A server remembers the last 500 transactions.
  const oldest = started.applied.length < 500 ? 0n : BigInt(started.applied[0]!)
  const from = maxOf(snapshotOf(started), oldest)
  const reached = BigInt.asIntN(64, BigInt(started.lastZxid!))
  const isReported = (zxid: bigint) =>
    loss.some(
      ({ firstZxid, lastZxid, path }) =>
        path === undefined && firstZxid !== null && firstZxid <= zxid && zxid <= lastZxid!,
    )
  const problems: string[] = []
  // A loss with a path is a transaction that the server replays without effect.
  for (const { firstZxid, path } of loss) {
    if (path !== undefined && firstZxid! > from && !applied.has(firstZxid!))
      problems.push(`${hex64(firstZxid!)} is not replayed`)
  }
  const isFollowed = (zxid: bigint) =>
    [reached, ...applied, ...present].some((later) => later > zxid && later >> 32n === zxid >> 32n)
  for (const zxid of [...history.keys()].sort((a, b) => (a < b ? -1 : 1))) {
    const isLost = zxid > from && !applied.has(zxid) && (present.has(zxid) || (zxid <= reached && isFollowed(zxid)))
    if (isLost && !isReported(zxid)) problems.push(`${hex64(zxid)} is lost`)
    if (zxid > from && applied.has(zxid) && isReported(zxid)) problems.push(`${hex64(zxid)} is not lost`)
  }
  return problems.length > 6 ? [...problems.slice(0, 3), '…', ...problems.slice(-3)] : problems
}
