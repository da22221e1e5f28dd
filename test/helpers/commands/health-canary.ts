/* Runs `health canary`, once or in the background. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { withSession } from '../../../src/net/client/session.ts'
import type { CanaryResult } from '../../../src/operations/health/canary/run.ts'
import { expectValid } from '../assertions/schema.ts'
import { BIN, type CliOptions, zkops } from '../cli/run.ts'

export const STEPS = ['create', 'read', 'watch', 'delete']
/** Raises the timeout and disables the latency warnings, which a busy machine would trigger. */
export const LENIENT_LIMITS = [
  '--timeout',
  '20s',
  '--warn',
  ...STEPS.flatMap((step) => [`${step}=off`, `${step}-p50=off`, `${step}-p99=off`]),
]
const NO_CRITICAL_LIMITS = ['--critical', ...STEPS.flatMap((step) => [`${step}-p50=off`, `${step}-p99=off`])]

export async function canary(connect: string, args: readonly string[] = [], options: CliOptions = {}) {
  const all = ['health', 'canary', '--connect', connect, ...LENIENT_LIMITS, ...NO_CRITICAL_LIMITS, ...args, '--json']
  const { exitCode, stdout, stderr } = await zkops(all, options)
  expect(stdout, stderr).toMatch(/^\{/)
  const result = JSON.parse(stdout) as CanaryResult
  if (!('error' in result)) await expectValid('health-canary', result)
  return {
    exitCode,
    result,
    codes: (result.findings ?? []).map(({ code, member }) => `${code}${member ? ` ${member}` : ''}`),
  }
}

/** Starts a long-running canary and waits until it has created znodes below `parent`. */
export async function startCanary(connect: string, parent = '/zkops-canary') {
  const args = ['health', 'canary', '--connect', connect, '--performance', '--rounds', '100000', '--parent', parent]
  const child = spawn(process.execPath, [BIN, ...args, ...LENIENT_LIMITS, ...NO_CRITICAL_LIMITS], { stdio: 'ignore' })
  await withSession({ connect, timeoutMs: 30_000 }, async (session) => {
    for (const until = performance.now() + 30_000; performance.now() < until; await sleep(5)) {
      const names = await session.children(parent).then(
        ({ names: all }) => all,
        () => [],
      )
      if (names.length > 0) return
    }
    throw new Error(`the canary created no znode below ${parent}`)
  })
  return child
}

export const stopCanary = async (child: ReturnType<typeof spawn>, signal: NodeJS.Signals) => {
  const closed = once(child, 'close')
  child.kill(signal)
  return (await closed)[0] as number | null
}

export async function until(condition: () => Promise<boolean>, timeoutMs: number): Promise<boolean> {
  const deadline = performance.now() + timeoutMs
  while (!(await condition())) {
    if (performance.now() > deadline) return false
    await sleep(500)
  }
  return true
}
