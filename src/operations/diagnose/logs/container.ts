/*
 * The log that a container platform keeps. There is no cursor, so each read continues at the mark, which is the latest
 * timestamp read so far. The platforms repeat the lines at the start of a period, so those up to the mark are dropped.
 */

import type { Container } from '../../../net/platform/container.ts'
import { readLogsCommand } from '../../../net/platform/container-logs.ts'
import { outputStream } from '../../../net/remote/output-stream.ts'
import { lastLines, runCommand } from '../../../net/remote/run.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { type LogSource, linesOf, type Window } from './source.ts'

const NANOSECONDS_PER_MS = 1_000_000n

const NANOSECOND_DIGITS = 9

const OUTPUT_WAIT_MS = 2000

/** Captures a timestamp, and within it the time in seconds, the fraction and the zone. Compose adds "service | ". */
const TIMESTAMP = /^(?:\S+ +\| )?((\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d+))?(Z|[+-]\d\d:\d\d))(?: |\r?\n)/

/** The latest timestamp of a container's output, and the number of lines that have it. */
interface Mark {
  readonly text: string | undefined
  readonly nanoseconds: bigint
  readonly count: number
}

function advanceMark(mark: Mark, text: string | undefined, nanoseconds: bigint): Mark {
  if (nanoseconds < mark.nanoseconds) return mark
  return { text, nanoseconds, count: nanoseconds === mark.nanoseconds ? mark.count + 1 : 1 }
}

export function containerSource(container: Container, signal: AbortSignal): LogSource {
  return new ContainerLog(container, signal)
}

class ContainerLog implements LogSource {
  readonly name: string
  readonly isCertain = true
  readonly #container: Container
  readonly #isPod: boolean
  readonly #signal: AbortSignal
  #mark: Mark = { text: undefined, nanoseconds: 0n, count: 0 }
  /** By how many lines the output falls short of the window. If it fills the window, there may be earlier lines. */
  #missingLines = 0

  constructor(container: Container, signal: AbortSignal) {
    this.name = `${container.tool} logs`
    this.#container = container
    this.#isPod = container.platform === 'kubernetes'
    this.#signal = signal
  }

  hasEarlier(): boolean {
    return this.#missingLines <= 0
  }

  async *read(window?: Window): AsyncGenerator<string> {
    const isFirstRead = window !== undefined
    if (isFirstRead) {
      const text = window.sinceMs ? new Date(window.sinceMs).toISOString() : undefined
      this.#mark = { text, nanoseconds: 0n, count: 0 }
      this.#missingLines = window.lines ?? Number.POSITIVE_INFINITY
    }
    const tail = window?.lines === undefined ? [] : [`--tail=${window.lines}`]
    // The last lines before a crash are in the log of the previous container.
    if (this.#isPod) yield* this.#readAfterMark([...tail, '--previous'], isFirstRead)
    yield* this.#readAfterMark(tail, isFirstRead)
  }

  async *#readAfterMark(flags: readonly string[], isFirstRead: boolean): AsyncGenerator<string> {
    const acceptIfNew = this.#newLineFilter(isFirstRead)
    for await (const lines of linesOf(this.#runLogsCommand(flags))) {
      this.#missingLines -= lines.length
      yield lines.filter(acceptIfNew).join('')
    }
  }

  /**
   * Returns a filter for one read, which advances the mark with each line that it accepts. Several lines can share a
   * timestamp: if two were read at the time of the mark, the first two with that time are repeats, and a third is new.
   */
  #newLineFilter(isFirstRead: boolean): (line: string) => boolean {
    const startMark = this.#mark
    let repeatsToSkip = startMark.count
    return (line) => {
      const [, text, seconds, fraction = '', zone] = TIMESTAMP.exec(line) ?? []
      const timeMs = Date.parse(`${seconds}${zone}`)
      // A line without a timestamp cannot be told from its repetition.
      if (Number.isNaN(timeMs)) return isFirstRead
      const nanoseconds = BigInt(timeMs) * NANOSECONDS_PER_MS + BigInt(fraction.padEnd(NANOSECOND_DIGITS, '0'))
      if (nanoseconds < startMark.nanoseconds) return false
      if (nanoseconds === startMark.nanoseconds && repeatsToSkip > 0) {
        repeatsToSkip--
        return false
      }
      this.#mark = advanceMark(this.#mark, text, nanoseconds)
      return true
    }
  }

  #runLogsCommand(flags: readonly string[]): AsyncIterable<Buffer> {
    const { name } = this
    const command = { ...readLogsCommand(this.#container, '--timestamps', ...this.#sinceFlags(), ...flags), text: name }
    return outputStream(this.#signal, async (stream) => {
      const { exitCode, output: printed } = await runCommand(command, { ...stream, outputWaitMs: OUTPUT_WAIT_MS })
      // A pod that has never restarted has no previous log.
      if (exitCode === 0 || flags.includes('--previous')) return
      throw new ZkopsError('stopped.command', `${name} failed: ${lastLines(printed) || `exit code ${exitCode}`}`)
    })
  }

  #sinceFlags(): readonly string[] {
    const { text } = this.#mark
    // Compose 1 has no --since.
    if (text === undefined || this.#container.tool === 'docker-compose') return []
    return [this.#isPod ? `--since-time=${text}` : `--since=${text}`]
  }
}
