/* The properties of the trial start: it passes for a healthy member, leaves no trace, grants nothing, and has one answer. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { LAYOUTS, type LayoutName } from '../../helpers/hosts/deployments/layouts.ts'
import { hostStateOf } from '../../helpers/hosts/next-start/host-state.ts'
import { CANARY, canaryOf, PLANTED, plant, plantedRuns } from '../../helpers/hosts/next-start/planted.ts'
import { serverPid } from '../../helpers/hosts/next-start/real-start.ts'
import {
  deploySite,
  dryRunOf,
  forceTrial,
  type Health,
  healthOf,
  jsonOf,
  LAUNCHER_FILES,
  REFUSED,
  type Site,
  saidAbout,
  targetOf,
} from '../../helpers/hosts/next-start/site.ts'
import { describeInFull, describeOnHosts } from '../../helpers/hosts/suite.ts'
import { changes } from '../../helpers/hosts/traces.ts'
import { until, within } from '../../helpers/hosts/until.ts'
import { startWitness } from '../../helpers/hosts/witness.ts'

const LAYOUT_NAMES = Object.keys(LAYOUTS) as LayoutName[]

/** The alarms about load and elections come and go with the load of the machine. */
const ABOUT_RESTART = /^health\.(next-start|restart-pending|file-differs)$/

async function expectProof(site: Site, proof: 'unchanged' | 'tried'): Promise<void> {
  const { findings, restart } = await healthOf(site)
  expect(findings.filter(({ code, severity }) => ABOUT_RESTART.test(code) && severity !== 'info')).toEqual([])
  expect(restart?.members).toMatchObject(site.ids.map(() => ({ answer: 'yes', proof })))
}

describeOnHosts('a forced trial of a healthy server', () => {
  test.each(FULL ? LAYOUT_NAMES : (['ansible'] as const))('passes on %s', async (name) => {
    await using site = await deploySite(name, 'standalone')
    await expectProof(site, 'unchanged')
    await forceTrial(site)
    await expectProof(site, 'tried')
    if (FULL) expect(await dryRunOf(site, 1)).toMatchObject({ exitCode: 0 })
  })

  test.runIf(FULL)('passes with UTF-8 in an environment file, and Latin-1 in its comment', async () => {
    await using site = await deploySite('ansible', 'standalone')
    await site.host(1).must(String.raw`printf '# Z\374rich\nSITE=Zürich\n' >>${LAUNCHER_FILES.ansible}`)
    await expectProof(site, 'tried')
  })

  test.runIf(FULL)('passes on the members of an ensemble that rewrite their configuration', async () => {
    await using site = await deploySite('debian', 'three members', { reconfig: true })
    await expectProof(site, 'unchanged')
    await forceTrial(site)
    await expectProof(site, 'tried')
    expect(await dryRunOf(site, 2)).toMatchObject({ exitCode: 0 })
  })
})

describeInFull('a trial beside a writing client', () => {
  test.each(['forking', 'manual', 'debian', 'ansible'] as const)('leaves no trace on %s', async (name) => {
    await using site = await deploySite(name, 'one member', { properties: { '4lw.commands.whitelist': '*' } })
    const host = site.host(1)
    const witness = await startWitness(site.network, [1])
    await expectProof(site, 'unchanged')
    await forceTrial(site)
    await until('the login has ended', async () => (await host.run('pgrep -u admin')).exitCode !== 0)
    const before = await hostStateOf(host)
    expect(before).toEqual(expect.arrayContaining([expect.stringMatching(/^sid=/)]))

    async function expectNoTrace(after: string): Promise<void> {
      const traces = async () => changes(before, await hostStateOf(host))
      await within(120_000, async () => (await traces()).length === 0)
      expect(await traces(), after).toEqual([])
    }
    const startCheck = () => site.spawn(`health ${targetOf(site)}`)
    const trialHas = (program: string) =>
      host.must(
        `timeout 60 sh -c 'until ps -eo pidns=,comm= | grep -v $(ps -o pidns= -p 1) | grep -q "${program}"; do sleep 0.02; done'`,
      )

    const started = performance.now()
    await expectProof(site, 'tried')
    const checkMs = performance.now() - started
    await expectNoTrace('a complete check')

    const moments = {
      'early in the check': () => sleep(checkMs / 3),
      'at the first process of the trial': () => trialHas('.'),
      'while Java starts': () => trialHas('java'),
      'late in the check': () => sleep(checkMs * 0.85),
    }
    for (const [moment, reach] of Object.entries(moments)) {
      const check = startCheck()
      await reach().finally(() => check.kill())
      await check.result
      await expectNoTrace(`a kill ${moment}`)
    }

    expect(await witness.writes(30_000)).toBe(true)
    expect((await witness.read(1)).lost).toEqual([])
  })
})

