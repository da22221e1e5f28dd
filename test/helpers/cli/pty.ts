import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { BIN, ROOT } from './run.ts'

export interface PtyEnd {
  /** The exit code, or the negated number of the signal that ended the program. */
  readonly code: number
  readonly before: string
  /** Null if the terminal was hung up. */
  readonly after: string | null
}

export interface Pty {
  readonly end: Promise<PtyEnd>
  /** Returns all output so far. */
  output(): string
  /** Returns the lines on the screen, without trailing spaces. */
  screen(): readonly string[]
  send(keys: string): void
  resize(rows: number, columns: number): void
  signal(name: NodeJS.Signals): void
  hangup(): void
  /** Waits until the screen matches. The error at the timeout includes the screen. */
  until(matches: (screen: string) => boolean, timeoutMs?: number): Promise<string>
}

export interface PtyOptions {
  readonly rows?: number
  readonly columns?: number
  readonly env?: Readonly<Record<string, string | undefined>>
  readonly cwd?: string
  /** The arguments for Node, used by `zkopsInPty`. */
  readonly nodeArgs?: readonly string[]
}

/** Runs zkops in a real pseudo-terminal (default: 80 columns and 24 rows). */
export function zkopsInPty(args: readonly string[], options: PtyOptions = {}): Pty {
  return inPty([process.execPath, ...(options.nodeArgs ?? []), BIN, ...args], options)
}

/** Runs any program in a real pseudo-terminal. */
export function inPty(command: readonly string[], options: PtyOptions = {}): Pty {
  let size = { rows: options.rows ?? 24, columns: options.columns ?? 80 }
  const helper = join(ROOT, 'test/helpers/cli/pty.py')
  const child = spawn('python3', [helper, String(size.rows), String(size.columns), ...command], {
    env: { ...process.env, NODE_ENV: undefined, TERM: 'xterm', LANG: 'C.UTF-8', ...options.env } as NodeJS.ProcessEnv,
    cwd: options.cwd,
    stdio: ['pipe', 'pipe', 'inherit'],
  })
  let output = ''
  let resizedAt = 0
  const end = new Promise<PtyEnd>((resolve, reject) => {
    child.on('error', reject)
    child.on('close', () => reject(new Error(`the terminal ended: ${output}`)))
    createInterface(child.stdout).on('line', (line) => {
      const event = JSON.parse(line) as { out?: string } & Partial<PtyEnd>
      if (event.out !== undefined) output += Buffer.from(event.out, 'base64').toString('latin1')
      if (event.code !== undefined) resolve(event as PtyEnd)
    })
  })
  end.catch(() => {})
  child.stdin.on('error', () => {})
  const sendCommand = (message: object) => child.stdin.write(`${JSON.stringify(message)}\n`)
  const text = () => Buffer.from(output, 'latin1').toString('utf8')
  const screen = () =>
    renderScreen(Buffer.from(output.slice(resizedAt), 'latin1').toString('utf8'), size.rows, size.columns)
  return {
    end,
    output: text,
    screen,
    send: (keys) => sendCommand({ send: keys }),
    resize(rows, columns) {
      size = { rows, columns }
      resizedAt = output.length
      sendCommand({ resize: [rows, columns] })
    },
    signal: (name) => sendCommand({ signal: name }),
    hangup: () => sendCommand({ hangup: true }),
    async until(matches, timeoutMs = 15_000) {
      const deadline = performance.now() + timeoutMs
      for (;;) {
        const shown = screen().join('\n')
        if (matches(shown)) return shown
        if (performance.now() > deadline) throw new Error(`the screen did not match in time:\n${shown}`)
        await new Promise((resolve) => setTimeout(resolve, 50))
      }
    },
  }
}

/** Emulates the escape sequences that zkops uses: cursor positions, clearing and the alternate screen. Others throw. */
function renderScreen(text: string, rows: number, columns: number): readonly string[] {
  const blank = () => Array.from({ length: rows }, () => new Array<string>(columns).fill(' '))
  let main = blank()
  let cells = main
  let [row, column] = [0, 0]
  const put = (char: string) => {
    if (column < columns) cells[row]![column] = char
    column = Math.min(column + 1, columns)
  }
  const newline = () => {
    if (row < rows - 1) row++
    else cells.push(...[cells.shift()!.fill(' ')])
  }
  for (const [part] of text.matchAll(/\x1b\[[0-9;?]*[@-~]|[\s\S]/gu)) {
    if (part === '\r') column = 0
    else if (part === '\n') newline()
    else if (!part.startsWith('\x1b')) put(part)
    else if (/m$|\?25[hl]$|\?7[hl]$/.test(part)) continue
    else if (part === '\x1b[?1049h') cells = blank()
    else if (part === '\x1b[?1049l') cells = main
    else if (part === '\x1b[2J') for (const line of cells) line.fill(' ')
    else if (part === '\x1b[K') cells[row]!.fill(' ', Math.min(column, columns - 1))
    else if (part === '\x1b[J') {
      cells[row]!.fill(' ', column)
      for (const line of cells.slice(row + 1)) line.fill(' ')
    } else if (part.endsWith('H')) {
      const [r = 1, c = 1] = part.slice(2, -1).split(';').filter(Boolean).map(Number)
      row = Math.min(r, rows) - 1
      column = Math.min(c, columns) - 1
    } else throw new Error(`unsupported escape sequence ${JSON.stringify(part)}`)
  }
  main = cells
  return main.map((line) => line.join('').trimEnd())
}
