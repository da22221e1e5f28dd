/*
 * Examines the hosts on which a plan installs servers. An installer has the generated files of one server. They
 * determine what the server needs, and a survey through `exec` shows what the host has. host-refusals.ts compares both.
 */

import {
  queryServer,
  type ServerWork,
  type ServiceSite,
  withService,
  withUnitCommands,
} from '../../change/install/servers.ts'
import { idOfSite, siteName } from '../../change/install/site.ts'
import { movePods } from '../../change/pods/supervisor.ts'
import { readEnsemble } from '../../config/ensemble.ts'
import { flagSettings, loadMember } from '../../config/files/load.ts'
import type { InventoryServer, ServerCommand } from '../../config/inventory/inventory.ts'
import type { Target } from '../../config/inventory/target.ts'
import type { Member } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { type HostNeeds, requiredPorts } from '../../ensemble/preflight/new-host.ts'
import { securityFiles, servesClientTls } from '../../ensemble/preflight/start-files.ts'
import { isLocalHost } from '../../hosts/member-host.ts'
import { type HostRequest, type NewHost, surveyNewHost } from '../../hosts/survey/new-host.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import type { TaskContext } from '../../support/progress.ts'
import {
  CONFIG_NAME,
  configPathOf,
  type Installer,
  type InstallPaths,
  plainRequirements,
  type Requirements,
  UNIT_DIRECTORY,
} from '../config/generate/service.ts'
import { launcherOf } from '../config/joiner/member-files.ts'
import { unitOf } from '../config/joiner/unit-names.ts'
import { loadMs, loggedCause } from '../roll/env.ts'

export interface NewServer extends ServiceSite {
  readonly installer: Installer
  readonly needs: Omit<HostNeeds, 'releases' | 'snapshotBytes'>
  /** A string says why `exec` failed. */
  readonly host: NewHost | string
  readonly servesTls: boolean
  readonly observed: ObservedMember
}

/** The flags of --install. */
export interface InstallOptions extends TaskContext {
  readonly live: FoundTarget
  readonly waitMs: number | undefined
  readonly hold?: boolean | undefined
  /** The risks that the user accepts. */
  readonly accept?: readonly string[] | undefined
  /** A joiner may have another release than the members. */
  readonly acceptsMixed?: boolean
  /** A joiner may have too little memory for the members' heap. */
  readonly acceptsHeap?: boolean
}

