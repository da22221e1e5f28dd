/* The parts of a member's service that config generate and config joiner share. */

import type { SiteFile } from '../../../change/install/site.ts'
import type { ServerLine } from '../../../config/ensemble.ts'
import { DEBIAN_HOME } from '../../../config/jvm-env.ts'
import { rendered } from './templates.ts'

export const DEFAULT_HOME = '/opt/zookeeper'
export const DEFAULT_USER = 'zookeeper'

/** Where a server is installed on its host. */
export interface InstallPaths {
  readonly id: number
  readonly confDir: string
  readonly dataDir: string
  readonly logDir: string
  readonly unit: string
}

/** A server's install.sh, and the files beside it. */
export interface Installer extends InstallPaths {
  readonly line: ServerLine
  readonly user: string
  readonly files: readonly SiteFile[]
}

/** The part of an installer that a journal may record. */
export function pathsOfInstaller({ id, confDir, dataDir, logDir, unit }: Installer): InstallPaths {
  return { id, confDir, dataDir, logDir, unit }
}

export interface UnitValues extends Omit<InstallPaths, 'id' | 'unit'> {
  readonly id: string
  readonly openFiles: number
  readonly zookeeperHome: string
}

/** Replacing the line, instead of filling a placeholder, also adapts ejected templates to Debian's package. */
export function serviceUnit(values: UnitValues): string {
  const unit = rendered('config/zookeeper.service', { ...values })
  const start = `\nExecStart=${DEBIAN_HOME}/bin/zkServer.sh start-foreground\n`
  return unit.replace(start, () => `\n${rendered('config/debian-launcher.conf', { confDir: values.confDir })}`)
}

export function installScript(template: string, values: Readonly<Record<string, string>>): string {
  return rendered(template, { ...values, functions: rendered('config/install-functions.sh', {}).trimEnd() })
}
