/* Derives the commands that stop and start a server from those in its inventory. Pure. */
import type { InventoryServer, ServerCommand } from '../config/inventory/inventory.ts'
import { containerOf } from '../net/platform/container.ts'
import type { Executor } from '../net/remote/command.ts'
import { quoted } from '../support/shell-words.ts'

type Server = Executor & Pick<InventoryServer, 'restart' | 'stop' | 'start'>

const OPTIONS = String.raw`(?: +-\S+(?: +[^\s-]\S*)?)*`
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
/** After any other restart command, a supervisor may replace a container that the engine has stopped. */
const USES_ENGINE = /\b(?:docker|podman)\b/

/** Undefined unless both commands are certain. */
export function stopAndStartCommands(server: Server): Readonly<Record<'stop' | 'start', ServerCommand>> | undefined {
  const [stop, start] = [server.stop ?? derive('stop', server), server.start ?? derive('start', server)]
  return stop && start && { stop, start }
}

function derive(verb: 'stop' | 'start', server: Server): ServerCommand | undefined {
  const { restart, stop, start } = server
  const container = containerOf(server)
  // A command that runs inside a container cannot start it again.
  if (restart !== null && (container === undefined || restart.where === 'here')) {
    const command = restart.command.trim()
    const [, before, after = ''] = RESTARTS.map((pattern) => pattern.exec(command)).find(Boolean) ?? []
    if (before !== undefined && !UNCERTAIN.test(command))
      return { ...restart, command: `${before}${verb}${verb === 'stop' ? after : after.replace(TIMEOUT, '')}` }
    if (!USES_ENGINE.test(command)) return undefined
  }
  if (container === undefined || container.platform === 'kubernetes' || (stop ?? start) !== null) return undefined
  const { program, args } = container.command(verb, container.name)
  return { command: [program, ...args].map(quoted).join(' '), where: 'here' }
}
