/* Verdicts and remedies on ensembles that zkops did not create. */

import { utimesSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { completeResult } from '../../../src/cli/advice/complete.ts'
import { withRemedies } from '../../../src/ensemble/remedies.ts'
import { CANARY_FINDINGS, CANARY_REMEDIES } from '../../../src/operations/health/canary/findings.ts'
import { HEALTH_FINDINGS } from '../../../src/operations/health/findings.ts'
import { RULES } from '../../../src/operations/health/rules/index.ts'
import type { Finding } from '../../../src/support/finding.ts'
import { expectValid } from '../../helpers/assertions/schema.ts'
import { RUNS } from '../../helpers/cli/invocation.ts'
import { canary } from '../../helpers/commands/health-canary.ts'
import { health, healthUntil, SKIP_LOAD_RULES, type Verdict } from '../../helpers/commands/health-check.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scenarioReleases } from '../../helpers/runner/sample.ts'
import { type Deployment, startDeployment } from '../../helpers/servers/deployment.ts'

const PATIENT = ['--timeout', '30s', ...SKIP_LOAD_RULES]
const TIMEOUT_MS = 300_000
const RELEASES = scenarioReleases(['3.5', '3.8', '3.9', '3.10'], ['3.9'])
const check = (...args: string[]): Promise<Verdict> => health([...args, ...PATIENT])
const statesOf = ({ members }: Verdict): string[] => members.map(({ state }) => state).sort()

async function rolesOf(deployment: Deployment): Promise<{ leader: number; followers: [number, number] }> {
  const leader = (await Promise.all([1, 2, 3].map(deployment.mode))).indexOf('leader') + 1
  return { leader, followers: [1, 2, 3].filter((id) => id !== leader) as [number, number] }
}

/** Runs the commands of these remedies as printed. */
async function runRemedies(deployment: Deployment, findings: readonly Finding[]): Promise<void> {
  const commands = new Set(findings.flatMap(({ remedy }) => /: (zkops .*)$/.exec(remedy ?? '')?.[1] ?? []))
  expect(commands.size).toBeGreaterThan(0)
  for (const command of commands) {
    const { exitCode, stdout, stderr } = await deployment.shell(command)
    // An idle ensemble has no digests to compare, and these deployments have no certificates.
    const hasNothingToCheck = stdout.includes('not every member could be compared') || stdout.includes('certs.none')
    const results = hasNothingToCheck ? [4] : [0, 1]
    expect.soft(results, `${command}\n${stdout}${stderr}`).toContain(exitCode)
    expect.soft(stdout, command).not.toBe('')
  }
}

/** Provokes one remedy. On the newest release, the full tier also runs those of the whole catalogue. */
async function checkRemedies(deployment: Deployment, connect: string, zookeeper: string): Promise<void> {
  const state = join(deployment.dir, 'check state.json')
  const { result } = await check('--connect', connect, '--state', state, '--critical', 'outstanding=0')
  await expectValid('health-check', result)
  const catalogue = Object.entries(
    FULL && zookeeper === RELEASES.at(-1) ? { ...HEALTH_FINDINGS, ...CANARY_FINDINGS } : {},
  ).map(([code, { remedy }]): Finding => ({ code, remedy, severity: 'info', message: '' }))
  const remedyOf = ({ code }: Finding) => CANARY_REMEDIES[code] ?? RULES.find((rule) => rule.code === code)?.remedy
  const worded = withRemedies(catalogue, { state }, remedyOf)
  const selection = { source: 'connect', flags: ` --connect ${connect}`, servers: [] } as const
  // These hosts have no sshd, so no remedy is given an address that leads to them.
  const run = { ...RUNS.port, selection, widerAddress: undefined }
  await runRemedies(deployment, [...result.findings, ...completeResult(worded, run)])
}

describe.each(RELEASES)('%s', { timeout: TIMEOUT_MS }, (zookeeper) => {
  test.runIf(FULL).for(['*', 'srvr'])('loopback client addresses, whitelist %s', async (whitelist) => {
    const properties = { '4lw.commands.whitelist': whitelist }
    await using deployment = await startDeployment({ layout: 'loopback-clients', zookeeper, properties })
    const { leader, followers } = await rolesOf(deployment)
    for (const id of [leader, followers[0]]) {
      const { connect, config } = deployment.member(id)
      const status = id === leader && whitelist === '*' ? 'ok' : 'warning'
      for (const verdict of [await check('--connect', connect), await check('--config', config)]) {
        expect.soft(verdict, verdict.codes.join()).toMatchObject({ status, result: { hasQuorum: true } })
        expect.soft(verdict.members.map(({ state }) => state === 'unknown')).toEqual([1, 2, 3].map((one) => one !== id))
      }
      expect.soft((await canary(connect)).result).toMatchObject({ status, members: [{ id, ok: true }] })
    }
    const { connect, config } = deployment.member(leader)
    const roll = await deployment.zkops([
      'roll',
      'restart',
      '--config',
      config,
      '--exec',
      'true {id}',
      '--dry-run',
      '--json',
    ])
    expect.soft(roll.exitCode, roll.stdout).toBe(5)
    await checkRemedies(deployment, connect, zookeeper)
    await deployment.kill(followers[0])
    const degraded = await healthUntil(['--connect', connect, ...PATIENT], ({ status }) => status !== 'ok')
    expect(degraded.status).toBe(whitelist === '*' ? 'critical' : 'warning')
  })

  test('one reachable member proves a quorum until it is lost', async () => {
    await using deployment = await startDeployment({ layout: 'partly-reachable', zookeeper })
    const { connect } = deployment.member(1)
    const inventory = ['--inventory', deployment.writeInventory(), '--state', join(deployment.dir, 'state.json')]
    const codes = ['health.member-unreachable 2', 'health.member-unreachable 3']
    const advertised = deployment.members.map(({ host, ports }) => `${host}:${ports.client}`).join(',')
    for (const target of [
      ['--connect', connect],
      ['--connect', advertised],
      [...inventory, '--no-local'],
    ]) {
      expect.soft(await check(...target)).toMatchObject({ status: 'warning', codes, result: { hasQuorum: true } })
    }
    expect.soft((await canary(connect)).codes).toEqual(['canary.unreachable 2', 'canary.unreachable 3'])
    const { stdout } = await deployment.zkops(['ensemble', 'status', '--connect', connect, '--timeout', '30s'])
    expect.soft(stdout).toContain('1 of 3 voters synced, 2 not seen')
    expect.soft((await deployment.zkops(['roll', 'restart', '--dry-run'])).exitCode).toBe(5)
    await checkRemedies(deployment, connect, zookeeper)
    await deployment.kill(2, 3)
    expect((await check(...inventory)).codes).toContain('health.no-quorum')
  })

  test.runIf(FULL)('weights count although the AdminServer omits them', async () => {
    await using deployment = await startDeployment({ layout: 'weighted', zookeeper })
    const inventory = ['--inventory', deployment.writeInventory(), '--state', join(deployment.dir, 'state.json')]
    const { connect } = deployment.member(1)
    const { result } = await check(...inventory, '--warn', 'disk-usage=0')
    expect.soft(result).toMatchObject({ quorum: { serving: 3, canLose: 0 }, majorityAssumed: false })
    const watched = await deployment.zkops(['ensemble', 'top', '--count', '2', '--format', 'jsonl', '--timeout', '30s'])
    expect.soft(watched.stdout.match(/"canLose":\d/g)).toEqual(['"canLose":0', '"canLose":0'])
    await runRemedies(
      deployment,
      result.findings.filter(({ member }) => member === '1'),
    )
    await checkRemedies(deployment, connect, zookeeper)
  })

  test.runIf(FULL).for(['static', 'wildcard'] as const)('%s: healthy, degraded and restarted', async (layout) => {
    const properties = layout === 'wildcard' ? { '4lw.commands.whitelist': '*' } : {}
    await using deployment = await startDeployment({ layout, zookeeper, properties })
    const { followers } = await rolesOf(deployment)
    const { connect, config } = deployment.member(followers[0])
    for (const target of [
      ['--connect', connect],
      ['--config', config],
    ]) {
      expect.soft(await check(...target)).toMatchObject({ status: 'ok', codes: [] })
    }
    const load = async () => {
      const { metrics } = (await check('--connect', connect)).result
      return metrics.filter(({ name }) => name === 'lag' || name === 'connections').map(({ value }) => value)
    }
    await expect.poll(load, { timeout: 30_000 }).toEqual([0, 0, 0, 0, 0, 0])
    await checkRemedies(deployment, connect, zookeeper)
    utimesSync(config, new Date(), new Date(Date.now() + 3_600_000))
    const hosts = ['--inventory', deployment.writeInventory(), '--state', join(deployment.dir, 'hosts.json')]
    await runRemedies(deployment, (await check(...hosts, '--warn', 'disk-usage=0')).result.findings)
    await deployment.kill(followers[1])
    const args = ['--connect', connect, '--state', join(deployment.dir, 'state.json')]
    const degraded = await check(...args)
    expect.soft(degraded.codes).toEqual(['health.no-spare', `health.member-down ${followers[1]}`])
    expect.soft(statesOf(degraded)).toEqual(['down', 'following', 'leading'])
    await deployment.kill(1, 2, 3)
    await deployment.start(1, 2, 3)
    await deployment.serving()
    expect((await check(...args)).codes.join()).toMatch(/health\.(elections|leader-changed)/)
  })
})

test.runIf(FULL)('a required login hides the membership until it is given', { timeout: TIMEOUT_MS }, async () => {
  const properties = { 'enforce.auth.enabled': true, 'enforce.auth.schemes': 'digest', 'admin.enableServer': false }
  await using deployment = await startDeployment({ properties })
  const { followers } = await rolesOf(deployment)
  await deployment.kill(followers[1])
  const { connect } = deployment.member(followers[0])
  const anonymous = await check('--connect', connect)
  expect(anonymous).toMatchObject({ exitCode: 1, status: 'unknown', codes: ['health.members-unknown'] })
  expect(anonymous.result.findings[0]!.message).toContain('requires a login: SASL')
  const user = await health(['--connect', connect, '--auth-user', 'ops', ...PATIENT], { env: { ZKOPS_PASSWORD: 'x' } })
  expect(user.codes).toEqual(['health.no-spare', `health.member-down ${followers[1]}`])
})
