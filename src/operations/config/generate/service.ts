/* The parts of a member's service that config generate and config joiner share. */

import type { SiteFile } from '../../../change/install/stage.ts'
import type { ServerLine } from '../../../config/ensemble.ts'
import type { JoinerPaths } from '../../../config/joiner/inputs.ts'
import { DEBIAN_HOME } from '../../../config/jvm-env.ts'
import { ownerLibrary } from '../../../hosts/run-script.ts'
import type { HostRequest } from '../../../hosts/survey/new-host.ts'
import { packagedScript } from '../../../net/remote/script.ts'
import { rendered } from './templates.ts'

export const DEFAULT_HOME = '/opt/zookeeper'
export const APACHE_LAUNCHER = '/bin/zkServer.sh'
export const DEFAULT_USER = 'zookeeper'
export const CONFIG_NAME = 'zoo.cfg'
export const UNIT_DIRECTORY = '/etc/systemd/system'
/** Where the install scripts keep the files that they replace (templates/exec/existing.sh). */
export const BACKUP_DIRECTORY = '/var/backups/zkops'
/** The PATH of a systemd service. */
export const SERVICE_PATH = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin']

/** Where a server is installed on its host. */
export interface InstallPaths {
  readonly id: number
  readonly confDir: string
  readonly dataDir: string
  readonly logDir: string
  readonly unit: string
  /** The name under which zoo.cfg is installed. Journals of earlier releases lack it. */
  readonly configName?: string
  /** The shell commands that control the server if it has no unit. */
  readonly commands?: Readonly<Record<'start' | 'stop', string>> | undefined
}

/** What a server needs on its host. */
export type Requirements = Pick<
  HostRequest,
  'launcher' | 'java' | 'groups' | 'ownFiles' | 'serviceFiles' | 'variableFiles' | 'directories'
>

interface Origin {
  readonly id: number
  readonly isByHand: boolean
  readonly hasConfDir: boolean
  readonly hasPrivateConfDir: boolean
  readonly heapBytes?: number | null
}

/** A server's install.sh, and the files beside it. */
export interface Installer extends InstallPaths {
  readonly line: ServerLine
  readonly user: string
  readonly files: readonly SiteFile[]
  readonly requires: Requirements
  /** The names of the files that replace any at their paths, by path. */
  readonly destinations: ReadonlyMap<string, string>
  /** The member whose service is copied. Its configuration directory may be shared with other programs. */
  readonly origin?: Origin | undefined
  /** What `commands` would be on a host without systemd. */
  readonly fallbackCommands?: InstallPaths['commands']
}

export const configPathOf = ({
  confDir,
  configName = CONFIG_NAME,
}: Pick<JoinerPaths, 'confDir' | 'configName'>): string => `${confDir}/${configName}`

/** The part of an installer that a journal may record. */
export function pathsOfInstaller(installer: Installer): InstallPaths {
  const { id, confDir, configName = CONFIG_NAME, dataDir, logDir, unit, commands } = installer
  return { id, confDir, configName, dataDir, logDir, unit, commands }
}

export interface UnitValues extends Pick<InstallPaths, 'confDir' | 'dataDir' | 'logDir'> {
  readonly id: string
  readonly openFiles: number
  readonly zookeeperHome: string
}

/** What --install has found on a host in place of the defaults. */
export interface HostSoftware {
  /** A Java that is not in the PATH of a service. */
  readonly javaHome?: string | undefined
  /** The zookeeper-server-start of Kafka or Confluent, on a host without zkServer.sh. */
  readonly kafkaLauncher?: string | undefined
}

/** Replacing the line, instead of filling a placeholder, also adapts ejected templates to other launchers. */
export function serviceUnit(values: UnitValues, { javaHome, kafkaLauncher }: HostSoftware = {}): string {
  const java = javaHome === undefined ? '' : `Environment=${quoteForUnit(`JAVA_HOME=${javaHome}`)}\n`
  const unit = rendered('config/zookeeper.service', { ...values }).replace('[Service]\n', (line) => line + java)
  const { confDir, zookeeperHome } = values
  const start = `\nExecStart=${zookeeperHome}${APACHE_LAUNCHER} start-foreground\n`
  const startWith = (lines: string): string => unit.replace(start, () => `\n${lines}`)
  if (kafkaLauncher !== undefined) {
    return startWith(rendered('config/kafka-launcher.conf', { confDir, launcher: kafkaLauncher }))
  }
  return zookeeperHome === DEBIAN_HOME ? startWith(rendered('config/debian-launcher.conf', { confDir })) : unit
}

export function quoteForUnit(word: string): string {
  return /^[\w./@+=-]+$/.test(word) ? word : JSON.stringify(word).replaceAll('%', '%%')
}

/** What a server needs if it reads no files besides those that are installed. */
export function plainRequirements(launcher: string | undefined, java: string | undefined): Requirements {
  return { launcher, java, groups: [], ownFiles: [], serviceFiles: [], variableFiles: [], directories: [] }
}

export function installScript(template: string, values: Readonly<Record<string, string>>): string {
  const functions = [
    ownerLibrary(),
    packagedScript('unmounted'),
    rendered('config/install-functions.sh', {}),
    packagedScript('existing'),
  ]
  return rendered(template, { ...values, functions: functions.join('\n').trimEnd() })
}
