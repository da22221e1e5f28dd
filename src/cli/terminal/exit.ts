/* Exits the process safely even if its terminal has been closed. */
import { fstatSync, writeSync } from 'node:fs'
import { systemErrorCode } from '../../support/errors.ts'

/** A terminal that has hung up rejects even an empty write. */
export function isTerminalHungUp(fd: number): boolean {
  try {
    if (fstatSync(fd).isCharacterDevice()) writeSync(fd, new Uint8Array(), 0, 0)
    return false
  } catch (error) {
    return systemErrorCode(error) === 'EIO'
  }
}

export const isAnyTerminalHungUp = (): boolean => [0, 1, 2].some(isTerminalHungUp)

/** Runs the exit handlers, which delete temporary files, and then dies from SIGHUP. */
export function exitByHangup(): void {
  process.once('exit', () => {
    process.removeAllListeners('SIGHUP')
    process.kill(process.pid, 'SIGHUP')
  })
  process.exit()
}

/** A normal exit resets the terminal, and Node.js aborts if the terminal has been closed. */
export function exitProcess(code: number | string): void {
  if (isAnyTerminalHungUp()) exitByHangup()
  else process.exit(code)
}
