/* The checks of the hosts on which a plan installs servers. */

import { posix } from 'node:path'
import {
  queryServer,
  type ServerWork,
  type ServiceSite,
  serviceRefusal,
  withService,
  withUnitCommands,
} from '../../change/install/servers.ts'
import { idOfSite, siteName } from '../../change/install/site.ts'
import { movePods } from '../../change/pods/supervisor.ts'
import { UNREACHED } from '../../change/restart/state-text.ts'
import { readEnsemble } from '../../config/ensemble.ts'
import { flagSettings, loadMember } from '../../config/files/load.ts'
import type { InventoryServer, ServerCommand } from '../../config/inventory/inventory.ts'
import type { LiveOptions, Target } from '../../config/inventory/target.ts'
import type { Member } from '../../config/member.ts'
import type { Release } from '../../config/release.ts'
import { isLocalHost } from '../../ensemble/member-host.ts'
import type { PathMember } from '../../ensemble/network/model.ts'
import { faultsText, probePaths, uncheckedText } from '../../ensemble/network/paths.ts'
import { isUnreached } from '../../ensemble/outage.ts'
import { type HostNeeds, newHostRefusal, type Occupancy, requiredPorts } from '../../ensemble/preflight/new-host.ts'
import { securityFiles, servesClientTls } from '../../ensemble/preflight/start-files.ts'
import { type HostRequest, type NewHost, surveyNewHost } from '../../ensemble/survey/new-host.ts'
import { entersContainer } from '../../ensemble/verify-executors.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { SUDO_EXEC } from '../../net/remote/command.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { PASSED_NOTE, UNCHECKED_NOTE } from '../../support/plan-phrases.ts'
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
  readonly live: LiveOptions
  readonly waitMs: number | undefined
  readonly hold?: boolean | undefined
  /** A joiner may have another release than the members. */
  readonly acceptsMixed?: boolean
}

const POD_PLACEHOLDER = /\{(pod|ordinal)\}/
const KUBERNETES_EXEC = /\b(kubectl|oc) |\{pod\}/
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

/** Refuses servers that zkops cannot create. */
export function platformRefusal(servers: readonly InventoryServer[]): Refusal | null {
  const containerServer = servers.find(({ exec }) => entersContainer(exec) || POD_PLACEHOLDER.test(exec ?? ''))
  if (containerServer !== undefined) return containerRefusal(KUBERNETES_EXEC.test(containerServer.exec!))
  const executor = servers.find(({ exec }) => exec === null)
  const advice = `Pass --connect ssh://HOST --sudo, or set it for the ensemble in zkops.yaml, as in "${SUDO_EXEC}"`
  return executor === undefined ? null : refusal('no-executor', `${siteName({ executor })} has no exec. ${advice}`)
}

export function containerRefusal(isPod: boolean): Refusal {
  const platform = isPod ? 'Kubernetes' : 'Compose or Docker'
  const guide = isPod ? 'resize-a-statefulset' : 'templates'
  return refusal('other-command', `${platform} creates the members, so --install cannot. See: zkops help ${guide}`)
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
  const { files, line, confDir, origin } = installer
  const passwordSettings = [...config.settings.values()].filter(({ key }) => key.endsWith('.passwordPath'))
  // `origin` is set if the installer copies an existing member's setup, whose requirements then apply.
  const requires = unit === null && origin === undefined ? commandRequirements(executor) : installer.requires
  const ownFiles = [
    ...securityFiles({ config }, release),
    ...passwordSettings.map(({ value }) => value),
    ...requires.ownFiles,
  ]
  // A path with a variable or a systemd specifier cannot be looked up.
  const isLiteral = (path: string): boolean => /^\/[^$%]*$/.test(path)
  return {
    ...installer,
    ...requires,
    config: configPathOf(installer),
    name: siteName(site),
    unit,
    hasPeersConfDir: origin?.hasConfDir ?? false,
    ownFiles: [...new Set(ownFiles)].filter(
      (path) => isLiteral(path) && !files.some(({ name }) => path === `${confDir}/${name}`),
    ),
    serviceFiles: requires.serviceFiles.filter(isLiteral),
    destinations: [...installer.destinations.keys()].filter(
      (path) => unit !== null || !path.startsWith(UNIT_DIRECTORY),
    ),
    ports: requiredPorts(config, line, release),
    sharesHost:
      isLocalHost(executor.host) ||
      work.target.servers.some(({ id, host }) => id !== executor.id && host === executor.host),
  }
}

