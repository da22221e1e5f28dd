import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'
import { down, up } from '../../../src/sandbox/ensemble.ts'
import { locate } from '../../../src/sandbox/locate.ts'
import { findSandbox } from '../../../src/sandbox/state.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { zkops } from '../../helpers/cli/run.ts'
import { startLoad } from '../../helpers/clients/load.ts'
import { type RollRun, roll } from '../../helpers/commands/roll.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

vi.setConfig({ testTimeout: 600_000 })

const EXECUTE = ['--settle', '300ms', '--execute']

function findingOf({ result }: RollRun, code: string): object | undefined {
  return result.findings.find((finding) => finding.code === code)
}

function adminAnswers({ status }: TestEnsemble): Promise<readonly boolean[]> {
  const answers = (port: number | null): Promise<boolean> =>
    fetch(`http://127.0.0.1:${port}/commands/ruok`).then(
      ({ ok }) => ok,
      () => false,
    )
  return Promise.all(status.servers.map(({ adminPort }) => answers(adminPort)))
}

test('from 3.9 to 3.10 with the default whitelist, no write is lost, and the AdminServer is off as announced', async () => {
  await using ensemble = await startEnsemble({
    zookeeper: '3.9.7',
    adminServer: true,
    properties: { '4lw.commands.whitelist': 'srvr' },
  })
  expect(await adminAnswers(ensemble)).toEqual([true, true, true])
  const load = await startLoad(ensemble.connect)
  const planned = await roll(ensemble, ['upgrade', '--to', '3.10', '--exec', 'echo {to}', '--dry-run'])
  expect(findingOf(planned, 'roll.upgrade-admin').remedy).not.toContain('--exec')
  const upgraded = await roll(ensemble, ['upgrade', '--to', '3.10', ...EXECUTE])
  const lost = await load.lost()
  expect([upgraded.exitCode, upgraded.result.outcome, lost], upgraded.text).toEqual([0, 'done', 0])
  expect(upgraded.result.verified).toContainEqual({
    check: 'release',
    ok: true,
    detail: 'server 1 3.10.0, server 2 3.10.0, server 3 3.10.0',
  })
  expect(findingOf(upgraded, 'roll.upgrade-java')).toMatchObject({ severity: 'info' })
  expect(findingOf(upgraded, 'roll.upgrade-admin')).toMatchObject({
    severity: 'warning',
    message: expect.stringContaining('is not set on server 1, server 2, server 3'),
  })
  expect(await adminAnswers(ensemble)).toEqual([false, false, false])
  console.log(`3.9 to 3.10: ${load.acknowledged} writes, longest gap ${Math.round(load.longestGapMs)} ms`)
})

test.runIf(FULL)('the remedy of the warning keeps the AdminServer through the upgrade', async () => {
  await using ensemble = await startEnsemble({ zookeeper: '3.9.7', adminServer: true })
  const set = await roll(ensemble, ['config', '--set', 'admin.enableServer=true', ...EXECUTE])
  expect(set.exitCode, set.text).toBe(0)
  const upgraded = await roll(ensemble, ['upgrade', '--to', '3.10.0', ...EXECUTE])
  expect([upgraded.exitCode, findingOf(upgraded, 'roll.upgrade-admin')], upgraded.text).toEqual([0, undefined])
  expect(await adminAnswers(ensemble)).toEqual([true, true, true])
})

test.runIf(FULL)('the Java version is read from the AdminServer or the process, and is otherwise unknown', async () => {
  await using ensemble = await startEnsemble({
    members: 1,
    adminServer: true,
    properties: { '4lw.commands.whitelist': 'srvr' },
  })
  const { clientPort, adminPort, dataDir } = ensemble.status.servers[0]!
  const plan = (admin: number | null, config?: string): Promise<RollRun> => {
    const inventory = join(scratchDirectory(), 'zkops.yaml')
    const server = { id: 1, host: '127.0.0.1', ports: { client: clientPort, admin }, config }
    writeFileSync(
      inventory,
      JSON.stringify({ ensembles: { prod: { restart: 'true', timeout: '60s', servers: [server] } } }),
    )
    return roll(ensemble, ['upgrade', '--to', '3.10', '--dry-run'], { access: ['--inventory', inventory] })
  }
  const known = { severity: 'info', message: expect.stringMatching(/server 1 runs Java \d\d$/) }
  expect(findingOf(await plan(adminPort), 'roll.upgrade-java')).toMatchObject(known)
  expect(findingOf(await plan(null), 'roll.upgrade-java')).toMatchObject(known)
  // No process runs with this file.
  expect(findingOf(await plan(null, join(dataDir, 'other.cfg')), 'roll.upgrade-java')).toMatchObject({
    severity: 'warning',
    message: expect.stringContaining('server 1 runs an unknown Java version'),
  })
})

test.runIf(FULL).each([
  ['3.8.6', [], true],
  ['3.9.5', [], true],
  ['3.9.6', [], false],
  ['3.9.7', [], false],
  ['3.10.0', [], false],
  ['3.10.0', ['fips-mode=false'], true],
])('%s with %j accepts a DIGEST-MD5 login: %s', async (version, properties, accepts) => {
  const folder = scratchDirectory()
  const [jaas, login] = [join(folder, 'jaas.conf'), 'org.apache.zookeeper.server.auth.DigestLoginModule required']
  writeFileSync(jaas, `Server { ${login} user_app="x"; };\nClient { ${login} username="app" password="x"; };\n`)
  const { name, connect, servers } = await up({
    installation: await locate({ version, progress: noProgress }),
    name: `digest-${process.pid}`,
    dir: join(folder, 'sandbox'),
    members: 1,
    observers: 0,
    standalone: true,
    properties: [...properties, 'authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider'],
    jvmFlags: [`-Djava.security.auth.login.config=${jaas}`],
    timeoutMs: 120_000,
    progress: noProgress,
  })
  try {
    const { exitCode, stderr } = await zkops(['znode', 'ls', '/', '--connect', connect, '--jaas', jaas])
    expect(exitCode === 0, stderr).toBe(accepts)
    if (accepts) return
    expect(stderr).toContain('fips-mode=false')
    const { stdout } = await zkops(['diagnose', servers[0]!.logFile])
    expect(stdout).toContain('Set fips-mode=false')
  } finally {
    await down(await findSandbox(name), { keepData: false })
  }
})

test.runIf(FULL)('a downgrade from 3.10 starts the AdminServer, as announced', async () => {
  await using ensemble = await startEnsemble({ members: 1, zookeeper: '3.9.7', adminServer: true })
  const flags = ['--accept', 'downtime', '--accept', 'downgrade', ...EXECUTE]
  for (const [to, text, answers] of [
    ['3.10.0', 'starts no AdminServer', false],
    ['3.9.7', 'starts an AdminServer', true],
  ] as const) {
    const rolled = await roll(ensemble, ['upgrade', '--to', to, ...flags])
    expect(rolled.exitCode, rolled.text).toBe(0)
    expect(findingOf(rolled, 'roll.upgrade-admin').message).toContain(text)
    await expect.poll(() => adminAnswers(ensemble), { timeout: 30_000 }).toEqual([answers])
  }
})
