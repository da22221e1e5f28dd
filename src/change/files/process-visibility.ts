/*
 * Explains why the process list may not show a running server. Each reason completes a sentence that begins with
 * "zkops".
 */

import { readlink, stat, statfs } from 'node:fs/promises'
import { embeddedCandidates } from '../../datadir/server-process.ts'
import { processIds } from '../../io/open-files.ts'

/** The kernel gives the host's PID namespace this fixed inode (PROC_PID_INIT_INO). */
const HOST_NAMESPACE = 'pid:[4026531836]'

/** The statfs magic numbers of NFS, CIFS, SMB2, CephFS, 9p and FUSE. */
const SHARED_FILE_SYSTEMS: ReadonlySet<number> = new Set([
  0x6969, 0xff534d42, 0xfe534d42, 0x00c36400, 0x01021997, 0x65735546,
])

/** Explains why a process that uses `directory` may be invisible, or returns undefined if it would be visible. */
export async function whyProcessesMayBeHidden(directory: string): Promise<string | undefined> {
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

export async function whyEmbeddedServerIsPossible(): Promise<string | undefined> {
  const jvm = (await embeddedCandidates()).find(({ hasZooKeeperJar }) => hasZooKeeperJar)
  if (jvm === undefined) return undefined
  return `cannot see whether Java process ${jvm.pid}, which has loaded ZooKeeper, embeds an idle server`
}
