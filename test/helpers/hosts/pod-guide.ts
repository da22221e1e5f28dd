/* Runs the commands of the guide that repairs a pod, as they are printed. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { markdownTokens } from '../../../src/render/markdown/tokens.ts'
import { type CliResult, ROOT } from '../cli/run.ts'

function guideCommands(): readonly string[] {
  const tokens = markdownTokens(readFileSync(join(ROOT, 'docs/guides/repair-a-pod.md'), 'utf8'))
  return tokens.flatMap((token) => (token.type === 'code' ? token.text.trim().split('\n') : []))
}

/** Also runs the commands that hold and release the pod, as the repair prints them. Returns the output of all commands. */
export async function followGuide(shell: (script: string) => Promise<CliResult>): Promise<string> {
  let transcript = ''
  const run = async (command: string, expected: number): Promise<string> => {
    const { exitCode, stdout, stderr } = await shell(command)
    transcript += `$ ${command}\n${stdout}${stderr}`
    expect(exitCode, transcript).toBe(expected)
    return stdout + stderr
  }
  const [diagnose, refused, repair, ...checks] = guideCommands()
  await run(diagnose!, 1)
  for (const [command, exitCode] of [
    [refused!, 5],
    [repair!, 0],
  ] as const) {
    const printed = /(?<=To (?:hold|release) it, run:\s+)kubectl .*/.exec(await run(command, exitCode))
    expect(printed, transcript).not.toBeNull()
    await run(printed![0], 0)
  }
  for (const command of checks) await run(command, 0)
  return transcript
}
