/* Runs templates/exec/sudo-check.sh, to learn whether sudo asks for a password, and whether it accepts one. */
import { PassThrough } from 'node:stream'
import { scriptTemplate } from '../../../support/script-template.ts'
import { commandSignal } from '../../../support/shutdown.ts'
import { runAsWritten } from '../run-as-written.ts'
import { scriptTimeoutMs } from '../time-limit.ts'
import type { SudoCall } from './call.ts'
import { PROMPT, PROMPT_FORMAT, promptReader } from './prompt.ts'

export interface Check {
  readonly hasAsked: boolean
  /** The exit code of sudo. Undefined if it has not run to its end. */
  readonly status: number | undefined
}

const STATUS = /^status (\d+)$/m

/** Sends the password at most once. Throws like `runCommand`. */
export async function checkSudo(sudo: SudoCall, password?: string): Promise<Check> {
  const answers = password === undefined ? 0 : 1
  const args = [`${answers}`, PROMPT_FORMAT, PROMPT, ...sudo.sudo]
  const invocation = sudo.replacedBy('sh', '-c', scriptTemplate('sudo-check.sh'), 'sh', ...args)

  let stdin: PassThrough
  let prompts = 0
  const input = (): PassThrough => {
    stdin = new PassThrough()
    stdin.write('\n')
    return stdin
  }
  const onOutput = promptReader(() => {
    prompts += 1
    if (prompts <= answers) stdin.write(`${password}\n`)
    else stdin.end()
  })
  const options = { timeoutMs: scriptTimeoutMs(), signal: commandSignal(), input, onOutput }
  const { stdout } = await runAsWritten({ ...invocation, text: `sudo on ${sudo.host}` }, options)
  const status = STATUS.exec(String(stdout))?.[1]
  return { hasAsked: prompts > 0, status: status === undefined ? undefined : Number(status) }
}
