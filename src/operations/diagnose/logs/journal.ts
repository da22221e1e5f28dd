/* The log that journald keeps for a unit. A read without a window continues at the cursor of the previous one. */

import type { Executor } from '../../../net/remote/command.ts'
import { outputStream } from '../../../net/remote/output-stream.ts'
import { lastLines } from '../../../net/remote/run.ts'
import { packagedScript, runScript } from '../../../net/remote/script.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { JOURNAL_DENIED, NO_JOURNAL } from '../collect/log-sections.ts'
import { DeniedSource, type LogSource, linesOf } from './source.ts'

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

      const failed = `cannot read the journal of ${unit}`
      if (JOURNAL_DENIED.test(stderr)) throw new DeniedSource(`${failed}: permission denied`)
      const hasFailed = exitCode !== 0 && stderr.trim() !== '' && !NO_JOURNAL.test(stderr)
      if (hasFailed) throw new ZkopsError('input.unreadable', `${failed}: ${lastLines(stderr)}`)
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

      for await (const lines of linesOf(journalOutput(['journal', '-u', unit, ...startFlags]))) {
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
