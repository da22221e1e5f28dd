/* `config generate --install`: takes empty hosts to a serving ensemble. */

import { resolve } from 'node:path'
import { findTargetToChange } from '../../change/ensemble/maintenance.ts'
import {
  type InventoryUpdate,
  inventoryChange,
  inventoryPhases,
  requireInventory,
  updatedInventory,
} from '../../change/install/inventory.ts'
import { CONTINUED, type Job, jobChange, type Phase, phase, unfinishedJob } from '../../change/install/job.ts'
import { inTurn, onEach, sitesName } from '../../change/install/site.ts'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import type { Target } from '../../config/inventory/target.ts'
import { DEBIAN_HOME } from '../../config/jvm-env.ts'
import { DEFAULT_RELEASE_LINE, type Release, releaseOf } from '../../config/release.ts'
import { throughExec } from '../../net/remote/command.ts'
import { type Refusal, refusal, refusedChange } from '../../support/change.ts'
import { plural } from '../../support/plural.ts'
import { sha256 } from '../../support/sha256.ts'
import { call } from '../../support/shell-words.ts'
import { type Generated, type GenerateOptions, planGenerate } from '../config/generate/generate.ts'
import { APACHE_LAUNCHER, DEFAULT_HOME, type Installer } from '../config/generate/service.ts'
import type { Superuser } from '../config/generate/superuser.ts'
import { unitOf } from '../config/joiner/service.ts'
import { hostNotes } from './host-notes.ts'
import {
  checkPaths,
  containerRefusal,
  examineHost,
  factsOf,
  hostsRefusal,
  type InstallOptions,
  installEmpty,
  installText,
  type NewServer,
  platformRefusal,
  serverWork,
  startPhase,
} from './hosts.ts'
import { verifyInstalled } from './verify.ts'

const KIND = 'config generate'
/** install.sh gives the first vote only to a host that was never installed. Here, all hosts are known to be empty. */
const FIRST_VOTE = '[ ! -e initialize ] || cp -pL "$data/myid" "$logs/initialize"'

/** Throws `usage` and `input.*`. */
export async function planInstalled(options: GenerateOptions, install: InstallOptions): Promise<Generated> {
  const { target } = await findTargetToChange(install.live)
  requireInventory(target)
  const units = new Map(target.servers.map((server) => [server.id, unitOf(server)]))
  const generated = planGenerate({ ...options, units })
  const { change, installers, release } = generated
  const refuse = (refused: Refusal): Generated => ({
    ...generated,
    change: refusedChange(change.plan, refused, change.findings),
    diffs: [],
    next: [],
  })
  const platform = options.extras.find((extra) => extra === 'compose' || extra === 'kubernetes')
  const unusable = platform
    ? containerRefusal(platform === 'kubernetes')
    : (platformRefusal(target.servers) ?? change.refused)
  if (unusable !== null) return refuse(unusable)

  const update = inventoryUpdate(target, installers, release, options.superuser)
  const work = serverWork(updatedInventory(target, update).target, install)
  const servers = await onEach(installers, (installer) => examineHost(installer, release, false, work))
  const detected = detectedOptions(options, target, servers)
  if (detected !== undefined) return planInstalled({ ...options, ...detected }, install)

  const key = sha256(JSON.stringify(generated.members))
  const attempt = await attemptOf(target, key, servers)
  const isContinued = attempt === 'continued'
  const isOwn = (server: NewServer): boolean => attempt !== 'first' && hasOwnId(server)
  const unready =
    inUseRefusal(
      servers.filter((server) => !isOwn(server)),
      target,
    ) ??
    tlsRefusal(target, servers) ??
    hostsRefusal(servers, { releases: [release.name], snapshotBytes: 0 }, (server) =>
      isOwn(server) ? 'leftover' : 'empty',
    )
  if (unready !== null) return refuse(unready)
  const paths = await checkPaths(servers, work)

  const phases: Phase[] = []
  const files = change.plan.steps.length
  if (files > 0) phases.push(phase('write', options.output!, plural(files, 'file'), change.apply))
  if (!isContinued) {
    const installAll = () => inTurn(servers, (server) => installEmpty(server, work, FIRST_VOTE))
    phases.push(phase('install', sitesName(servers), [...new Set(servers.map(installText))].join('; '), installAll))
  }
  phases.push(...inventoryPhases(target, update, 'record the paths and commands'))
  phases.push(startPhase(servers, work, isContinued))

  const job: Job = {
    ...change.plan,
    data: { key, bundle: key },
    phases,
    undo: 'a printed command stops and disables the servers, and renames their version-2 directories',
    undoCommand: servers.map(undoCommand).join('; '),
    notes: [...(isContinued ? [CONTINUED] : hostNotes(servers)), ...paths.notes],
    findings: change.findings,
    verify: () => verifyInstalled(servers, undefined, work),
  }
  const refused = paths.refused ?? inventoryChange(target, update).refused
  return refused === null ? { ...generated, change: jobChange(job, null, work) } : refuse(refused)
}

const hasOwnId = (server: NewServer): boolean => factsOf(server)?.myid === server.executor.id

/** After an interruption, a `retried` installation is done again, and a `continued` one only starts the servers. */
async function attemptOf(
  target: Target,
  key: string,
  servers: readonly NewServer[],
): Promise<'first' | 'retried' | 'continued'> {
  const earlier = await unfinishedJob(target)
  // Without a transaction log, nothing can be lost, and the hosts may have changed since the journal was written.
  if (earlier?.kind === KIND && !servers.some((server) => factsOf(server)?.hasLogs)) return 'retried'
  const hasStarted = earlier?.data.key === key && earlier.begun.includes('start')
  return hasStarted && servers.every(hasOwnId) ? 'continued' : 'first'
}