/** Captures the absolute path of zkServer.sh in a command. */
const LAUNCHER_PATH = /(?:^|[\s'"])(\/[^\s'"]+\/zkServer\.sh)/

/** Covers a slow start of the JVM, and a minute between two election notifications. */
const WAIT_MS = 180_000

/** `bytes` is the size of the snapshot that the servers load. */
export function serverWork(
  target: Target,
  { waitMs, hold, signal, progress }: InstallOptions,
  bytes: number = 0,
): ServerWork {
  const work = { target, waitMs: waitMs ?? WAIT_MS + loadMs(bytes), signal, progress, loggedCause }
  return hold ? { ...work, movePods: (verb, sites) => movePods(verb, sites.map(idOfSite), work) } : work
}

/** The server that the target lists under this id, with its commands. `unit` is null unless systemd starts it. */
export async function siteOf(paths: InstallPaths, work: ServerWork): Promise<ServiceSite & Pick<HostRequest, 'unit'>> {
  const { dataDir, logDir, unit } = paths
  const executor = executorOf(paths, work)
  return withService(
    { executor, dataDir, dataLogDir: logDir, unit: unitOf(executor) === undefined ? null : unit },
    work,
  )
}

/** The inventory's own commands take precedence over those of the installation. */
function executorOf(paths: InstallPaths, { target }: ServerWork): InventoryServer {
  const { id, dataDir, logDir, unit, commands } = paths
  const inventoryServer = target.servers.find((server) => server.id === id)!
  const server = { ...inventoryServer, dataDir, dataLogDir: logDir, config: configPathOf(paths) }
  const hasOwnCommand = server.restart !== null || server.start !== null
  if (commands === undefined || hasOwnCommand) return withUnitCommands(server, unit)
  const onMember = (command: string): ServerCommand => ({ command, where: 'member' })
  return { ...server, start: onMember(commands.start), stop: server.stop ?? onMember(commands.stop) }
}

export const bytesOf = ({ files }: Installer, name: string): Uint8Array =>
  files.find((file) => file.name === name)!.bytes

/** With `keepsUnit`, a unit that the host has is kept, unless the installer copies a member's. */
export async function examineHost(
  installer: Installer,
  release: Release,
  { keepsUnit }: { readonly keepsUnit: boolean },
  work: ServerWork,
): Promise<NewServer> {
  const site = await siteOf(installer, work)
  const { files, line, origin, fallbackCommands } = installer
  const config = {
    ...loadMember(CONFIG_NAME, Buffer.from(bytesOf(installer, CONFIG_NAME))).member,
    ensemble: readEnsemble([line.setting]),
    flags: flagSettings(launcherOf(files)),
  }
  const needs = { ...hostNeeds(site, installer, config, release, work), keepsUnit: keepsUnit && origin === undefined }

  const [host, observed] = await Promise.all([
    surveyNewHost(site.executor, needs, work.signal),
    queryServer(site, work),
  ])
  // A host without systemd is examined once more, with the commands that start the server without a unit.
  const needsFallback = wasSurveyed(host) && host.lacksSystemd && installer.commands !== fallbackCommands
  if (needsFallback) return examineHost({ ...installer, commands: fallbackCommands }, release, { keepsUnit }, work)
  return { ...site, installer, needs, host, observed, servesTls: servesClientTls({ config }, release) }
}

/** The files, ports and programs that the installed server will need on its host. */
function hostNeeds(
  site: ServiceSite & Pick<HostRequest, 'unit'>,
  installer: Installer,
  config: Member,
  release: Release,
  work: ServerWork,
) {
  const { executor, unit } = site
  const { line, origin } = installer
  // `origin` is set if the installer copies an existing member's setup, whose requirements then apply.
  const requires = unit === null && origin === undefined ? commandRequirements(executor) : installer.requires
  return {
    ...installer,
    ...requires,
    config: configPathOf(installer),
    name: siteName(site),
    unit,
    hasPeersConfDir: origin?.hasConfDir ?? false,
    ownFiles: filesExpectedOnHost(installer, config, release, requires),
    serviceFiles: requires.serviceFiles.filter(isLiteral),
    destinations: [...installer.destinations.keys()].filter(
      (path) => unit !== null || !path.startsWith(UNIT_DIRECTORY),
    ),
    ports: requiredPorts(config, line, release),
    heapBytes: origin?.heapBytes ?? launcherOf(installer.files)?.heapBytes ?? undefined,
    sharesHost:
      isLocalHost(executor.host) ||
      work.target.servers.some(({ id, host }) => id !== executor.id && host === executor.host),
  }
}

/** A path with a variable or a systemd specifier cannot be looked up. */
const isLiteral = (path: string): boolean => /^\/[^$%]*$/.test(path)

/** The files that the server reads, such as key stores and passwords, and that the installer does not provide. */
function filesExpectedOnHost(
  { files, confDir }: Installer,
  config: Member,
  release: Release,
  requires: Requirements,
): string[] {
  const passwordSettings = [...config.settings.values()].filter(({ key }) => key.endsWith('.passwordPath'))
  const paths = [
    ...securityFiles({ config }, release),
    ...passwordSettings.map(({ value }) => value),
    ...requires.ownFiles,
  ]
  const isProvided = (path: string): boolean => files.some(({ name }) => path === `${confDir}/${name}`)
  return [...new Set(paths)].filter((path) => isLiteral(path) && !isProvided(path))
}

/** A command of the inventory starts the server in place of the generated unit, and chooses its own Java. */
function commandRequirements({ start, restart }: InventoryServer): Requirements {
  const launcher = LAUNCHER_PATH.exec((start ?? restart)?.command ?? '')?.[1]
  return plainRequirements(launcher, undefined)
}

const wasSurveyed = (host: NewServer['host']): host is NewHost => typeof host !== 'string'

/** Undefined if the host was not reached. */
export const factsOf = ({ host }: NewServer): NewHost | undefined => (wasSurveyed(host) ? host : undefined)
