/*
 * Healthy is quiet: on every deployment in the table, a new user creates the inventory at the first attempt, and the daily
 * commands then pass without a warning, while a second ensemble with the same ids and the same default name runs beside it.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { dataDirOf } from '../../helpers/hosts/deployments/install.ts'
import type { Deployment } from '../../helpers/hosts/deployments/model.ts'
import { type DeployedEnsemble, deploySite, type Site } from '../../helpers/hosts/deployments/site.ts'
import { DEPLOYMENTS, type DeploymentName } from '../../helpers/hosts/deployments/table.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'

/** On a loaded machine, these warnings are true. */
const LOAD = /^health\.(slow-answer|(\w+-)?latency|fsync|jvm-pause|gc-|swap)/

/** The warnings that are true on a healthy deployment. */
function trueWarnings(name: DeploymentName, args: string): readonly string[] {
  // The class path of Debian's package has no SLF4J binding, so its server logs nothing.
  if (args.startsWith('diagnose')) return name === 'debian' ? ['diagnose.not-collected'] : []
  // Kafka's sample configuration keeps the data in /tmp.
  if (name === 'kafka' && args.startsWith('health')) return ['health.not-enabled']
  if (name === 'kafka' && args.startsWith('roll')) return ['roll.preflight']
  if (!args.startsWith('roll config')) return []
  return DEPLOYMENTS[name].isRewritten || name === 'official' ? ['roll.config-generated'] : []
}

/** The warnings and errors anywhere in a result. */
function complaints(value: unknown): readonly { readonly code: string; readonly message: string }[] {
  if (typeof value !== 'object' || value === null) return []
  if ('code' in value && 'severity' in value) return value.severity === 'info' ? [] : [value as never]
  return Object.values(value).flatMap(complaints)
}

async function quietly(ensemble: Pick<DeployedEnsemble, 'zkops'>, args: string, expected: readonly string[] = []) {
  const { exitCode, stdout, stderr } = await ensemble.zkops(`${args} --json`)
  const result = JSON.parse(stdout)
  const all = complaints(result)
  const certain = all.filter(({ code }) => !LOAD.test(code))
  expect([...new Set(certain.map(({ code }) => code))], `${args}\n${JSON.stringify(certain)}`).toEqual(expected)
  const mayWarn = all.length > 0 && !args.includes('--dry-run')
  expect(exitCode, `${args}\n${stdout.slice(0, 3000)}${stderr}`).toBeOneOf(mayWarn ? [0, 1] : [0])
  return result
}

// Outside the full tier, this-host, collect and cron-check run the daily commands on healthy ensembles.
describeInFull('a deployment that zkops did not create', () => {
  describe.each(Object.keys(DEPLOYMENTS) as DeploymentName[])('%s', (name) => {
    const deployment: Deployment = DEPLOYMENTS[name]
    let site: Site
    let prod: DeployedEnsemble
    let staging: DeployedEnsemble
    beforeAll(async () => {
      site = await deploySite(deployment, ['prod', 'staging'])
      ;[prod, staging] = site.ensembles as [DeployedEnsemble, DeployedEnsemble]
    })
    afterAll(() => site?.[Symbol.asyncDispose]())

    test('gets its inventory at the first attempt', async () => {
      await quietly(prod, prod.init)
      await quietly(staging, staging.init)
      const text = await site.operator.read('/home/admin/prod/zkops.yaml')
      const { main } = parse(text).ensembles
      const servers = main.servers.map((server: object) => ({ ...main, ...server }))
      if (deployment.isSecured) expect(main.ports).toEqual({ client: null, secure: deployment.clientPort })
      const dataDir = dataDirOf(deployment)
      expect(servers).toMatchObject(
        [1, 2, 3].map((id) => ({
          id,
          host: expect.stringMatching(`^${deployment.host(id).split('.')[0]}\\b`),
          dataDir,
        })),
      )
    })

    test('is healthy, and so is the idle ensemble beside it', async () => {
      await quietly(prod, 'znode create /app --data busy --execute')
      // Only repeated runs show what the check itself causes.
      const warnings = trueWarnings(name, 'health check')
      for (let run = 0; run < 4; run++) await quietly(prod, 'health check', warnings)
      const { findings } = await quietly(staging, 'health check', warnings)
      expect(findings.filter(({ code }: { code: string }) => /restarted|state-/.test(code))).toEqual([])
    })

    test.each([
      'diagnose --collect',
      'backup create --repo repository',
      'roll restart --dry-run',
      'roll config --set snapCount=50000 --dry-run',
    ])('passes %s', async (args) => {
      await quietly(prod, args, trueWarnings(name, args))
    })

    test.runIf(deployment.isSecured)('gets a profile and jobs without a plaintext port', async () => {
      const generate = 'config generate --profile small --inventory zkops.yaml --with cron --output tuned --execute'
      for (const args of [generate, 'roll config tuned --dry-run', 'data doctor --member 2']) {
        const { exitCode, stdout, stderr } = await prod.zkops(args)
        expect(exitCode, stdout + stderr).toBe(0)
      }
      expect(await site.operator.must('cat /home/admin/prod/tuned/*/z*')).not.toContain('2181')
    })

    // This leaves failed handshakes in the server's log, so it comes last.
    test.runIf(deployment.settings.secureClientPort)('explains that its secure port requires TLS', async () => {
      const init = prod.init.replace(/:\d+ /, `:${deployment.settings.secureClientPort} `).replace(/--tls-\w+ \S+/g, '')
      const { stderr } = await prod.zkops(`${init} --ensemble secure`)
      expect(stderr).toMatch(/is up but requires TLS.*--tls-ca/s)
    })
  })

  test('is not healthy if one address of the connect string belongs to another ensemble', async () => {
    await using site = await deploySite(DEPLOYMENTS.debian, ['prod', 'staging'])
    for (const hosts of ['zk1,zk2,zk6', 'zk6,zk1,zk2', 'zk1,zk5,zk3']) {
      const { exitCode, stderr } = await site.ensembles[0]!.zkops(`health check --connect ${hosts}`)
      expect([exitCode, stderr], hosts).toEqual([2, expect.stringContaining('belong to two ensembles')])
    }
  })

  test('is checked with a zoo.cfg whose own entry is 0.0.0.0, on the member and elsewhere', async () => {
    const { config } = DEPLOYMENTS.tarball
    await using site = await deploySite({ ...DEPLOYMENTS.tarball, ownHost: '0.0.0.0' })
    const [ensemble] = site.ensembles as [DeployedEnsemble]
    const [member] = ensemble.hosts as [Host]
    await site.operator.write('prod/zoo.cfg', await member.read(config), 'admin')
    const { members } = await quietly(ensemble, 'health check --config zoo.cfg')
    expect(members.map(({ host }: { host: string }) => host)).toEqual(['zk1', 'zk2', 'zk3'])
    const onMember = { zkops: (args: string) => member.run(`zkops ${args}`, { user: 'admin' }) }
    const { checks } = await quietly(onMember, `health check --config ${config} --local --only disk-usage`)
    expect(JSON.stringify(checks)).toContain('"status":"ok"')
  })
})
