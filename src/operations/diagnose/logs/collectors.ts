/* The logs that journald and container platforms keep. Each read continues at the last cursor or timestamp. */
import type { Container } from '../../../net/platform/container.ts'
import { logsCommand } from '../../../net/platform/container-logs.ts'
import type { Executor } from '../../../net/remote/command.ts'
import { outputStream } from '../../../net/remote/output-stream.ts'
import { lastLines, runCommand } from '../../../net/remote/run.ts'
import { packagedScript, runScript } from '../../../net/remote/script.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { JOURNAL_DENIED, NO_JOURNAL } from '../collect/read-logs.ts'
import { LineBuffer, type LogSource } from './source.ts'

const NANOSECONDS_PER_MS = 1_000_000n
const NANOSECOND_DIGITS = 9
const OUTPUT_WAIT_MS = 2000
/** Captures a timestamp, and within it the time in seconds, the fraction and the zone. Compose adds "service | ". */
const TIMESTAMP = /^(?:\S+ +\| )?((\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d+))?(Z|[+-]\d\d:\d\d))(?: |\r?\n)/

/** Each line keeps its line feed. */
async function* linesOf(output: AsyncIterable<Buffer>): AsyncGenerator<readonly string[]> {
  const buffer = new LineBuffer()
  const split = (text: string): readonly string[] => text.match(/[^\n]*\n/g) ?? []
  for await (const bytes of output) yield split(buffer.add(bytes))
  yield split(buffer.finish())
}

/** Only one flag is passed: with both, journalctl would print the first lines of the period instead of the last. */
function journalWindowFlag(lines: number | undefined, sinceMs: number): string {
  if (lines !== undefined) return `--lines=${lines}`
  const sinceSeconds = Math.max(1, Math.floor(sinceMs / 1000))
  return `--since=@${sinceSeconds}`
}

export function journalSource(executor: Executor, unit: string, isCertain: boolean, signal: AbortSignal): LogSource {
  let startFlags: readonly string[] = []
  // By how many lines the output falls short of the window. If it fills the window, there may be earlier lines.
  let missingLines = 0

  function journalOutput(args: string[]): AsyncIterable<Buffer> {
    return outputStream(signal, async (stream) => {
      const options = { ...stream, args, name: 'exec' }
      const { failure, exitCode, stderr } = await runScript(executor, packagedScript('log-stream'), options)
      if (failure !== undefined) throw failure
      // A unit that was only guessed need not be readable.
      if (!isCertain) return

      const isDenied = JOURNAL_DENIED.test(stderr)
      const hasFailed = exitCode !== 0 && stderr.trim() !== '' && !NO_JOURNAL.test(stderr)
      if (isDenied || hasFailed) {
        const reason = isDenied ? 'permission denied' : lastLines(stderr)
        throw new ZkopsError('input.unreadable', `cannot read the journal of ${unit}: ${reason}`)
      }
    })
  }

  return {
    name: `journalctl -u ${unit}`,
    isCertain,
    hasEarlier: () => missingLines <= 0,
    async *read(window) {
      if (window !== undefined) {
        const { lines, sinceMs = 0 } = window
        startFlags = [journalWindowFlag(lines, sinceMs)]
        missingLines = lines ?? Number.POSITIVE_INFINITY
      }

      const args = ['journal', '-u', unit, ...startFlags]
      const output = journalOutput(args)
      for await (const lines of linesOf(output)) {
        // The notices of journalctl start with "-- ". One of them has the cursor at which the next read continues.
        const cursor = lines.findLast((line) => line.startsWith('-- cursor: '))?.slice('-- cursor: '.length)
        if (cursor !== undefined) startFlags = [`--after-cursor=${cursor.trim()}`]
        const entries = lines.filter((line) => !line.startsWith('-- '))
        missingLines -= entries.length
        yield entries.join('')
      }
    },
  }
}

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
  const name = `${container.tool} logs`
  const isPod = container.platform === 'kubernetes'
  let mark: Mark = { text: undefined, nanoseconds: 0n, count: 0 }
  let missingLines = 0

  /** The platforms repeat the lines at the start of a period, so those up to the mark are dropped. */
  async function* readAfterMark(flags: readonly string[], isFirstRead: boolean): AsyncGenerator<string> {
    const startMark = mark
    // Compose 1 has no --since.
    const hasSince = container.tool !== 'docker-compose'
    const sinceFlag = isPod ? '--since-time' : '--since'
    const since = hasSince && startMark.text !== undefined ? [`${sinceFlag}=${startMark.text}`] : []
    // Docker forwards the container's standard error to its own.
    const command = { ...logsCommand(container, '--timestamps', ...since, ...flags), text: name, mergesOutput: !isPod }
    const output = outputStream(signal, async (stream) => {
      const { exitCode, output: printed } = await runCommand(command, { ...stream, outputWaitMs: OUTPUT_WAIT_MS })
      // A pod that has never restarted has no previous log.
      if (exitCode === 0 || flags.includes('--previous')) return
      throw new ZkopsError('stopped.command', `${name} failed: ${lastLines(printed) || `exit code ${exitCode}`}`)
    })

    // Several lines can share a timestamp. If two were read at the time of the mark, the first two with that time are
    // repeats, and a third is new. Accepting a line advances the mark.
    let repeatsToSkip = startMark.count
    const acceptIfNew = (line: string): boolean => {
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
      mark = advanceMark(mark, text, nanoseconds)
      return true
    }
    for await (const lines of linesOf(output)) {
      missingLines -= lines.length
      yield lines.filter(acceptIfNew).join('')
    }
  }

  return {
    name,
    isCertain: true,
    hasEarlier: () => missingLines <= 0,
    async *read(window) {
      if (window !== undefined) {
        mark = { text: window.sinceMs ? new Date(window.sinceMs).toISOString() : undefined, nanoseconds: 0n, count: 0 }
        missingLines = window.lines ?? Number.POSITIVE_INFINITY
      }
      const tail = window?.lines === undefined ? [] : [`--tail=${window.lines}`]
      // The last lines before a crash are in the log of the previous container.
      if (isPod) yield* readAfterMark([...tail, '--previous'], window !== undefined)
      yield* readAfterMark(tail, window !== undefined)
    },
  }
}
