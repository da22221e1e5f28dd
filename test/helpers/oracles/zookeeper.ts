import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { RELEASE_LINES, releaseOf, releasesIn } from '../../../src/config/release.ts'
import { installRelease } from '../../../src/sandbox/install.ts'
import { type Installation, locate } from '../../../src/sandbox/locate.ts'
import { findJava } from '../../../src/sandbox/programs.ts'
import { DEFAULT_RELEASE, resolveRelease } from '../../../src/sandbox/releases.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { ROOT, run } from '../cli/run.ts'
import { FULL } from '../fixtures/fixtures.ts'
import { classArchiveFlags } from '../servers/class-archive.ts'

const JAVA = join(ROOT, 'test/helpers/java')

/** The release of each line that the tests run: the one that the sandbox installs for that line. */
export const RELEASES = ['3.4.14', '3.5.10', '3.6.4', '3.7.2', '3.8.6', '3.9.7', '3.10.0'] as const

/** The releases whose classes check a format or a start rule: every line in the full tier, else the oldest and the default. */
export const ORACLE_RELEASES = FULL ? RELEASES : (['3.4.14', '3.9.7'] as const)

const PRE_RELEASES = ['3.5.0-alpha', '3.5.1-alpha', '3.5.2-alpha', '3.5.3-beta', '3.5.4-beta']

/** Every release since 3.4.6, oldest first, by the name of its Maven artifact. */
export const PUBLISHED_RELEASES: readonly string[] = RELEASE_LINES.flatMap((line) => [
  ...(line === '3.5' ? PRE_RELEASES : []),
  ...releasesIn(releaseOf(line)!).map(({ name }) => name),
])

/** Installs a release if needed. Only the tests can run a pre-release. */
export async function installationOf(version: string): Promise<Installation> {
  const progress = noProgress
  if (!PRE_RELEASES.includes(version)) return locate({ version, progress })
  return { ...(await locate({ home: await installRelease(version, { progress }), progress })), version }
}

/** Runs a program of test/helpers/java with the jars of a release, which is installed if needed. Returns its output. */
export async function runJava(
  version: string,
  program: string,
  args: readonly string[],
  input = '',
  jvmFlags: readonly string[] = [],
  wrapper: readonly string[] = [],
): Promise<string> {
  const installation = await installationOf(version)
  const { classPath } = installation
  const classes = [...classPath, await compiled(program, version, classPath), JAVA].join(':')
  const flags = [...LIGHTWEIGHT_JVM, ...(await classArchiveFlags(installation)), ...jvmFlags]
  const command = [...wrapper, findJava(), ...flags, '-cp', classes, program, ...args]
  const { exitCode, stdout, stderr } = await run(command[0]!, command.slice(1), { input })
  if (exitCode !== 0) throw new Error(`${program} with ${version} exited with ${exitCode}:\n${stderr}${stdout}`)
  return stdout
}

/** Most runs are short, and two cores are shared with servers. */
const LIGHTWEIGHT_JVM = ['-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1']
const COMPILED = join(ROOT, 'node_modules/.cache/zkops/java')

/** Returns the directory with a program's classes. Compiling takes longer than most runs, so the classes are cached. */
export async function compiled(program: string, version: string, classPath: readonly string[]): Promise<string> {
  // Most programs run with the default release, and starting the compiler costs more than compiling one.
  const isDefault = version === resolveRelease(DEFAULT_RELEASE)
  const names = isDefault ? readdirSync(JAVA).filter((name) => name.endsWith('.java')) : [`${program}.java`]
  const sources = names.map((name) => join(JAVA, name))
  const hash = createHash('sha256').update(Buffer.concat(sources.map((source) => readFileSync(source))))
  const directory = join(COMPILED, `${isDefault ? 'all' : program}-${version}-${hash.digest('hex').slice(0, 16)}`)
  if (existsSync(directory)) return directory
  mkdirSync(COMPILED, { recursive: true })
  const temporary = mkdtempSync(join(COMPILED, 'new-'))
  // The compiler uses the class path of its own JVM.
  const compiler = ['-cp', classPath.join(':'), '-m', 'jdk.compiler/com.sun.tools.javac.Main']
  const { exitCode, stderr } = await run(findJava(), [
    ...LIGHTWEIGHT_JVM,
    ...compiler,
    '-nowarn',
    '-d',
    temporary,
    ...sources,
  ])
  if (exitCode !== 0) throw new Error(`${program} does not compile with ${version}:\n${stderr}`)
  try {
    renameSync(temporary, directory)
  } catch (error) {
    // Another test file has compiled the program in the meantime.
    if (!existsSync(directory)) throw error
    rmSync(temporary, { recursive: true })
  }
  return directory
}

