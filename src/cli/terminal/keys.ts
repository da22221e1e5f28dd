/*
 * Decodes the keys that a terminal sends. readline.emitKeypressEvents is not used because it reports parts of
 * escape sequences as typed characters: the terminal reply ESC [?62;c gives "6", "2", ";" and "c", and an arrow key after
 * an incomplete sequence gives "[" and "A". test/cli/screen.test.ts has both cases.
 */

const SEQUENCES: Readonly<Record<string, string>> = {
  '[A': 'up',
  '[B': 'down',
  '[C': 'right',
  '[D': 'left',
  '[H': 'home',
  '[F': 'end',
  '[1~': 'home',
  '[4~': 'end',
  '[5~': 'pageUp',
  '[6~': 'pageDown',
  '[7~': 'home',
  '[8~': 'end',
}

const CONTROLS: Readonly<Record<string, string>> = {
  '\x03': 'interrupt',
  '\x04': 'interrupt',
  '\x08': 'backspace',
  '\x7f': 'backspace',
  '\x0a': 'enter',
  '\x0d': 'enter',
  '\x0c': 'redraw',
  '\x1a': 'suspend',
  '\x1b': 'escape',
}

// SS3 sequences are treated like CSI sequences. A lone ESC is the Escape key.
const KEY = /\x1b[[O][0-9;?]*[ -/]*[@-~]|[\s\S]/gu

/** Matches an incomplete escape sequence at the end of the input. */
const INCOMPLETE_SEQUENCE = /\x1b(?:[[O][0-9;?]*[ -/]*)?$/

export interface DecodedKeys {
  /** Printable characters as they are, and other keys by name. Keys without a name are dropped. */
  readonly keys: readonly string[]
  /** A possibly incomplete sequence. Prepend it to the next input, or decode it as separate keys if none arrives. */
  readonly rest: string
}

export function readKeys(text: string): DecodedKeys {
  const rest = INCOMPLETE_SEQUENCE.exec(text)?.[0] ?? ''
  return { keys: decodeKeys(text.slice(0, text.length - rest.length)), rest }
}

export function decodeKeys(text: string): readonly string[] {
  return [...text.matchAll(KEY)].map(([input]) => keyName(input)).filter((name) => name !== undefined)
}

function keyName(input: string): string | undefined {
  const isSequence = input.length > 1 && input.startsWith('\x1b')
  if (isSequence) return SEQUENCES[`[${input.slice('\x1b['.length)}`]
  const isControl = input < ' ' || input === '\x7f'
  return isControl ? CONTROLS[input] : input
}
