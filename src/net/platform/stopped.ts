/* Reaches the volumes of a Docker or Podman container that does not run, through a temporary container of its image. */
import { ZkopsError } from '../../support/errors.ts'
import type { Executor } from '../remote/command.ts'
import { runScript } from '../remote/script.ts'
import { scriptTimeoutMs } from '../remote/time-limit.ts'
import { inspectContainer, isQueryError, type Run, runWithin } from './ask.ts'
import { type Container, containerOf } from './container.ts'
import type { InspectedContainer } from './container-state.ts'

export interface Inspection {
  readonly container: Container
  /** Empty if the container does not exist, or if the engine does not respond. */
  readonly inspected: InspectedContainer
  readonly run: Run
}

/** An engine that will restart a container reports it as `restarting` (Docker) or `stopped` (Podman). */
const AT_REST = /^(?:exited|created|configured)$/
/** A container that its engine has restarted within this time may still be loading its data, and exit during a transfer. */
const SETTLED_MS = 30 * 60_000

/** The ids of running containers whose data a survey has found on volumes. The others are read through `exec`. */
export const onVolumes = new Set<string | undefined>()

/** Undefined unless `exec` enters a container of Docker or Podman. The result is never cached. */
export async function inspect(executor: Executor, signal: AbortSignal): Promise<Inspection | undefined> {
  const container = containerOf(executor)
  if (container === undefined || !/^(?:docker|podman)/.test(container.tool)) return undefined
  const run = runWithin({ timeoutMs: scriptTimeoutMs(), signal })
  const inspection = await inspectContainer(container, run)
  return { container, inspected: inspection === undefined || isQueryError(inspection) ? {} : inspection, run }
}

/** True only if the engine reports that the container is stopped and stays so. Undefined for any other kind of `exec`. */
export async function isStopped(executor: Executor, signal: AbortSignal): Promise<boolean | undefined> {
  const inspection = await inspect(executor, signal)
  return inspection === undefined ? undefined : staysStopped(inspection.inspected)
}

export const staysStopped = (inspected: InspectedContainer): boolean =>
  AT_REST.test(inspected.State?.Status ?? '') && !isDisposable(inspected)

/** Such a container is deleted or replaced when it stops. */
const isDisposable = ({ HostConfig, Config }: InspectedContainer): boolean =>
  HostConfig?.AutoRemove === true || Config?.Labels?.['com.docker.swarm.task.id'] !== undefined

/** True in every phase of a crash loop. */
export function keepsRestarting({ State = {}, RestartCount = 0 }: InspectedContainer, nowMs: number): boolean {
  const { Status, StartedAt = '' } = State
  if (Status === 'running') return RestartCount > 0 && nowMs - Date.parse(StartedAt) < SETTLED_MS
  return Status === 'restarting' || Status === 'stopped'
}

export const needsTemporary = (inspected: InspectedContainer, nowMs: number): boolean =>
  AT_REST.test(inspected.State?.Status ?? '') || keepsRestarting(inspected, nowMs)

/**
 * The engine's arguments that start a temporary container for a script, or undefined if the script must go through
 * `exec`. The root file system is read-only, so that a write outside the volumes fails instead of being lost.
 */
export async function temporaryFor(executor: Executor, signal: AbortSignal): Promise<readonly string[] | undefined> {
  const inspection = await inspect(executor, signal)
  if (inspection === undefined) return undefined
  if (inspection.inspected.State?.Status === 'running' && !onVolumes.has(inspection.inspected.Id)) return undefined
  return needsTemporary(inspection.inspected, Date.now()) ? runArguments(inspection, '--read-only') : undefined
}

/** The `run` command for a container with the image, volumes and identity of the inspected one, but no server. */
export async function runArguments(inspection: Inspection, ...flags: string[]): Promise<readonly string[]> {
  const { container, inspected } = inspection
  const { Id, Config, HostConfig } = inspected
  const values = [
    ['volumes-from', Id],
    ['user', container.options.user ?? Config?.User],
    ['hostname', Config?.Hostname],
    ['workdir', Config?.WorkingDir],
    ['userns', userNamespaceOf(inspected)],
    ...labelOptions(inspected).map((option) => ['security-opt', option]),
    ...(HostConfig?.GroupAdd ?? []).map((group) => ['group-add', group]),
  ].flatMap(([name, value]) => (value ? [`--${name}=${value}`] : []))
  // A log driver would store or forward the data files that a script prints.
  const isolation = ['--network=none', '--log-driver=none', '--no-healthcheck', '--entrypoint=']
  return ['run', '--rm', '-i', ...isolation, ...values, ...flags, await imageOf(inspection)]
}

