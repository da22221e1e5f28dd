/*
 * The server's permissions on the paths that it opens. exec often runs as root, so its own access is not representative.
 * These sections describe the server's user, and each path with its ancestors:
 *
 *   status        /proc/PID/status, if the server is running
 *   container ID  the output of id for the user of the server's container
 *   mounts        "POINT OPTION SUPERBLOCK-OPTION ROOT" for each mount, in mount order
 *   owners        "UID GID MODE CHANGED DEVICE,INODE USER:PATH"
 *   acls          the lines of ls -l for the paths that have an ACL
 *   link PATH     its real path, and then the owner, path and target of a link on the way that root must not follow
 *   grants ID     "RIGHTS PATH" for the exec user's access in the server's namespace, as an octal digit
 */

import { accountFromId, credentialsOf } from '../../datadir/access/parse-credentials.ts'
import {
  ancestorsOf,
  type FileSystemView,
  type Inode,
  type Links,
  type Permission,
  permissionOf,
  WRITE,
} from '../../datadir/access/permissions.ts'
import { type ServerUser, type ServiceEvidence, serverUserOf } from '../../datadir/access/server-user.ts'
import { HOST, type InstallationRecord, serviceOf } from '../../datadir/installation/record.ts'
import { findMount } from '../../io/mounts.ts'
import { type Section, utf8 } from '../../net/remote/frame.ts'
import { type Mount, parseMount } from './mounts.ts'
import { readerOf } from './sections.ts'

export interface Permissions {
  readonly user: ServerUser | undefined
  readonly inodes: ReadonlyMap<string, Inode & { readonly changedMs: number }>
  mountOf(realPath: string): Mount | undefined
  linksOf(path: string): Links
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
  const { all, detail, text, lines } = readerOf(sections)
  const process = credentialsOf(text('status'))
  const mounts = lines('mounts').map((line) => parseMount(line, { isServerMount: process !== undefined }))
  const inodes = parseInodes(text('owners'), text('acls'))

  const userEvidence = {
    process,
    services: servicesOf(record),
    servicesProblem: record.get(HOST, 'problem'),
    container: accountFromId(detail('container')),
    directories: roots,
    inodeOf: (path: string) => inodes.get(path),
  }
  // A server whose process is not seen may have other mounts than exec, or a launcher that changes the owners. Its user
  // therefore stays unknown, unless `assumesUser` is set.
  const user = process !== undefined || assumesUser ? serverUserOf(userEvidence) : undefined

  const linksOf = parseLinks(all('link'))
  const fileSystem = {
    linksOf,
    mounts,
    inodes,
    execAccount: accountFromId(detail('grants')),
    grants: parseGrants(text('grants')),
  }
  return {
    user,
    inodes,
    linksOf,
    mountOf: (realPath) => findMount(mounts, realPath),
    check(path, rights, { inode, realPath } = {}) {
      return permissionOf(user, viewAt(fileSystem, realPath), path, rights, inodes.get(path) ?? inode)
    },
  }
}

interface SurveyedFileSystem extends Pick<Permissions, 'linksOf'> {
  readonly mounts: readonly Mount[]
  readonly inodes: Permissions['inodes']
  readonly execAccount: FileSystemView['caller']
  /** The rights of that account, by path. */
  readonly grants: ReadonlyMap<string, number>
}

/** The file system as the check of one path sees it. Without `realPath`, the mount of that path is unknown. */
function viewAt(
  { mounts, inodes, execAccount, grants, linksOf }: SurveyedFileSystem,
  realPath: string | undefined,
): FileSystemView {
  const mount = realPath === undefined ? undefined : findMount(mounts, realPath)
  const isReadOnlyForServer = mount?.readOnly && !mount.isView
  return {
    inodeOf: (path) => inodes.get(path),
    readOnlyMountOf: () => (isReadOnlyForServer ? mount.point || '/' : undefined),
    linksOf,
    caller: execAccount,
    isGranted(path, wanted) {
      // On a read-only mount, a denied write says nothing about the permissions, so the answer is unknown.
      const wantsWrite = (wanted & WRITE) !== 0
      if (wantsWrite && (mount ?? findMount(mounts, path))?.readOnly) return undefined
      const granted = grants.get(path)
      return granted === undefined ? undefined : (granted & wanted) === wanted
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

function parseLinks(sections: readonly Section[]): Permissions['linksOf'] {
  const links = new Map(sections.map(({ detail, body }) => [utf8(detail), parseLink(utf8(body))]))
  return (path) => {
    const strayLink = [...ancestorsOf(path), path].map((step) => links.get(step)?.strayLink).find(Boolean)
    return { ...links.get(path), strayLink }
  }
}

function parseLink(text: string): Links {
  const [realPath, uid, path = '', target = ''] = text.split('\n')
  return { ...(realPath ? { realPath } : {}), strayLink: uid ? { path, uid: Number(uid), target } : undefined }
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
