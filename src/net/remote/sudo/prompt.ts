/* The prompt by which sudo asks for the password, which is the only cause for sending it. */
import { randomBytes } from 'node:crypto'

const TOKEN = randomBytes(8).toString('hex')

/** The value of -p. sudo prints %% as %, so output that repeats the command line, as with `ssh -v`, is no prompt. */
export const PROMPT_FORMAT = `zkops%%${TOKEN}`
export const PROMPT = `zkops%${TOKEN}`

/** Without -k, whether sudo asks would depend on its cache of earlier logins. */
export const ASKING_OPTIONS = ['-k', '-S', '-p', PROMPT_FORMAT] as const

/** sudo-rs puts the prompt in brackets, and adds that of PAM. */
const PRINTED_PROMPT = new RegExp(String.raw`\[sudo[\w-]*: ${PROMPT}\] (?:[^:\n]*: )?|${PROMPT}`, 'g')

export const withoutPrompts = (text: string): string => text.replace(PRINTED_PROMPT, '')

export function bytesWithoutPrompts(bytes: Buffer): Buffer {
  return bytes.includes(PROMPT) ? Buffer.from(withoutPrompts(bytes.toString('latin1')), 'latin1') : bytes
}

/** Returns a function that takes the pieces of one stream, and calls `onPrompt` for each prompt in it. */
export function promptReader(onPrompt: () => void): (piece: Buffer | string) => void {
  let rest = ''
  return (piece) => {
    const parts = `${rest}${piece}`.split(PROMPT)
    rest = parts.pop()!.slice(-PROMPT.length)
    for (const _ of parts) onPrompt()
  }
}
