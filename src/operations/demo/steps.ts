/* Runs the demo's steps as child processes, just as a user would run them. */

import { type StdioOptions, spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { exitOf } from '../../sandbox/programs.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Count, Int } from '../../support/json-types.ts'
import { quoted } from '../../support/shell-words.ts'

export interface DemoOptions {
  /** The package directory, which contains bin/run.js and templates/samples. */
  readonly root: string
  /** The file descriptor that receives the steps' output. */
  readonly outputTo: 1 | 2
  readonly signal: AbortSignal
  /** Called before a step runs. */
  readonly onStep: (step: { readonly title: string; readonly command: string }) => void
}

export interface DemoResult {
  readonly steps: readonly {
    readonly title: string
    readonly command: string
    readonly exitCode: Int
    readonly elapsedMs: Count
  }[]
  readonly skipped: readonly { readonly what: string; readonly why: string }[]
}

/** Returns an exit code. */
type Work = () => Promise<number>

/** Announces and runs the demo's steps. A step throws `stopped.demo` on an unexpected exit code. */
export interface Guide {
  readonly root: string
  /** Also fires at the time limit. */
  readonly signal: AbortSignal
  /** Runs a zkops command that must exit with 0. */
  zkops(title: string, ...args: string[]): Promise<void>
  /** Runs a zkops command that may exit with any of the `expected` codes. */
  exiting(expected: readonly number[], title: string, ...args: string[]): Promise<void>
  /** Shows `command` as a user would type it, and runs `work` in its place. */
  step(title: string, command: string, work: Work): Promise<void>
  skip(what: string, why: string): void
  result(): DemoResult
}

export function guideOf(options: DemoOptions, signal: AbortSignal): Guide {
  const { root } = options
  const steps: DemoResult['steps'][number][] = []
  const skipped: DemoResult['skipped'][number][] = []
  const runStep = async (expected: readonly number[], title: string, command: string, work: Work) => {
    options.onStep({ title, command })
    const startedAt = performance.now()
    const exitCode = await work()
    steps.push({ title, command, exitCode, elapsedMs: Math.round(performance.now() - startedAt) })
    options.signal.throwIfAborted()
    if (!expected.includes(exitCode)) {
      throw new ZkopsError('stopped.demo', `the demo stopped: ${command} exited with code ${exitCode}`)
    }
  }
  const exiting: Guide['exiting'] = (expected, title, ...args) =>
    runStep(expected, title, ['zkops', ...args].map(quoted).join(' '), () =>
      runZkops(root, args, ['ignore', options.outputTo, 2], signal),
    )
  return {
    root,
    signal,
    exiting,
    zkops: (title, ...args) => exiting([0], title, ...args),
    step: (title, command, work) => runStep([0], title, command, work),
    skip: (what, why) => skipped.push({ what, why }),
    result: () => ({ steps, skipped }),
  }
}

/** Returns the exit code. */
export function runZkops(root: string, args: string[], stdio: StdioOptions, signal?: AbortSignal): Promise<number> {
  return exitOf(spawn(process.execPath, [join(root, 'bin/run.js'), ...args], { stdio }), signal)
}

/** Runs a zkops command and returns its standard output. */
export async function zkopsOutput(root: string, args: readonly string[], signal: AbortSignal): Promise<string> {
  const chunks: Buffer[] = []
  const child = spawn(process.execPath, [join(root, 'bin/run.js'), ...args], {
    signal,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk))
  await exitOf(child)
  return Buffer.concat(chunks).toString()
}

/** Returns the programs that are not in PATH. */
export function missingPrograms(programs: readonly string[]): readonly string[] {
  const pathEntries = (process.env.PATH ?? '').split(delimiter).filter((directory) => directory !== '')
  return programs.filter((program) => !pathEntries.some((directory) => existsSync(join(directory, program))))
}
