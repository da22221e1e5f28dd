/* `config generate --install`: takes empty hosts to a serving ensemble. */

import { findTargetToChange } from '../../change/ensemble/maintenance.ts'
import { inventoryChange, inventoryPhases, requireInventory, updatedInventory } from '../../change/install/inventory.ts'
import { CONTINUED, type Job, jobChange, type Phase, phase, unfinishedJob } from '../../change/install/job.ts'
import { inTurn, onEach, sitesName } from '../../change/install/site.ts'
import type { Target } from '../../config/inventory/target.ts'
import { DEBIAN_HOME } from '../../config/jvm-env.ts'
import { DEFAULT_RELEASE_LINE, releaseOf } from '../../config/release.ts'
import { throughExec } from '../../net/remote/command.ts'
import { type Refusal, refusal, refusedChange } from '../../support/change.ts'
import { plural } from '../../support/plural.ts'
import { sha256 } from '../../support/sha256.ts'
import { call } from '../../support/shell-words.ts'
import { type Generated, type GenerateOptions, planGenerate } from '../config/generate/generate.ts'
import { APACHE_LAUNCHER, DEFAULT_HOME } from '../config/generate/service.ts'
import { unitOf } from '../config/joiner/unit-names.ts'
import { hostNotes } from './host-notes.ts'
import {
  checkPaths,
  containerRefusal,
  examineHost,
  factsOf,
  hostsRefusal,
  type InstallOptions,
  type NewServer,
  platformRefusal,
  serverWork,
} from './hosts.ts'
import { inventoryUpdate } from './inventory-update.ts'
import { installEmpty, installText, startPhase } from './steps.ts'
import { verifyInstalled } from './verify.ts'

const KIND = 'config generate'
/**
 * Creates the file `initialize`, which lets a server without data vote once. install.sh creates it only on a host that
 * was never installed, but here all hosts are known to be empty. Copying myid gives it the right owner.
 */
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
  const earlyRefusal = platform
    ? containerRefusal(platform === 'kubernetes')
    : (platformRefusal(target.servers) ?? change.refused)
  if (earlyRefusal !== null) return refuse(earlyRefusal)

  const update = inventoryUpdate(target, installers, release, options.superuser)
  const work = serverWork(updatedInventory(target, update).target, install)
  const servers = await onEach(installers, (installer) => examineHost(installer, release, { keepsUnit: false }, work))
  const detected = detectedOptions(options, target, servers)
  // The files depend on the detected option, so they are planned again. Each round settles one option.
  if (detected !== undefined) return planInstalled({ ...options, ...detected }, install)

  const key = sha256(JSON.stringify(generated.members))
  const attempt = await attemptOf(target, key, servers)
  const isContinued = attempt === 'continued'
  // The files that an interrupted attempt has left do not make a host count as in use.
  const isLeftover = (server: NewServer): boolean => attempt !== 'first' && hasOwnId(server)
  const hostRefusal =
    inUseRefusal(
      servers.filter((server) => !isLeftover(server)),
      target,
    ) ??
    tlsRefusal(target, servers) ??
    hostsRefusal(servers, { releases: [release.name], snapshotBytes: 0 }, (server) =>
      isLeftover(server) ? 'leftover' : 'empty',
    )
  if (hostRefusal !== null) return refuse(hostRefusal)
  const paths = await checkPaths(servers, work)

  const phases: Phase[] = []
  const fileCount = change.plan.steps.length
  if (fileCount > 0) phases.push(phase('write', options.output!, plural(fileCount, 'file'), change.apply))
  if (!isContinued) {
    const installAll = () => inTurn(servers, (server) => installEmpty(server, work, FIRST_VOTE))
    phases.push(phase('install', sitesName(servers), [...new Set(servers.map(installText))].join('; '), installAll))
  }
  phases.push(...inventoryPhases(target, update, 'record the paths and commands'))
  phases.push(startPhase(servers, work, { mayRun: isContinued }))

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
  const usedServers = servers.filter((server) => serves(server) || hasData(server))
  if (usedServers.length === 0) return null
  const advice = `To apply a profile to an existing ensemble, pass --output DIR in place of --install, and run: zkops roll config DIR${target.flags}`
  return refusal('running', `ZooKeeper already runs or has data on ${sitesName(usedServers)}. ${advice}`)
}

/** The servers are verified at the inventory's ports, so the files must open those. */
export function tlsRefusal({ tls }: Target, servers: readonly NewServer[]): Refusal | null {
  for (const { executor, needs, servesTls } of servers) {
    const { secure } = executor.ports
    // Behind a separate client address, the port may be mapped, so its number cannot be compared.
    const isForwarded = executor.clientHost !== executor.host
    const opensPort = isForwarded || needs.ports.some(({ port }) => secure === null || port === secure)
    const usesTls = tls !== null || secure !== null
    if (usesTls && !(servesTls && opensPort)) {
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
  return (
    detectedLauncher(options, servers) ??
    detectedJavaHomes(options, servers) ??
    detectedRelease(options, target, servers)
  )
}

/** If no host has the default start script, selects the one that they have in common. */
function detectedLauncher(
  options: GenerateOptions,
  servers: readonly NewServer[],
): Partial<GenerateOptions> | undefined {
  const hosts = servers.map(factsOf)
  const usesDefault = options.zookeeperHome === DEFAULT_HOME && options.kafkaLauncher === undefined
  const lacksDefault = usesDefault && servers.every((server) => server.needs.unit && factsOf(server)?.lacksLauncher)
  const launcher = lacksDefault ? commonLauncher(hosts.map((host) => host!.launchers)) : undefined
  if (launcher?.endsWith(APACHE_LAUNCHER)) return { zookeeperHome: launcher.slice(0, -APACHE_LAUNCHER.length) }
  return launcher === undefined ? undefined : { kafkaLauncher: launcher }
}

function detectedJavaHomes(
  options: GenerateOptions,
  servers: readonly NewServer[],
): Partial<GenerateOptions> | undefined {
  const javaHomes = new Map<number, string>()
  for (const server of servers) {
    const home = factsOf(server)?.javaHome
    if (home !== undefined) javaHomes.set(server.executor.id, home)
  }
  // Debian's launcher ignores JAVA_HOME.
  if (javaHomes.size > 0 && options.javaHomes === undefined && options.zookeeperHome !== DEBIAN_HOME) {
    return { javaHomes }
  }
  return undefined
}

/** If no release was specified, selects the release line that all hosts have, unless it is the default. */
function detectedRelease(
  options: GenerateOptions,
  target: Target,
  servers: readonly NewServer[],
): Partial<GenerateOptions> | undefined {
  const [line, ...others] = new Set(servers.map((server) => releaseOf(factsOf(server)?.releases[0] ?? '')?.line))
  const needsRelease = (options.zookeeper ?? target.zookeeper) === null && line !== DEFAULT_RELEASE_LINE
  return needsRelease && line !== undefined && others.length === 0 ? { zookeeper: line } : undefined
}

/** The start script that all hosts have, unless there is a choice. ZooKeeper's own takes precedence over Kafka's. Pure. */
export function commonLauncher(launchersByHost: readonly (readonly string[])[]): string | undefined {
  const common = launchersByHost[0]!.filter((path) => launchersByHost.every((paths) => paths.includes(path)))
  const apache = common.filter((path) => path.endsWith(APACHE_LAUNCHER))
  const [launcher, ...others] = apache.length > 0 ? apache : common
  return others.length === 0 ? launcher : undefined
}
