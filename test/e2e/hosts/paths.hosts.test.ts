/* One deployment goes from differing static lists to a fourth member. The tests depend on their order. */
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import type { CliResult } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { deployEnsemble, type HostEnsemble } from '../../helpers/hosts/ensemble.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { until, within } from '../../helpers/hosts/until.ts'

const UNKNOWN = 'no member can be reached from here; the state is unknown'
const LOGIN = '--auth-user super --password-file super.password'
const JOINER = { reconfigEnabled: 'true', standaloneEnabled: 'false' }
const EXTRA = 'server.4=zk4:2888:3888'

/**
 * Server 1 then needs all three votes of one election, so elections are repeated until it has them. It must follow,
 * because the /zookeeper/config of a leader may not show its list.
 */
async function addEntryOnServer1(ensemble: HostEnsemble): Promise<void> {
  await ensemble.host(1).must(`echo ${EXTRA} >>/etc/zookeeper/zoo.cfg`)
  await until('all serve with their own lists', async () => {
    await ensemble.stop(1, 2, 3)
    await ensemble.start(1, 2, 3)
    await ensemble.serving(2, 3)
    return within(3000, async () => (await ensemble.mode(1)) === 'follower')
  })
}

describeOnHosts('older releases', () => {
  test.runIf(FULL).each(['3.5', '3.6'])('%s shows differing server lists with default settings', async (zookeeper) => {
    await using ensemble = await deployEnsemble({ zookeeper })
    await addEntryOnServer1(ensemble)
    const { stdout } = await ensemble.zkops('health check --connect zk3:2181')
    expect(stdout).toMatch(/3 of 3 voters synced; can lose 0.*server 1 has a different server list/s)
    expect((await ensemble.zkops('roll restart --dry-run')).stdout).toContain('refused.members-differ')
  })
})