/** The containerd image store drops an id when its tag is built again. The files are then read with the new image. */
async function imageOf({ container, inspected: { Image = '', Config }, run }: Inspection): Promise<string> {
  const { problem = '' } = await run(container.engineCommand('image', 'inspect', Image))
  return /no such image/i.test(problem) ? (Config?.Image ?? Image) : Image
}

/** Podman reports the mode in an annotation. Its `auto` would choose other ids for another container. */
function userNamespaceOf({ HostConfig, Config }: InspectedContainer): string | undefined {
  const modes = [HostConfig?.UsernsMode, Config?.Annotations?.['io.podman.annotations.userns']]
  return modes.find((mode) => /^(?:host$|keep-id|nomap$)/.test(mode ?? ''))
}

/** Only a process with the member's SELinux level can read a volume that is mounted with :Z. */
function labelOptions({ ProcessLabel, HostConfig }: InspectedContainer): readonly string[] {
  const configuredLabels = (HostConfig?.SecurityOpt ?? []).filter((option) => /^label[=:]/.test(option))
  // The label has the form user:role:type:level, and the level can contain colons.
  const level = ProcessLabel?.split(':').slice(3).join(':')
  const isLevelConfigured = configuredLabels.some((option) => /^label.(?:disable|level)/.test(option))
  return level && !isLevelConfigured ? [...configuredLabels, `label=level:${level}`] : configuredLabels
}

/** Undefined if a temporary container starts beside the running one, and has the access to the paths that `exec` has. */
export async function temporaryRefusal(
  inspection: Inspection,
  executor: Executor,
  paths: readonly string[],
  signal: AbortSignal,
): Promise<ZkopsError | undefined> {
  if (inspection.inspected.State?.Status !== 'running') return undefined
  // Prints a `denied` section for each path that exists, but cannot be listed or written.
  const script =
    'for path do [ ! -e "$path" ] || { ls "$path/" >/dev/null && [ -w "$path" ]; } || section denied "$path"; done'
  const options = { args: paths, temporary: await runArguments(inspection, '--read-only'), signal }
  const { failure, sections } = await runScript({ ...executor, reachesStopped: false }, script, options)
  const why = failure?.message ?? sections.map(({ detail }) => `a temporary container cannot write to ${detail}`)[0]
  if (why === undefined) return undefined
  return new ZkopsError(
    'refused.executor',
    `cannot reach the files of ${inspection.container.name} after its stop: ${why}`,
    {
      hint: `Allow "${inspection.container.tool} run", or set exec to the host of the container, and dataDir and dataLogDir to its volumes there.`,
    },
  )
}

/** Undefined if the paths can still be reached after the container is stopped. */
export function stopRefusal(inspection: Omit<Inspection, 'run'>, paths: readonly string[]): ZkopsError | undefined {
  const { container, inspected } = inspection
  if (inspected.Id && !isDisposable(inspected)) return volumeRefusal(inspection, paths)
  const why = inspected.Id ? 'it would be deleted or replaced (--rm or Swarm)' : 'it cannot be inspected'
  const hint = 'In zkops.yaml, set exec to the host of the container, and dataDir and dataLogDir to its volumes there.'
  return new ZkopsError('refused.executor', `cannot stop container ${container.name}: ${why}`, { hint })
}

/** Undefined if all paths are on volumes, which are all that a temporary container shares. */
export function volumeRefusal(
  { container, inspected }: Omit<Inspection, 'run'>,
  paths: readonly string[],
): ZkopsError | undefined {
  const mounts = (inspected.Mounts ?? []).filter(({ Type }) => Type !== 'tmpfs')
  const path = paths.find(
    (candidate) => !mounts.some(({ Destination }) => `${candidate}/`.startsWith(Destination.replace(/\/*$/, '/'))),
  )
  if (path === undefined) return undefined
  const copy = container.command('cp', `${container.name}:${path}`, '.').text
  const when =
    inspected.State?.Status === 'running' ? `after a stop of ${container.name}` : `while ${container.name} is stopped`
  const message = `cannot reach ${path} ${when}: it is not on a volume`
  return new ZkopsError('refused.executor', message, {
    hint: `Do not remove the container. Copy its data, repair the copy, and mount that in a new container: ${copy}`,
  })
}
