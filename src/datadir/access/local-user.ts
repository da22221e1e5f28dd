/* Gathers the evidence on this machine for the user of a server: its process, its systemd unit and the accounts. */

import { readFileSync } from 'node:fs'
import { isAbsolute, join } from 'node:path'
import { serviceUnitsOf } from '../../config/launcher/service-unit.ts'
import { attemptUnless, systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { namesIn } from '../../support/file-status.ts'
import { textOrEmptySync } from '../../support/text-or-empty.ts'
import { configuredPaths } from '../resolve/configs.ts'
import { isSamePath } from '../resolve/stores.ts'
import { serverProcesses } from '../server-process.ts'
import type { Account } from './permissions.ts'
import { accountFromId, credentialsOf, type UnitEvidence, type UserEvidence } from './server-user.ts'
import { toolOutput } from './tool-output.ts'

const LOCAL_UNITS = '/etc/systemd/system'
/** In order of precedence. The last has the units that systemd generates for init scripts. */
const OTHER_UNITS = [
  '/run/systemd/system',
  '/usr/local/lib/systemd/system',
  '/usr/lib/systemd/system',
  '/lib/systemd/system',
  '/run/systemd/generator.late',
]

/** Reads only what every user may read. `given` is a name or uid. Throws `usage` for an unknown name. */
export function localUserEvidence(
  dataDir: string,
  given: string | undefined,
): Omit<UserEvidence, 'directories' | 'inodeOf'> & { readonly pid: number | undefined } {
  const pid = serverProcesses().find(({ argument }) => configures(argument, dataDir))?.pid
  if (given === undefined) {
    const groupsOf = (uid: number): readonly number[] => accountOf(String(uid))?.groups ?? []
    const process = pid === undefined ? undefined : credentialsOf(textOrEmptySync(`/proc/${pid}/status`))
    return { pid, process, units: unitsOf(dataDir), groupsOf }
  }
  const account = accountOf(given)
  if (account !== undefined) return { pid, given: account }
  throw new ZkopsError('usage', `invalid --user "${given}": expected a uid, or the name of a user of this machine`)
}

function unitsOf(dataDir: string): readonly UnitEvidence[] {
  const entries = [
    ...filesIn(LOCAL_UNITS, /\.service(\.d)?$/),
    ...OTHER_UNITS.flatMap((directory) => filesIn(directory, /(zk|zoo).*\.service(\.d)?$/)),
  ]
  const paths = entries.flatMap((path) => (path.endsWith('.d') ? filesIn(path, /\.conf$/) : [path]))
  return serviceUnitsOf(paths, readUnitFile).map((unit) => ({
    ...unit,
    account: unit.user === undefined ? undefined : accountOf(unit.user),
    isOwn: configures(unit.config ?? '', dataDir),
  }))
}

function readUnitFile(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    return systemErrorCode(error) === 'ENOENT' ? '' : undefined
  }
}

function filesIn(directory: string, pattern: RegExp): readonly string[] {
  return namesIn(directory).flatMap((name) => (pattern.test(name) ? [join(directory, name)] : []))
}

function configures(config: string, dataDir: string): boolean | undefined {
  const paths = isAbsolute(config) ? attemptUnless(ZkopsError, () => configuredPaths(config)) : undefined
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
  if (name === undefined)
    return isNumber ? { uid: Number(user), groups: [] } : accountFromId(toolOutput('id', '--', user) ?? '')
  const others = entriesOf('/etc/group').filter(([, , , members = '']) => members.split(',').includes(name))
  return { uid: Number(uid), groups: [gid, ...others.map(([, , id]) => id)].map(Number) }
}
