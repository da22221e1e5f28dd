/*
 * A full-screen terminal session that draws frames and reads keys.
 *
 * - It uses the alternate screen, so the previous content is restored. The cursor and line wrapping are off.
 * - Each frame is one write of the changed lines, or of all lines after a resize.
 * - The terminal is restored however the process ends (quit, SIGINT, SIGTERM, SIGHUP, an exception, a closed output),
 *     because every path goes through `close` or the exit handler. Ctrl-Z restores the terminal until `fg`.
 */

import type { FrameSize } from '../../render/ensemble/top.ts'
import { attempt } from '../../support/errors.ts'
import { exitByHangup } from './exit.ts'
import { decodeKeys, readKeys } from './keys.ts'
import { writeAll } from './stdout.ts'
import { DEFAULT_COLUMNS } from './terminal.ts'

export interface ScreenEvents {
  /** Receives a character, or the name of a special key (see keys.ts). */
  readonly key: (key: string) => void
  /** Called after a resize, and when the process resumes. */
  readonly redraw: () => void
}

const CLEAR_SCREEN = '\x1b[H\x1b[2J'
const CLEAR_TO_LINE_END = '\x1b[K'
/** Switches to the alternate screen, hides the cursor and disables line wrapping. */
const ENTER = '\x1b[?1049h\x1b[?25l\x1b[?7l'
/** Undoes ENTER. */
const LEAVE = '\x1b[?7h\x1b[?25h\x1b[?1049l'
const STDOUT_FD = 1
const DEFAULT_ROWS = 24
/** As a process id, 0 stands for the whole process group. */
const PROCESS_GROUP = 0
/** How long to wait for the rest of an escape sequence, which a slow connection can split. */
const SEQUENCE_MS = 50
const RESUME_MS = 50

/** Whether there is a terminal that can move its cursor. */
export function hasScreen(output: NodeJS.WriteStream): boolean {
  return output.isTTY === true && process.env.TERM !== 'dumb' && process.env.TERM !== ''
}

let currentScreen: Screen | undefined

/** Gives the terminal and the keys to a prompt, and then shows the screen again, if there is one. */
export const withoutScreen = <T>(prompt: () => Promise<T>): Promise<T> => currentScreen?.lend(prompt) ?? prompt()

export class Screen {
  private readonly events: ScreenEvents
  private readonly isInputTty = process.stdin.isTTY === true
  private readonly keys = keyReader((names) => this.dispatchKeys(names))
  private previousFrame: readonly string[] = []
  /** False while the process is suspended, and after `close`. */
  private isOpen = false
  private resumeTimer: NodeJS.Timeout | undefined

  constructor(events: ScreenEvents) {
    this.events = events
  }

  open(): void {
    currentScreen = this
    process.on('exit', this.leave)
    // Leave the alternate screen before an exception is printed, or the report would disappear with it.
    process.on('uncaughtExceptionMonitor', this.leave)
    process.on('SIGHUP', this.onHangup)
    process.on('SIGCONT', this.onResume)
    process.stdout.on('resize', this.repaint)
    if (this.isInputTty) {
      process.stdin.on('data', this.keys.onInput)
      process.stdin.on('end', this.onHangup)
      process.stdin.on('error', this.onHangup)
    }
    this.enter()
  }

  get size(): FrameSize {
    return { columns: (process.stdout.columns || DEFAULT_COLUMNS) - 1, rows: process.stdout.rows || DEFAULT_ROWS }
  }

  /** Each line must fit the width. Lines beyond the height are dropped. */
  draw(lines: readonly string[]): void {
    if (!this.isOpen) return
    const { rows } = this.size
    const frame = lines.slice(0, rows)
    const text = frameDiff(this.previousFrame, frame)
    this.previousFrame = frame
    if (text !== '') writeAll(STDOUT_FD, Buffer.from(text))
  }

  async lend<T>(prompt: () => Promise<T>): Promise<T> {
    this.close()
    const answer = await prompt()
    this.open()
    if (this.isInputTty) process.stdin.resume()
    this.repaint()
    return answer
  }

  close(): void {
    currentScreen = undefined
    this.leave()
    clearTimeout(this.resumeTimer)
    this.keys.cancel()
    process.off('exit', this.leave)
    process.off('uncaughtExceptionMonitor', this.leave)
    process.off('SIGHUP', this.onHangup)
    process.off('SIGCONT', this.onResume)
    process.stdout.off('resize', this.repaint)
    if (this.isInputTty) {
      process.stdin.off('data', this.keys.onInput).off('end', this.onHangup).off('error', this.onHangup).pause()
    }
  }

  private dispatchKeys(names: readonly string[]): void {
    for (const name of names) {
      if (name === 'suspend') this.suspend()
      else if (name === 'interrupt') process.kill(process.pid, 'SIGINT')
      else if (name === 'redraw') this.repaint()
      else this.events.key(name)
    }
  }

  private suspend(): void {
    this.leave()
    process.kill(PROCESS_GROUP, 'SIGTSTP')
    // Without a job-control shell the process is not stopped, so no SIGCONT arrives.
    this.resumeTimer = setTimeout(this.onResume, RESUME_MS)
  }

  private enter(): void {
    this.isOpen = true
    this.previousFrame = []
    if (this.isInputTty) process.stdin.setRawMode(true)
    writeAll(STDOUT_FD, Buffer.from(ENTER + CLEAR_SCREEN))
  }

  private readonly leave = (): void => {
    if (!this.isOpen) return
    this.isOpen = false
    // Both calls fail if the terminal has been closed, and then the error can be neither handled nor reported.
    if (this.isInputTty) attempt(() => process.stdin.setRawMode(false))
    attempt(() => writeAll(STDOUT_FD, Buffer.from(LEAVE)))
  }

  private readonly repaint = (): void => {
    this.previousFrame = []
    this.events.redraw()
  }

  private readonly onResume = (): void => {
    if (!this.isOpen) this.enter()
    this.repaint()
  }

  private readonly onHangup = (): void => {
    this.leave()
    exitByHangup()
  }
}

/** Decodes input to keys. The start of an escape sequence is held back until its rest arrives, or is overdue. */
function keyReader(dispatchKeys: (names: readonly string[]) => void): { onInput(data: Buffer): void; cancel(): void } {
  let pendingInput = ''
  let timer: NodeJS.Timeout | undefined
  const onInput = (data: Buffer) => {
    clearTimeout(timer)
    const decodedInput = readKeys(pendingInput + data.toString('utf8'))
    pendingInput = decodedInput.rest
    if (pendingInput !== '') {
      timer = setTimeout(() => {
        const pendingKeys = decodeKeys(pendingInput)
        pendingInput = ''
        dispatchKeys(pendingKeys)
      }, SEQUENCE_MS)
    }
    dispatchKeys(decodedInput.keys)
  }
  return { onInput, cancel: () => clearTimeout(timer) }
}

/** Returns the output that turns the screen `before` into `after`. If `before` is empty, it clears the screen first. */
export function frameDiff(before: readonly string[], after: readonly string[]): string {
  let output = before.length === 0 ? CLEAR_SCREEN : ''
  for (const [i, line] of after.entries()) {
    if (line !== before[i]) output += replaceLine(i, line)
  }
  for (let i = after.length; i < before.length; i++) output += replaceLine(i, '')
  return output
}

function replaceLine(index: number, text: string): string {
  const moveToLineStart = `\x1b[${index + 1};1H`
  return moveToLineStart + text + CLEAR_TO_LINE_END
}
