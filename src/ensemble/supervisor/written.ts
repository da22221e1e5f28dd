/* The commands of the inventory, and the stop and start that follow from a written restart. Pure. */
import type { InventoryServer, ServerCommand } from '../../config/inventory/inventory.ts'
import { startedUnit } from './systemctl.ts'

export type WrittenCommands = Pick<InventoryServer, 'restart' | 'stop' | 'start' | 'disable'>

/** Any number of options, each with or without a value. */
const OPTIONS = String.raw`(?: +-\S+(?: +[^\s-]\S*)?)*`
/** Docker or Podman up to the verb, as in `docker compose -f FILE`. */
const ENGINE = `(?:docker|podman)(?:-compose)?${OPTIONS}(?: +(?:compose|container)${OPTIONS})?`
const NAME = String.raw` +[\w{][\w.@{}-]*`
const TIMEOUT = / +(?:-t|--time|--timeout)[ =]?\d+/
/** Each has the text before the verb and after it, and acts on exactly one server. */
const RESTARTS: readonly RegExp[] = [
  [`systemctl${OPTIONS}`, `(?: +--user)?${NAME}`],
  [String.raw`(?:service${NAME}|/etc/init\.d/\S+)`, ''],
  [String.raw`zkServer\.sh${OPTIONS}`, String.raw`(?: +[\w./{}-]+)?`],
  [ENGINE, `(?:${TIMEOUT.source})?${NAME}`],
].map(([before, after]) => new RegExp(`^((?:.*[ /'"])?${before} +)restart(${after}['"]*)$`))
/** A script may do more than restart, --no-block returns early, and a stopped container allows no exec. */
const UNCERTAIN = /[;&|<>`#\n]|\$\(|--no-block| exec /
const USES_ENGINE = /\b(?:docker|podman)\b/

/** Fills in `stop` and `start` where the restart is one call of a known program. */
export function withStopAndStart(written: WrittenCommands, entersContainer: boolean): WrittenCommands {
  const { restart } = written
  if (restart === null || runsInside(restart, entersContainer)) return written
  const command = restart.command.trim()
  const [, before, after = ''] = RESTARTS.map((pattern) => pattern.exec(command)).find(Boolean) ?? []
  if (before === undefined || UNCERTAIN.test(command)) return written
  return {
    ...written,
    stop: written.stop ?? { ...restart, command: `${before}stop${after}` },
    start: written.start ?? { ...restart, command: `${before}start${after.replace(TIMEOUT, '')}` },
  }
}

/** A command that runs inside a container cannot start it again. */
const runsInside = ({ where }: ServerCommand, entersContainer: boolean): boolean =>
  entersContainer && where === 'member'

/**
 * Whether the host may supply the commands that are missing. Any other written command may be that of a supervisor which
 * the host does not show, such as a cluster manager, and which would replace a server that zkops has stopped.
 */
export function leavesToHost({ restart, stop, start }: WrittenCommands, entersContainer: boolean): boolean {
  if (start !== null) return false
  if (!entersContainer) return restart === null
  if (stop !== null) return false
  return restart === null || runsInside(restart, entersContainer) || USES_ENGINE.test(restart.command)
}

/** The unit that the written commands start on the member, which may not be installed yet. */
export function writtenUnit({ start, restart }: WrittenCommands, id: number): string | undefined {
  const written = start ?? restart
  if (written?.where !== 'member' || written.command.includes('--user')) return undefined
  const name = startedUnit(written.command)?.replaceAll('{id}', String(id))
  if (name === undefined || name.includes('{')) return undefined
  return /\.(service|target)$/.test(name) ? name : `${name}.service`
}

const SUDO_WITHOUT_SHELL_SYNTAX = /^\s*sudo +[^;&|<>`#\n$=]*$/

/** No option but -n and -u USER precedes the command. */
const SUDO_WITH_PLAIN_OPTIONS = /^\s*sudo(?: +-n| +-u +\S+)* +[^\s-]/

/** The command that asks sudo whether it allows this one. Undefined unless it is a single call of sudo. */
export function sudoQuestion(written: ServerCommand | null): ServerCommand | undefined {
  const isSingleCall = written !== null && SUDO_WITHOUT_SHELL_SYNTAX.test(written.command)
  const hasOnlyPlainOptions = isSingleCall && SUDO_WITH_PLAIN_OPTIONS.test(written.command)
  return hasOnlyPlainOptions ? { ...written, command: written.command.replace('sudo', 'sudo -n -l') } : undefined
}
