/* Brings back the units that systemd stops together with a server's unit, which a start alone does not. */
import type { ServerCommand } from '../../config/inventory/inventory.ts'
import { clock } from '../../support/clock.ts'
import { ZkopsError } from '../../support/errors.ts'
import { commandAction, type Route, wrapped } from './command.ts'
import { askHost, call, changeHost } from './host.ts'
import type { Actions, Supervisor } from './model.ts'
import { startOthersCommand } from './systemctl.ts'
import { systemctl, type UnitFacts } from './systemd.ts'

const POLL_MS = 500

/** `written` is a command that starts the server, if only that route has the right to start units. */
export function withDependents(
  { name, dependents }: UnitFacts,
  actions: Actions,
  written: ServerCommand | null,
  route: Route,
): Actions & Partial<Pick<Supervisor, 'settle'>> {
  if (dependents.length === 0) return actions
  const list = dependents.join(', ')
  const findNote = call('find_note', 'units', name)

  async function start(signal: AbortSignal): Promise<void> {
    const rewritten = written && startOthersCommand(written.command, dependents)
    const command = rewritten ? { ...written, command: rewritten } : systemctl('start', '--no-block', ...dependents)
    await commandAction('start', command, route).run(signal)
  }

  /** A dependent unit may have given up while the server did not serve, so it gets one more start. */
  async function settle(signal: AbortSignal, waitMs: number): Promise<void> {
    const query = dependents.map((unit, i) => `section state.${i}; ${call('progress_of', unit)}`)
    const deadline = clock.now() + waitMs
    for (let hasRetried = false; ; await clock.sleep(POLL_MS, signal)) {
      const output = await askHost(route, query, { signal })
      const states = dependents.map((_, i) => output.lines(`state.${i}`)[0])
      const lagging = dependents.filter((_, i) => states[i] !== 'active')
      if (lagging.length === 0) return changeHost(route, 'remove a note', [findNote, 'rm -f "$note"'], { signal })
      const hasEnded = states.some((state) => state === 'failed' || state === 'inactive')
      if ((hasEnded && hasRetried) || clock.now() > deadline) throw dependentError(lagging, route)
      if (hasEnded) await start(signal)
      hasRetried ||= hasEnded
    }
  }

  return {
    ...actions,
    restart: wrapped(actions.restart, `also restarts ${list}`, (inner) => inner()),
    stop: wrapped(actions.stop, `also stops ${list}`, async (inner, signal) => {
      const write = `${call('printf', '%s\\n', ...dependents)} | write_note`
      await changeHost(route, `note the dependents of ${name}`, [findNote, write], { signal })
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

function dependentError(units: readonly string[], { executor: { id } }: Route): ZkopsError {
  return new ZkopsError('stopped.dependent', `server ${id} serves, but ${units.join(' and ')} does not run again`, {
    hint: `On its host, run: ${call('systemctl', 'status', ...units)}`,
  })
}
