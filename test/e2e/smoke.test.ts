/* The one test of `npm test` that starts real servers: a three-member ensemble with default settings. */
import { expect, test } from 'vitest'
import { healthUntil, SKIP_LOAD_RULES } from '../helpers/commands/health-check.ts'
import { startDeployment } from '../helpers/servers/deployment.ts'

test('a default ensemble is checked live, and a killed member offline', { timeout: 600_000 }, async () => {
  await using deployment = await startDeployment()
  const live = ['--connect', deployment.connect, '--timeout', '30s']
  const json = async (...args) => JSON.parse((await deployment.zkops([...args, '--json'])).stdout)

  const canary = await json('health', 'canary', ...live)
  expect(canary.members.map(({ ok }) => ok)).toEqual([true, true, true])

  const follower = (await Promise.all([1, 2, 3].map(deployment.mode))).indexOf('follower') + 1
  await deployment.kill(follower)
  const degraded = await healthUntil([...live, ...SKIP_LOAD_RULES], ({ codes }) => codes.includes('health.no-spare'))
  expect(degraded.codes).toEqual(['health.no-spare', `health.member-down ${follower}`])
  expect(degraded.result.hasQuorum).toBe(true)

  const { dataDir, config } = deployment.member(follower)
  const dump = await deployment.zkops(['log', 'dump', dataDir])
  expect(dump.stdout).toMatch(/create\S* +\/zkops/)
  expect(await json('data', 'doctor', config)).toMatchObject({ prediction: { outcome: 'serves' }, remedies: [] })
})
