import { openSync } from 'node:fs'
import { attempt } from '../../support/errors.ts'

export interface Keyboard {
  readonly input: NodeJS.ReadableStream
  close(): void
}

/** The user's terminal, even if standard input is a pipe or a file. Undefined if a question on stderr would not be seen. */
export function openKeyboard(): Keyboard | undefined {
  if (!process.stderr.isTTY) return undefined
  if (process.stdin.isTTY) return { input: process.stdin, close() {} }
  const descriptor = attempt(() => openSync('/dev/tty', 'r'))
  if (descriptor === undefined) return undefined
  const { ReadStream } = process.getBuiltinModule('node:tty')
  const input = new ReadStream(descriptor)
  return { input, close: () => input.destroy() }
}
