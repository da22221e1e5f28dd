/*
 * The server's permissions on the paths that it opens. exec often runs as root, so its own access is not representative.
 * These sections describe the server's user, and each path with its ancestors:
 *
 *   status        /proc/PID/status, if the server is running
 *   container ID  the output of id for the user of the server's container
 *   mounts        "POINT OPTION SUPERBLOCK-OPTION ROOT" for each mount, in mount order
 *   owners        "UID GID MODE CHANGED DEVICE,INODE USER:PATH"
 *   acls          the lines of ls -l for the paths that have an ACL
 *   grants ID     "RIGHTS PATH" for the exec user's access in the server's namespace, as an octal digit
 */

import { accountFromId, credentialsOf } from '../../datadir/access/parse-credentials.ts'
import {
  type FileSystemView,
  type Inode,
  type Permission,
  permissionOf,
  WRITE,
} from '../../datadir/access/permissions.ts'
import { type ServerUser, type ServiceEvidence, serverUserOf } from '../../datadir/access/server-user.ts'
import { HOST, type InstallationRecord, serviceOf } from '../../datadir/installation/record.ts'
import { type Section, utf8 } from '../../net/remote/frame.ts'

interface Mount {
  /** The mount point without a trailing slash, which makes it empty for the root directory. */
  readonly point: string
  readonly readOnly: boolean
  /** A read-only bind mount of exec, such as a sidecar's. The server may still write through its own mount. */
  readonly isView: boolean
  /** The source directory within the mounted file system. */
  readonly root: string | undefined
}

export interface Permissions {
  readonly user: ServerUser | undefined
  readonly inodes: ReadonlyMap<string, Inode & { readonly changedMs: number }>
  mountOf(realPath: string): Mount | undefined
  /** `inode` describes a file that has no entry of its own, and `realPath` locates the mount. */
  check(path: string, rights: number, details?: { inode?: Inode; realPath?: string | undefined }): Permission
}

/** `roots` are dataDir and dataLogDir. With `assumesUser`, the server's user is inferred even if no process is seen. */
export function permissionsOf(
  sections: readonly Section[],
  record: InstallationRecord,
  roots: readonly string[],
  assumesUser: boolean,
): Permissions {
  const findSection = (kind: string): Section | undefined => sections.find((candidate) => candidate.kind === kind)
  const sectionText = (kind: string): string => utf8(findSection(kind)?.body ?? '')
  const process = credentialsOf(sectionText('status'))
  const mounts = sectionText('mounts')
    .split('\n')
    .filter(Boolean)
    .map((line) => parseMount(line, { isServerMount: process !== undefined }))
  const inodes = parseInodes(sectionText('owners'), sectionText('acls'))

  const evidence = {
    process,
    services: servicesOf(record),
    servicesProblem: record.get(HOST, 'problem'),
    container: accountFromId(findSection('container')?.detail ?? ''),
    directories: roots,
    inodeOf: (path: string) => inodes.get(path),
  }
  // A server whose process is not seen may have other mounts than exec, or a launcher that changes the owners. Its user
  // therefore stays unknown, unless `assumesUser` is set.
  const user = evidence.process !== undefined || assumesUser ? serverUserOf(evidence) : undefined
  const execAccount = accountFromId(findSection('grants')?.detail ?? '')
  const grants = parseGrants(sectionText('grants'))

  // The longest mount point that contains the path applies. Among equal ones, the last mount hides the others.
  const mountOf = (realPath: string): Mount | undefined =>
    mounts
      .filter(({ point }) => `${realPath}/`.startsWith(`${point}/`))
      .sort((a, b) => a.point.length - b.point.length)
      .at(-1)
  return {
    user,
    inodes,
    mountOf,
    check(path, rights, { inode, realPath } = {}) {
      const mount = realPath === undefined ? undefined : mountOf(realPath)
      const view: FileSystemView = {
        inodeOf: evidence.inodeOf,
        readOnlyMountOf: () => (mount?.readOnly && !mount.isView ? mount.point || '/' : undefined),
        caller: execAccount,
        isGranted(entry, wanted) {
          // On a read-only mount, a denied write says nothing about the permissions, so the answer is unknown.
          const wantsWrite = (wanted & WRITE) !== 0
          if (wantsWrite && (mount ?? mountOf(entry))?.readOnly) return undefined
          const granted = grants.get(entry)
          return granted === undefined ? undefined : (granted & wanted) === wanted
        },
      }
      return permissionOf(user, view, path, rights, inodes.get(path) ?? inode)
    },
  }
}

const OWNER_LINE = /^(\d+) (\d+) ([0-7]+) (\d+) (\S+) ([^:\n]*):(.*)/gm

function parseInodes(owners: string, acls: string): Permissions['inodes'] {
  const inodes = new Map<string, Inode & { changedMs: number }>()
  const lines = owners.matchAll(OWNER_LINE)
  for (const [, uid, gid, mode, changed, fileId, name, path] of lines) {
    const inode = inodeOf([uid!, gid!, mode!, name!], acls.includes(` ${path}\n`))
    inodes.set(path!, { ...inode, fileId, changedMs: 1000 * Number(changed) })
  }
  return inodes
}

/** The rights of the exec user, by path. */
function parseGrants(text: string): ReadonlyMap<string, number> {
  return new Map(text.split('\n').map((line) => [line.slice(2), Number(line[0])]))
}

/** The services that may run the server. `isOwn` is undefined where the survey could not decide that. */
function servicesOf(record: InstallationRecord): readonly ServiceEvidence[] {
  return [
    ...record.all(HOST, 'own').map((name) => ({ ...serviceOf(record, name), isOwn: true })),
    ...record.all(HOST, 'undecided').map((name) => ({ ...serviceOf(record, name), isOwn: undefined })),
  ]
}

/** Converts the fields of stat, which prints UNKNOWN as the name of a uid without one. */
export function inodeOf([uid, gid, mode, name]: readonly [string, string, string, string], hasAcl: boolean): Inode {
  const user = name === 'UNKNOWN' ? undefined : name
  return { uid: Number(uid), gid: Number(gid), mode: Number.parseInt(mode, 8), user, hasAcl }
}

function parseMount(line: string, { isServerMount }: { readonly isServerMount: boolean }): Mount {
  const [point = '', ...options] = line.split(' ')
  // The kernel escapes whitespace and backslashes in a mount point as three octal digits.
  const unescapedPoint = point.replace(/\\([0-7]{3})/g, (_, code: string) =>
    String.fromCharCode(Number.parseInt(code, 8)),
  )
  const [mountOption, superblockOption, root] = options
  const isView = !isServerMount && mountOption === 'ro' && superblockOption === 'rw'
  return { point: unescapedPoint.replace(/\/$/, ''), readOnly: options.includes('ro'), isView, root }
}
