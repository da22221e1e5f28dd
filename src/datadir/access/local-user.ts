/* Gathers the evidence on this machine for the user of a server: its process, its service and the accounts. */

import { attemptUnless, ZkopsError } from '../../support/errors.ts'
import { controlOf } from '../../support/owner/control.ts'
import { textOrEmptySync } from '../../support/text-or-empty.ts'
import { localInstallations } from '../installation/local.ts'
import { localServers } from '../installation/processes.ts'
import type { ServerListing, Service } from '../installation/record.ts'
import { configuredPaths } from '../resolve/configs.ts'
import { isSamePath } from '../resolve/stores.ts'
import { accountFromId, credentialsOf } from './parse-credentials.ts'
import { type Account, modeGrants, WRITE } from './permissions.ts'
import type { UserEvidence } from './server-user.ts'
import { toolOutput } from './tool-output.ts'

/** `userFlag` is a name or uid. Throws `usage` for an unknown name. */
export function localUserEvidence(
  dataDir: string,
  userFlag: string | undefined,
): Omit<UserEvidence, 'directories' | 'inodeOf'> & { readonly pid: number | undefined } {
  const pidAmong = (servers: readonly ServerListing[]) => servers.find(({ config }) => configures(config, dataDir))?.pid
  if (userFlag !== undefined) {
    const account = accountOf(userFlag)
    if (account !== undefined) return { pid: pidAmong(localServers()), given: account }
    throw new ZkopsError('usage', `invalid --user "${userFlag}": expected a uid, or the name of a user of this machine`)
  }
  const { servers, services, problem } = localInstallations()
  const pid = pidAmong(servers)
  return {
    pid,
    process: pid === undefined ? undefined : credentialsOf(textOrEmptySync(`/proc/${pid}/status`)),
    services: services.map((service) => ({ ...service, isOwn: startsServerOf(service, dataDir) })),
    servicesProblem: problem,
    groupsOf: (uid) => accountOf(String(uid))?.groups ?? [],
  }
}

/** The answer is unknown for a service that also runs another program, which may change the user. */
function startsServerOf({ config, isDedicated }: Service, dataDir: string): boolean | undefined {
  const hasSameData = configures(config, dataDir)
  return hasSameData && !isDedicated ? undefined : hasSameData
}

/** Whether the configuration has this dataDir. Undefined if it is unknown or unreadable. */
function configures(config: string | undefined, dataDir: string): boolean | undefined {
  const paths = config === undefined ? undefined : attemptUnless(ZkopsError, () => configuredPaths(config))
  return paths === undefined ? undefined : isSamePath(paths.dataDir, dataDir)
}

/** Whether the user controls the real path of the directory, or may write to it through its mode. */
export function mayWriteTo(uid: number, directory: string): boolean {
  const { users, stats } = controlOf(controlOf(directory).realPath)
  if (uid === 0 || users.some((user) => user.uid === uid)) return true
  if (stats === undefined) return false
  const isInGroup = accountOf(String(uid))?.groups.includes(stats.gid)
  return modeGrants(stats.mode, isInGroup ? 'group' : 'others', WRITE)
}

/** A number is a uid, whether or not it has an entry. Only the system can look up a name in a directory such as LDAP. */
function accountOf(user: string): Account | undefined {
  const isUid = /^\d{1,10}$/.test(user)
  const users = readTable('/etc/passwd').map(([name, _password, uid, gid]) => ({ name: name!, uid, gid }))
  const entry = users.find(({ name, uid }) => user !== '' && user === (isUid ? uid : name))
  if (entry === undefined) {
    return isUid ? { uid: Number(user), groups: [] } : accountFromId(toolOutput('id', ['--', user]) ?? '')
  }

  const groups = [Number(entry.gid)]
  for (const [_name, _password, gid, members = ''] of readTable('/etc/group')) {
    if (members.split(',').includes(entry.name)) groups.push(Number(gid))
  }
  return { uid: Number(entry.uid), groups }
}

function readTable(file: string): readonly string[][] {
  const lines = textOrEmptySync(file).split('\n')
  return lines.map((line) => line.split(':'))
}
