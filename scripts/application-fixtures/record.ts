/* Runs an application's driver against a new server, and stores the server's files with the application's answers. */
import { cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { hostname, tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { create } from 'tar'
import { freePorts } from '../../src/sandbox/new-servers.ts'
import { findJava } from '../../src/sandbox/programs.ts'
import { ROOT, run } from '../../test/helpers/cli/run.ts'
import { RELEASES } from '../../test/helpers/oracles/zookeeper.ts'
import { startEnsemble } from '../../test/helpers/servers/ensemble.ts'
import { APPLICATIONS, type Application } from './applications.ts'
import { install } from './install.ts'
import { IS_ISOLATED, NEUTRAL_DIRECTORY, recordIsolated } from './isolation.ts'

const DRIVERS = join(ROOT, 'scripts/application-fixtures/drivers')
const ZOOKEEPER = RELEASES.at(-1)!
/** Sessions outlast the driver, so its ephemeral znodes are in the final state. Snapshots fall between the moments. */
const SERVER = { preAllocSize: 16, snapCount: 100, maxSessionTimeout: 3_600_000, maxClientCnxns: 0 }
const PORTS = 12
const MOMENT = 'MOMENT '
const OPENED_PACKAGES =
  'java.io java.lang java.lang.reflect java.nio java.util java.util.zip sun.net sun.nio.ch jdk.internal.misc jdk.internal.ref'
const JVM_FLAGS = [
  ...['-Xmx768m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-Duser.timezone=UTC'],
  ...OPENED_PACKAGES.split(' ').map((name) => `--add-opens=java.base/${name}=ALL-UNNAMED`),
]
/** ClickHouse writes the name of its host into the tree. */
const AS_LOCALHOST = ['unshare', '--map-root-user', '--uts', 'sh', '-c', 'hostname localhost && exec "$@"', 'sh']

export async function recordApplication(name: string): Promise<void> {
  const application = APPLICATIONS[name]!
  const libraries = application.runtime === 'node' ? '' : await install(application)
  if ('isolated' in application && !IS_ISOLATED) return recordIsolated(name, ZOOKEEPER)
  const work = IS_ISOLATED ? NEUTRAL_DIRECTORY : await mkdtemp(join(tmpdir(), 'zkops-application-'))
  try {
    const [program, ...args] = await driverCommand(application, libraries, work)
    const jvmFlags = IS_ISOLATED ? ['-Dznode.container.checkIntervalMs=300'] : []
    const properties = 'snapCount' in application ? { ...SERVER, snapCount: application.snapCount } : SERVER
    await using server = await startEnsemble({ zookeeper: ZOOKEEPER, members: 0, properties, jvmFlags })
    const ports = (await freePorts(PORTS, new Set())).map(String)
    const env = { PYTHONPATH: libraries, HADOOP_USER_NAME: 'hadoop' }
    const output = await checked(program!, [...args, server.connect, ...ports], work, env)
    await server.kill()
    const { dataDir, logDir } = server.status.servers[0]!
    const files = join(work, 'recorded/version-2')
    for (const directory of [dataDir, logDir]) await cp(join(directory, 'version-2'), files, { recursive: true })
    await refuseLocalNames(files, [IS_ISOLATED ? libraries : work, ROOT, hostname()])

    const target = join(ROOT, 'test/fixtures/applications', name)
    await mkdir(target, { recursive: true })
    const archive = { file: join(target, 'data.tar.gz'), gzip: { level: 9 }, portable: true }
    await create({ ...archive, cwd: join(work, 'recorded') }, ['version-2'])
    const moments = output
      .split('\n')
      .filter((line) => line.startsWith(MOMENT))
      .map((line) => JSON.parse(line.slice(MOMENT.length)))
    const answers = { zookeeper: ZOOKEEPER, writtenBy: application.artifacts, moments }
    await writeFile(join(target, 'answers.json'), `${JSON.stringify(answers, null, 1)}\n`)
  } finally {
    await rm(work, { recursive: true, force: true })
  }
}

/** Compiles a Java driver into `work`. */
async function driverCommand(application: Application, libraries: string, work: string): Promise<readonly string[]> {
  if (application.runtime === 'python') return ['python3', join(DRIVERS, application.driver)]
  if (application.runtime === 'node') return [...AS_LOCALHOST, process.execPath, join(DRIVERS, application.driver)]
  const classPath = [work, DRIVERS, join(libraries, '*')].join(delimiter)
  const jars = (await readdir(libraries)).map((jar) => join(libraries, jar)).join(delimiter)
  const sources = ['-sourcepath', DRIVERS, join(DRIVERS, `${application.driver}.java`)]
  const compiler = ['-XX:TieredStopAtLevel=1', '-m', 'jdk.compiler/com.sun.tools.javac.Main', '-proc:none', '-nowarn']
  await checked(findJava(), [...compiler, '-cp', jars, '-d', work, ...sources], work)
  return [findJava(), ...JVM_FLAGS, `-Djava.io.tmpdir=${work}`, '-cp', classPath, application.driver]
}

async function checked(
  program: string,
  args: readonly string[],
  cwd: string,
  env: Readonly<Record<string, string>> = {},
): Promise<string> {
  const { exitCode, stdout, stderr } = await run(program, args, { cwd, env })
  if (exitCode !== 0) throw new Error(`${program} exited with ${exitCode}:\n${stdout}${stderr.slice(-20_000)}`)
  return stdout
}

/** The files are committed, so they must not identify this machine. Very short names would match by chance. */
async function refuseLocalNames(directory: string, names: readonly string[]): Promise<void> {
  for (const file of await readdir(directory)) {
    const bytes = await readFile(join(directory, file))
    const found = names.find((name) => name.length > 4 && name !== 'localhost' && bytes.includes(name))
    if (found !== undefined) throw new Error(`${file} contains "${found}"`)
  }
}
