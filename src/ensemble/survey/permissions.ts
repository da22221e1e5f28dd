/*
 * The running server's permissions on the paths that it opens. exec often runs as root, so its own access is not
 * representative. These sections describe each path and its ancestors:
 *
 *   owners        "UID GID MODE CHANGED USER:PATH"
 *   acls          the lines of ls -l for the paths that have an ACL
 *   grants UID    "r PATH" and "w PATH" for the exec user's access in the server's namespace
 */
import { type Section, utf8 } from '../../net/remote/frame.ts'
import type { Owner, Permission } from './model.ts'

/** The process attributes that determine file access. */
export interface Credentials {
  readonly uid: number
  readonly groups: readonly number[]
  /** The permission bits that the process's capabilities grant on every file. */
  readonly overrides: number
  /** The mounts in the process's namespace, in mount order. */
  readonly mounts: readonly Mount[]
}

interface Mount {
  readonly point: string
  readonly readOnly: boolean
  /** The source directory within the mounted file system. */
  readonly root: string | undefined
}

export interface Inode extends Owner {
  readonly changedMs: number
  readonly hasAcl: boolean
}

export interface Permissions {
  readonly inodes: ReadonlyMap<string, Inode>
  /** `inode` describes a file that has no entry of its own. */
  read(path: string, inode?: Omit<Inode, 'changedMs'>): Permission
  mountOf(realPath: string): Mount | undefined
  /** `realPath` locates the mount of the directory. */
  write(directory: string, realPath: string, alsoList?: boolean): Permission
}

const [READ, WRITE, SEARCH] = [0o4, 0o2, 0o1]
const [CAP_DAC_OVERRIDE, CAP_DAC_READ_SEARCH] = [2, 4]
const ALLOWED: Permission = { answer: 'yes' }
export const UNKNOWN: Permission = { answer: 'unknown' }

/** `status` is /proc/PID/status, and each of `mounts` is "POINT OPTION SUPERBLOCK-OPTION ROOT". */
export function credentialsOf(status: string, mounts: readonly string[]): Credentials | undefined {
  const numbers = (name: string): readonly number[] =>
    (new RegExp(`^${name}:(.*)`, 'm').exec(status)?.[1]?.match(/\d+/g) ?? []).map(Number)
  // The fourth id is the one that file systems check.
  const [uid, gid] = [numbers('Uid')[3], numbers('Gid')[3]]
  if (uid === undefined || gid === undefined) return undefined
  const capabilities = Number.parseInt(/^CapEff:\s*\w*(\w)$/m.exec(status)?.[1] ?? '0', 16)
  const readsAll = capabilities & CAP_DAC_READ_SEARCH ? READ | SEARCH : 0
  return {
    uid,
    groups: [gid, ...numbers('Groups')],
    overrides: capabilities & CAP_DAC_OVERRIDE ? READ | WRITE | SEARCH : readsAll,
    mounts: mounts.map((line) => {
      const [point = '', ...options] = line.split(' ')
      const decoded = point.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 8)))
      return { point: decoded.replace(/\/$/, ''), readOnly: options.includes('ro'), root: options[2] }
    }),
  }
}

export function permissionsOf(sections: readonly Section[], server: Credentials | undefined): Permissions {
  const section = (kind: string): Section | undefined => sections.find((one) => one.kind === kind)
  const [owners, acls, grants] = ['owners', 'acls', 'grants'].map((kind) => utf8(section(kind)?.body ?? ''))
  const inodes = new Map<string, Inode>()
  for (const [, uid, gid, mode, changed, user, path] of owners!.matchAll(
    /^(\d+) (\d+) ([0-7]+) (\d+) ([^:\n]*):(.*)/gm,
  )) {
    const owner = { user: user!, uid: Number(uid), gid: Number(gid), mode: Number.parseInt(mode!, 8) }
    inodes.set(path!, { ...owner, changedMs: 1000 * Number(changed), hasAcl: acls!.includes(` ${path}\n`) })
  }
  const granted = new Set(section('grants')?.detail === String(server?.uid) ? grants!.split('\n') : [])

  const checkAccess = (path: string, rights: number, inode?: Omit<Inode, 'changedMs'>): Permission => {
    if (server === undefined) return UNKNOWN
    const steps = [
      ...ancestorsOf(path).map((ancestor) => permits(server, ancestor, inodes.get(ancestor), SEARCH)),
      permits(server, 'it', inode ?? inodes.get(path), rights),
    ]
    const denied = steps.find(({ answer }) => answer === 'no')
    const isConfirmed = steps.every((step) => step === ALLOWED) || granted.has(`${rights & WRITE ? 'w' : 'r'} ${path}`)
    return denied ?? (isConfirmed ? ALLOWED : UNKNOWN)
  }
  const mountOf = (realPath: string): Mount | undefined =>
    server?.mounts
      .filter(({ point }) => `${realPath}/`.startsWith(`${point}/`))
      .sort((a, b) => a.point.length - b.point.length)
      .at(-1)
  return {
    inodes,
    mountOf,
    read: (path, inode) => checkAccess(path, READ, inode),
    write(directory, realPath, alsoList) {
      const mount = mountOf(realPath)
      if (mount?.readOnly) return { answer: 'no', why: `${mount.point || '/'} is mounted read-only for the server` }
      return checkAccess(directory, WRITE | SEARCH | (alsoList ? READ : 0))
    },
  }
}

const ancestorsOf = (path: string): readonly string[] =>
  [...path.matchAll(/(?<=.)\//g)].map(({ index }) => path.slice(0, index))

function permits(
  server: Credentials,
  name: string,
  inode: Omit<Inode, 'changedMs'> | undefined,
  rights: number,
): Permission {
  if (inode === undefined) return UNKNOWN
  const { user, uid, gid, mode, hasAcl } = inode
  const isOwner = server.uid === uid
  if ((server.overrides & rights) === rights) return ALLOWED
  if (hasAcl && !isOwner) return UNKNOWN
  if (((mode >> (isOwner ? 6 : server.groups.includes(gid) ? 3 : 0)) & rights) === rights) return ALLOWED
  const owner = user === 'UNKNOWN' ? `uid ${uid}` : user
  const why = `${name} belongs to ${owner} with mode ${mode.toString(8)}, and the server runs as uid ${server.uid}`
  return { answer: 'no', why }
}
