/*
 * Looks for indirect signs that a server uses a data directory (`root`): a busy client port, or a file that is being
 * written.
 */

import { readdir, realpath, stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { clientPorts } from '../../datadir/loose-config.ts'
import { isAnotherServer } from '../../datadir/process-directories.ts'
import { namedConfig } from '../../datadir/resolve/arguments.ts'
import { CONFIGS_NEARBY } from '../../datadir/running-server.ts'
import { listeningSockets } from '../../datadir/server-process.ts'
import { attempt } from '../../support/errors.ts'
import { textOrEmpty } from '../../support/text-or-empty.ts'

/** Files count as idle once the last write is this old. */
const QUIET_MS = 2000

export interface Activity {
  readonly evidence: 'port' | 'growing-files'
  readonly why: string
}

export async function findBusyPort(
  roots: readonly string[],
  config: string | undefined,
): Promise<Activity | undefined> {
  for (const root of roots) {
    const realRoot = await realpath(root).catch(() => resolve(root))
    const nearbyConfigs = CONFIGS_NEARBY.map((name) => resolve(root, name))
    for (const file of config === undefined ? nearbyConfigs : [config, ...nearbyConfigs]) {
      const activity = await findBusyPortInConfig(file, file === config, root, realRoot)
      if (activity !== undefined) return activity
    }
  }
  return undefined
}

/** Checks the client ports of a zoo.cfg, if it belongs to this data directory. `isNamed`: the user has named the file. */
async function findBusyPortInConfig(
  file: string,
  isNamed: boolean,
  root: string,
  realRoot: string,
): Promise<Activity | undefined> {
  const serverConfig = attempt(() => namedConfig(file))
  if (serverConfig === undefined) return undefined
  const dataDir = await realpath(serverConfig.dataDir).catch(() => undefined)
  // A dataDir that does not exist here is taken for the path of the same volume in the server's container. This is not
  // assumed for a file in /etc, unless the user has named it.
  const isRemounted = dataDir === undefined && (isNamed || !file.startsWith('/etc/'))
  if (dataDir !== realRoot && !isRemounted) return undefined

  for (const port of await clientPorts(serverConfig.file, root)) {
    if (await isInUse(port, root)) {
      return { evidence: 'port', why: `client port ${port} of ${serverConfig.file} is in use` }
    }
  }
  return undefined
}

/** Whether a process listens on the port, other than a server that is known to use different directories. */
async function isInUse(port: number, root: string): Promise<boolean> {
  if ((await textOrEmpty('/proc/net/tcp')) === '') {
    // The kernel's socket table is not available, so a connection is attempted instead.
    const { isListening } = await import('../../net/listening.ts')
    return (await isListening('127.0.0.1', port, QUIET_MS, null)) === true
  }
  const socket = (await listeningSockets()).get(port)
  return socket !== undefined && !(await isAnotherServer(socket, root))
}

/**
 * Watches recently written data files for another write. Logs are preallocated and rarely change in size, so the
 * modification times are compared.
 */
export async function detectGrowingFile(directories: readonly string[]): Promise<Activity | undefined> {
  const before = await readModificationTimes(directories)
  const lastWriteMs = [...before.values()].reduce((a, b) => Math.max(a, b), 0)
  const remainingMs = Math.min(QUIET_MS, lastWriteMs + QUIET_MS - Date.now())
  if (remainingMs <= 0) return undefined
  await sleep(remainingMs)
  for (const [file, time] of await readModificationTimes(directories)) {
    if (before.get(file) !== time) return { evidence: 'growing-files', why: `${file} is being written` }
  }
  return undefined
}

async function readModificationTimes(directories: readonly string[]): Promise<ReadonlyMap<string, number>> {
  const times = new Map<string, number>()
  for (const directory of directories) {
    for (const name of await readdir(directory).catch(() => [])) {
      if (!/^(log|snapshot)\.|Epoch$/.test(name)) continue
      const stats = await stat(join(directory, name)).catch(() => undefined)
      if (stats !== undefined) times.set(join(directory, name), stats.mtimeMs)
    }
  }
  return times
}
