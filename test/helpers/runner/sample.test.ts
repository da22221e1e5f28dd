import { afterEach, expect, test, vi } from 'vitest'

const RELEASES = ['3.4', '3.5', '3.6', '3.7', '3.8']

/** The module reads its variables when it loads. */
function load(full: boolean, seed = 1) {
  vi.stubEnv('ZKOPS_TEST_FULL', full ? '1' : undefined)
  vi.stubEnv('ZKOPS_MODEL_SEED', String(seed))
  vi.resetModules()
  return import('./sample.ts')
}

afterEach(() => vi.unstubAllEnvs())

test('outside the full tier, a scenario runs on its usual releases, or else on the newest', async () => {
  const { scenarioReleases } = await load(false)
  expect(scenarioReleases(RELEASES)).toEqual(['3.8'])
  expect(scenarioReleases(RELEASES, ['3.4', '3.7'])).toEqual(['3.4', '3.7'])
})

test('in the full tier, consecutive seeds reach every release between the oldest and the newest', async () => {
  const selected = []
  for (const seed of [1, 2, 3]) selected.push((await load(true, seed)).scenarioReleases(RELEASES, ['3.6']))
  expect(selected).toEqual(['3.7', '3.6', '3.5'].map((between) => ['3.4', between, '3.8']))
})

test('a sample of fault steps includes the last, and the full tier has all', async () => {
  const steps = (await load(false)).faultSteps(31, 3)
  expect([steps.length, steps.at(-1)]).toEqual([4, 31])
  expect((await load(true)).faultSteps(4, 1)).toEqual([1, 2, 3, 4])
})

test.each([1, 2, 3])('the full tier runs each of %i releases once', async (count) => {
  const releases = RELEASES.slice(0, count)
  expect((await load(true)).scenarioReleases(releases)).toEqual(releases)
})
