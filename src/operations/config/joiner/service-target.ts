/*
 * The absolute paths of a new server on its host, and how they replace those of the copied member. `config` is always
 * the path of that member's zoo.cfg.
 */

import { posix } from 'node:path'
import { settingOf } from '../../../config/member.ts'
import { CONFIG_NAME, configPathOf, type InstallPaths, quoteForUnit } from '../generate/service.ts'
import type { Moves } from './copy.ts'
import type { GeneratedJoiner } from './member-files.ts'
import { copiedUnit, directives, peerOf, type ServiceInputs } from './service-source.ts'

export type ServiceTarget = Required<Omit<InstallPaths, 'commands'>>

/** The server resolves relative paths against its working directory. */
export function targetOf(
  { own, paths, unit }: Omit<GeneratedJoiner, 'directory'>,
  inputs: ServiceInputs,
): ServiceTarget {
  const sourceMember = inputs.source.members[0]!
  // A leading dash tells systemd to ignore a missing directory.
  const unitDirectory = directives(copiedUnit(inputs), 'WorkingDirectory').at(-1)?.replace(/^-/, '')
  const cwd = peerOf(inputs)?.cwd ?? unitDirectory ?? ''
  const absolute = (path: string): string => posix.resolve('/', cwd, path)
  const confDir = absolute(paths.confDir)
  const dataDir = absolute(paths.dataDir ?? settingOf(sourceMember, 'dataDir')!.value)
  const logDir = absolute(paths.logDir ?? settingOf(sourceMember, 'dataLogDir')?.value ?? dataDir)
  return { id: Number(own.id), confDir, configName: paths.configName ?? CONFIG_NAME, dataDir, logDir, unit }
}

/** Maps the member's paths to the new server's. If two of the member's paths are equal, the later pair wins. */
export function movesOf({ source }: ServiceInputs, config: string, target: ServiceTarget): Moves {
  const sourceMember = source.members[0]!
  return [
    [settingOf(sourceMember, 'dataLogDir')?.value, target.logDir],
    [settingOf(sourceMember, 'dataDir')?.value, target.dataDir],
    [posix.dirname(config), target.confDir],
    [config, configPathOf(target)],
  ]
}

/** Unless the unit names the configuration directory, zkServer.sh looks for zoo.cfg in the installation directory. */
export function confDirSetting(texts: readonly string[], config: string, { confDir }: ServiceTarget): string {
  const oldConfDir = posix.dirname(config)
  const findsConfig = confDir === oldConfDir || texts.some((text) => text.includes(oldConfDir))
  return findsConfig ? '' : `\n[Service]\nEnvironment=${quoteForUnit(`ZOOCFGDIR=${confDir}`)}\n`
}
