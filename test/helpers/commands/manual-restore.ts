/* The procedure "Restore without zkops" of the manual. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { ROOT, run } from '../cli/run.ts'

/** Runs the commands as they are written, except for the restore point, and returns the data directory. */
export async function restoreByHand(repo: string, until?: string): Promise<string> {
  const [, section = ''] = readFileSync(join(ROOT, 'docs/formats.md'), 'utf8').split('### Restore without zkops')
  const script = section.match(/^ {4}.*$/gm)!.join('\n')
  const edited = until === undefined ? script : script.replace(/UNTIL=\w+/, `UNTIL=${until}`)
  const { exitCode, stderr } = await run('sh', ['-ec', `rm -rf restored\n${edited}`], { cwd: repo })
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' })
  return join(repo, 'restored')
}
