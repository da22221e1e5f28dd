/* The processes that hold namespaces open. Each exits when its input closes, so none outlives the test process. */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { ROOT } from '../cli/run.ts'
import { ownControlGroup } from './control-group.ts'

export const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

export interface Namespaces {
  /** The process to pass to nsenter. Throws once it has exited, because the number may then be another process's. */
  pid(): number
  /** What the script printed after its process id. */
  readonly lines: readonly string[]
  close(): Promise<void>
}

const FILES = join(ROOT, 'test/helpers/hosts/files')

/** A control group namespace gets a new group as its root. */
function launcherOf(flags: readonly string[]): readonly string[] {
  if (!flags.includes('--cgroup')) return ['unshare']
  const parent = ownControlGroup()
  if (parent === undefined) throw new Error('a host with systemd needs a writable cgroup2 mount')
  return ['bash', join(FILES, 'control-group.sh'), parent, 'unshare']
}

/** Runs one of files/ under `unshare` with these flags, and waits until it prints "ready". */
export async function unshare(
  flags: readonly string[],
  script: string,
  args: readonly string[] = [],
  env: Readonly<Record<string, string>> = {},
): Promise<Namespaces> {
  const [program, ...words] = [...launcherOf(flags), ...flags, 'bash', join(FILES, script), ...args]
  const child = spawn(program!, words, { env: { PATH, ...env } })
  const exited = new Promise<void>((resolve) => child.once('close', () => resolve()))
  let stdout = ''
  let stderr = ''
  child.stdin.on('error', () => {})
  child.stderr.on('data', (chunk: Buffer) => (stderr += chunk))
  await new Promise<void>((resolve, reject) => {
    child.once('error', reject)
    child.stdout.on('data', (chunk: Buffer) => (stdout += chunk).endsWith('ready\n') && resolve())
    void exited.then(() => reject(new Error(`${script} ${args[0] ?? ''} failed: ${stderr}`)))
  })
  const [pid, ...lines] = stdout.trimEnd().split('\n').slice(0, -1)
  return {
    pid() {
      if (child.stdin.writableEnded || child.exitCode !== null || child.signalCode !== null) {
        throw new Error(`${args[0] ?? script} has ended`)
      }
      return Number(pid)
    },
    lines,
    close() {
      child.stdin.end()
      return exited
    },
  }
}
