/* Brings back the units that systemd stops together with a server's unit, which a start alone does not. */
import type { ServerCommand } from '../../config/inventory/inventory.ts'
import { clock } from '../../support/clock.ts'
import { ZkopsError } from '../../support/errors.ts'
import { call } from '../../support/shell-words.ts'
import { commandAction, type HostRoute, wrapped } from './command.ts'
import { askHost, changeService } from './host.ts'
import type { Actions, Supervisor } from './model.ts'
import { startOthersCommand } from './systemctl.ts'
import { systemctl, type UnitFacts } from './systemd.ts'
import type { WrittenCommands } from './written.ts'

const POLL_MS = 500

/** The command that starts these units. Unless `exec` is root, it takes the route of the written start. */
export function dependentsCommand(
  units: readonly string[],
  { start, restart }: WrittenCommands,
  callerUid: number | undefined,
): ServerCommand | null {
  if (units.length === 0) return null
  const plain = systemctl('start', '--no-block', ...units)
  const written = start ?? restart
  if (callerUid === 0 || written === null) return plain
  const rewritten = startOthersCommand(written.command, units)
  if (rewritten !== undefined) return { ...written, command: rewritten }
  return /\bsudo\s/.test(written.command) ? { ...plain, command: `sudo -n ${plain.command}` } : plain
}

export function withDependents(
  { name, dependents }: UnitFacts,
  actions: Actions,
  command: ServerCommand,
  route: HostRoute,
): Actions & Pick<Supervisor, 'settle'> {
  const list = dependents.join(', ')
  const findNote = call('find_note', 'units', name)
  const start = commandAction('start', command, route).run

  /** A dependent unit may have given up while the server did not serve, so it gets one more start. */
  async function settle(signal: AbortSignal, waitMs: number): Promise<void> {
    const query = dependents.map((unit, i) => `section state.${i}; ${call('progress_of', unit)}`)
    const deadline = clock.now() + waitMs
    let hasRetried = false
    while (true) {
      const output = await askHost(route, query, { signal })
      const states = dependents.map((_, i) => output.lines(`state.${i}`)[0])
      const lagging = dependents.filter((_, i) => states[i] !== 'active')
      if (lagging.length === 0) return changeService(route, 'remove a note', [findNote, 'rm -f "$note"'], { signal })

      const hasEnded = states.some((state) => state === 'failed' || state === 'inactive')
      if ((hasEnded && hasRetried) || clock.now() > deadline) throw dependentError(lagging, route)
      if (hasEnded) {
        await start(signal)
        hasRetried = true
      }
      await clock.sleep(POLL_MS, signal)
    }
  }

  return {
    ...actions,
    restart: wrapped(actions.restart, `also restarts ${list}`, (inner) => inner()),
    stop: wrapped(actions.stop, `also stops ${list}`, async (inner, signal) => {
      const write = `${call('printf', '%s\\n', ...dependents)} | write_note`
      await changeService(route, `note the dependents of ${name}`, [findNote, write], { signal })
      await inner()
    }),
    start: wrapped(actions.start, `then starts ${list}`, async (inner, signal) => {
      await inner()
      await start(signal)
    }),
    finalStop: actions.finalStop ?? wrapped(actions.stop, `also stops ${list}`, (inner) => inner()),
    settle,
  }
}

function dependentError(units: readonly string[], { executor: { id } }: HostRoute): ZkopsError {
  return new ZkopsError('stopped.dependent', `server ${id} serves, but ${units.join(' and ')} does not run again`, {
    hint: `On its host, run: ${call('systemctl', 'status', ...units)}`,
  })
}
