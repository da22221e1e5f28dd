import { createInterface, type Interface } from 'node:readline'
import { addAbortSignal } from 'node:stream'
import { LIMITS, tooLarge } from '../../support/limits.ts'
import { type KeyListener, withHistorySearch } from './history-search.ts'

export interface LineReader {
  prompt(): string
  /** Never rejects. */
  complete(line: string): Promise<readonly [candidates: string[], word: string]>
  /** If the last line has failed or was declined, the lines that were pasted with it are discarded. */
  hasFailed(): boolean
  /** Oldest first. */
  readonly history: readonly string[]
}

export const isInteractive = (): boolean => process.stdin.isTTY === true && process.stdout.isTTY === true

/** The lines of standard input, with editing, history and completion on a terminal. Ctrl-C discards a line. */
export function inputLines(reader: LineReader, signal: AbortSignal): AsyncGenerator<string> {
  return isInteractive() ? typedLines(reader, signal) : pipedLines(signal)
}

async function* pipedLines(signal: AbortSignal): AsyncGenerator<string> {
  try {
    yield* boundedLines(addAbortSignal(signal, process.stdin).setEncoding('utf8'))
  } catch (error) {
    if (!signal.aborted) throw error
  }
}

async function* typedLines(reader: LineReader, signal: AbortSignal): AsyncGenerator<string> {
  let partialLine: string | undefined = ''
  while (partialLine !== undefined && !signal.aborted) {
    const input: TypedInput = await prompt(reader, partialLine, signal)
    partialLine = input.partialLine
    for (const line of input.lines) {
      yield line
      if (!reader.hasFailed()) continue
      if (partialLine !== undefined) partialLine = ''
      break
    }
  }
}

/** Splits text at each CR and LF, so CRLF adds an empty line. Throws `input.too-long`, after the lines before it. */
export async function* boundedLines(chunks: AsyncIterable<string>): AsyncGenerator<string> {
  let line = ''
  let bytes = 0
  for await (const chunk of chunks) {
    for (const [i, piece] of chunk.split(/[\r\n]/).entries()) {
      if (i > 0) {
        yield line
        line = ''
        bytes = 0
      }
      line += piece
      bytes += Buffer.byteLength(piece)
      if (bytes > LIMITS.shellLine.bytes) throw tooLarge('-', LIMITS.shellLine)
    }
  }
  if (line !== '') yield line
}

interface TypedInput {
  /** Several, if they were pasted. */
  readonly lines: readonly string[]
  /** The start of the next line. Undefined at the end of the input. */
  readonly partialLine: string | undefined
}

/** The terminal is released after each line, because a command may ask for confirmation or start an editor. */
function prompt(reader: LineReader, partialLine: string, signal: AbortSignal): Promise<TypedInput> {
  const lines: string[] = []
  const editor = createInterface({
    input: process.stdin,
    output: process.stdout,
    prompt: reader.prompt(),
    history: reader.history.toReversed(),
    historySize: reader.history.length + 1,
    signal,
    completer: (line: string, done: (error: null, result: [string[], string]) => void) =>
      void reader.complete(line).then((result) => done(null, [...result])),
  })
  addHistorySearch(editor, reader.history)
  return new Promise((resolve) => {
    const finish = (nextLineStart: string): void => {
      resolve({ lines, partialLine: nextLineStart })
      editor.close()
    }
    editor.on('line', (line) => {
      lines.push(line)
      // Pasted lines arrive in the same turn as the first.
      if (lines.length === 1) queueMicrotask(() => finish(editor.line))
    })
    editor.on('SIGINT', () => {
      process.stdout.write(editor.line === '' ? '^C (to leave, type exit or press Ctrl-D)\n' : '^C\n')
      finish('')
    })
    // A terminal that has hung up fails when its mode is reset.
    for (const end of ['close', 'error']) editor.on(end, () => resolve({ lines, partialLine: undefined }))
    editor.prompt()
    editor.write(partialLine)
  })
}

/** Puts the search between the keyboard and a new editor, whose listener is the last one. */
function addHistorySearch(editor: Interface, history: readonly string[]): void {
  const edit = process.stdin.listeners('keypress').at(-1) as KeyListener | undefined
  // With TERM=dumb, the editor takes no control keys.
  if (edit === undefined || process.env.TERM === 'dumb') return
  const listener = withHistorySearch(editor, history, edit)
  process.stdin.off('keypress', edit).on('keypress', listener)
  editor.once('close', () => process.stdin.off('keypress', listener))
}
