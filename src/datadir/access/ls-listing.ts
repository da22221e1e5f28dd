/* Describes data directories from the output of "ls -l", which is all that a bundle of zkops 0.3 has of them. Pure. */

import { type FileSystemView, type Inode, type Permission, permissionOf, READ, SEARCH, WRITE } from './permissions.ts'
import { type ServerUser, serverUserOf } from './server-user.ts'
import type { DataDirectory, DataFile } from './start-evidence.ts'

export interface ListedDirectories {
  readonly user: ServerUser | undefined
  readonly dataDir: DataDirectory | undefined
  readonly dataLogDir: DataDirectory | undefined
}

interface HostFacts {
  readonly directories?: readonly { readonly path: string; readonly owner: string | null }[]
  readonly disks: readonly { readonly directory: string; readonly freeBytes: number }[]
}

/** Captures the mode, its mark ("+" for an ACL), the user, the group, the size and the name. */
const ENTRY = /^[-d]([-rwxsStT]{9})([.+]?) +\d+ (\S+) +(\S+) +(\d+) .* (\S+)$/
const STORE_SUFFIX = '/version-2'
/** ls shows times too coarsely to compare them, and every comparison with this value is false. */
const UNKNOWN_TIME = Number.NaN
const MAX_LINE_LENGTH = 400

type PermissionCheck = (path: string, rights: number) => Permission

/** Permissions are judged by id, but ls prints names. Each name gets a negative id, which no real owner has. */
class OwnerIds {
  /** The name at index N has the id -N. */
  private readonly names = ['root']

  idOf(name: string): number {
    // ls prints a number for an id without a name.
    if (/^\d+$/.test(name)) return Number(name)
    if (name === 'root') return 0
    if (!this.names.includes(name)) this.names.push(name)
    return -this.names.indexOf(name)
  }

  nameOf(id: number): string | undefined {
    return id < 0 ? this.names[-id] : undefined
  }
}

export function parseListing(listing: string, host: HostFacts): ListedDirectories {
  const ids = new OwnerIds()
  const listedInodes = parseInodes(listing, ids)
  const roots = findRoots(host, [...listedInodes.keys()])
  const inodes = new Map([...listedInodes, ...rootInodes(host, ids)])

  const view: FileSystemView = {
    inodeOf: (path) => inodes.get(path),
    readOnlyMountOf: () => undefined,
    isGranted: () => undefined,
  }
  const owner = serverUserOf({ directories: roots, inodeOf: view.inodeOf })
  const user = owner === undefined ? undefined : { ...owner, name: ids.nameOf(owner.uid) }
  const permission: PermissionCheck = (path, rights) => permissionOf(user, view, path, rights)

  const [dataDir, dataLogDir = dataDir] = roots.map((root) => describeRoot(root, host, inodes, permission))
  return { user, dataDir, dataLogDir }
}

/** The roots are the directories that contain a version-2: dataDir, and then dataLogDir if it is separate. */
function findRoots({ directories = [], disks }: HostFacts, listedPaths: readonly string[]): readonly string[] {
  const reportedRoots = [...directories.map(({ path }) => path), ...disks.map(({ directory }) => directory)]
  const stores = listedPaths.filter((path) => path.endsWith(STORE_SUFFIX))
  const listedRoots = stores.map((path) => path.slice(0, -STORE_SUFFIX.length))
  return [...new Set([...reportedRoots, ...listedRoots])]
}

/** The host reports only the owner of a root, so its group and mode are assumed. */
function rootInodes({ directories = [] }: HostFacts, ids: OwnerIds): ReadonlyMap<string, ListedInode> {
  const inodes = new Map<string, ListedInode>()
  for (const { path, owner } of directories) {
    if (owner === null || owner === 'UNKNOWN') continue
    inodes.set(path, { uid: ids.idOf(owner), gid: ids.idOf(owner), mode: 0o755, hasAcl: false, bytes: 0 })
  }
  return inodes
}

function describeRoot(
  root: string,
  { disks }: HostFacts,
  inodes: ReadonlyMap<string, ListedInode>,
  permission: PermissionCheck,
): DataDirectory {
  const path = `${root}${STORE_SUFFIX}`
  const dataFiles = filesIn(path, inodes, permission)
  const freeBytes = disks.find(({ directory }) => directory === root)?.freeBytes
  const disk = freeBytes === undefined ? undefined : { freeBytes, freeInodes: undefined }
  return { path: root, store: { path, writable: permission(path, WRITE | SEARCH) }, dataFiles, disk }
}

function filesIn(directory: string, inodes: ReadonlyMap<string, ListedInode>, permission: PermissionCheck): DataFile[] {
  const prefix = `${directory}/`
  return [...inodes]
    .filter(([file]) => file.startsWith(prefix))
    .map(([file, { bytes }]) => ({
      name: file.slice(prefix.length),
      bytes,
      modifiedMs: UNKNOWN_TIME,
      readable: permission(file, READ),
      writable: permission(file, WRITE),
    }))
}

type ListedInode = Inode & { readonly bytes: number }

/** The entries of each directory follow a line with its path and a colon. */
function parseInodes(listing: string, ids: OwnerIds): Map<string, ListedInode> {
  const inodes = new Map<string, ListedInode>()
  let directory = ''
  for (const line of listing.split('\n')) {
    if (line.startsWith('/') && line.endsWith(':')) directory = line.slice(0, -1)
    const [, bits, mark, user, group, size, name] = ENTRY.exec(line.slice(0, MAX_LINE_LENGTH)) ?? []
    if (bits === undefined) continue
    // Every letter is a set bit, except S and T, which stand for a special bit without the right to execute.
    const mode = Number.parseInt(bits.replace(/[^-ST]/g, '1').replace(/[-ST]/g, '0'), 2)
    const inode = { uid: ids.idOf(user!), gid: ids.idOf(group!), mode, user, hasAcl: mark === '+', bytes: Number(size) }
    inodes.set(`${directory}/${name}`, inode)
  }
  return inodes
}
