/* Runs the demo's steps as child processes, just as a user would run them. */
import { spawn } from 'node:child_process'
import { access } from 'node:fs/promises'
import { delimiter, join } from 'node:path'

type Output = number | 'ignore'

/** Returns the child's exit code. On an interruption, the child is given time to clean up. */
export function run(
  program: string,
  args: readonly string[],
  signal: AbortSignal | undefined,
  stdio: ['ignore', Output, Output],
): Promise<number> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { stdio })
    const stop = () => child.kill('SIGTERM')
    signal?.addEventListener('abort', stop)
    child.on('error', reject)
    child.on('close', (code) => {
      signal?.removeEventListener('abort', stop)
      resolve(code ?? 1)
    })
  })
}

/** Runs a zkops command and returns its standard output. */
export async function zkopsOutput(root: string, args: readonly string[], signal: AbortSignal): Promise<string> {
  const chunks: Buffer[] = []
  const child = spawn(process.execPath, [join(root, 'bin/run.js'), ...args], {
    signal,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk))
  await new Promise((resolve, reject) => child.on('close', resolve).on('error', reject))
  return Buffer.concat(chunks).toString()
}

/** Returns the programs that are not in PATH. */
export async function missingPrograms(programs: readonly string[]): Promise<readonly string[]> {
  const pathEntries = (process.env.PATH ?? '').split(delimiter).filter((directory) => directory !== '')
  const found = await Promise.all(
    programs.map(async (program) => {
      const hits = await Promise.allSettled(pathEntries.map((directory) => access(join(directory, program))))
      return hits.some(({ status }) => status === 'fulfilled')
    }),
  )
  return programs.filter((_, i) => !found[i])
}
