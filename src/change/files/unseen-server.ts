/*
 * The part of the running-server guard for servers that are not visible in the process list. It looks for indirect
 * evidence, refuses the change if there is any, and otherwise states in the plan what could not be checked.
 */

import { readdir, readlink, realpath, stat, statfs } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { rootOf } from '../../datadir/data-files.ts'
import { namedConfig } from '../../datadir/resolve/layout.ts'
import { CONFIGS_NEARBY, clientPorts, isAnotherServer } from '../../datadir/running-server.ts'
import { embeddedCandidates, listeningSockets } from '../../datadir/server-process.ts'
import { processIds } from '../../io/open-files.ts'
import { refusedChange, withNotes } from '../../support/change.ts'
import { attempt, ZkopsError } from '../../support/errors.ts'
import { textOrEmpty } from '../../support/text-or-empty.ts'
import { checkCaller } from './caller-access.ts'
import type { OfflineChange } from './guard.ts'

/** Files count as idle once the last write is this old. */
const QUIET_MS = 2000

interface Activity {
  readonly evidence: 'port' | 'growing-files'
  readonly why: string
}

/** Checks for a hidden server, and the caller's access. `config` is the zoo.cfg, if named; a directory is ignored. */
export async function guardLocalChange(change: OfflineChange, config: string | undefined): Promise<OfflineChange> {
  return { ...checkCaller(await checkHiddenServer(change, config)), typed: change.typed ?? null }
}

/**
 * Returns the change as it is if every server would be visible. Otherwise it refuses the change if there are signs of a
 * server, or adds a note to the plan and checks the ports again when the change is applied.
 */
async function checkHiddenServer(change: OfflineChange, config: string | undefined): Promise<OfflineChange> {
  const directories = [...new Set(change.directories)]
  if (directories.length === 0 || change.plan.steps.length === 0) return change

  const hiddenReasons = await Promise.all(directories.map(whyProcessesMayBeHidden))
  const hiddenReason = hiddenReasons.find((reason) => reason !== undefined)
  const uncertainty = hiddenReason ?? (await whyEmbeddedServerIsPossible())
  if (uncertainty === undefined) return change

  const roots = directories.map(rootOf)
  const refusalText = ({ why }: Activity): string =>
    `a server appears to be running on ${roots[0]}: ${why}; stop it first`
  let activity = await findBusyPort(roots, config)
  // The files are watched only if processes may be hidden, because the check of open files finds a visible writer.
  if (activity === undefined && hiddenReason !== undefined) activity = await detectGrowingFile(directories)
  if (activity !== undefined) {
    const counterexample = { ...activity, pid: null }
    return refusedChange(change.plan, { code: 'refused.running-server', why: refusalText(activity), counterexample })
  }

  const note = `not checked whether a server is running: zkops ${uncertainty}. Make sure that the server is stopped.`
  return {
    ...change,
    plan: withNotes(change.plan, [note]),
    apply: async () => {
      const activityAtApply = await findBusyPort(roots, config)
      if (activityAtApply !== undefined) throw new ZkopsError('refused.running-server', refusalText(activityAtApply))
      return change.apply()
    },
  }
}

async function whyEmbeddedServerIsPossible(): Promise<string | undefined> {
  const jvm = (await embeddedCandidates()).find(({ hasZooKeeperJar }) => hasZooKeeperJar)
  if (jvm === undefined) return undefined
  return `cannot see whether Java process ${jvm.pid}, which has loaded ZooKeeper, embeds an idle server`
}

async function findBusyPort(roots: readonly string[], config: string | undefined): Promise<Activity | undefined> {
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
async function detectGrowingFile(directories: readonly string[]): Promise<Activity | undefined> {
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

/** The kernel gives the host's PID namespace this fixed inode (PROC_PID_INIT_INO). */
const HOST_NAMESPACE = 'pid:[4026531836]'

/** The statfs magic numbers of NFS, CIFS, SMB2, CephFS, 9p and FUSE. */
const SHARED_FILE_SYSTEMS: ReadonlySet<number> = new Set([
  0x6969, 0xff534d42, 0xfe534d42, 0x00c36400, 0x01021997, 0x65735546,
])

/** Explains why a process that uses `directory` may be invisible, or returns undefined if it would be visible. */
async function whyProcessesMayBeHidden(directory: string): Promise<string | undefined> {
  const namespace = await readlink('/proc/self/ns/pid').catch(() => undefined)
  if (namespace === undefined) return 'cannot see other processes, because /proc is not available'
  if (namespace !== HOST_NAMESPACE) return 'cannot see processes outside this container (PID namespace)'
  if (processIds().length === 0) return 'cannot see other processes in /proc'
  const [directoryStats, fileSystem] = await Promise.all([stat(directory), statfs(directory)]).catch(() => [])
  if (directoryStats === undefined || fileSystem === undefined) return undefined
  if (SHARED_FILE_SYSTEMS.has(fileSystem.type)) {
    return `cannot see processes on other hosts that may share the file system of ${directory}`
  }
  const callerUid = process.geteuid?.() ?? 0
  if (callerUid === 0 || callerUid === directoryStats.uid) return undefined
  return `cannot see the open files of processes of user ${directoryStats.uid}, who owns ${directory}`
}
