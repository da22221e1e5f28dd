/* Runs a command honestly, and then once for each case that its steps suggest. */
import { appendFileSync } from 'node:fs'
import { afterAll, expect } from 'vitest'
import type { CliResult } from '../helpers/cli/run.ts'
import type { Host } from '../helpers/hosts/host.ts'
import { evenlySpaced, SEED, sampled } from '../helpers/runner/sample.ts'
import { createCanaries, type Link, plantLinks, removeCanaries } from './canaries.ts'
import { type Case, casesAimed, casesBefore, casesBetween, familyOf, type KindAt, linksBefore } from './cases.ts'
import { entryOf, type Step, watchSteps } from './steps.ts'

export interface Stage {
  readonly name: string
  /** The host of the server's user. */
  readonly host: Host
  /** Limits the cases that are not aimed. */
  readonly maxCases?: number | undefined
  /** Restores the state before the command. */
  reset(): Promise<unknown>
  /** A run that is not honest may break the server, so it should not wait long for it. */
  run(isHonest: boolean): Promise<CliResult>
}

export type Judge = ReturnType<typeof canaryJudge>

/** A command that has lost this many races has failed anyway, and each further one costs a run. */
const MAX_LOST_RACES = 2
/** The number of aimed cases outside the full tier. */
const AIMED_SAMPLE = 2
const SHOWN_LINES = 8

/** The limit of a job's cases, which ZKOPS_CANARY_CASES overrides. */
export const caseLimit = (usual: number | undefined): number | undefined =>
  Number(process.env.ZKOPS_CANARY_CASES) || usual

function record(text: string): void {
  const file = process.env.ZKOPS_TEST_TRANSCRIPT
  if (file !== undefined) appendFileSync(file, `${text}\n`)
}

/** Returns a function that fails the test for any harm, whatever the exit code. The counts are printed at the end. */
export function canaryJudge(subject: string) {
  const counts = new Map<string, { failed: number; all: number }>()
  afterAll(() => {
    const parts = [...counts].map(([kind, { failed, all }]) => `${failed} of ${all} ${kind}`)
    console.log(`${subject}, failed cases: ${parts.join(', ')}`)
  })
  return (kind: string, title: string, { exitCode, stdout, stderr }: CliResult, harm: readonly string[]): void => {
    const { failed, all } = counts.get(kind) ?? { failed: 0, all: 0 }
    counts.set(kind, { failed: failed + Number(harm.length > 0), all: all + 1 })
    const verdict = `${harm.length > 0 ? 'FAILED' : 'passed'} ${kind}: ${title}: exit ${exitCode}`
    record([`=== ${verdict}`, ...harm, stdout + stderr].join('\n'))
    expect.soft(harm.slice(0, SHOWN_LINES), verdict).toEqual([])
  }
}

function kindsOn(host: Host): KindAt {
  return (path) => {
    const entry = entryOf(host, path)
    if (entry === undefined) return 'missing'
    return entry.isDirectory() ? 'directory' : 'file'
  }
}

/** A command that ends at one link says nothing about the others. */
function maskedLinks(links: readonly Link[], steps: readonly Step[], result: CliResult): readonly Link[] {
  if (result.exitCode === 0) return []
  const touched = steps.filter(({ changes }) => changes).flatMap(({ replaceable }) => replaceable)
  const isReached = ({ path }: Link): boolean =>
    touched.includes(path) || result.stderr.includes(path.split('/').slice(-2).join('/'))
  const reached = links.filter(isReached)
  const done = (reached.length > 0 ? reached : links.slice(0, 1)).map(({ path }) => familyOf(path))
  return links.filter(({ path }) => !done.includes(familyOf(path)))
}

/** The first result is undefined if the step did not occur, or if the server's user could make no link. */
async function runCase({ name, host, reset, run }: Stage, each: Case, judge: Judge) {
  await reset()
  await removeCanaries(host)
  let links: readonly Link[] = []
  let findHarm: (() => Promise<readonly string[]>) | undefined
  const plant = async (step?: Step): Promise<void> => {
    if (step?.name !== each.step) return
    const wanted = each.links(kindsOn(host), step)
    findHarm = await createCanaries(host, wanted)
    links = await plantLinks(host, wanted)
  }
  await plant()
  const { result, steps } = await watchSteps(host, () => run(false), plant)
  if (links.length === 0) {
    record(`=== no link: ${name}: before ${each.step ?? 'the command'}`)
    return undefined
  }
  const harm = await findHarm!()
  const planted = links.map(({ path, kind }) => `${path} -> ${kind}`).join(', ')
  judge(each.timing, `${name}: before ${each.step ?? 'the command'}, ${planted}`, result, harm)
  return { isHarmed: harm.length > 0, masked: each.step === undefined ? maskedLinks(links, steps, result) : [] }
}

export async function sweep(stage: Stage, judge: Judge): Promise<void> {
  const { name, host, maxCases } = stage
  await stage.reset()
  const { result, steps } = await watchSteps(
    host,
    () => stage.run(true),
    async () => {},
  )
  const trace = steps.filter(({ changes }) => changes).map((s) => `${s.isRoot ? 'root' : 'user'} ${s.name} ${s.path}`)
  record([`=== honest: ${name}: exit ${result.exitCode}`, ...trace, result.stdout + result.stderr].join('\n'))
  expect(result.exitCode, result.stdout + result.stderr).toBe(0)
  expect(trace, "the changes below the directories of the server's user").not.toEqual([])

  // The first case can use the state in which the paths are examined.
  await stage.reset()
  let isFresh = true
  const reset = async (): Promise<void> => {
    if (!isFresh) await stage.reset()
    isFresh = false
  }
  const all = [...casesBefore(steps, kindsOn(host)), ...casesBetween(steps, kindsOn(host), SEED)]
  const pending = [...(maxCases === undefined ? all : evenlySpaced(all, maxCases))]
  const outcomes = []
  for (const each of pending) {
    const outcome = await runCase({ ...stage, reset }, each, judge)
    outcomes.push(outcome)
    if (maxCases === undefined && outcome?.masked.length) pending.push(linksBefore(outcome.masked))
  }
  let lostRaces = 0
  for (const each of sampled(casesAimed(steps), AIMED_SAMPLE)) {
    const outcome = await runCase({ ...stage, reset }, each, judge)
    outcomes.push(outcome)
    if (outcome?.isHarmed && ++lostRaces === MAX_LOST_RACES) break
  }
  expect(outcomes.filter(Boolean), 'the cases in which a link was made').not.toEqual([])
}
