import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { BIN } from './run.ts'

const REPORT_PEAK =
  "data:text/javascript,import{readFileSync}from'node:fs';process.on('exit',()=>process.stderr.write('peak '+/VmHWM:\\s+(\\d+)/.exec(readFileSync('/proc/self/status','latin1'))[1]+' KiB'))"

/**
 * Runs zkops and returns its peak resident memory. `resourceUsage` would start from the peak of the parent process.
 * Throws for another exit code, because a command that fails early needs little memory.
 */
export async function peakMemoryMiB(expectedExitCode: number, ...args: string[]): Promise<number> {
  const child = spawn(process.execPath, ['--import', REPORT_PEAK, BIN, ...args], {
    stdio: ['ignore', 'ignore', 'pipe'],
    // Node would parse the extra CA certificates at every start.
    env: { ...process.env, NODE_ENV: undefined, NODE_EXTRA_CA_CERTS: undefined } as NodeJS.ProcessEnv,
  })
  const [stderr, [exitCode]] = await Promise.all([text(child.stderr), once(child, 'exit')])
  if (exitCode !== expectedExitCode) throw new Error(`exit code ${exitCode}, not ${expectedExitCode}: ${stderr}`)
  const match = /peak (\d+) KiB/.exec(stderr)
  if (match === null) throw new Error(stderr)
  return Number(match[1]) / 1024
}

/** The limit for a command that streams its input. */
export const STREAMING_LIMIT_MIB = 96
