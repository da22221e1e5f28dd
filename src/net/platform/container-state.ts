/* Judges a member by the output of `docker container inspect`, or that of Podman or nerdctl. The functions are pure. */
import { isCrashLoop } from '../../support/crash-loop.ts'
import { plural } from '../../support/plural.ts'
import type { Container } from './container.ts'
import { logsCommand } from './container-logs.ts'
import { detailsText, MEMORY_LIMIT_REMEDY, type PlatformState } from './model.ts'

export interface InspectedContainer {
  readonly Id?: string
  readonly Image?: string
  /** The SELinux context of its processes. */
  readonly ProcessLabel?: string
  readonly Args?: readonly string[]
  readonly Mounts?: readonly {
    readonly Type?: string
    readonly Name?: string
    readonly Source?: string
    readonly Destination: string
  }[]
  readonly Config?: Readonly<Partial<Record<'Image' | 'User' | 'Hostname' | 'WorkingDir', string>>> & {
    readonly Env?: readonly string[] | null
    readonly Annotations?: Readonly<Record<string, string>> | null
    readonly Labels?: Readonly<Record<string, string>> | null
  }
  readonly HostConfig?: {
    readonly AutoRemove?: boolean
    readonly GroupAdd?: readonly string[] | null
    readonly SecurityOpt?: readonly string[] | null
    readonly UsernsMode?: string
  }
  readonly RestartCount?: number
  readonly State?: {
    readonly Status?: string
    readonly StartedAt?: string
    readonly FinishedAt?: string
    readonly OOMKilled?: boolean
    readonly ExitCode?: number
    readonly Error?: string
  }
}

const STOPPED: Readonly<Record<string, string>> = {
  created: 'has not been started',
  configured: 'has not been started',
  initialized: 'has not been started',
  restarting: 'is restarting',
  exited: 'has exited',
  stopped: 'has exited',
  dead: 'is dead',
}

const subjectOf = ({ platform, name }: Container): string =>
  platform === 'compose' ? `the container of service ${name}` : `container ${name}`

export function judgeContainer(
  inspected: InspectedContainer,
  container: Container,
  nowMs: number = Date.now(),
): PlatformState {
  const { State: { Status, StartedAt = '' } = {}, RestartCount = 0 } = inspected
  const verdict = judgeStatus(inspected, container)
  // An engine that will restart a container reports it as `restarting` (Docker) or `stopped` (Podman).
  if (Status === 'restarting' || Status === 'stopped')
    return isCrashLoop(RestartCount, 0) ? { ...verdict, isCrashLoop: true } : verdict
  if (Status !== 'running' || !isCrashLoop(RestartCount, nowMs - Date.parse(StartedAt))) return verdict
  const reason = `${subjectOf(container)} has just been restarted${detailsText(plural(RestartCount, 'restart'))}`
  return { ...verdict, isCrashLoop: true, reason }
}

function judgeStatus({ State, RestartCount = 0 }: InspectedContainer, container: Container): PlatformState {
  const { Status: status = 'unknown', OOMKilled, ExitCode, Error: error } = State ?? {}
  const { name, command } = container
  const subject = subjectOf(container)
  const logs = logsCommand(container, '--tail=100').text
  if (status === 'paused') {
    return { state: 'down', reason: `${subject} is paused`, remedy: `Resume it: ${command('unpause', name).text}` }
  }
  if (!Object.hasOwn(STOPPED, status)) {
    const state = status === 'running' ? status : 'unknown'
    return { state, reason: `${subject} is ${status}`, remedy: `Read the server log: ${logs}` }
  }
  const details = detailsText(
    OOMKilled && 'OOMKilled',
    (Boolean(ExitCode) || STOPPED[status] === 'has exited') && `exit code ${ExitCode}`,
    error,
    RestartCount > 0 && plural(RestartCount, 'restart'),
  )
  const first = OOMKilled ? MEMORY_LIMIT_REMEDY : `Check "${logs}".`
  const remedy =
    status === 'restarting' && !OOMKilled
      ? `Find the cause in its log: ${logs}`
      : `${first} To start it, run: ${command('start', name).text}`
  return { state: 'down', reason: `${subject} ${STOPPED[status]}${details}`, remedy }
}

/** `upCommand` creates the container of a Compose service. */
export const recreationRemedy = (upCommand: string): string =>
  `If its volumes are gone too, wait until the other members have a leader, because it would vote without data. To create it again, run: ${upCommand}`

/** `upCommand` is known if Compose has a service for the container. */
export function judgeMissingContainer(container: Container, upCommand?: string): PlatformState {
  const reason = `${subjectOf(container)} does not exist`
  if (upCommand !== undefined) return { state: 'missing', reason, remedy: recreationRemedy(upCommand) }
  const scope = container.platform === 'compose' ? 'project' : 'user'
  const list = container.command('ps', ...(container.tool === 'podman-compose' ? [] : ['-a'])).text
  return {
    state: 'missing',
    reason,
    remedy: `If it was removed, create it again with its volumes, as "docker compose up" does. Otherwise check the name, context and ${scope} in exec. To list the containers there, run: ${list}`,
  }
}