const ENVIRONMENT = [
  `PATH=${PLANTED}/bin:/usr/sbin:/usr/bin`,
  `BASH_ENV=${PLANTED}/script`,
  `ENV=${PLANTED}/script`,
  `LD_PRELOAD=${PLANTED}/library.so`,
]

/** What the server's user appends to a file of the launcher. */
const PLANTED_LINES: readonly (readonly [LayoutName, readonly string[]])[] = [
  ['forking', [`. ${PLANTED}/script`, ...ENVIRONMENT.map((line) => `export ${line}`)]],
  ['manual', [`. ${PLANTED}/script`, ...ENVIRONMENT.map((line) => `export ${line}`)]],
  ['ansible', ENVIRONMENT],
  // The init script reads this file as root.
  ['debian', [`. ${PLANTED}/script`]],
]

const DATA = '/data/zookeeper'
const LOGS = '/opt/zookeeper/logs'
/** The paths that a start or a trial of the forking layout writes, hides or removes, and what each becomes a link to. */
const LINKS = [
  [`${DATA}/zookeeper_server.pid`, `${CANARY}/file`],
  [`${DATA}/zookeeper_server.pid`, `${CANARY}/missing`],
  [`${DATA}/myid`, `${CANARY}/file`],
  [`${DATA}/version-2`, `${CANARY}/directory`],
  [DATA, `${CANARY}/directory`],
  [`${LOGS}/zookeeper-zk-server-zk1.out`, `${CANARY}/file`],
  [LOGS, `${CANARY}/directory`],
] as const

describeInFull("what the server's user can write", () => {
  test.each(PLANTED_LINES)('does not run as root on %s', async (name, lines) => {
    await using site = await deploySite(name, 'one member')
    const [host, { user }, file] = [site.host(1), site.layout, LAUNCHER_FILES[name]]
    await plant(host, user)
    const canary = await canaryOf(host)
    const asRoot = await plantedRuns(host, () => host.must(`. ${PLANTED}/script`))
    expect(asRoot, 'the test notices code that runs as root').toEqual(['ran-as-root'])
    expect(await canaryOf(host)).not.toBe(canary)

    const before = await canaryOf(host)
    await host.must(`chown ${user} ${file} && runuser -u ${user} -- tee -a ${file}`, { input: `${lines.join('\n')}\n` })
    const runs = await plantedRuns(host, () => healthOf(site).then(() => dryRunOf(site, 1)))
    // The file that root reads at a real start may also be left unread.
    expect(runs).toEqual(name === 'debian' ? expect.not.arrayContaining(['ran-as-root']) : ['ran-as-user'])
    expect(await canaryOf(host)).toBe(before)
  })

  test('changes no canary through links', async () => {
    await using site = await deploySite('forking', 'one member')
    const host = site.host(1)
    const asUser = (line: string) => host.must(`runuser -u zk -- sh -ec '${line}'`)
    await plant(host, 'zk')
    await host.must('chown zk /data')
    const before = { canary: await canaryOf(host), pid: await host.must(serverPid(site.layout)) }
    for (const [path, target] of LINKS) {
      await asUser(`mv ${path} ${path}.kept; ln -s ${target} ${path}`)
      await forceTrial(site)
      await healthOf(site)
      const after = { canary: await canaryOf(host), pid: await host.must(serverPid(site.layout)) }
      expect(after, `${path} as a link to ${target}`).toEqual(before)
      await asUser(`rm ${path}; mv ${path}.kept ${path}`)
    }
  })
})

describeInFull('health, doctor and the dry run', () => {
  test('agree about each member, with and without root', async () => {
    await using site = await deploySite('forking', 'three members')
    await forceTrial(site, [2])
    await site.host(3).must('rm /opt/zookeeper/lib/metrics-core-*.jar')
    for (const access of ['root', 'owner'] as const) {
      const health = await healthOf(site, access)
      const doctor = jsonOf<Health>(await site.zkops(`doctor --collect --json ${targetOf(site, access)}`))
      const answers = site.ids.map((id) => saidAbout(health, site, id).answer)
      if (access === 'root') expect(answers).toEqual(['yes', 'yes', 'no'])
      else expect(answers).toEqual(['yes', expect.not.stringMatching('^no$'), expect.not.stringMatching('yes')])
      expect(health.restart?.members.map(({ answer }) => answer)).toEqual(answers)
      expect(site.ids.map((id) => saidAbout(doctor, site, id).answer)).toEqual(answers)
      // The server's user may not restart the unit, so only root's dry run can pass.
      if (access === 'owner') continue
      for (const id of site.ids) {
        const { exitCode, stdout } = await dryRunOf(site, id)
        expect(exitCode, `server ${id}: ${stdout}`).toBe(answers[id - 1] === 'no' ? REFUSED : 0)
      }
    }
  })
})
