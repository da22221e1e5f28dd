/* Scheduled checks on a monitoring host, while the operator works on the ensemble from another host. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { LOAD_RULES } from '../../helpers/commands/load-rules.ts'
import { deployEnsemble, type HostEnsemble } from '../../helpers/hosts/ensemble.ts'
import type { Host, Running } from '../../helpers/hosts/host.ts'
import { PACKAGE } from '../../helpers/hosts/network.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'

const LIMIT = { timeout: 400_000 }
const CHECK = `zkops health check --skip ${LOAD_RULES.join(' ')}`
const PORTS = '--connect zk1:2181,zk2:2181,zk3:2181'

/** Starts a roll that stops the member, and then hangs. */
async function hangingRoll(ensemble: HostEnsemble, id: number, flags: string): Promise<Running> {
  const exec = "'ssh {host} sudo systemctl stop zookeeper; sleep 600'"
  const roll = ensemble.spawn(`roll restart --member ${id} --exec ${exec} ${flags} --execute`)
  await until('the member has stopped', async () => !(await ensemble.isRunning(id)))
  return roll
}

describeInFull.each([
  ['the AdminServer', {}],
  ['only srvr', { 'admin.enableServer': false }],
])('planned work, seen through %s', (_, properties) => {
  let ensemble: HostEnsemble
  let monitor: Host
  beforeAll(async () => {
    ensemble = await deployEnsemble({ properties })
    monitor = await ensemble.network.start('witness', { zkops: PACKAGE })
  }, LIMIT.timeout)
  afterAll(() => ensemble?.[Symbol.asyncDispose]())

  /** What cron would mail for the job with this name. */
  async function mail(job: string, flags = PORTS): Promise<string> {
    const { stdout, stderr } = await monitor.run(`${CHECK} --state ${job}.json --changes ${flags}`, { user: 'admin' })
    return stdout + stderr
  }

  /** Runs a job without a pause until the command has ended, and once more. */
  async function mailsDuring(command: Running, job: string, flags = PORTS): Promise<string> {
    let hasEnded = false
    const result = command.result.finally(() => {
      hasEnded = true
    })
    let mails = ''
    while (!hasEnded) mails += await mail(job, flags)
    expect(await result).toMatchObject({ exitCode: 0 })
    return mails + (await mail(job, flags))
  }

  async function followers(): Promise<number[]> {
    await ensemble.serving()
    const leader = await ensemble.leader()
    return ensemble.ids.filter((id) => id !== leader)
  }

  test('a roll sends no mail, during it or afterwards, and a later restart does', LIMIT, async () => {
    expect((await mail('busy')) + (await mail('rare')) + (await mail('member', `${PORTS} --member 1`))).toBe('')
    const roll = ensemble.spawn('roll restart --settle 2s --execute')
    expect(await Promise.all([mailsDuring(roll, 'busy'), mailsDuring(roll, 'member', `${PORTS} --member 1`)])).toEqual([
      '',
      '',
    ])
    expect(await mail('rare')).toBe('')

    await ensemble.restart(await ensemble.leader())
    await followers()
    expect(await mail('rare')).toMatch(/event: health\.(leader-changed|elections)/)
  })

  test('a new setting sends no mail from a check that reads the hosts', LIMIT, async () => {
    await monitor.write('zkops.yaml', await ensemble.operator.must('cat zkops.yaml', { user: 'admin' }), 'admin')
    await followers()
    expect(await mail('hosts', '')).toBe('')
    const roll = ensemble.spawn('roll config --set maxClientCnxns=77 --settle 2s --execute')
    expect(await mailsDuring(roll, 'hosts', '')).toBe('')
  })

  test('a window from the operator covers the restarts of all members, until it ends', LIMIT, async () => {
    await followers()
    expect(await mail('night')).toBe('')
    const steps = [
      "zkops maintenance start --for 30m --why 'patch night'",
      ...ensemble.ids.map((id) => `ssh zk${id} sudo systemctl restart zookeeper && zkops status --wait 2m`),
    ]
    const night = ensemble.operator.spawn(steps.join(' && '), { user: 'admin' })
    expect(await mailsDuring(night, 'night')).toBe('')
    expect(await ensemble.zkops('maintenance end')).toMatchObject({ exitCode: 0 })
    expect(await mail('night')).toBe('')

    const [follower] = await followers()
    await ensemble.stop(follower)
    expect(await mail('night')).toMatch(/new: health\.member-down/)
    await ensemble.start(follower)
  })

  test('a roll stops when its window is ended on another host', LIMIT, async () => {
    const [follower] = await followers()
    await ensemble.zkops("maintenance start --for 30m --why 'new heap'")
    const roll = ensemble.spawn('roll restart --settle 10s --execute')
    await roll.printed(/is back after/)
    await monitor.must(`zkops maintenance end -c zk${follower}:2181`, { user: 'admin' })
    expect((await roll.result).stdout).toContain('has ended (new heap)')
  })

  test('a second member that dies is mailed', LIMIT, async () => {
    const [restarted, other] = await followers()
    expect(await mail('second')).toBe('')
    const roll = await hangingRoll(ensemble, restarted, '')
    expect(await mail('second')).toBe('')
    await ensemble.signal('KILL', other)
    await until('the quorum is lost', async () => /CRITICAL/.test(await mail('second')))
    roll.kill('SIGINT')
    await roll.result
    await ensemble.start(restarted, other)
  })

  test.each([
    ['overruns', '--wait 15s', undefined],
    ['was killed', '--wait 10m', 'SIGKILL'],
  ])('a roll that %s excuses nothing for long', LIMIT, async (name, flags, signal) => {
    const job = name.replace(' ', '-')
    const [restarted] = await followers()
    expect(await mail(job)).toBe('')
    const roll = await hangingRoll(ensemble, restarted, flags)
    expect(await mail(job)).toBe('')
    if (signal) roll.kill(signal)
    await until('the member is reported', async () => /new: health\.member-down/.test(await mail(job)))
    if (!signal) roll.kill('SIGINT')
    await roll.result
    await ensemble.start(restarted)
  })
})

describeInFull('a roll of five voters', () => {
  test('does not excuse a second member, although the quorum holds', LIMIT, async () => {
    await using ensemble = await deployEnsemble({ members: 5 })
    const monitor = await ensemble.network.start('witness', { zkops: PACKAGE })
    const mail = async () => (await monitor.run(`${CHECK} ${PORTS} --state a.json --changes`, { user: 'admin' })).stdout
    const leader = await ensemble.leader()
    const [restarted, other] = ensemble.ids.filter((id) => id !== leader)
    expect(await mail()).toBe('')
    const roll = await hangingRoll(ensemble, restarted, '')
    expect(await mail()).toBe('')

    await ensemble.signal('KILL', other)
    const message = await mail()
    expect(message).toContain(`new: health.member-down (server ${other})`)
    expect(message).not.toContain(`new: health.member-down (server ${restarted})`)
    roll.kill('SIGINT')
    await roll.result
  })
})
