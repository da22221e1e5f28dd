/* Determines the user under which a server starts. The user who runs zkops is no evidence. Pure. */
import { posix } from 'node:path'
import type { ServiceUnit } from '../../config/launcher/service-unit.ts'
import { type Account, type Credentials, type Inode, READ, SEARCH, WRITE } from './permissions.ts'

export interface ServerUser extends Credentials {
  /** The evidence for the uid, such as "the owner of /data". */
  readonly source: string
}

export interface UnitEvidence extends ServiceUnit {
  /** Undefined if the unit's user is unknown, or has no account. */
  readonly account: Account | undefined
  /** Whether the unit starts this server. Undefined if its configuration is unknown or cannot be read. */
  readonly isOwn: boolean | undefined
}

export interface UserEvidence {
  readonly given?: Account | undefined
  readonly process?: Credentials | undefined
  readonly units?: readonly UnitEvidence[]
  /** dataDir and dataLogDir. */
  readonly directories: readonly string[]
  inodeOf(path: string): Inode | undefined
  groupsOf?(uid: number): readonly number[]
}

const ALL_RIGHTS = READ | WRITE | SEARCH
const SHARED_WRITE = 0o022
const [CAP_DAC_OVERRIDE, CAP_DAC_READ_SEARCH] = [2, 4]

/** Undefined if there is no evidence, not even a directory. */
export function serverUserOf(evidence: UserEvidence): ServerUser | undefined {
  const { given, process, units = [], directories, inodeOf, groupsOf } = evidence
  const pairs = directories.map((root) => [root, posix.join(root, 'version-2')] as const)
  const withGroups = ({ uid, groups }: Account, source: string): ServerUser => {
    const own = pairs.flat().flatMap((path) => inodeOf(path) ?? [])
    const gids = own.filter((inode) => inode.uid === uid).map(({ gid }) => gid)
    return { uid, groups: [...groups, ...gids], hasAllGroups: false, overrides: uid === 0 ? ALL_RIGHTS : 0, source }
  }
  if (given !== undefined) return withGroups(given, '--user')
  const unit = units.find(({ isOwn, account }) => isOwn && account !== undefined)
  // A server that was started manually as root is started by its unit the next time.
  if (process !== undefined && (process.uid !== 0 || !unit?.account?.uid))
    return { ...process, source: 'the running server' }
  if (unit !== undefined) {
    const source = unit.user === '0' ? `the user of ${unit.file}` : `User= in ${unit.file}`
    const rivals = units.filter(({ isOwn, user }) => isOwn && user !== undefined)
    return withDoubt(withGroups(unit.account!, source), rivals)
  }
  const owners = pairs.flatMap(([root, store]) => {
    const [outer, inner] = [inodeOf(root), inodeOf(store)]
    // A server creates version-2. If its owner could not have done so, it is a copy from elsewhere.
    const isCreator = inner?.uid && (outer === undefined || outer.uid === 0 || (outer.mode & SHARED_WRITE) !== 0)
    const [path, inode] = isCreator ? [store, inner] : [root, outer]
    return inode === undefined ? [] : [{ path, uid: inode.uid }]
  })
  // What root owns among the directories of another user is the result of a start or a copy as root.
  const owner = owners.find(({ uid }) => uid !== 0) ?? owners[0]
  if (owner === undefined) return undefined
  const account = { uid: owner.uid, groups: groupsOf?.(owner.uid) ?? [] }
  return withDoubt(withGroups(account, `the owner of ${owner.path}`), units)
}

/** Marks a user as a mere assumption if a unit may start the server as another, who may have less access. */
function withDoubt(assumed: ServerUser, units: readonly UnitEvidence[]): ServerUser {
  const rival = units.find(({ isOwn, user, account }) => {
    if (isOwn === false || account?.uid === assumed.uid || account?.uid === 0) return false
    return user !== undefined || assumed.uid === 0
  })
  if (rival === undefined) return assumed
  const { file, user, account } = rival
  const who = user === undefined ? 'another user' : account === undefined ? `${user}, whose uid is unknown` : user
  return { ...assumed, doubt: `${file} may start the server as ${who}` }
}

/** Parses /proc/PID/status. */
export function credentialsOf(status: string): Credentials | undefined {
  const numbers = (name: string): readonly number[] =>
    (new RegExp(`^${name}:(.*)`, 'm').exec(status)?.[1]?.match(/\d+/g) ?? []).map(Number)
  // The fourth id is the one that file systems check.
  const [uid, gid] = [numbers('Uid')[3], numbers('Gid')[3]]
  if (uid === undefined || gid === undefined) return undefined
  const capabilities = Number.parseInt(/^CapEff:\s*\w*(\w)$/m.exec(status)?.[1] ?? '0', 16)
  const readsAll = capabilities & CAP_DAC_READ_SEARCH ? READ | SEARCH : 0
  const overrides = capabilities & CAP_DAC_OVERRIDE ? ALL_RIGHTS : readsAll
  return { uid, groups: [gid, ...numbers('Groups')], hasAllGroups: true, overrides }
}

/** Parses the output of id. */
export function accountFromId(output: string): Account | undefined {
  const [uid, ...groups] = output.replaceAll(/\(.*?\)| context=.*/g, '').match(/(?<=[=,])\d+/g) ?? []
  return uid === undefined ? undefined : { uid: Number(uid), groups: groups.map(Number) }
}
