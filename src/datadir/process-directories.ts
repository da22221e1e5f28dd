/*
 * Finds the data directories that a local process was started with. A process in a container sees other paths than
 * zkops does, so directories are compared by their id: the device and the inode. The id of an inaccessible directory is
 * undefined.
 */

import { stat } from 'node:fs/promises'
import { textOrEmpty } from '../support/text-or-empty.ts'
import { parseLooseSettings } from './loose-config.ts'
import { isServerMain, serverCommand, socketOwnerPid } from './server-process.ts'

/** Larger files on a command line, such as jars, are not read as configuration. */
const MAX_CONFIG_BYTES = 1 << 20

/** Whether the socket's process is visible and is a server that was started with other directories. */
export async function isAnotherServer(socket: string, root: string): Promise<boolean> {
  const pid = socketOwnerPid(socket)
  if (pid === undefined) return false
  const argv = await serverCommand(pid)
  if (argv === undefined) return false
  const serverDirectoryIds = await directoryIdsOfServer(pid, argv)
  const rootId = await directoryId(root)
  // An unknown or inaccessible directory may be this one.
  if (serverDirectoryIds.length === 0 || serverDirectoryIds.includes(undefined)) return false
  return !serverDirectoryIds.includes(rootId)
}

/** Identifies the configured directories from the server process's point of view, since it may run in a container. */
export async function directoryIdsOfServer(
  pid: number,
  command: readonly string[],
): Promise<readonly (string | undefined)[]> {
  // ZooKeeperServerMain also accepts "PORT DATADIR [TICKTIME [MAXCNXNS]]".
  const [, dataDir] = command.slice(command.findIndex(isServerMain) + 1)
  return dataDir === undefined
    ? directoryIdsInConfig(pid, command.at(-1)!)
    : [await directoryId(pathForProcess(pid, dataDir))]
}

export async function directoryIdsInConfig(pid: number, config: string): Promise<readonly (string | undefined)[]> {
  const stats = await stat(pathForProcess(pid, config)).catch(() => undefined)
  if (!stats?.isFile() || stats.size > MAX_CONFIG_BYTES) return []
  const settings = parseLooseSettings(await textOrEmpty(pathForProcess(pid, config)))
  const directories = [settings.get('dataDir'), settings.get('dataLogDir')].filter(
    (directory) => directory !== undefined,
  )
  return Promise.all(directories.map((directory) => directoryId(pathForProcess(pid, directory))))
}

/** The path is not normalized, because ".." has to be resolved after the link in /proc. */
function pathForProcess(pid: number, path: string): string {
  return `/proc/${pid}/${path.startsWith('/') ? 'root' : 'cwd'}/${path}`
}

/** Returns device and inode, which are equal for all paths of a directory; undefined if it is inaccessible. */
export async function directoryId(directory: string): Promise<string | undefined> {
  const stats = await stat(directory).catch(() => undefined)
  return stats === undefined ? undefined : `${stats.dev}:${stats.ino}`
}