/** The result of reading a log with a release's own reader. */
export interface ServerReadResult {
  readonly records: number
  readonly lastZxid: string | null
  readonly end: 'eof' | 'exception'
  readonly class: string | null
  readonly message: string | null
}

/** Reads each file alone with the classes of `version`, all in one JVM. */
export async function readWithServer(version: string, files: readonly string[]): Promise<readonly ServerReadResult[]> {
  const output = await runJava(version, 'LogOracle', ['summary'], `${files.join('\n')}\n`)
  return output
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as ServerReadResult)
}

/** Reads a log with a release's own classes, as the lines of `log dump --format jsonl` without `file`. */
export async function dumpWithServer(version: string, file: string): Promise<readonly object[]> {
  const output = (await runJava(version, 'LogOracle', ['dump', file])).trim()
  return output === '' ? [] : output.split('\n').map((line) => JSON.parse(line) as object)
}

/** The result of loading a data directory with a release's server. */
export interface ServerStart {
  readonly serves: boolean
  readonly lastZxid: string | null
  readonly message: string
  /** One line per znode, with its path, data, zxids and versions. */
  readonly nodes: readonly string[]
}

/** Loads each directory as a server of `version` does, all in one JVM. This changes the directories. */
export function startOn(version: string, directories: readonly string[]): Promise<readonly ServerStart[]> {
  return load(
    version,
    directories.map((directory) => `start\t${directory}`),
  )
}

/** Replays the logs of each directory onto an empty tree, up to a zxid. */
export function replayUpTo(
  version: string,
  directories: readonly (readonly [directory: string, zxid: bigint])[],
): Promise<readonly ServerStart[]> {
  return load(
    version,
    directories.map(([directory, zxid]) => `replay\t${directory}\t${zxid}`),
  )
}

async function load(version: string, lines: readonly string[]): Promise<readonly ServerStart[]> {
  const output = await runJava(version, 'LoadOracle', [], `${lines.join('\n')}\n`)
  const results = output.split('\n').filter((line) => line.startsWith('{"serves"'))
  return results.map((line) => JSON.parse(line) as ServerStart)
}

/** Whether a range as in formats/txnlog/servers.ts ("3.4-3.9.3", "3.9.4+") covers a release. */
export function covers(range: string, release: string): boolean {
  const parts = (version: string) => version.split('.').map(Number)
  const [from, to] = range.endsWith('+') ? [range.slice(0, -1), undefined] : range.split('-')
  // A release line covers all of its releases, so only the given parts of the version are compared.
  const compare = (version: string) => {
    const wanted = parts(version)
    const i = wanted.findIndex((part, n) => part !== parts(release)[n])
    return i === -1 ? 0 : parts(release)[i]! - wanted[i]!
  }
  return compare(from!) >= 0 && (to === undefined || compare(to) <= 0)
}

/** The result of loading a single snapshot with a release's own loader. */
export interface ServerLoadResult {
  readonly outcome: 'loads' | 'skips' | 'fails' | 'refuses'
  readonly zxid: string | null
  /** The number of znodes, without the second name of the root. */
  readonly nodes: number
  readonly sessions: number
  readonly digest: string | null
  readonly message: string | null
}

/** Loads each snapshot alone with the classes of `version`, all in one JVM. */
export async function loadWithServer(
  version: string,
  files: readonly string[],
  jvmFlags: readonly string[] = [],
): Promise<readonly ServerLoadResult[]> {
  const output = await runJava(version, 'SnapshotOracle', ['load'], `${files.join('\n')}\n`, jvmFlags)
  return output
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as ServerLoadResult)
}

/** The result of loading a member's data and epoch files. */
export interface EpochLoadResult {
  readonly serves: boolean
  readonly zxid: string
  readonly message: string
  readonly current?: number
  readonly accepted?: number
}

/** Loads each pair of data and log directory as a member of `version` does, all in one JVM. This changes the files. */
export async function loadEpochs(
  version: string,
  directories: readonly (readonly [data: string, logs: string])[],
  jvmFlags: readonly string[] = [],
): Promise<readonly EpochLoadResult[]> {
  const input = directories.map((pair) => `${pair.join('\t')}\n`).join('')
  const output = await runJava(version, 'EpochOracle', [], input, jvmFlags)
  const results = output.split('\n').filter((line) => line.startsWith('{"serves"'))
  return results.map((line) => JSON.parse(line) as EpochLoadResult)
}
