/*
 * Decides whether a change would let all users of a host read a secret in zoo.cfg, and what has to be closed to them
 * first. A new zoo.cfg keeps the mode of the old one. A server that stores a membership replaces the file with one whose
 * mode follows from its umask (QuorumPeerConfig.editStaticConfig), so only a closed directory lasts there. Pure.
 */

import { posix } from 'node:path'
import { keysOf } from '../../config/file-membership.ts'
import { isSecretSetting } from '../../config/secret-settings.ts'
import { type Account, modeGrants, READ } from '../../datadir/access/permissions.ts'
import { GET_ROOT } from '../../support/advice.ts'
import type { ConfigPaths, PathState } from './paths.ts'

export const SECRET_READABLE = 'secret-readable'

export interface SecretChange {
  /** The keys of all secrets in zoo.cfg after the change, and of those that it sets. */
  readonly keys: readonly string[]
  readonly newKeys: readonly string[]
  /** When the server replaces the file: in this change, at a later membership change, or never. */
  readonly rewrite: 'now' | 'later' | 'never'
  /** Each is undefined if it is unknown. */
  readonly umask: number | undefined
  readonly user: Account | undefined
  /** The server is known to be able to write to the directory. */
  readonly writesDirectory: boolean
}

/** Journals store it. */
export interface Closure {
  readonly kind: 'file' | 'directory'
  readonly open: PathState
  readonly closed: PathState
}

/** A secret that would become readable, because its path cannot be closed. */
export interface Leak {
  readonly keys: readonly string[]
  readonly path: string
  readonly obstacle: string
  readonly isUmaskUnknown?: boolean
}

export interface Exposure {
  readonly closures: readonly Closure[]
  readonly leak?: Leak | undefined
}

export function secretsIn(config: Uint8Array): ReadonlyMap<string, string> {
  return new Map([...keysOf(config)].filter(([key, value]) => isSecretSetting({ key, value })))
}

/** The keys of the secrets in `after` that `before` lacks, or has with another value. */
export function newSecretKeys(before: Uint8Array, after: Uint8Array): readonly string[] {
  const oldSecrets = secretsIn(before)
  return [...secretsIn(after)].filter(([key, value]) => oldSecrets.get(key) !== value).map(([key]) => key)
}

export const hidesNewFiles = (umask: number | undefined): boolean =>
  umask !== undefined && modeGrants(umask, 'others', READ)

export function exposureOf(change: SecretChange, paths: ConfigPaths): Exposure {
  const { file } = paths
  const isPublic = file !== undefined && paths.isFileReachable && modeGrants(file.mode, 'others', READ)
  const ofRewrite = rewriteExposure(change, paths, isPublic)
  if (!isPublic || change.newKeys.length === 0) return ofRewrite
  const isInClosedDirectory = ofRewrite.closures.some(({ open }) => file.path.startsWith(`${open.path}/`))
  if (isInClosedDirectory) return ofRewrite

  const closed = closedFile(file, change.user, paths.callerUid)
  if (typeof closed !== 'string') {
    return { ...ofRewrite, closures: [...ofRewrite.closures, { kind: 'file', open: file, closed }] }
  }
  return { ...ofRewrite, leak: ofRewrite.leak ?? { keys: change.newKeys, path: file.path, obstacle: closed } }
}

const SAFE: Exposure = { closures: [] }
const OTHERS = 0o007
const OTHERS_WRITE = 0o002
const GROUP = 0o070
const GROUP_READ = 0o040

function rewriteExposure(change: SecretChange, paths: ConfigPaths, isPublic: boolean): Exposure {
  const { rewrite, umask } = change
  const { directory } = paths
  const keys = rewrite === 'now' && !isPublic ? change.keys : change.newKeys
  if (rewrite === 'never' || keys.length === 0 || hidesNewFiles(umask)) return SAFE
  if (directory === undefined || !paths.isDirectoryReachable) return SAFE

  const obstacle = directoryObstacle(directory, change, paths)
  if (obstacle === undefined) {
    const closed = { ...directory, mode: directory.mode & ~OTHERS }
    return { closures: [{ kind: 'directory', open: directory, closed }] }
  }
  // Any client may start a later rewrite, and an unknown umask may be the usual one.
  return { closures: [], leak: { keys, path: directory.path, obstacle, isUmaskUnknown: umask === undefined } }
}

/** A directory of root, such as /etc or /usr/local/etc, is the server's own only if its name says so. */
const OWN_DIRECTORY = /zoo|zk|kafka|^conf(ig)?$/i

function directoryObstacle(
  { path, uid, gid, mode }: PathState,
  { writesDirectory }: SecretChange,
  { callerUid, directoryUsers }: ConfigPaths,
): string | undefined {
  if ((mode & OTHERS_WRITE) !== 0) return 'all users can write to it'
  if (uid === 0 && gid === 0 && !OWN_DIRECTORY.test(posix.basename(path))) return 'other programs may need it'
  const outsider = directoryUsers.find((user) => user.uid !== 0 && user.uid !== uid && !user.groups.includes(gid))
  if (outsider !== undefined) return `a Java process of uid ${outsider.uid} uses it`
  if (!writesDirectory) return 'the server might lose access to it'
  return callerUid === 0 || callerUid === uid ? undefined : `it belongs to uid ${uid}; ${GET_ROOT}`
}

/** The groups "users" and "nogroup", which unrelated accounts share. */
const SHARED_GROUPS = [100, 65_534]

/** Returns the state in which the server still reads the file and other users do not, or else the obstacle. */
function closedFile(file: PathState, user: Account | undefined, callerUid: number): PathState | string {
  if (user === undefined) return "the server's user is unknown"
  const mode = file.mode & ~OTHERS
  const readsAsGroup = user.groups.includes(file.gid) && modeGrants(mode, 'group', READ)
  const keepsAccess = user.uid === 0 || user.uid === file.uid || readsAsGroup
  if (keepsAccess && (callerUid === 0 || callerUid === file.uid)) return { ...file, mode }
  if (callerUid !== 0) return `that needs root; ${GET_ROOT}`

  const [gid] = user.groups
  if (gid === undefined || SHARED_GROUPS.includes(gid)) return "the server's user has no group of its own"
  return { ...file, gid, mode: (mode & ~GROUP) | GROUP_READ }
}
