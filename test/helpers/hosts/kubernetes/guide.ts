/* Runs the commands of the Kubernetes guide, as they are printed. */

import { expect } from 'vitest'
import type { CliResult } from '../../cli/run.ts'
import { codeBlocks, readPage } from '../../documents/examples.ts'
import type { RecordedPage } from '../../documents/recorded-page.ts'

export const GUIDE = 'docs/guides/kubernetes.md'

/** The text of the guide from this heading to the next. */
const sectionOf = (heading: string): string =>
  readPage(GUIDE)
    .split(/^##+ /m)
    .find((section) => section.startsWith(`${heading}\n`))!

export const commandsUnder = (heading: string): string[] =>
  codeBlocks(sectionOf(heading))
    .filter(({ language }) => language === undefined)
    .flatMap(({ examples }) => examples.map(({ command }) => command))

/** The first YAML block of a section. */
export const yamlUnder = (heading: string): string => /```yaml\n(.*?)```/s.exec(sectionOf(heading))![1]!

/** The first block of commands that zkops has printed for a hold or a release by hand. */
export function printedCommands(output: string): string {
  const block = /(?:^ {2}(?:until )?kubectl .*\n)+/m.exec(output)
  expect(block, output).not.toBeNull()
  return block![0]
}

/**
 * Returns the output of all commands. `byHand` replaces --hold with the commands that the repair prints. With `page`, the
 * output must be what the guide shows.
 */
export async function followRepair(
  shell: (script: string) => Promise<CliResult>,
  { byHand = false, page }: { byHand?: boolean; page?: RecordedPage } = {},
): Promise<string> {
  let transcript = ''
  const run = async (command: string, expected: number): Promise<string> => {
    const { exitCode, stdout, stderr } = await shell(command)
    transcript += `$ ${command}\n${stdout}${stderr}`
    expect(exitCode, transcript).toBe(expected)
    return stdout + stderr
  }
  const follow = async (command: string, expected: number, flags = ''): Promise<string> => {
    const output = await run(`${command} ${flags} 2>&1`, expected)
    page?.expectOutput(command, output)
    return output
  }

  const [diagnose, repair, ...checks] = commandsUnder('Repair a pod that crashes')
  const withoutHold = repair.replace(' --hold', '')
  await follow(diagnose, 1)
  const refusal = await run(`${withoutHold} --execute 2>&1`, 5)
  if (byHand) {
    await run(printedCommands(refusal), 0)
    await run(printedCommands(await run(`${withoutHold} --execute`, 1)), 0)
  }
  await follow(byHand ? withoutHold : repair, 0, '--execute')
  for (const command of checks) await follow(command, 0)
  return transcript
}
