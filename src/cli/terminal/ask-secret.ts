import { ZkopsError } from '../../support/errors.ts'
import { openKeyboard } from './keyboard.ts'

export class NoTerminalError extends ZkopsError {}

/** Prompts for a secret without echoing it. Throws `usage` without a terminal. */
export async function askSecret(question: string, signal: AbortSignal): Promise<string> {
  const keyboard = openKeyboard()
  if (keyboard === undefined) {
    throw new NoTerminalError('usage', 'cannot prompt for the password: no terminal', {
      hint: 'Set ZKOPS_PASSWORD or pass --password-file.',
    })
  }
  const [{ createInterface }, { Writable }] = await Promise.all([
    import('node:readline/promises'),
    import('node:stream'),
  ])
  const nullOutput = new Writable({ write: (_chunk, _encoding, done) => done() })
  const terminal = createInterface({ input: keyboard.input, output: nullOutput, terminal: true })
  // The echo is off by now, so a program that answers at once does not show the secret.
  process.stderr.write(question)
  try {
    const closed = new Promise<string>((_, reject) =>
      terminal.once('close', () => reject(new ZkopsError('usage', 'no password was entered'))),
    )
    return await Promise.race([terminal.question('', { signal }), closed])
  } finally {
    terminal.close()
    keyboard.close()
    process.stderr.write('\n')
  }
}
