/*
 * Several jobs share one state file through a generated month, or two days of it outside the full tier. The clock and the
 * queries of the members are mocked, and the state is written without a lock or a sync. Rules and text are real.
 */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import type { Overview } from '../../../src/ensemble/overview.ts'
import { type CheckOptions, checkHealth } from '../../../src/operations/health/check.ts'
import { createStyle } from '../../../src/render/common/style.ts'
import { healthText } from '../../../src/render/health/text.ts'
import { findTarget } from '../../helpers/cli/target.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { mailReader } from './month-reader.ts'
import { type Episode, generateEpisodes, IDS, type World, worldAt } from './month-world.ts'
import { MINUTE } from './rule-views.ts'

const observed = vi.hoisted(() => ({ overview: undefined as Overview | undefined, windows: [] }))
vi.mock('../../../src/ensemble/assess.ts', () => ({
  assessEnsemble: async () => ({ name: 'prod', tookMs: 1, overview: { ...observed.overview, at: new Date() } }),
}))
vi.mock('../../../src/operations/health/details.ts', () => ({
  collectDetails: async (overview: Overview) => ({
    overview,
    // The mock clock never jumps, so its origin is constant.
    details: { local: new Map(), certificates: [], clients: new Map(), clockOriginMs: 0 },
  }),
}))
vi.mock('../../../src/operations/health/read-planned.ts', () => ({
  readFromEnsemble: async () => ({ work: { windows: observed.windows, restarts: [], roll: null } }),
}))
vi.mock('node:timers/promises', async (original) => ({ ...(await original()), setTimeout: async () => {} }))
vi.mock('../../../src/operations/health/measure.ts', () => ({ measureLatency: () => {} }))
vi.mock('../../../src/operations/health/progress.ts', () => ({ measureProgress: () => {} }))
vi.mock('../../../src/operations/health/state-file.ts', () => ({
  withStateLock: (_file: string, _target: unknown, run: () => unknown) => run(),
  writeState(file: string, state: object) {
    writeFileSync(file, JSON.stringify({ form: 1, ...state }))
    return []
  },
}))

const DAYS = FULL ? 30 : 2
const SEED = Number(process.env.ZKOPS_MODEL_SEED ?? 1)
const SEEDS = Array.from({ length: Number(process.env.ZKOPS_MODEL_RUNS ?? 1) }, (_, i) => SEED + i)
const START = Date.UTC(2027, 0, 1) / MINUTE
/** The other rules would only cost time. The healthy month applies all of them. */
const AFFECTED = ['no-leader', 'no-spare', 'member-down', 'not-serving', 'open-files', 'restarted']

const JOBS: readonly { readonly every: number; readonly options: Partial<CheckOptions> }[] = [
  { every: 47, options: { only: ['disk-usage'] } },
  { every: 31, options: { output: 'prometheus', holdMs: 5 * MINUTE } },
  { every: 5, options: { output: 'changes', remindMs: 1440 * MINUTE } },
  { every: 60, options: { output: 'changes', remindMs: 240 * MINUTE, warn: ['open-files=85'] } },
  { every: 19, options: { output: 'quiet' } },
]

let directory: string
beforeEach(() => {
  // A disk would slow down the many runs.
  directory = mkdtempSync('/dev/shm/zkops-month-')
  vi.stubEnv('ZKOPS_MAINTENANCE_DIR', `${directory}/shared`)
  vi.useFakeTimers({ toFake: ['Date'] })
})
afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllEnvs()
  rmSync(directory, { recursive: true })
})

/** Returns the mails of the jobs with --changes, each of which its reader has accepted. */
async function runJobs(
  episodes: readonly Episode[],
  minutes: number,
  only: readonly string[],
): Promise<readonly string[]> {
  const target = { live: await findTarget({ connect: 'zk1:2181,zk2:2181,zk3:2181' }), state: `${directory}/state.json` }
  const flags = { only, skip: [], warn: [], critical: [], server: undefined, local: false, splayMs: 0 }
  const readers = JOBS.map(({ options }) => mailReader((options.remindMs ?? 0) / MINUTE))
  const previous: World[] = []
  const mails: string[] = []
  let hasWindow = false
  observed.windows = []
  const lastWindow = { from: 0, to: 0 }
  for (let minute = 0; minute < minutes; minute++) {
    for (const [i, { every, options }] of JOBS.entries()) {
      const world = minute % every === 0 ? worldAt(episodes, minute) : undefined
      if (!world?.hasRuns) continue
      vi.setSystemTime((START + minute) * MINUTE)
      observed.overview = world.overview
      if (world.hasWindow !== hasWindow) {
        lastWindow[hasWindow ? 'to' : 'from'] = minute
        const now = new Date().toISOString()
        if (hasWindow) observed.windows.at(-1).until = now
        else observed.windows.push({ from: now, until: '2999-01-01T00:00:00.000Z', why: 'work', by: 'ops' })
      }
      hasWindow = world.hasWindow
      const result = await checkHealth({ ...target, ...flags, ...options, signal: new AbortController().signal })
      const { starts } = previous[i] ?? world
      const compared = IDS.filter((id) => starts.has(id) && world.starts.has(id))
      const isPlanned = (start) => hasWindow || (start > lastWindow.from && start <= lastWindow.to)
      const restarted = compared.filter(
        (id) => !isPlanned(world.starts.get(id)) && starts.get(id) !== world.starts.get(id),
      )
      previous[i] = world
      if (options.only !== undefined) continue
      const warned = result.findings.filter(({ code, severity }) => code === 'health.restarted' && severity !== 'info')
      expect(warned.map(({ member }) => Number(member)).filter((id) => compared.includes(id))).toEqual(restarted)
      if (options.remindMs === undefined) continue
      const mail = result.changes!.length === 0 ? '' : healthText(result, createStyle({ color: false, unicode: false }))
      readers[i]!({ now: START + minute, faults: world.faults(options.warn ? 85 : 75), restarted, hasWindow }, mail)
      if (mail !== '') mails.push(mail)
    }
  }
  return mails
}

test.each(SEEDS)(
  'every fault that a run saw is mailed once, with its end: seed %i',
  { timeout: 900_000 },
  async (seed) => {
    const episodes = await generateEpisodes(seed, DAYS)
    const mails = await runJobs(episodes, DAYS * 1440, AFFECTED)
    expect(mails).not.toEqual([])
  },
)

test.each([
  ['inside', 72, false],
  ['after', 90, true],
])('a restart %s a window between two runs of a job', async (_, minute, isMailed) => {
  const episodes = [
    { kind: 'window', id: 1, from: 65, to: 80 },
    { kind: 'restart', id: 1, from: minute, to: minute },
  ]
  expect((await runJobs(episodes, 125, AFFECTED)).length > 0).toBe(isMailed)
})

test('a healthy ensemble sends no mail, despite windows and missed runs', { timeout: 900_000 }, async () => {
  const episodes = (await generateEpisodes(SEED, DAYS)).filter(({ kind }) => kind === 'window' || kind === 'no runs')
  expect(await runJobs(episodes, FULL ? DAYS * 1440 : 300, [])).toEqual([])
})
