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

export interface Screen {
  readonly size: FrameSize
  /** Each line must fit the width. Lines beyond the height are dropped. */
  draw(lines: readonly string[]): void
  close(): void
}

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
const DEFAULT_ROWS = 24
/** As a process id, 0 stands for the whole process group. */
const PROCESS_GROUP = 0
/** How long to wait for the rest of an escape sequence, which a slow connection can split. */
const SEQUENCE_MS = 50
const RESUME_MS = 50

/** Whether there is a terminal that can move its cursor. */
export function hasScreen(output: NodeJS.WriteStream, environment: NodeJS.ProcessEnv = process.env): boolean {
  return output.isTTY === true && environment.TERM !== 'dumb' && environment.TERM !== ''
}

export function openScreen({ key, redraw }: ScreenEvents): Screen {
  const { stdin: input, stdout: output } = process
  const isInputTty = input.isTTY === true
  let previousFrame: readonly string[] = []
  let isOpen = false

  const enter = () => {
    isOpen = true
    previousFrame = []
    if (isInputTty) input.setRawMode(true)
    writeAll(1, Buffer.from(ENTER + CLEAR_SCREEN))
  }
  const leave = () => {
    if (!isOpen) return
    isOpen = false
    // Both calls fail if the terminal has been closed, and then the error can be neither handled nor reported.
    if (isInputTty) attempt(() => input.setRawMode(false))
    attempt(() => writeAll(1, Buffer.from(LEAVE)))
  }
  const repaint = () => {
    previousFrame = []
    redraw()
  }

  const onResume = () => {
    if (!isOpen) enter()
    repaint()
  }
  let resumeTimer: NodeJS.Timeout | undefined
  const suspend = () => {
    leave()
    process.kill(PROCESS_GROUP, 'SIGTSTP')
    // Without a job-control shell the process is not stopped, so no SIGCONT arrives.
    resumeTimer = setTimeout(onResume, RESUME_MS)
  }
  const onHangup = () => {
    leave()
    exitByHangup()
  }

  const dispatchKeys = (names: readonly string[]) => {
    for (const name of names) {
      if (name === 'suspend') suspend()
      else if (name === 'interrupt') process.kill(process.pid, 'SIGINT')
      else if (name === 'redraw') repaint()
      else key(name)
    }
  }
  const { onInput, cancel: cancelInput } = keyReader(dispatchKeys)

  process.on('exit', leave)
  // Leave the alternate screen before an exception is printed, or the report would disappear with it.
  process.on('uncaughtExceptionMonitor', leave)
  process.on('SIGHUP', onHangup)
  process.on('SIGCONT', onResume)
  output.on('resize', repaint)
  if (isInputTty) {
    input.on('data', onInput)
    input.on('end', onHangup)
    input.on('error', onHangup)
  }
  enter()

  return {
    get size() {
      return { columns: (output.columns || DEFAULT_COLUMNS) - 1, rows: output.rows || DEFAULT_ROWS }
    },
    draw(lines) {
      if (!isOpen) return
      const { rows } = this.size
      const frame = lines.slice(0, rows)
      const text = frameDiff(previousFrame, frame)
      previousFrame = frame
      if (text !== '') writeAll(1, Buffer.from(text))
    },
    close() {
      leave()
      clearTimeout(resumeTimer)
      cancelInput()
      process.off('exit', leave)
      process.off('uncaughtExceptionMonitor', leave)
      process.off('SIGHUP', onHangup)
      process.off('SIGCONT', onResume)
      output.off('resize', repaint)
      if (isInputTty) input.off('data', onInput).off('end', onHangup).off('error', onHangup).pause()
    },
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
