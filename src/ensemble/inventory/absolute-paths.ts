/*
 * Resolves the paths of credentials, backups and programs in an inventory, so that they do not depend on the working
 * directory.
 */

import { realpathSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import type { TargetBase } from '../../config/inventory/build-target.ts'
import type { InventoryAdmin, InventoryServer, ServerCommand } from '../../config/inventory/inventory.ts'
import { attempt } from '../../support/errors.ts'
import { quoted } from '../../support/shell-words.ts'

/** Matches up to the start of a program such as `./run` or `"bin/my run"`. One without a slash is sought in PATH. */
const BEFORE_RELATIVE_PROGRAM = /^\s*(?:\.\/|(?=['"]?[\w.-]+\/))/

/** A command that runs on the member, through `exec`, names the member's files. */
function withPrograms<Server extends InventoryServer>(server: Server, directory: string): Server {
  const absolute = (command: string): string => command.replace(BEFORE_RELATIVE_PROGRAM, () => `${quoted(directory)}/`)
  const local = (written: ServerCommand | null): ServerCommand | null => {
    const runsHere = written !== null && (written.where === 'here' || server.exec === null)
    return runsHere ? { ...written, command: absolute(written.command) } : written
  }
  const exec = server.exec === null ? null : absolute(server.exec)
  return {
    ...server,
    ...(exec === server.exec ? {} : { exec, unpinnedExec: server.exec }),
    restart: local(server.restart),
    stop: local(server.stop),
    start: local(server.start),
    disable: local(server.disable),
  }
}

/** Relative paths in an inventory are resolved against its directory, and programs against that of its real file. */
export function withPaths(base: TargetBase, file: string, home: string): TargetBase {
  const absolutePath = (path: string): string =>
    path.startsWith('~/') ? join(home, path.slice('~/'.length)) : resolve(dirname(file), path)
  const optionalPath = <Unset extends null | undefined>(path: string | Unset): string | Unset =>
    path ? absolutePath(path) : path
  const withCredentialPaths = ({ tls, auth, clientConfig }: InventoryAdmin): InventoryAdmin => ({
    tls: tls && { ...tls, ca: optionalPath(tls.ca), cert: optionalPath(tls.cert), key: optionalPath(tls.key) },
    auth: auth && { ...auth, passwordFile: optionalPath(auth.passwordFile) },
    clientConfig: optionalPath(clientConfig),
  })
  const programDirectory = dirname(attempt(() => realpathSync(file)) ?? resolve(file))
  const paths = {
    servers: base.servers.map((server) => withPrograms(server, programDirectory)),
    ...withCredentialPaths(base),
    jaas: optionalPath(base.jaas),
    admin: base.admin && withCredentialPaths(base.admin),
  }
  if (base.backup === undefined) return { ...base, ...paths }
  const { repo, identity } = base.backup
  const backup = {
    ...base.backup,
    repo: repo.includes('://') ? repo : absolutePath(repo),
    identity: identity === undefined ? undefined : absolutePath(identity),
  }
  return { ...base, ...paths, backup }
}
