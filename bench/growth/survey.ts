/* Times jobs on two sizes of one input, and reports the outliers. All times are processor times. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { quoted } from '../../src/support/shell-words.ts'
import { type Command, type Run, runOnce } from '../measure.ts'
import type { Row } from '../rows.ts'
import type { Job, Values } from './jobs.ts'

export interface Inputs {
  readonly name: string
  readonly small: Values
  /** Ten times the small one. */
  readonly large: Values
  /** Together, these read the large input once. */
  readonly plainRead: readonly Command[]
}

interface Measured {
  readonly job: Job
  readonly large: Run
  /** Absent if the large input costs too little for any growth to show. */
  readonly small: Run | undefined
}

const WORST_TIMES = 10
const WORST_PEAKS = 3
const MAX_GROWTH = 12
/** Differences below these are noise. */
const NOISE = { cpuMs: 100, peakMiB: 16 } as const
/** No command may need a descriptor for each log. */
const LIMITS: Command = ['prlimit', '--nofile=128', 'timeout', '600']
const TERMINAL: Command = ['env', '-u', 'NO_COLOR', 'TERM=xterm-256color', 'PAGER=cat', 'script', '--quiet', '--return']
/** A command may report findings. */
const EXITS = [0, 1]

export const zkops = (root: string, ...args: string[]): Command => [process.execPath, join(root, 'bin/run.js'), ...args]

function runJob(root: string, job: Job, values: Values): Run {
  const command = zkops(root, ...job.argv(values))
  const line = job.inTerminal
    ? [...TERMINAL, '--command', command.map((word) => quoted(word)).join(' '), '/dev/null']
    : command
  try {
    return runOnce([...LIMITS, ...line], EXITS)
  } finally {
    rmSync(String(values.output), { recursive: true, force: true })
  }
}

const fastest = (run: () => Run, rounds: number): Run =>
  Array.from({ length: rounds }, run).reduce((a, b) => (b.cpuMs < a.cpuMs ? b : a))

/** The start-up is subtracted, because it would hide the growth of small inputs. */
function growthOf({ small, large }: Measured, startUp: Run, of: keyof typeof NOISE): number {
  return small === undefined ? 0 : (large[of] - startUp[of]) / Math.max(small[of] - startUp[of], NOISE[of])
}

const growsTooFast = (measured: Measured, startUp: Run): boolean =>
  growthOf(measured, startUp, 'cpuMs') > MAX_GROWTH || growthOf(measured, startUp, 'peakMiB') > MAX_GROWTH

function measure(root: string, job: Job, inputs: Inputs, startUp: Run, rounds = 1): Measured {
  const large = fastest(() => runJob(root, job, inputs.large), rounds)
  const canGrowTooFast = growsTooFast({ job, large, small: startUp }, startUp)
  const small = canGrowTooFast ? fastest(() => runJob(root, job, inputs.small), rounds) : undefined
  const measured = { job, large, small }
  // One slow run on a shared machine is no evidence.
  return rounds === 1 && growsTooFast(measured, startUp) ? measure(root, job, inputs, startUp, 2) : measured
}

const figures = ({ cpuMs, peakMiB }: Run): string => `${(cpuMs / 1000).toFixed(2)} s, ${peakMiB.toFixed(0)} MiB`
const note = (job: string, value: string): Row => ({ job, value, target: '', ok: null })

export function* survey(root: string, jobs: readonly Job[], inputs: Inputs): Generator<Row> {
  const startUp = fastest(() => runOnce(zkops(root, 'log', 'verify', join(root, 'test/fixtures/examples')), EXITS), 3)
  const plainMs = inputs.plainRead.reduce((sum, command) => sum + fastest(() => runOnce(command, EXITS), 3).cpuMs, 0)
  yield note(`${inputs.name}: a plain read`, `${(plainMs / 1000).toFixed(2)} s`)

  const results: Measured[] = []
  for (const job of jobs) {
    try {
      results.push(measure(root, job, inputs, startUp))
    } catch (error) {
      const [why] = /exited with .*/.exec((error as Error).message) ?? [String(error)]
      // Some options apply only to servers, or only to files.
      const isUsageError = why.startsWith('exited with 2')
      yield {
        job: job.name,
        value: isUsageError ? 'not applicable' : 'failed',
        target: why,
        ok: isUsageError ? null : false,
      }
    }
  }

  const worst = (of: keyof Run, count: number) => results.toSorted((a, b) => b.large[of] - a.large[of]).slice(0, count)
  for (const { job, large } of new Set([...worst('cpuMs', WORST_TIMES), ...worst('peakMiB', WORST_PEAKS)])) {
    yield note(job.name, `${(large.cpuMs / plainMs).toFixed(1)} x (${figures(large)})`)
  }
  const target = `<= ${MAX_GROWTH} x for 10 x the input`
  const outliers = results.filter((measured) => growsTooFast(measured, startUp))
  for (const { job, small, large } of outliers) {
    yield { job: job.name, value: `${figures(small!)} to ${figures(large)}`, target, ok: false }
  }
  const compared = results.filter(({ small }) => small !== undefined).length
  const value = `${results.length} jobs, ${compared} large enough to compare`
  yield { job: `${inputs.name}: time and memory in proportion`, value, target, ok: outliers.length === 0 }
}
