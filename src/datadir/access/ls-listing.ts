/* Describes data directories from the output of "ls -l", which is all that a bundle of zkops 0.3 has of them. Pure. */
import type { DataDirectory } from './obstacles.ts'
import { type FileSystemView, type Inode, permissionOf, READ, SEARCH, WRITE } from './permissions.ts'
import { type ServerUser, serverUserOf } from './server-user.ts'

export interface ListedDirectories {
  readonly user: ServerUser | undefined
  readonly dataDir: DataDirectory | undefined
  readonly dataLogDir: DataDirectory | undefined
}

interface Described {
  readonly directories?: readonly { readonly path: string; readonly owner: string | null }[]
  readonly disks: readonly { readonly directory: string; readonly freeBytes: number }[]
}

/** A plus sign after the mode marks an ACL. */
const ENTRY = /^[-d]([-rwxsStT]{9})([.+]?) +\d+ (\S+) +(\S+) +(\d+) .* (\S+)$/
const MAX_LINE_LENGTH = 400

export function parseListing(listing: string, { directories = [], disks }: Described): ListedDirectories {
  // A name stands for an unknown id, so it gets a negative one. ls prints a number for an id without a name.
  const names = ['root']
  const idOf = (name: string): number => {
    if (/^\d+$/.test(name)) return Number(name)
    if (name === 'root') return 0
    if (!names.includes(name)) names.push(name)
    return -names.indexOf(name)
  }

  const inodes = parseInodes(listing, idOf)
  const stores = [...inodes.keys()].flatMap((path) => /^(.*)\/version-2$/.exec(path)?.[1] ?? [])
  const roots = [
    ...new Set([...directories.map(({ path }) => path), ...disks.map((disk) => disk.directory), ...stores]),
  ]
  for (const { path, owner } of directories) {
    if (owner !== null && owner !== 'UNKNOWN') {
      inodes.set(path, { uid: idOf(owner), gid: idOf(owner), mode: 0o755, hasAcl: false, bytes: 0 })
    }
  }

  const view: FileSystemView = {
    inodeOf: (path) => inodes.get(path),
    readOnlyMountOf: () => undefined,
    isGranted: () => undefined,
  }
  const found = serverUserOf({ directories: roots, inodeOf: view.inodeOf })
  const user = found && { ...found, name: found.uid < 0 ? names[-found.uid] : undefined }
  const [dataDir, dataLogDir = dataDir] = roots.map((root): DataDirectory => {
    const path = `${root}/version-2`
    const dataFiles = [...inodes].flatMap(([file, { bytes }]) => {
      if (!file.startsWith(`${path}/`)) return []
      const readable = permissionOf(user, view, file, READ)
      const writable = permissionOf(user, view, file, WRITE)
      // ls shows times too coarsely to compare them.
      const modifiedMs = Number.NaN
      return [{ name: file.slice(path.length + 1), bytes, modifiedMs, readable, writable }]
    })
    const freeBytes = disks.find((disk) => disk.directory === root)?.freeBytes
    const disk = freeBytes === undefined ? undefined : { freeBytes, freeInodes: undefined }
    return { path: root, store: { path, writable: permissionOf(user, view, path, WRITE | SEARCH) }, dataFiles, disk }
  })
  return { user, dataDir, dataLogDir }
}

type ListedInode = Inode & { readonly bytes: number }

/** The entries of each directory follow a line with its path and a colon. */
function parseInodes(listing: string, idOf: (name: string) => number): Map<string, ListedInode> {
  const inodes = new Map<string, ListedInode>()
  let directory = ''
  for (const line of listing.split('\n')) {
    if (line.startsWith('/') && line.endsWith(':')) directory = line.slice(0, -1)
    const [, bits, mark, user, group, size, name] = ENTRY.exec(line.slice(0, MAX_LINE_LENGTH)) ?? []
    if (bits === undefined) continue
    // Every letter is a set bit, except S and T, which stand for a special bit without the right to execute.
    const mode = Number.parseInt(bits.replace(/[^-ST]/g, '1').replace(/[-ST]/g, '0'), 2)
    const inode = { uid: idOf(user!), gid: idOf(group!), mode, user, hasAcl: mark === '+', bytes: Number(size) }
    inodes.set(`${directory}/${name}`, inode)
  }
  return inodes
}
