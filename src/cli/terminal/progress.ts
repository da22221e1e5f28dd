import { fstatSync } from 'node:fs'
import { printable } from '../../render/common/style.ts'
import type { Progress } from '../../support/progress.ts'

const MIN_LINE_WIDTH = 20
const FIRST_DRAW_MS = 500
const REDRAW_MS = 100

/** The stream that shows a progress line. All operations of a command share that line. */
let drawnOn: NodeJS.WriteStream | undefined

function clearProgressLine(): void {
  drawnOn?.write('\r\x1b[K')
  drawnOn = undefined
}

/** Keeps output to the terminal from continuing the line. Redirected output leaves the line in place. */
export function clearProgressBefore(fd: number): void {
  if (drawnOn !== undefined && fstatSync(fd).isCharacterDevice()) clearProgressLine()
}

/**
 * Shows progress as one line, redrawn at most ten times a second after the first half second. Each step gets its own
 * line. The rate and the remaining time appear after one second.
 */
export function terminalProgress(stream: NodeJS.WriteStream): Progress {
  let label = ''
  let total: number | undefined
  let unit: 'bytes' | 'items' = 'items'
  let startedAt = 0
  let drawnAt = 0
  return {
    start(newLabel, newTotal, newUnit = 'items') {
      clearProgressLine()
      label = printable(newLabel)
      total = newTotal
      unit = newUnit
      startedAt = performance.now()
      drawnAt = startedAt + FIRST_DRAW_MS - REDRAW_MS
    },
    update(done) {
      const now = performance.now()
      if (now - drawnAt < REDRAW_MS) return
      drawnAt = now
      const seconds = (now - startedAt) / 1000
      const text = progressLine(label, done, total, unit, seconds)
      clearProgressLine()
      stream.write(text.slice(0, Math.max(MIN_LINE_WIDTH, (stream.columns || 80) - 1)))
      drawnOn = stream
    },
    step(text) {
      clearProgressLine()
      stream.write(`${printable(text)}\n`)
    },
    finish: clearProgressLine,
  }
}

/** Prints only the steps, one plain line each. Used if stderr is not a terminal. */
export function plainProgress(stream: NodeJS.WritableStream): Progress {
  return { start() {}, update() {}, step: (text) => void stream.write(`${printable(text)}\n`), finish() {} }
}

function progressLine(label: string, done: number, total: number | undefined, unit: string, seconds: number): string {
  const formatAmount = (n: number) => (unit === 'bytes' ? `${(n / 1e6).toFixed(1)} MB` : String(Math.round(n)))
  const progressText = total === undefined ? formatAmount(done) : `${formatAmount(done)} of ${formatAmount(total)}`
  if (seconds < 1 || done <= 0) return `${label} ${progressText}`
  const rate = done / seconds
  const etaText = total === undefined ? '' : `, ${Math.max(0, Math.ceil((total - done) / rate))} s left`
  return `${label} ${progressText}, ${formatAmount(rate)}/s${etaText}`
}
