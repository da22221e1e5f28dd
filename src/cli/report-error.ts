import { jsonText } from '../render/common/json.ts'
import { isCode } from '../support/errors.ts'
import { describeError } from './error-text.ts'
import { writeAll } from './terminal/stdout.ts'
import { terminalOf } from './terminal/terminal.ts'

/** Reports an error that occurs before there is a command, in the same format as ZkopsCommand.catch. */
export function reportError(error: unknown, argv: readonly string[]): void {
  const described = describeError(error, { bin: 'zkops', argv })
  process.exitCode = described.exitCode
  const isWritable = !isCode(error, 'stopped.output')
  if (argv.includes('--json') && isWritable) writeAll(1, Buffer.from(jsonText(described.json)))
  const { style } = terminalOf(process.stderr, { color: !argv.includes('--no-color') })
  writeAll(2, Buffer.from(described.text(style)))
}
