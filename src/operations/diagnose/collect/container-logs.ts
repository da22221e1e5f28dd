/* Derives the command that prints a container's output from the `exec` that enters the container. */
import type { TargetServer } from '../../../config/inventory/target.ts'
import { type MemberCommand, throughExec } from '../../../net/remote/command.ts'
import { quoted } from '../../../support/shell-words.ts'

export interface ContainerLog {
  /** The command, in the form that is reported as the source of the log. */
  readonly source: string
  readonly name: string
  readonly command: MemberCommand
  /** A pod that never restarted has no previous container. */
  readonly mayBeAbsent: boolean
}

const KUBERNETES = /(?:^|[/.])(?:kubectl|oc)$/
const DOCKER = /(?:^|\/)(?:docker|podman|nerdctl)(?:-compose)?$/
const EXEC_ONLY_SWITCH = /^(?:-[itq]+|--(?:stdin|tty|quiet)(?:=\w+)?)$/
const DOCKER_FLAG_WITH_VALUE = /^(?:-[itdT]*[uew]|--(?:user|env|env-file|workdir|detach-keys|index))$/
const MAX_LINES = 200_000

/** Without `sinceSeconds`, the commands print the latest output of any age. Throws `usage` for an invalid `exec`. */
export function containerLogs(server: TargetServer, sinceSeconds: number | undefined): readonly ContainerLog[] {
  if (server.exec === null) return []
  const { program, args } = throughExec('', server.exec, server)
  const words = [program, ...args]
  const tool = words.findIndex((word) => KUBERNETES.test(word) || DOCKER.test(word))
  const verb = words.indexOf('exec', tool)
  if (tool === -1 || verb === -1) return []
  const [before, after] = [words.slice(0, verb), words.slice(verb + 1)]
  // Compose 1 has no --since, and exits with 0 after a usage error. The log is trimmed to the period later anyway.
  const since = sinceSeconds && !words[tool]!.endsWith('docker-compose') ? [`--since=${sinceSeconds}s`] : []
  const options = ['--timestamps', `--tail=${MAX_LINES}`, ...since]
  if (KUBERNETES.test(words[tool]!)) {
    const end = after.findIndex((word) => word === '--' || /^(?:\/\S*\/)?(?:ba)?sh$/.test(word))
    const pod = after.slice(0, end === -1 ? -1 : end).filter((word) => !EXEC_ONLY_SWITCH.test(word))
    return [['--previous'], []].map((extraFlags) => ({
      source: ['kubectl logs', ...extraFlags].join(' '),
      name: extraFlags.length > 0 ? 'container.previous.log' : 'container.log',
      command: { program, args: [...before.slice(1), 'logs', ...pod, ...options, ...extraFlags], text: 'kubectl logs' },
      mayBeAbsent: extraFlags.length > 0,
    }))
  }
  const container = after.find((word, i) => !word.startsWith('-') && !DOCKER_FLAG_WITH_VALUE.test(after[i - 1] ?? ''))
  if (!container) return []
  const source = `${words[tool]!.replace(/.*\//, '')} logs`
  // Docker forwards the container's standard error to its own.
  const shell = `exec ${[...before, 'logs', ...options, container].map(quoted).join(' ')} 2>&1`
  return [
    {
      source,
      name: 'container.log',
      command: { program: 'sh', args: ['-c', shell], text: source },
      mayBeAbsent: false,
    },
  ]
}
