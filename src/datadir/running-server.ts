/*
 * Detects whether a running server uses a directory, without contacting it or changing anything. The evidence is:
 *
 * 1. A zookeeper_server.pid next to version-2 whose process is alive.
 * 2. A file in version-2 (following links) that any process has open for writing, or a JVM for reading. A server opens
 *    its log only at the first write, so no single check proves that it is stopped.
 * 3. A server process, or a program that embeds one, started with a zoo.cfg that names this directory.
 * 4. A nearby zoo.cfg that names the directory and whose client port is in use, unless the listener is a JVM that was
 *    started with a configuration for other directories.
 *
 * Without /proc, only the first check works. Only root sees the processes of other users.
 */
import { constants } from 'node:fs'
import { realpath, stat } from 'node:fs/promises'
import { basename, dirname, join, resolve, sep } from 'node:path'
import { findOpenFile, type OpenFile, processIds } from '../io/open-files.ts'
import { hasTemporaryPath } from '../support/extracted-archives.ts'
import { hasEnded, processExists, procStat } from '../support/process-identity.ts'
import { textOrEmpty, textOrEmptySync } from '../support/text-or-empty.ts'
import { embeddedCandidates, isServerMain, listeningSockets, serverCommand, socketOwnerPid } from './server-process.ts'

export interface RunningServer {
  readonly evidence: 'pid-file' | 'open-files' | 'process' | 'port'
  /** Null if the server was detected by its port. */
  readonly pid: number | null
  /** The evidence as a clause for a message, such as `process 12 has … open`. */
  readonly why: string
}

/**
 * Finds the server that uses `directory`: a data directory, its `version-2` or a log directory. Returns undefined if
 * none is visible. Takes a few milliseconds.
 */
export async function runningServer(directory: string): Promise<RunningServer | undefined> {
  // The pid file and the ports in a member's copy are those of another host.
  if (hasTemporaryPath(directory)) return undefined
  const named = resolve(directory)
  const directoryPath = await realPath(named)
  // A version-2 may be a link to a directory of any name, and a data directory may be a link to a version-2.
  const roots = new Set([
    basename(directoryPath) === 'version-2' ? dirname(directoryPath) : directoryPath,
    ...(basename(named) === 'version-2' ? [await realPath(dirname(named))] : []),
  ])
  for (const root of roots) {
    const realDirectories = [directoryPath, await realPath(join(root, 'version-2'))]
    const server =
      (await byPidFile(root)) ?? byOpenFiles(realDirectories) ?? (await byProcess(root)) ?? (await byPort(root))
    if (server !== undefined) return server
  }
  return undefined
}

function realPath(directoryPath: string): Promise<string> {
  return realpath(directoryPath).catch(() => directoryPath)
}

async function byPidFile(root: string): Promise<RunningServer | undefined> {
  const file = join(root, 'zookeeper_server.pid')
  const pid = Number.parseInt((await textOrEmpty(file)).trim(), 10)
  if (!(pid > 0) || pid === process.pid || !isAlive(pid)) return undefined
  return { evidence: 'pid-file', pid, why: `process ${pid} from ${file} is running` }
}

function isAlive(pid: number): boolean {
  const stat = procStat(pid)
  return stat === undefined ? processExists(pid) : !hasEnded(stat)
}

const ACCESS_MODE = constants.O_RDONLY | constants.O_WRONLY | constants.O_RDWR

/** Any file in version-2 counts, whatever its real path. Elsewhere, only files named like logs or snapshots do. */
function byOpenFiles([directoryPath, versionDirectory]: readonly string[]): RunningServer | undefined {
  const isInside = (file: string) =>
    file.startsWith(versionDirectory + sep) ||
    (dirname(file) === directoryPath && /^(log|snapshot)\./.test(basename(file)))
  const { found } = findOpenFile((openFile) => isInside(openFile.file) && couldBeServer(openFile))
  if (found === undefined) return undefined
  const { pid, file } = found
  return { evidence: 'open-files', pid, why: `process ${pid} has ${file} open` }
}

/** A program other than a JVM that only reads the file, such as a backup or a check, is not a server. */
function couldBeServer({ pid, descriptor }: OpenFile): boolean {
  const flags = /^flags:\s*([0-7]+)/m.exec(textOrEmptySync(`/proc/${pid}/fdinfo/${descriptor}`))?.[1]
  if (flags === undefined || (Number.parseInt(flags, 8) & ACCESS_MODE) !== constants.O_RDONLY) return true
  const maps = textOrEmptySync(`/proc/${pid}/maps`)
  return maps === '' || maps.includes('/libjvm.so')
}

