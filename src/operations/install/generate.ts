/* `config generate --install`: takes empty hosts to a serving ensemble. */

import { inventoryChange, inventoryPhases, requireInventory, updatedInventory } from '../../change/install/inventory.ts'
import { CONTINUED, type Job, jobChange, type Phase, phase, unfinishedJob } from '../../change/install/job.ts'
import type { ServerWork } from '../../change/install/servers.ts'
import { inTurn, onEach, sitesName } from '../../change/install/site.ts'
import type { Target } from '../../config/inventory/target.ts'
import { throughExec } from '../../net/remote/command.ts'
import { withPrompt } from '../../net/remote/sudo/typed.ts'
import { type Refusal, refusal, refusedChange } from '../../support/change.ts'
import { plural } from '../../support/plural.ts'
import { sha256 } from '../../support/sha256.ts'
import { call } from '../../support/shell-words.ts'
import { type Generated, type GenerateOptions, planGenerate } from '../config/generate/generate.ts'
import { unitOf } from '../config/joiner/unit-names.ts'
import { detectedOptions } from './detect-options.ts'
import { heapFindings, logDeviceFindings } from './hardware.ts'
import { hostNotes } from './host-notes.ts'
import { checkPaths, containerRefusal, hostsRefusal, platformRefusal } from './host-refusals.ts'
import { examineHost, factsOf, type InstallOptions, type NewServer, serverWork } from './hosts.ts'
import { inventoryUpdate } from './inventory-update.ts'
import { installEmpty, installText, startPhase } from './steps.ts'
import { verifyInstalled } from './verify.ts'

const KIND = 'config generate'
const HEAP_ADVICE = 'Pass its memory with --ram, or a smaller --heap'
/**
 * Creates the file `initialize`, which lets a server without data vote once. install.sh creates it only on a host that
 * was never installed, but here all hosts are known to be empty.
 */
const FIRST_VOTE = '[ ! -e initialize ] || write_file "$logs/initialize" "$(server=; server_owner)" 640 </dev/null'

/** After an interruption, a `retried` installation is done again, and a `continued` one only starts the servers. */
type Attempt = 'first' | 'retried' | 'continued'

/** Throws `usage` and `input.*`. */
export async function planInstalled(options: GenerateOptions, install: InstallOptions): Promise<Generated> {
  const { target } = install.live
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
  const earlyRefusal = deploymentRefusal(options, target) ?? change.refused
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
  const hostRefusal = unfitHostRefusal(servers, target, release.name, attempt)
  if (hostRefusal !== null) return refuse(hostRefusal)
  const paths = await checkPaths(servers, work)

  const phases: Phase[] = []
  const fileCount = change.plan.steps.length
  if (fileCount > 0) phases.push(phase('write', options.output!, plural(fileCount, 'file'), change.apply))
  if (!isContinued) phases.push(installPhase(servers, work))
  phases.push(...inventoryPhases(target, update, 'record the paths and commands'))
  phases.push(startPhase(servers, work, { mayRun: isContinued }))

  const job: Job = {
    ...change.plan,
    data: { key, bundle: key },
    phases,
    undo: 'a printed command stops and disables the servers, and renames their version-2 directories',
    undoCommand: servers.map(undoCommand).join('; '),
    notes: [...(isContinued ? [CONTINUED] : hostNotes(servers)), ...paths.notes],
    findings: [...change.findings, ...logDeviceFindings(servers, generated.expectsLogDisk), ...heapFindings(servers)],
    verify: () => verifyInstalled(servers, undefined, work),
  }
  const refused = paths.refused ?? inventoryChange(target, update).refused
  return refused === null ? { ...generated, change: jobChange(job, null, work) } : refuse(refused)
}

/** Refuses members that zkops cannot create, according to the requested files or the inventory. */
function deploymentRefusal({ extras }: GenerateOptions, target: Target): Refusal | null {
  const platform = extras.find((extra) => extra === 'compose' || extra === 'kubernetes')
  return platform === undefined ? platformRefusal(target.servers) : containerRefusal(platform === 'kubernetes')
}

function unfitHostRefusal(
  servers: readonly NewServer[],
  target: Target,
  release: string,
  attempt: Attempt,
): Refusal | null {
  // The files that an interrupted attempt has left do not make a host count as in use.
  const occupancyOf = (server: NewServer) => (attempt !== 'first' && hasOwnId(server) ? 'leftover' : 'empty')
  const expectedEmpty = servers.filter((server) => occupancyOf(server) === 'empty')
  return (
    inUseRefusal(expectedEmpty) ??
    tlsRefusal(target, servers) ??
    hostsRefusal(servers, { releases: [release], snapshotBytes: 0, heapAdvice: HEAP_ADVICE }, occupancyOf)
  )
}

function installPhase(servers: readonly NewServer[], work: ServerWork): Phase {
  const detail = [...new Set(servers.map(installText))].join('; ')
  const installAll = () => inTurn(servers, (server) => installEmpty(server, work, FIRST_VOTE))
  return phase('install', sitesName(servers), detail, installAll)
}

const hasOwnId = (server: NewServer): boolean => factsOf(server)?.myid === server.executor.id

async function attemptOf(target: Target, key: string, servers: readonly NewServer[]): Promise<Attempt> {
  const earlier = await unfinishedJob(target)
  // Without a transaction log, nothing can be lost, and the hosts may have changed since the journal was written.
  if (earlier?.kind === KIND && !servers.some((server) => factsOf(server)?.hasLogs)) return 'retried'
  const hasStarted = earlier?.data.key === key && earlier.begun.includes('start')
  return hasStarted && servers.every(hasOwnId) ? 'continued' : 'first'
}

function inUseRefusal(servers: readonly NewServer[]): Refusal | null {
  const serves = (server: NewServer): boolean => server.observed.answer !== null && !factsOf(server)?.runsSample
  const hasData = (server: NewServer): boolean => hasOwnId(server) && factsOf(server)!.data !== undefined
  const usedServers = servers.filter((server) => serves(server) || hasData(server))
  if (usedServers.length === 0) return null
  const advice =
    'To apply a profile to an existing ensemble, pass --output DIR in place of --install, and run: zkops roll config DIR'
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
  return `${withPrompt(service!.stop.text)} && ${withPrompt(throughExec(commands.join(' && '), executor.exec, executor).text)}`
}
