/* Renders the copy of a service as the functions of an install script. */

import { call, quoted } from '../../../support/shell-words.ts'
import { UNIT_DIRECTORY } from '../generate/service.ts'
import { rendered } from '../generate/templates.ts'
import type { CopiedDirectory, CopiedFile, ServiceCopy } from './copy.ts'
import type { PeerEntry } from './peer.ts'

/** A unit that is not known to be a running member's does not replace one that the host has, unless zkops installed that. */
const UNIT_IF_MISSING = [
  `if systemctl cat "$unit" >/dev/null 2>&1 && ! grep -qsF "$(head -n 1 "$unit")" "${UNIT_DIRECTORY}/$unit"; then`,
  '  echo "This host already has $unit, which was kept."',
  '  return',
  'fi',
  `back_up "$unit" "${UNIT_DIRECTORY}/$unit"`,
  `install -D -m 644 "$unit" "${UNIT_DIRECTORY}/$unit"`,
]

/** A server replaces its zoo.cfg at every membership change, so only the directory keeps the secrets in it. */
const closeDirectory = ({ path, owner, group, mode }: CopiedDirectory): string =>
  `! ${call('is_public', path)} || ${call('set_directory', path, `${owner}:${group}`, mode)}`

/** The functions make_accounts, install_files and install_unit. */
export function serviceFunctions(
  copy: ServiceCopy,
  configName: string,
  serverGroups: readonly string[],
  privateFile: string = '',
): string {
  const { isCopied, memberOf, groups, files, directories, confDir, confFiles } = copy
  const apply = (name: string, { mode, owner, group, path }: PeerEntry, ...rest: readonly string[]): string =>
    call(name, mode, owner, group, path, ...rest)
  const install = (file: CopiedFile): string => {
    const command = apply(file.hasVariables ? 'copy_variables' : 'copy_file', file, `./${file.name}`)
    return file.unless === undefined ? command : `[ -e ${quoted(file.unless)} ] || ${command}`
  }
  const makeDirectory = (directory: CopiedDirectory): string => apply('make_directory', directory, directory.access)
  const belongsToUnit = ({ path }: CopiedFile): boolean => path.startsWith(`${UNIT_DIRECTORY}/`)
  // A shell function cannot be empty, so ":" stands in for no commands.
  const body = (lines: readonly string[]): string => lines.join('\n  ') || ':'

  const accounts = [...memberOf, ...groups].map((name) => call('add_group', name))
  if (memberOf.length > 0) accounts.push(call('add_user', ...memberOf))
  if (confDir?.isPrivate) accounts.push(closeDirectory(confDir))
  if (confDir !== undefined) accounts.push(makeDirectory(confDir))

  return rendered('config/install-service.sh', {
    isCopied: String(isCopied),
    hasPeersConfDir: String(confDir !== undefined),
    configName: quoted(configName),
    privateFile: quoted(privateFile),
    serverGroups: serverGroups.map(quoted).join(' '),
    accounts: body(accounts),
    files: body([
      ...confFiles.map((file) => apply('set_attributes', file)),
      ...directories.map(makeDirectory),
      ...files.filter((file) => !belongsToUnit(file)).map(install),
    ]),
    unitFiles: body(isCopied ? files.filter(belongsToUnit).map(install) : UNIT_IF_MISSING),
  }).trimEnd()
}
