/* Determines the user under which a server starts. The user who runs zkops is no evidence. Pure. */

import { posix } from 'node:path'
import type { Service } from '../installation/record.ts'
import { type Account, ALL_RIGHTS, type Credentials, type Inode } from './permissions.ts'

export interface ServerUser extends Credentials {
  /** `directory-owner` is a guess. */
  readonly origin: 'given' | 'process' | 'service' | 'container' | 'directory-owner'
  /** The evidence for the uid in words, such as "the owner of /data". */
  readonly source: string
  /** What a command must begin with to reach the files of this user's stopped container. */
  readonly commandPrefix?: string
}

export interface ServiceEvidence extends Pick<Service, 'file' | 'user' | 'account' | 'hasDynamicUser'> {
  /** Whether the service starts this server. Undefined if that cannot be determined. */
  readonly isOwn: boolean | undefined
}

export interface UserEvidence {
  readonly given?: Account | undefined
  readonly process?: Credentials | undefined
  readonly services?: readonly ServiceEvidence[]
  /** Why the services could not be listed. */
  readonly servicesProblem?: string | undefined
  /** The user with which the server's container starts. */
  readonly container?: Account | undefined
  /** dataDir and dataLogDir. */
  readonly directories: readonly string[]
  inodeOf(path: string): Inode | undefined
  groupsOf?(uid: number): readonly number[]
}

const SHARED_WRITE = 0o022

/** Root passes every check, so this assumption is the one that can hide a fault. */
export const isAssumedRoot = (user: ServerUser): boolean => user.uid === 0 && user.origin === 'directory-owner'

/**
 * Takes the first evidence that exists: --user, the running process, the server's service, its container, and the owner
 * of its directories. Undefined if there is no evidence, not even a directory.
 */
export function serverUserOf(evidence: UserEvidence): ServerUser | undefined {
  const { given, process, container } = evidence
  // With DynamicUser=, systemd chooses the uid at the start, so such a unit names no fixed user.
  const services = (evidence.services ?? []).filter(({ hasDynamicUser }) => !hasDynamicUser)
  if (given !== undefined) return userOf(evidence, given, 'given', '--user')

  const service = services.find(({ isOwn, account }) => isOwn && account !== undefined)
  // A server that was started manually as root is started by its service the next time.
  const isManualRoot = process?.uid === 0 && isNonRootUid(service?.account?.uid)
  if (process !== undefined && !isManualRoot) return { ...process, origin: 'process', source: 'the running server' }
  if (service !== undefined) return userOfService(evidence, service, services)

  // The entry point of a container that starts as root may change the user.
  if (container !== undefined && container.uid !== 0) {
    return userOf(evidence, container, 'container', 'the user of the container')
  }
  return guessFromOwner(evidence, services)
}

function userOfService(
  evidence: UserEvidence,
  service: ServiceEvidence,
  services: readonly ServiceEvidence[],
): ServerUser {
  const source = service.user === '0' ? `the user of ${service.file}` : `User= in ${service.file}`
  const ownServices = services.filter(({ isOwn, user }) => isOwn && user !== undefined)
  return withDoubt(userOf(evidence, service.account!, 'service', source), ownServices)
}

function guessFromOwner(evidence: UserEvidence, services: readonly ServiceEvidence[]): ServerUser | undefined {
  const { servicesProblem, groupsOf } = evidence
  const owner = likelyOwner(evidence)
  if (owner === undefined) return undefined
  const account = { uid: owner.uid, groups: groupsOf?.(owner.uid) ?? [] }
  const guessedUser = userOf(evidence, account, 'directory-owner', `the owner of ${owner.path}`)
  if (servicesProblem === undefined || !isAssumedRoot(guessedUser)) return withDoubt(guessedUser, services)
  return { ...guessedUser, doubt: `a service may start the server as another user: ${servicesProblem}` }
}

/** The groups of the directories that the account owns are taken to be its groups too. */
function userOf(
  { directories, inodeOf }: UserEvidence,
  { uid, groups }: Account,
  origin: ServerUser['origin'],
  source: string,
): ServerUser {
  const paths = directories.flatMap((root) => [root, storeOf(root)])
  const inodes = paths.map((path) => inodeOf(path)).filter((inode) => inode !== undefined)
  const gids = inodes.filter((inode) => inode.uid === uid).map(({ gid }) => gid)
  const overrides = uid === 0 ? ALL_RIGHTS : 0
  return { uid, groups: [...groups, ...gids], hasAllGroups: false, overrides, origin, source }
}

const isNonRootUid = (uid: number | undefined): boolean => Boolean(uid)

const storeOf = (root: string): string => posix.join(root, 'version-2')

/** Guesses the server's uid from the owner of a data directory, or of the version-2 in it. */
function likelyOwner({ directories, inodeOf }: UserEvidence): { path: string; uid: number } | undefined {
  const owners = directories.flatMap((root) => {
    const rootInode = inodeOf(root)
    // A server creates version-2, so its owner is the better evidence. But inside a directory that is private to a
    // regular user, no other user could have created it: it is then a copy, and its owner is ignored.
    const isOpenToOthers = rootInode === undefined || rootInode.uid === 0 || (rootInode.mode & SHARED_WRITE) !== 0
    const path = isOpenToOthers && isNonRootUid(inodeOf(storeOf(root))?.uid) ? storeOf(root) : root
    const uid = inodeOf(path)?.uid
    return uid === undefined ? [] : [{ path, uid }]
  })
  // What root owns among the directories of another user is the result of a start or a copy as root.
  return owners.find(({ uid }) => uid !== 0) ?? owners[0]
}

/** Marks a user as a mere assumption if a service may start the server as another, who may have less access. */
function withDoubt(assumedUser: ServerUser, services: readonly ServiceEvidence[]): ServerUser {
  const rival = services.find(({ isOwn, user, account }) => {
    const hasAsMuchAccess = account?.uid === assumedUser.uid || account?.uid === 0
    if (isOwn === false || hasAsMuchAccess) return false
    // A service whose user is unknown casts doubt only on root, for which every check would pass.
    return user !== undefined || assumedUser.uid === 0
  })
  if (rival === undefined) return assumedUser
  return { ...assumedUser, doubt: `${rival.file} may start the server as ${userText(rival)}` }
}

function userText({ user, account }: ServiceEvidence): string {
  if (user === undefined) return 'another user'
  return account === undefined ? `${user}, whose uid is unknown` : user
}