/** A command of the inventory starts the server in place of the generated unit, and chooses its own Java. */
function commandRequirements({ start, restart }: InventoryServer): Requirements {
  const launcher = LAUNCHER_PATH.exec((start ?? restart)?.command ?? '')?.[1]
  return plainRequirements(launcher, undefined)
}

const wasSurveyed = (host: NewServer['host']): host is NewHost => typeof host !== 'string'

/** Undefined if the host was not reached. */
export const factsOf = ({ host }: NewServer): NewHost | undefined => (wasSurveyed(host) ? host : undefined)

/** Names every host that fails. */
export function hostsRefusal(
  servers: readonly NewServer[],
  wanted: Pick<HostNeeds, 'releases' | 'snapshotBytes'>,
  expected: (server: NewServer) => Occupancy,
): Refusal | null {
  // The server id stands in for an unknown host identity, so that such a host matches no other.
  const placeOf = (server: NewServer): string => `${factsOf(server)?.identity || server.executor.id} ${server.dataDir}`
  const refusalOf = (server: NewServer): Refusal | null => {
    const { name } = server.needs
    const firstAtPlace = servers.find((other) => placeOf(other) === placeOf(server))!
    if (firstAtPlace !== server) {
      return refusal(
        'wrong-member',
        `exec reaches the same host and dataDir for ${firstAtPlace.needs.name} and ${name}`,
      )
    }
    const hostRefusal =
      serviceRefusal(server) ?? newHostRefusal({ ...server.needs, ...wanted }, server.host, expected(server))
    if (hostRefusal) return hostRefusal
    if (!isUnreached(server.observed)) return null
    return refusal(
      'unreachable',
      `the client port of ${name} is ${UNREACHED}. Open it, or set "via: exec" in zkops.yaml`,
    )
  }
  const refusals = servers.map(refusalOf).filter((refused) => refused !== null)
  return refusals.length === 0 ? null : { ...refusals[0]!, why: refusals.map(({ why }) => why).join('; ') }
}

/**
 * Refuses a host whose existing unit or command would read the members' `config`, while install.sh writes a file named
 * zoo.cfg. A unit that install.sh creates refers to the right file.
 */
export function configNameRefusal(servers: readonly NewServer[], config: string): Refusal | null {
  const writesOtherName = ({ installer }: NewServer): boolean =>
    installer.origin === undefined && installer.configName === CONFIG_NAME && posix.basename(config) !== CONFIG_NAME
  const other = servers.filter(writesOtherName).find((server) => server.needs.unit === null || factsOf(server)?.hasUnit)
  if (other === undefined) return null
  const advice =
    'Eject the install templates again if they are from an earlier release, or install the files without --install'
  return refusal('host', `${other.needs.name} would start with ${config}, but install.sh writes zoo.cfg. ${advice}`)
}

/** Probes the paths between the servers of a new ensemble. Their ports may be closed, but must not be filtered. */
export async function checkPaths(
  servers: readonly NewServer[],
  { target: { timeoutMs }, signal }: ServerWork,
): Promise<{ readonly refused: Refusal | null; readonly notes: readonly string[] }> {
  const members = servers.map(
    ({ executor, installer: { id, line, files } }): PathMember => ({
      id,
      votes: line.role === 'participant',
      listening: [],
      electionPort: undefined,
      assumed: false,
      executor,
      addressesOf: (other) => servers.find(({ installer }) => installer.id === other)!.installer.line.addresses,
      hasChanged: () => false,
      nextConfig: async () =>
        line.role === 'participant' ? files.find(({ name }) => name === 'zoo.cfg')!.bytes : null,
    }),
  )
  const { faults, unchecked } = await probePaths(members, {
    needs: (from, to) => from.votes || to.votes,
    timeoutMs,
    signal,
  })
  const note =
    unchecked.size === 0
      ? `${PASSED_NOTE}the paths between the members`
      : `${UNCHECKED_NOTE}the paths from ${uncheckedText(unchecked)}`
  return { refused: faults.length === 0 ? null : refusal('blocked-path', faultsText(faults)), notes: [note] }
}