function inUseRefusal(servers: readonly NewServer[], target: Target): Refusal | null {
  const serves = (server: NewServer): boolean => server.observed.answer !== null && !factsOf(server)?.runsSample
  const hasData = (server: NewServer): boolean => hasOwnId(server) && factsOf(server)!.data !== undefined
  const used = servers.filter((server) => serves(server) || hasData(server))
  if (used.length === 0) return null
  const advice = `To apply a profile to an existing ensemble, pass --output DIR in place of --install, and run: zkops roll config DIR${target.flags}`
  return refusal('running', `ZooKeeper already runs or has data on ${sitesName(used)}. ${advice}`)
}

/** The servers are verified at the inventory's ports, so the files must open those. */
export function tlsRefusal({ tls }: Target, servers: readonly NewServer[]): Refusal | null {
  for (const { executor, needs, servesTls } of servers) {
    const { secure } = executor.ports
    const isOpen = executor.clientHost !== executor.host || needs.ports.some(({ port }) => port === (secure ?? port))
    const usesTls = tls !== null || secure !== null
    if (usesTls && !(servesTls && isOpen)) {
      const advice = 'Set ports.secure, and pass the stores in --set'
      return refusal('config', `zkops.yaml uses TLS, but the files do not open that port on ${needs.name}. ${advice}`)
    }
    if (executor.ports.client === null && (tls === null || secure === null)) {
      return refusal('config', `${needs.name} would accept only TLS. Set tls and ports.secure in zkops.yaml`)
    }
  }
  return null
}

/** Leaves a host that can be installed again. */
function undoCommand({ executor, service, needs: { unit, dataDir, logDir } }: NewServer): string {
  const rename = (path: string): string => call('mv', `${path}/version-2`, `${path}/version-2.${Date.now()}`)
  const disable = unit === null ? [] : [call('systemctl', 'disable', unit)]
  const commands = [...disable, ...[...new Set([dataDir, logDir])].map(rename)]
  return `${service!.stop.text} && ${throughExec(commands.join(' && '), executor.exec, executor).text}`
}

/** Returns one option whose default does not match the hosts, with the value that they need. */
function detectedOptions(
  options: GenerateOptions,
  target: Target,
  servers: readonly NewServer[],
): Partial<GenerateOptions> | undefined {
  const hosts = servers.map(factsOf)
  const usesDefault = options.zookeeperHome === DEFAULT_HOME && options.kafkaLauncher === undefined
  const lacksDefault = usesDefault && servers.every((server) => server.needs.unit && factsOf(server)?.lacksLauncher)
  const launcher = lacksDefault ? commonLauncher(hosts.map((host) => host!.launchers)) : undefined
  if (launcher?.endsWith(APACHE_LAUNCHER)) return { zookeeperHome: launcher.slice(0, -APACHE_LAUNCHER.length) }
  if (launcher !== undefined) return { kafkaLauncher: launcher }

  const javaHomes = new Map(
    servers.flatMap((server) => {
      const home = factsOf(server)?.javaHome
      return home === undefined ? [] : [[server.executor.id, home] as const]
    }),
  )
  // Debian's launcher ignores JAVA_HOME.
  if (javaHomes.size > 0 && options.javaHomes === undefined && options.zookeeperHome !== DEBIAN_HOME) {
    return { javaHomes }
  }

  const [line, ...others] = new Set(hosts.map((host) => releaseOf(host?.releases[0] ?? '')?.line))
  const isOpen = (options.zookeeper ?? target.zookeeper) === null && line !== DEFAULT_RELEASE_LINE
  return isOpen && line !== undefined && others.length === 0 ? { zookeeper: line } : undefined
}

/** The start script that all hosts have, unless there is a choice. ZooKeeper's own takes precedence over Kafka's. Pure. */
export function commonLauncher(found: readonly (readonly string[])[]): string | undefined {
  const common = found[0]!.filter((path) => found.every((paths) => paths.includes(path)))
  const apache = common.filter((path) => path.endsWith(APACHE_LAUNCHER))
  const [launcher, ...others] = apache.length > 0 ? apache : common
  return others.length === 0 ? launcher : undefined
}

/** Adds what later commands need and the inventory lacks, as far as it is the same for all servers. */
function inventoryUpdate(
  { servers, auth, zookeeper }: Target,
  installers: readonly Installer[],
  release: Release,
  superuser: Superuser | undefined,
): InventoryUpdate {
  const fields: Record<string, unknown> = zookeeper === null ? { zookeeper: release.line } : {}
  const add = (key: keyof InventoryServer, valueFor: (installer: Installer) => string): void => {
    const patterns = installers.map((installer) =>
      valueFor(installer).replace(new RegExp(`(?<=[/-])${installer.id}(?=/zoo.cfg$|.service$|$)`), '{id}'),
    )
    const common = [installers.map(valueFor), patterns].find((values) => new Set(values).size === 1)
    if (common !== undefined && servers.some((server) => server[key] === null)) fields[key] = common[0]
  }
  add('config', ({ confDir }) => `${confDir}/zoo.cfg`)
  add('dataDir', ({ dataDir }) => dataDir)
  add('dataLogDir', ({ logDir }) => logDir)
  if (servers.every(({ restart, start }) => (restart ?? start) === null)) {
    for (const verb of ['restart', 'stop', 'start', 'disable'] as const) {
      add(verb, ({ unit }) => `systemctl ${verb} ${unit}`)
    }
  }
  if (auth === null && superuser?.file !== undefined) {
    fields.auth = { user: superuser.user, passwordFile: resolve(superuser.file) }
  }
  const closed = servers.filter(({ id }) => installers.some((other) => other.id === id && other.line.client === null))
  return { fields, servers: closed.map((server) => ({ ...server, ports: { ...server.ports, client: null } })) }
}
