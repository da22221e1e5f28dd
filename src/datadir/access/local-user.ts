/* Gathers the evidence on this machine for the user of a server: its process, its service and the accounts. */

import { attemptUnless, ZkopsError } from '../../support/errors.ts'
import { textOrEmptySync } from '../../support/text-or-empty.ts'
import { localInstallations } from '../installation/local.ts'
import { localServers } from '../installation/processes.ts'
import type { ServerListing, Service } from '../installation/record.ts'
import { configuredPaths } from '../resolve/configs.ts'
import { isSamePath } from '../resolve/stores.ts'
import type { Account } from './permissions.ts'
import { accountFromId, credentialsOf, type UserEvidence } from './server-user.ts'
import { toolOutput } from './tool-output.ts'

/** `given` is a name or uid. Throws `usage` for an unknown name. */
export function localUserEvidence(
  dataDir: string,
  given: string | undefined,
): Omit<UserEvidence, 'directories' | 'inodeOf'> & { readonly pid: number | undefined } {
  const pidAmong = (servers: readonly ServerListing[]) => servers.find(({ config }) => configures(config, dataDir))?.pid
  if (given !== undefined) {
    const account = accountOf(given)
    if (account !== undefined) return { pid: pidAmong(localServers()), given: account }
    throw new ZkopsError('usage', `invalid --user "${given}": expected a uid, or the name of a user of this machine`)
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

/** A service that also runs another program may start the server as another user than its own. */
function startsServerOf({ config, isDedicated }: Service, dataDir: string): boolean | undefined {
  const hasSameData = configures(config, dataDir)
  return hasSameData && !isDedicated ? undefined : hasSameData
}

function configures(config: string | undefined, dataDir: string): boolean | undefined {
  const paths = config === undefined ? undefined : attemptUnless(ZkopsError, () => configuredPaths(config))
  return paths && isSamePath(paths.dataDir, dataDir)
}

/** A number is a uid, whether or not it has an entry. Only the system can look up a name in a directory such as LDAP. */
function accountOf(user: string): Account | undefined {
  const entriesOf = (file: string): readonly string[][] =>
    textOrEmptySync(file)
      .split('\n')
      .map((line) => line.split(':'))
  const isNumber = /^\d{1,10}$/.test(user)
  const [name, , uid, gid] =
    entriesOf('/etc/passwd').find((entry) => user !== '' && entry[isNumber ? 2 : 0] === user) ?? []
  if (name === undefined) {
    return isNumber ? { uid: Number(user), groups: [] } : accountFromId(toolOutput('id', ['--', user]) ?? '')
  }
  const others = entriesOf('/etc/group').filter(([, , , members = '']) => members.split(',').includes(name))
  return { uid: Number(uid), groups: [gid, ...others.map(([, , id]) => id)].map(Number) }
}
