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
import { realpath } from 'node:fs/promises'
import { basename, dirname, join, resolve, sep } from 'node:path'
import { findOpenFile, type OpenFile, processIds } from '../io/open-files.ts'
import { hasTemporaryPath } from '../support/extracted-archives.ts'
import { hasEnded, processExists, procStat } from '../support/process-identity.ts'
import { textOrEmpty, textOrEmptySync } from '../support/text-or-empty.ts'
import { clientPorts, parseLooseSettings } from './loose-config.ts'
import { directoryId, directoryIdsInConfig, directoryIdsOfServer, isAnotherServer } from './process-directories.ts'
import { embeddedCandidates, listeningSockets, serverCommand } from './server-process.ts'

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
  const absolutePath = resolve(directory)
  const directoryPath = await realPath(absolutePath)
  // A version-2 may be a link to a directory of any name, and a data directory may be a link to a version-2.
  const roots = new Set([basename(directoryPath) === 'version-2' ? dirname(directoryPath) : directoryPath])
  if (basename(absolutePath) === 'version-2') roots.add(await realPath(dirname(absolutePath)))
  for (const root of roots) {
    const versionDirectory = await realPath(join(root, 'version-2'))
    const server =
      (await byPidFile(root)) ??
      byOpenFiles(directoryPath, versionDirectory) ??
      (await byProcess(root)) ??
      (await byPort(root))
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
  if (Number.isNaN(pid) || pid <= 0 || pid === process.pid || !isAlive(pid)) return undefined
  return { evidence: 'pid-file', pid, why: `process ${pid} from ${file} is running` }
}

function isAlive(pid: number): boolean {
  const stat = procStat(pid)
  return stat === undefined ? processExists(pid) : !hasEnded(stat)
}

const ACCESS_MODE = constants.O_RDONLY | constants.O_WRONLY | constants.O_RDWR

/** Any file in version-2 counts, whatever its real path. Elsewhere, only files named like logs or snapshots do. */
function byOpenFiles(directoryPath: string, versionDirectory: string): RunningServer | undefined {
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
  const isReadOnly = flags !== undefined && (Number.parseInt(flags, 8) & ACCESS_MODE) === constants.O_RDONLY
  if (!isReadOnly) return true
  // A process whose libraries cannot be listed may be a JVM.
  const maps = textOrEmptySync(`/proc/${pid}/maps`)
  return maps === '' || maps.includes('/libjvm.so')
}

/** The part of an argument such as -Dconfig=FILE that precedes its value. */
const OPTION_PREFIX = /^-[^=]*=/

async function byProcess(root: string): Promise<RunningServer | undefined> {
  const rootId = await directoryId(root)
  if (rootId === undefined) return undefined

  for (const pid of processIds()) {
    const argv = await serverCommand(pid)
    if (argv === undefined || !(await directoryIdsOfServer(pid, argv)).includes(rootId)) continue
    return { evidence: 'process', pid, why: `process ${pid} is a ZooKeeper server started with ${argv.at(-1)}` }
  }
  for (const { pid, words: argv } of await embeddedCandidates()) {
    for (const path of argv.slice(1).map((arg) => arg.replace(OPTION_PREFIX, ''))) {
      // A program may name a directory such as "." for any purpose, so only configuration files count.
      if (!(await directoryIdsInConfig(pid, path)).includes(rootId)) continue
      return { evidence: 'process', pid, why: `Java process ${pid} listens on a port and was started with ${path}` }
    }
  }
  return undefined
}

/** Usual zoo.cfg locations: relative to the data directory, or where packages and `config generate` put it. */
export const CONFIGS_NEARBY = [
  'zoo.cfg',
  'conf/zoo.cfg',
  '../zoo.cfg',
  '../conf/zoo.cfg',
  '/etc/zookeeper/zoo.cfg',
  '/etc/zookeeper/conf/zoo.cfg',
]

async function byPort(root: string): Promise<RunningServer | undefined> {
  for (const location of CONFIGS_NEARBY) {
    const file = resolve(root, location)
    const settings = parseLooseSettings(await textOrEmpty(file))
    const directories = [settings.get('dataDir'), settings.get('dataLogDir')]
    const namesRoot = directories.some(
      (directory) => directory !== undefined && resolve(dirname(file), directory) === root,
    )
    if (!namesRoot) continue
    const ports = await clientPorts(file, root)
    const socketsByPort = await listeningSockets()
    const port = ports.find((clientPort) => socketsByPort.has(clientPort))
    if (port !== undefined && !(await isAnotherServer(socketsByPort.get(port)!, root))) {
      return { evidence: 'port', pid: null, why: `client port ${port} of ${file} is in use` }
    }
  }
  return undefined
}