describeOnHosts('changes and checks under network faults', () => {
  let ensemble: HostEnsemble
  beforeAll(async () => {
    const properties = (id: number): Record<string, string> => (id === 4 ? JOINER : {})
    ensemble = await deployEnsemble({ properties, inventory: { timeout: '3s' } })
    await addEntryOnServer1(ensemble)
  })
  afterEach(() => ensemble.network.heal())
  afterAll(() => ensemble?.[Symbol.asyncDispose]())

  const textOf = ({ stdout, stderr }: CliResult): string => `${stdout}${stderr}`
  async function run(args: string, exitCode: number): Promise<string> {
    const result = await ensemble.zkops(args)
    expect(result.exitCode, textOf(result)).toBe(exitCode)
    return textOf(result)
  }
  async function roles(): Promise<readonly [leader: number, a: number, b: number]> {
    await ensemble.serving()
    const leader = await ensemble.leader()
    const [a, b] = ensemble.ids.filter((id) => id !== leader)
    return [leader, a!, b!]
  }
  async function refused(args: string): Promise<string> {
    const starts = (): Promise<number[]> => Promise.all(ensemble.ids.map(ensemble.starts))
    const before = await starts()
    const text = await run(`${args} --execute`, 5)
    expect(await starts()).toEqual(before)
    return text
  }

  async function expectDifferingLists(): Promise<void> {
    const differs = `server 1 has a different server list than server 2 and server 3 (extra: ${EXTRA}:participant)`
    for (const connect of FULL ? ['zk3:2181', 'zk1:2181'] : ['zk3:2181']) {
      const text = await run(`health check --connect ${connect}`, 1)
      expect(text).toContain('3 of 3 voters synced; can lose 0')
      expect(text).toContain(differs)
      expect(text).not.toContain('health.member-down')
    }
    expect(await refused('roll restart')).toContain(differs)
    const shown = await run('reconfig show', 1)
    expect(shown).toContain('server 1 has a different server list than the other members: extra: server.4')
    expect(shown).toContain('2 of 3 members agree')
  }

  test('differing static server lists are found with default settings', expectDifferingLists)

  test.runIf(FULL)('they are also found without the AdminServer', async () => {
    for (const id of ensemble.ids) await ensemble.host(id).block({ ports: [8080], verdict: 'reject with tcp reset' })
    await expectDifferingLists()
  })

  test('equal lists tolerate a failure again', async () => {
    await ensemble.host(1).must("sed -i '/^server.4/d' /etc/zookeeper/zoo.cfg && systemctl restart zookeeper")
    await ensemble.serving()
    expect(await run('health check --only config-differs', 0)).toContain('3 of 3 voters synced; can lose 1')
  })

  test('the leader is not restarted if the followers cannot reach their quorum ports', async () => {
    const [leader, a, b] = await roles()
    await ensemble.host(a).block({ from: ensemble.host(b), ports: [2888] })
    const text = await refused(`roll restart --member ${leader}`)
    expect(text).toContain(`server ${b} cannot reach the quorum port zk${a}:2888: timed out`)
    expect(text).toContain('--accept blocked-path\n  (refused.blocked-path)')
  })

  test('reconfig enable is refused over a rejected election port, unless that is accepted', async () => {
    const [, a, b] = await roles()
    await ensemble.host(b).block({ from: ensemble.host(a), ports: [3888], verdict: 'reject with tcp reset' })
    const fault = `server ${a} cannot reach the election port zk${b}:3888: connection refused`
    expect(await refused(`reconfig enable ${LOGIN}`)).toContain(fault)
    if (FULL) expect(await run('roll restart --accept blocked-path --dry-run', 0)).toContain(fault)
  })

  test('a member that would bind to a loopback address is not restarted, unless it will listen on all', async () => {
    const host = ensemble.host(2)
    const hosts = await host.read('/etc/hosts')
    await host.write('/etc/hosts', `127.0.1.1 zk2\n${hosts.replace(/^.*\bzk2\b.*\n/m, '')}`)
    try {
      const fault = 'server 2 resolves its own name zk2 to the loopback address 127.0.1.1'
      expect(await refused('roll restart')).toContain(fault)
      if (FULL) await run('roll config --set quorumListenOnAllIPs=true --dry-run', 0)
    } finally {
      await host.write('/etc/hosts', hosts)
    }
  })

  test.runIf(FULL)('a path that is blocked during a roll stops it before the next restart', async () => {
    const [leader, a, b] = await roles()
    const roll = ensemble.spawn(`roll restart --member ${a},${leader} --settle 10s --execute`)
    await roll.printed(/is back after/)
    const heal = await ensemble.host(a).block({ from: ensemble.host(b), ports: [2888] })
    const stopped = await roll.result
    expect(stopped.exitCode, textOf(stopped)).toBe(6)
    expect(stopped.stdout).toContain(`cannot restart server ${leader}: server ${b} cannot reach the quorum port`)
    expect(await refused('roll resume')).toContain('refused.blocked-path')
    await heal()
    await run('roll resume --execute', 0)
  })

  test.runIf(FULL)('an operator who is cut off learns that the state is unknown', async () => {
    const [, a] = await roles()
    const cut = 'sudo nft add rule inet faults input iifname eth0 drop'
    const roll = ensemble.spawn(`roll restart --member ${a} --exec '${cut}' --wait 8s --execute`)
    await roll.printed(/Plan:/)
    await expect
      .poll(() => ensemble.operator.must('nft list chain inet faults input'), { timeout: 120_000 })
      .toContain('drop')
    const commands = ['health check', 'ensemble status', 'reconfig show', 'roll restart', `reconfig remove 3 ${LOGIN}`]
    const more = FULL ? ['health canary', 'health network --here', `reconfig enable ${LOGIN}`] : []
    const texts = await Promise.all([...commands, ...more].map((args) => run(args, 4)))
    const stopped = await roll.result
    expect(stopped.exitCode, textOf(stopped)).toBe(6)
    expect(texts[0]).toContain('prod: UNKNOWN: ')
    for (const text of [...texts, stopped.stdout.slice(stopped.stdout.indexOf('stopped'))]) {
      expect(text).toContain(UNKNOWN)
      expect(text).not.toMatch(/\bstart\b|\bdown\b|FAILED|quorum is lost|recover/i)
    }
    await ensemble.network.heal()
    await run('roll abort', 0)
  })

  test.runIf(FULL)('a joiner that the followers block is refused, and added once they let it in', async () => {
    await ensemble.serving()
    expect(await run(`reconfig enable ${LOGIN} --settle 1ms --execute --verbose`, 0)).toContain('checked: 12 paths')
    await ensemble.startJoiner(4)
    await ensemble.serving(4)
    const [, a, b] = await roles()
    for (const id of [a, b]) await ensemble.host(id).block({ from: ensemble.host(4), ports: [2888, 3888] })
    const text = await refused(`reconfig add server.4 ${LOGIN}`)
    expect(text).toContain(`server 4 cannot reach the election port zk${a}:3888: timed out`)
    expect(text).toContain('refused.joiner-unreachable')
    await ensemble.network.heal()
    const added = await run(`reconfig add server.4 ${LOGIN} --execute --verbose`, 0)
    expect(added).toContain('server 4 reaches servers 1, 2, 3')
  })

  test.runIf(FULL)('a partition after the request leaves the outcome unknown, and resuming works', async () => {
    await ensemble.operator.cutOffAtReconfig()
    const text = await run(`reconfig remove 4 --accept leader ${LOGIN} --execute`, 6)
    expect(text).toContain(`the request may have been committed, but ${UNKNOWN}`)
    await ensemble.network.heal()
    const { changes } = JSON.parse((await ensemble.zkops('reconfig status --ensemble prod --json')).stdout)
    const resumed = await ensemble.operator.run(`${changes[0].resume} --execute`, { user: 'admin' })
    expect(resumed.exitCode, textOf(resumed)).toBe(0)
    await ensemble.stop(4)
    expect(await run('reconfig show', 0)).toContain('server 4 is listed, but is not a member')
    expect(await run('health check --only member-down members-differ --verbose', 0)).toContain(
      'listed, but not a member',
    )
  })

  test('a real quorum loss suggests zkops recover', async () => {
    await ensemble.stop(1, 2, ...(FULL ? [4] : []))
    await until('server 3 stops serving', async () => !['leader', 'follower'].includes(String(await ensemble.mode(3))))
    expect(await run('health check', 1)).toMatch(/quorum is lost.*zkops help recover/s)
  })
})
