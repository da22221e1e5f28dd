/* The checks of the hosts on which a plan installs servers. */

import { posix } from 'node:path'
import { type Phase, phase } from '../../change/install/job.ts'
import {
  commandsText,
  queryServer,
  type ServerWork,
  type ServiceSite,
  serviceRefusal,
  startServers,
  stopServer,
  withService,
  withUnitCommands,
} from '../../change/install/servers.ts'
import { clearSite, idOfSite, runInstaller, siteName, sitesName, stageFiles } from '../../change/install/site.ts'
import { runOnHost } from '../../change/member/host.ts'
import { movePods } from '../../change/pods/supervisor.ts'
import { UNREACHED } from '../../change/restart/gates.ts'
import { readEnsemble } from '../../config/ensemble.ts'
import { flagSettings, loadMember } from '../../config/files/load.ts'
import type { InventoryServer, ServerCommand } from '../../config/inventory/inventory.ts'
import type { LiveOptions, Target } from '../../config/inventory/target.ts'
import type { Release } from '../../config/release.ts'
import { isLocalHost } from '../../ensemble/member-host.ts'
import type { PathMember } from '../../ensemble/network/model.ts'
import { faultsText, probePaths, uncheckedText } from '../../ensemble/network/paths.ts'
import { isUnreached } from '../../ensemble/outage.ts'
import { type HostNeeds, newHostRefusal, type Occupancy, requiredPorts } from '../../ensemble/preflight/new-host.ts'
import { securityFiles, servesClientTls } from '../../ensemble/preflight/next-start.ts'
import { type HostRequest, type NewHost, surveyNewHost } from '../../ensemble/survey/new-host.ts'
import { entersContainer } from '../../ensemble/verify-executors.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { SUDO_EXEC } from '../../net/remote/command.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { PASSED_NOTE, UNCHECKED_NOTE } from '../../support/plan-phrases.ts'
import type { TaskContext } from '../../support/progress.ts'
import { call } from '../../support/shell-words.ts'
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
import { unitOf } from '../config/joiner/service.ts'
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
  const contained = servers.find(({ exec }) => entersContainer(exec) || /\{(pod|ordinal)\}/.test(exec ?? ''))
  if (contained !== undefined) return containerRefusal(/\b(kubectl|oc) |\{pod\}/.test(contained.exec!))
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
  const listed = target.servers.find((server) => server.id === id)!
  const server = { ...listed, dataDir, dataLogDir: logDir, config: configPathOf(paths) }
  if (commands === undefined || (server.restart ?? server.start) !== null) return withUnitCommands(server, unit)
  const onMember = (command: string): ServerCommand => ({ command, where: 'member' })
  return { ...server, start: onMember(commands.start), stop: server.stop ?? onMember(commands.stop) }
}

export const bytesOf = ({ files }: Installer, name: string): Uint8Array =>
  files.find((file) => file.name === name)!.bytes

