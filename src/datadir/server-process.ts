/*
 * Inspects local processes and the owners of listening ports through /proc. The list of a host's ZooKeeper servers
 * comes from the modules in installation/.
 */
import { readdir, readlink } from 'node:fs/promises'
import { basename } from 'node:path'
import { findOpenFile, processIds } from '../io/open-files.ts'
import { type ProcessIdentity, processIdentity } from '../support/process-identity.ts'
import { textOrEmpty, textOrEmptySync } from '../support/text-or-empty.ts'

const SERVER_MAIN = /^org\.apache\.zookeeper\.server\.(quorum\.QuorumPeerMain|ZooKeeperServerMain)$/

/** Returns a server's command line, with any configuration file last; undefined for other processes. */
export async function serverCommand(pid: number): Promise<readonly string[] | undefined> {
  const commandLine = (await textOrEmpty(`/proc/${pid}/cmdline`)).split('\0').filter((argument) => argument !== '')
  return commandLine.some(isServerMain) ? commandLine : undefined
}

/** Lists the JVMs with their command lines, but not wrappers such as sudo, which repeat the arguments. */
function javaProcesses(): readonly { readonly pid: number; readonly words: readonly string[] }[] {
  return processIds()
    .map((pid) => ({ pid, words: textOrEmptySync(`/proc/${pid}/cmdline`).split('\0').filter(Boolean) }))
    .filter(({ words }) => basename(words[0] ?? '') === 'java')
}

interface EmbeddedCandidate {
  readonly pid: number
  readonly words: readonly string[]
  readonly hasZooKeeperJar: boolean
}

/** Lists the JVMs that may embed a server: they listen on a port, but do not run a ZooKeeper main class. */
export async function embeddedCandidates(): Promise<readonly EmbeddedCandidate[]> {
  const candidates: EmbeddedCandidate[] = []
  for (const { pid, words } of javaProcesses()) {
    if (words.some(isServerMain)) continue
    const { files, ports } = await openResources(pid)
    if (ports.length === 0) continue
    candidates.push({ pid, words, hasZooKeeperJar: files.some((file) => /zookeeper[^/]*\.jar$/.test(file)) })
  }
  return candidates
}

/** Lists the open files and the listening ports of a process. Both are empty if it is not visible. */
export async function openResources(
  pid: number,
): Promise<{ readonly files: readonly string[]; readonly ports: readonly number[] }> {
  const descriptors = await readdir(`/proc/${pid}/fd`).catch(() => [])
  const files = await Promise.all(descriptors.map((fd) => readlink(`/proc/${pid}/fd/${fd}`).catch(() => '')))
  // The table covers the whole network namespace, so only the sockets that this process has open are kept.
  const processSockets = (await socketTable(`/proc/${pid}`))?.filter(({ inode }) => files.includes(`socket:[${inode}]`))
  return { files, ports: processSockets?.map(({ port }) => port) ?? [] }
}

export function isServerMain(argument: string): boolean {
  return SERVER_MAIN.test(argument)
}

/** Finds the local server that listens on a port; undefined if there is none or it is not visible. */
export async function serverListening(port: number): Promise<ProcessIdentity | undefined> {
  const socketInode = (await listeningSockets()).get(port)
  const pid = socketInode === undefined ? undefined : socketOwnerPid(socketInode)
  return pid !== undefined && (await serverCommand(pid)) !== undefined ? processIdentity(pid) : undefined
}

/** Finds the process that owns the socket with this inode. */
export function socketOwnerPid(socketInode: string): number | undefined {
  return findOpenFile(({ file }) => file === `socket:[${socketInode}]`).found?.pid
}

const TCP_STATE_LISTEN = '0A'

/** Maps each listening port to the inode of its socket. */
export async function listeningSockets(): Promise<ReadonlyMap<number, string>> {
  return new Map((await socketTable())?.map(({ port, inode }) => [port, inode]))
}

export interface Socket {
  /** The local address and port, in the kernel's hexadecimal form. */
  readonly address: string
  readonly port: number
  readonly uid: number
  readonly inode: string
}

/** Lists the listening sockets; undefined if the system does not show them. */
export async function socketTable(proc = '/proc'): Promise<readonly Socket[] | undefined> {
  const tables = await Promise.all([`${proc}/net/tcp`, `${proc}/net/tcp6`].map(textOrEmpty))
  if (tables.join('') === '') return undefined
  // The first line of each table holds the column headings.
  const lines = tables.flatMap((table) => table.trim().split('\n').slice(1))
  const rows = lines.map((row) => row.trim().split(/\s+/))
  return rows.filter((row) => row[SOCKET_COLUMN.state] === TCP_STATE_LISTEN).map(parseSocket)
}

/** The columns of /proc/net/tcp. */
const SOCKET_COLUMN = { address: 1, state: 3, uid: 7, inode: 9 } as const

function parseSocket(row: readonly string[]): Socket {
  const address = row[SOCKET_COLUMN.address] ?? ''
  const port = Number.parseInt(address.slice(address.lastIndexOf(':') + 1), 16)
  return { address, port, uid: Number(row[SOCKET_COLUMN.uid]), inode: row[SOCKET_COLUMN.inode] ?? '' }
}
