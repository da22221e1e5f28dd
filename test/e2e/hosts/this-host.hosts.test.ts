/* Commands without a target or a zkops.yaml, on ensembles that others installed. ZKOPS_TEST_PACKAGE selects the zkops. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { deployLayout } from '../../helpers/hosts/deployments/deploy-layout.ts'
import { LAYOUTS, type LayoutName } from '../../helpers/hosts/deployments/layouts.ts'
import { servicesOf } from '../../helpers/hosts/deployments/services.ts'
import { operatorShell } from '../../helpers/hosts/empty-hosts.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { PACKAGE } from '../../helpers/hosts/network.ts'
import { describeInFull, describeOnHosts } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

/** What a command needs besides its target. */
const ARGUMENTS = {
  'backup:create': '--repo backups',
  'backup:restore': '--repo backups --install',
  'config:joiner': '--id 4 --server zk4:2888:3888',
  'ensemble:top': '--count 1',
  'health:forecast': '--interval 1s',
  'log:chop': '--to-zxid 0x100000002 --output out',
  'log:history': '/app',
  'log:patch': '--from backups --output out',
  'log:salvage': '--output out',
  'log:session': '--list',
  'maintenance:start': '--for 1m --why test',
  'reconfig:add': 'server.4=zk4 --install',
  'reconfig:address': '3 --spec zk4:2888:3888',
  'reconfig:apply': '--servers 1,2',
  'reconfig:remove': '3',
  'reconfig:replace': '3 --with server.4=zk4:2888:3888',
  'reconfig:role': '3 observer',
  'reconfig:scale': '3',
  'recover:apply': '--server 1=zk1 --output out',
  'recover:plan': '--server 1=zk1 --output out',
  'roll:config': '--member 1 --set snapCount=5000',
  'roll:restart': '--member 1',
  'roll:upgrade': '--member 1 --to 3.9',
  'snapshot:build': '--output out',
  'snapshot:cat': '/app',
  'snapshot:convert': '--output out',
  'snapshot:diff': '--at-a 0x100000001',
  'znode:cp': '/app /copy',
  'znode:create': '/new',
  'znode:diff': 'live live',
  'znode:export': '/app --output app.jsonl',
  'znode:import': 'app.jsonl',
  'znode:restore': '/app',
  'znode:rm': '/app',
  'znode:set': '/app other',
  'znode:setacl': '/app world:anyone:cdrwa',
}

const EXCEPTIONS = {
  'only read a repository': ['backup:expire', 'backup:ls', 'backup:verify'],
  'take their members or files as arguments': ['config:generate', 'config:diff', 'log:diff'],
  'need the hosts of all members': ['data:compare', 'reconfig:enable', 'roll:tls'],
  'do not end': ['backup:archive', 'znode:watch'],
}

function commandsWithTarget(): string[] {
  const { commands } = JSON.parse(readFileSync(`${PACKAGE}/oclif.manifest.json`, 'utf8'))
  return Object.keys(commands)
    .filter((id) => commands[id].flags.ensemble ?? commands[id].flags.config)
    .filter((id) => !Object.values(EXCEPTIONS).flat().includes(id))
    .map(
      (id) => `${id.replaceAll(':', ' ')} ${ARGUMENTS[id] ?? ''}${commands[id].flags['dry-run'] ? ' --dry-run' : ''}`,
    )
}

const USAGE = 2
const BUG = 70

async function expectFound(host: Host, lines: readonly string[], exitCodes = [0]): Promise<void> {
  for (const line of lines) {
    const { exitCode, stdout, stderr } = await host.run(`zkops ${line}`)
    expect.soft(exitCodes, `${line}\n${stdout}${stderr}`).toContain(exitCode)
    expect.soft(stderr, line).toMatch(/^Using server 1 on this host/)
  }
}

describeOnHosts('on a member', () => {
  const layouts = (FULL ? Object.keys(LAYOUTS) : ['ansible']) as LayoutName[]
  test.each(layouts)('%s: the daily commands and a repair need no argument', async (name) => {
    await using ensemble = await deployLayout(name, { memberZkops: PACKAGE })
    const host = ensemble.host(1)
    const { type } = operatorShell(host)
    const { dataDir } = ensemble.layout.settings

    expect(await type('zkops ensemble status')).toMatch(/3 of 3 voters synced.*Using .* on this host/s)
    await type('zkops znode create /app value --execute')
    const asUser = await type('zkops log history /app 2>&1 || :')
    const withSudo = /run: (zkops .* --sudo)$/m.exec(asUser)?.[1]
    expect(withSudo === undefined ? asUser : await type(withSudo)).toContain('created /app')
    for (const target of ['', '--connect zk1,zk2,zk3 --state state']) {
      const mail = await type(`sudo zkops health check --changes --critical disk-usage=0% ${target}`, 1)
      expect(mail).toMatch(/new: health\.disk-usage \(server 1/)
      expect(mail).not.toContain('Using')
    }
    const offline = ['log history /app', 'data purge', 'data doctor', 'backup create --repo backups']
    await expectFound(host, [...offline, 'shell'])
    if (FULL) await expectFound(host, ['config lint', 'diagnose'], [0, 1])

    expect(await type('zkops data repair --remedy data.resync --sudo --execute')).toMatch(
      /using: zk1 \(.*\) from .*(zoo\.cfg|zookeeper\.properties) on this host.* stop .* start /s,
    )
    expect(await ensemble.mode(1)).toBe('follower')
    if (FULL) await type('zkops znode set /app again --execute')

    await ensemble.stop(1)
    await until('the server has exited', async () => (await servicesOf(host)).servers.length === 0)
    await ensemble.serving(2, 3)
    expect(await type('sudo zkops ensemble status', 1)).toMatch(/2 of 3 voters synced.*not running/s)
    if (!FULL) return
    await expectFound(host, offline)
    await expectFound(host, ['config lint', 'diagnose', 'health check'], [0, 1])
    await host.must(`: >${dataDir}/version-2/currentEpoch`)
    await expectFound(host, ['data repair --execute'])
    expect((await servicesOf(host)).servers).toMatchObject([{ user: ensemble.layout.user }])
    expect(await ensemble.mode(1)).toBe('follower')
  })
})

describeInFull('every command of the manifest', () => {
  test('finds this host, and takes an address', { timeout: 1_200_000 }, async () => {
    await using ensemble = await deployLayout('forking', { memberZkops: PACKAGE, reconfig: true })
    await ensemble.host(1).must('zkops znode create /app value --execute')
    await ensemble.operator.must('rm /home/admin/zkops.yaml')
    await expectFound(ensemble.host(1), commandsWithTarget(), [0, 1, 4, 5])
    await ensemble.zkops('znode create /other --execute -c ssh://zk1')
    const writesCopy = /^(log (chop|patch|salvage)|snapshot (build|convert))/
    const more = ['data compare', 'log diff --member 1,2', 'backup ls --repo backups', 'reconfig enable --dry-run']
    for (const line of [...commandsWithTarget().filter((command) => !writesCopy.test(command)), ...more]) {
      const { exitCode, stdout, stderr } = await ensemble.zkops(`${line} -c ssh://zk1 --sudo`)
      expect.soft([USAGE, 3, BUG], `${line}\n${stdout}${stderr}`).not.toContain(exitCode)
      expect.soft(stdout + stderr, line).not.toContain('--ensemble zk1')
    }
  })
})