/** With `keepsUnit`, a unit that the host has is kept, unless the installer copies a member's. */
export async function examineHost(
  installer: Installer,
  release: Release,
  keepsUnit: boolean,
  work: ServerWork,
): Promise<NewServer> {
  const site = await siteOf(installer, work)
  const { executor, unit } = site
  const { files, line, confDir, origin, fallbackCommands } = installer
  const config = {
    ...loadMember(CONFIG_NAME, Buffer.from(bytesOf(installer, CONFIG_NAME))).member,
    ensemble: readEnsemble([line.setting]),
    flags: flagSettings(launcherOf(files)),
  }
  const requires = unit === null && origin === undefined ? writtenRequirements(executor) : installer.requires
  const ownFiles = [
    ...securityFiles({ config }, release),
    ...[...config.settings.values()].flatMap(({ key, value }) => (key.endsWith('.passwordPath') ? value : [])),
    ...requires.ownFiles,
  ]
  const isLiteral = (path: string): boolean => /^\/[^$%]*$/.test(path)
  const needs = {
    ...installer,
    ...requires,
    config: configPathOf(installer),
    name: siteName(site),
    unit,
    keepsUnit: keepsUnit && origin === undefined,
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

  const [host, observed] = await Promise.all([surveyNewHost(executor, needs, work.signal), queryServer(site, work)])
  const needsFallback = typeof host !== 'string' && host.lacksSystemd && installer.commands !== fallbackCommands
  if (needsFallback) return examineHost({ ...installer, commands: fallbackCommands }, release, keepsUnit, work)
  return { ...site, installer, needs, host, observed, servesTls: servesClientTls({ config }, release) }
}

/** A command of the inventory starts the server in place of the generated unit, and chooses its own Java. */
function writtenRequirements({ start, restart }: InventoryServer): Requirements {
  const launcher = /(?:^|[\s'"])(\/[^\s'"]+\/zkServer\.sh)/.exec((start ?? restart)?.command ?? '')?.[1]
  return plainRequirements(launcher, undefined)
}

/** Undefined if the host was not reached. */
export const factsOf = ({ host }: NewServer): NewHost | undefined => (typeof host === 'string' ? undefined : host)

/** Names every host that fails. */
export function hostsRefusal(
  servers: readonly NewServer[],
  wanted: Pick<HostNeeds, 'releases' | 'snapshotBytes'>,
  expected: (server: NewServer) => Occupancy,
): Refusal | null {
  const placeOf = (server: NewServer): string => `${factsOf(server)?.identity || server.executor.id} ${server.dataDir}`
  const refusals = servers.flatMap((server) => {
    const { name } = server.needs
    const twin = servers.find((other) => placeOf(other) === placeOf(server))!
    if (twin !== server) {
      return refusal('wrong-member', `exec reaches the same host and dataDir for ${twin.needs.name} and ${name}`)
    }
    const blocked = `the client port of ${name} is ${UNREACHED}. Open it, or set "via: exec" in zkops.yaml`
    return (
      serviceRefusal(server) ??
      newHostRefusal({ ...server.needs, ...wanted }, server.host, expected(server)) ??
      (isUnreached(server.observed) ? refusal('unreachable', blocked) : [])
    )
  })
  return refusals.length === 0 ? null : { ...refusals[0]!, why: refusals.map(({ why }) => why).join('; ') }
}

/** A script that copies no service writes zoo.cfg. Only a unit that it installs can be pointed there from the members' `config`. */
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

export function installText(server: NewServer): string {
  const { installer } = server
  const { unit } = server.needs
  const destinations = server.needs.destinations.filter((path) => !factsOf(server)?.keptFiles.includes(path))
  const { confDir, dataDir, logDir, user, origin } = installer
  const others = destinations.filter((path) => !path.startsWith(`${confDir}/`) && path !== `${UNIT_DIRECTORY}/${unit}`)
  const parts = new Set([confDir, dataDir, logDir, unit ?? confDir, ...others])
  return `runs install.sh: ${[...parts].join(', ')}, for the user ${user}${origin ? `, as on server ${origin.id}` : ''}`
}

/** The unit may never have been installed, so only its state afterwards counts. */
function disableLines(unit: string): readonly string[] {
  const failure = call('fail', 1, `${unit} is still enabled`)
  return [
    `${call('systemctl', 'disable', unit)} || :`,
    `[ "$(${call('systemctl', 'is-enabled', unit)})" != enabled ] || ${failure}`,
  ]
}

/** Stops a server that is no member, disables its unit, and moves its data into an undo bundle. */
export async function retire(site: ServiceSite, unit: string | null, work: ServerWork): Promise<void> {
  await stopServer(site, work)
  if (unit !== null) await runOnHost(site, { lines: disableLines(unit) }, work.signal)
  await clearSite(site, 'abandoned install', work.signal)
}

/** Installs a server without data, in place of what an earlier attempt has left. */
export async function installEmpty(server: NewServer, work: ServerWork, after?: string): Promise<void> {
  const { isRunning, hasSample, data } = factsOf(server)!
  if (isRunning || hasSample || data !== undefined) await retire(server, server.needs.unit, work)
  await stageFiles(server, server.installer.files, undefined, work.signal)
  await runInstaller(server, server.needs.unit, { after: after ?? ':' }, work.signal)
}

export const startPhase = (sites: readonly ServiceSite[], work: ServerWork, mayRun: boolean): Phase =>
  phase('start', sitesName(sites), commandsText(sites, 'start'), () => startServers(sites, work, mayRun))
