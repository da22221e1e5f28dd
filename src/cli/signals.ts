import { interrupted } from '../support/errors.ts'
import { ExitCode } from './exit-codes.ts'
import { exitProcess } from './terminal/exit.ts'

/** timeout(1) signals both the process and its group. Such a duplicate is not a request to skip the cleanup. */
const DUPLICATE_SIGTERM_MS = 2000

/**
 * The first signal aborts `controller`, so that the command can clean up. A second one exits at once.
 * A SIGINT is first offered to `interruptPart`, which returns whether it has handled the signal.
 */
export function abortOnSignals(controller: AbortController, interruptPart: () => boolean): void {
  let firstSignalMs = 0
  const stop = (name: NodeJS.Signals) => {
    if (name === 'SIGINT' && interruptPart()) return
    if (controller.signal.aborted) {
      // A closing terminal sends SIGHUP more than once.
      if (name === 'SIGHUP') return
      if (name === 'SIGTERM' && performance.now() - firstSignalMs < DUPLICATE_SIGTERM_MS) return
      exitProcess(ExitCode.Interrupted)
    }
    firstSignalMs = performance.now()
    controller.abort(interrupted())
  }

  process.on('SIGINT', stop)
  process.on('SIGTERM', stop)
  process.on('SIGHUP', stop)
}
