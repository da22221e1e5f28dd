import { spawn } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { BIN, type CliResult } from '../cli/run.ts'

/** A running `zkops log tail -f`. */
export interface RunningTail {
  /** Returns the output so far. */
  stdout(): string
  stderr(): string
  /** Returns the zxids of the JSON lines printed so far. */
  zxids(): string[]
  /** Waits until `condition` holds. After `timeoutMs`, it kills the process and throws. */
  until(condition: () => boolean, timeoutMs?: number): Promise<void>
  /** Sends SIGINT and waits for the exit. */
  interrupt(): Promise<CliResult>
}

export function follow(args: readonly string[]): RunningTail {
  const child = spawn(process.execPath, [BIN, 'log', 'tail', '-f', ...args], {
    env: { ...process.env, NODE_ENV: undefined } as NodeJS.ProcessEnv,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const out: Buffer[] = []
  const err: Buffer[] = []
  child.stdout.on('data', (chunk: Buffer) => out.push(chunk))
  child.stderr.on('data', (chunk: Buffer) => err.push(chunk))
  const stdout = () => Buffer.concat(out).toString()
  const stderr = () => Buffer.concat(err).toString()
  const closed = new Promise<CliResult>((resolve) =>
    child.on('close', (exitCode, signal) => resolve({ exitCode, signal, stdout: stdout(), stderr: stderr() })),
  )
  return {
    stdout,
    stderr,
    zxids: () => zxidsOf(stdout()),
    async until(condition, timeoutMs = 20_000) {
      for (const end = Date.now() + timeoutMs; !condition();) {
        if (Date.now() > end) {
          child.kill('SIGKILL')
          throw new Error(`timed out after ${timeoutMs} ms\nstdout: ${stdout().slice(-2000)}\nstderr: ${stderr()}`)
        }
        await sleep(50)
      }
    },
    async interrupt() {
      child.kill('SIGINT')
      return closed
    },
  }
}

export function zxidsOf(jsonLines: string): string[] {
  return jsonLines
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => (JSON.parse(line) as { zxid: string }).zxid)
}