async function byProcess(root: string): Promise<RunningServer | undefined> {
  const own = await identity(root)
  if (own === undefined) return undefined

  for (const pid of processIds()) {
    const argv = await serverCommand(pid)
    if (argv === undefined || !(await directoriesIn(pid, argv)).includes(own)) continue
    return { evidence: 'process', pid, why: `process ${pid} is a ZooKeeper server started with ${argv.at(-1)}` }
  }
  for (const { pid, words: argv } of await embeddedCandidates()) {
    for (const path of argv.slice(1).map((arg) => arg.replace(/^-[^=]*=/, ''))) {
      // A program may name a directory such as "." for any purpose, so only configuration files count.
      if (!(await configuredDirectories(pid, path)).includes(own)) continue
      return { evidence: 'process', pid, why: `Java process ${pid} listens on a port and was started with ${path}` }
    }
  }
  return undefined
}

/** Usual zoo.cfg locations: relative to the data directory, or where packages and `config generate` put it. */
export const CONFIGS_NEARBY = [
  ...['zoo.cfg', 'conf/zoo.cfg', '../zoo.cfg', '../conf/zoo.cfg'],
  ...['/etc/zookeeper/zoo.cfg', '/etc/zookeeper/conf/zoo.cfg'],
]

async function byPort(root: string): Promise<RunningServer | undefined> {
  for (const location of CONFIGS_NEARBY) {
    const file = resolve(root, location)
    const settings = properties(await textOrEmpty(file))
    const directories = [settings.get('dataDir'), settings.get('dataLogDir')]
    const named = directories.some((directory) => directory !== undefined && resolve(dirname(file), directory) === root)
    if (!named) continue
    const ports = await clientPorts(file, root)
    const listening = await listeningSockets()
    const port = ports.find((clientPort) => listening.has(clientPort))
    if (port !== undefined && !(await isAnotherServer(listening.get(port)!, root))) {
      return { evidence: 'port', pid: null, why: `client port ${port} of ${file} is in use` }
    }
  }
  return undefined
}

/** Reads the client ports of the member whose data directory is `root` from its configuration. */
export async function clientPorts(file: string, root: string): Promise<readonly number[]> {
  const settings = properties(await textOrEmpty(file))
  const dynamic = settings.get('dynamicConfigFile')
  const members = dynamic === undefined ? settings : properties(await textOrEmpty(resolve(dirname(file), dynamic)))
  const dataDir = resolve(dirname(file), settings.get('dataDir') ?? root)
  const myid = ((await textOrEmpty(join(dataDir, 'myid'))) || (await textOrEmpty(join(root, 'myid')))).trim()
  // Use only this member's entry, because other members may run on the same host.
  const own = /;(?:.*:)?(\d+)$/.exec(members.get(`server.${myid}`) ?? '')?.[1]
  const ports = [settings.get('clientPort'), settings.get('secureClientPort'), own].map(Number)
  return ports.filter((port) => Number.isInteger(port) && port > 0 && port < 65_536)
}

function properties(config: string): Map<string, string> {
  const lines = config.split('\n').map((line) => /^([^#!=:\s]+)(?:\s*[=:]\s*|\s+)(.*)$/s.exec(line.trim()))
  return new Map(lines.flatMap((line) => (line === null ? [] : [[line[1]!, line[2]!] as const])))
}

/** Whether the socket's process is visible and is a server that was started with other directories. */
export async function isAnotherServer(socket: string, root: string): Promise<boolean> {
  const pid = socketOwnerPid(socket)
  const argv = pid === undefined ? undefined : await serverCommand(pid)
  if (argv === undefined) return false
  const named = await directoriesIn(pid!, argv)
  const own = await identity(root)
  return named.length > 0 && named.every((directory) => directory !== undefined && directory !== own)
}

/** Identifies the configured directories from the server process's point of view, since it may run in a container. */
async function directoriesIn(pid: number, command: readonly string[]): Promise<readonly (string | undefined)[]> {
  // ZooKeeperServerMain also accepts "PORT DATADIR [TICKTIME [MAXCNXNS]]".
  const [, dataDir] = command.slice(command.findIndex(isServerMain) + 1)
  return dataDir === undefined
    ? configuredDirectories(pid, command.at(-1)!)
    : [await identity(pathForProcess(pid, dataDir))]
}

async function configuredDirectories(pid: number, config: string): Promise<readonly (string | undefined)[]> {
  const found = await stat(pathForProcess(pid, config)).catch(() => undefined)
  if (!found?.isFile() || found.size > MAX_CONFIG_BYTES) return []
  const settings = properties(await textOrEmpty(pathForProcess(pid, config)))
  const named = [settings.get('dataDir'), settings.get('dataLogDir')].filter((directory) => directory !== undefined)
  return Promise.all(named.map((directory) => identity(pathForProcess(pid, directory))))
}

/** Larger files on a command line, such as jars, are not read as configuration. */
const MAX_CONFIG_BYTES = 1 << 20

/** The path is not normalized, because ".." has to be resolved after the link in /proc. */
function pathForProcess(pid: number, path: string): string {
  return `/proc/${pid}/${path.startsWith('/') ? 'root' : 'cwd'}/${path}`
}

/** Returns device and inode, which are equal for all paths of a directory; undefined if it is inaccessible. */
async function identity(directory: string): Promise<string | undefined> {
  const found = await stat(directory).catch(() => undefined)
  return found && `${found.dev}:${found.ino}`
}
