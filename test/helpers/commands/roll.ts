import { vi } from 'vitest'
import { expectValid } from '../assertions/schema.ts'
import { zkops } from '../cli/run.ts'
import type { TestEnsemble } from '../servers/ensemble.ts'

export interface RollRun {
  readonly exitCode: number | null
  readonly signal: NodeJS.Signals | null
  readonly text: string
  readonly result: {
    readonly plan: {
      readonly steps: readonly { readonly target: string; readonly detail: string }[]
      readonly undo: string
    }
    readonly refused: { readonly code: string; readonly why: string } | null
    readonly outcome?: string
    readonly stepsDone?: number
    readonly undo?: string | null
    readonly stopped?: { readonly code: string; readonly why: string }
    readonly members?: readonly { readonly id: number; readonly state: string; readonly readyMs: number }[]
    readonly timing?: { readonly totalMs: number; readonly waitedMs: number; readonly waitedShare: number }
    readonly verified?: readonly { readonly check: string; readonly ok: boolean | null; readonly detail: string }[]
    readonly findings: readonly { readonly code: string }[]
    readonly changes?: readonly {
      readonly steps: readonly { readonly state: string }[]
      readonly failure: string | null
    }[]
    readonly files?: readonly { readonly id: number; readonly lines: readonly { readonly text: string }[] }[]
    readonly error?: { readonly code: string }
  }
}

export interface RollRunOptions {
  readonly env?: Readonly<Record<string, string>>
  readonly nodeArgs?: readonly string[]
  /** The flags that select the ensemble (default: its connect string). */
  readonly access?: readonly string[]
}

/** Runs `zkops roll` on a real ensemble and validates the result against its schema. */
export async function roll(
  ensemble: TestEnsemble,
  args: readonly string[],
  options: RollRunOptions = {},
): Promise<RollRun> {
  const { access = ['--connect', ensemble.connect], ...rest } = options
  const { exitCode, signal, stdout, stderr } = await zkops(['roll', ...args, ...access, '--json'], rest)
  const text = `${stderr}${stdout}`
  const result = stdout === '' ? {} : JSON.parse(stdout)
  if (stdout !== '' && result.error === undefined) await expectValid(`roll-${args[0]}`, result)
  return { exitCode, signal, text, result }
}

/** Returns the pids in the order of the server ids, with null for a stopped server. */
export async function pids(ensemble: TestEnsemble): Promise<readonly (number | null)[]> {
  return (await ensemble.observe()).servers.map(({ pid }) => pid)
}

/** Polls, because a busy server can miss the timeout of a single query. */
export function idOfState(ensemble: TestEnsemble, state: string): Promise<number> {
  const find = async () => {
    const found = (await ensemble.observe()).servers.find((server) => server.state === state)
    if (found === undefined) throw new Error(`none of ${ensemble.connect} is ${state}`)
    return found.id
  }
  return vi.waitFor(find, { timeout: 30_000, interval: 200 })
}
