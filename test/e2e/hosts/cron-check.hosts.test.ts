/*
 * The cron line of the help and the generated job, through healthy periods, faults and recoveries. ZooKeeper's own client
 * decides when a fault has begun and ended. ZKOPS_TEST_PACKAGE selects another build of zkops.
 */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { deployEnsemble, type EnsembleOptions, type HostEnsemble } from '../../helpers/hosts/ensemble.ts'
import {
  addName,
  commandHelpLine,
  generatedJob,
  helpLine,
  installSlowDisk,
  type Monitor,
  type MonitorRun,
  monitorOf,
  startBalancer,
  withoutState,
} from '../../helpers/hosts/monitors.ts'
import { describeOnHosts } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'
import { startWitness, type Witness } from '../../helpers/hosts/witness.ts'
import { covering } from '../../helpers/runner/sample.ts'

const VOTERS = [1, 2, 3]
const LOG_DISK = '/var/lib/zookeeper-log'
/** As in zoo_sample.cfg. */
const TIMING = { tickTime: 2000, initLimit: 10, syncLimit: 5 }
const NO_ADMIN = { 'admin.enableServer': false }

type Fault = 'slow fsync' | 'paused member' | 'stopped follower' | 'full disk' | 'stopped leader' | 'lost quorum'

interface Deployment extends EnsembleOptions {
  readonly name: string
  /** The faults outside the full tier. Without any, only the full tier runs this deployment. */
  readonly sample: readonly Fault[]
  readonly leaderServes?: false
}

const DEPLOYMENTS: readonly Deployment[] = [
  {
    name: 'default settings and an observer',
    members: 4,
    properties: (id) => ({
      ...TIMING,
      'server.4': 'zk4:2888:3888:observer',
      ...(id === 4 && { peerType: 'observer' }),
    }),
    sample: ['lost quorum'],
  },
  {
    name: 'leaderServes=no without an AdminServer',
    properties: { ...TIMING, ...NO_ADMIN, leaderServes: 'no', '4lw.commands.whitelist': 'srvr,mntr,conf' },
    leaderServes: false,
    sample: [],
  },
  { name: 'leaderServes=no', properties: { ...TIMING, leaderServes: 'no' }, leaderServes: false, sample: [] },
  { name: 'only srvr', properties: { ...TIMING, ...NO_ADMIN }, sample: [] },
]

for (const deployment of DEPLOYMENTS.filter(({ sample }) => FULL || sample.length > 0)) {
  describeOnHosts(deployment.name, () => {
    let ensemble: HostEnsemble
    let witness: Witness
    let monitors: readonly Monitor[]
    /** The follower that the monitors with one host name. */
    let named: number
    const faultTest = (fault: Fault, body: () => Promise<void>): void =>
      test.runIf(FULL || deployment.sample.includes(fault))(fault, body)

    /** The leader is the only server that listens on its quorum port, whether or not it serves clients. */
    async function leader(): Promise<number> {
      return until('there is one leader', async () => {
        const ports = await Promise.all(VOTERS.map((id) => ensemble.host(id).must('ss -Hltn sport = :2888')))
        const leaders = VOTERS.filter((_, i) => ports[i] !== '')
        return leaders.length === 1 && leaders[0]
      })
    }

    async function recovered(): Promise<void> {
      await until('the client writes through every server that accepts clients', async () => {
        const idle = deployment.leaderServes === false ? await leader() : undefined
        const ids = ensemble.ids.filter((id) => id !== idle)
        return (await Promise.all(ids.map((id) => witness.writes(3000, id)))).every(Boolean)
      })
    }

    beforeAll(async () => {
      const serving = deployment.leaderServes === false ? 2 : undefined
      ensemble = await deployEnsemble({ ...deployment, serving, prepare: installSlowDisk })
      const { operator } = ensemble
      witness = await startWitness(ensemble.network, ensemble.ids)
      for (const id of VOTERS) witness.loadThrough(id)
      // The writers abandon their sessions after a fault. Without others, their expiry would be a collapse in sessions.
      witness.holdSessions(VOTERS, 20)
      await addName(operator, 'zk', VOTERS.map(ensemble.host))
      await startBalancer(witness.host, VOTERS.map(ensemble.host))
      const leading = await leader()
      named = VOTERS.find((id) => id !== leading)!
      const help = await helpLine(operator)
      const lines = Object.entries({ help, job: await generatedJob(operator), stateless: withoutState(help) })
      const setups = Object.entries({
        'one host': `zk${named}:2181`,
        'all hosts': 'zk1:2181,zk2:2181,zk3:2181',
        'one name': 'zk:2181',
        balancer: 'witness:2181',
      })
      const pairs = lines.flatMap((line) => setups.map((setup) => ({ line, setup })))
      monitors = covering(pairs, ({ line, setup }) => [line[0], setup[0]]).map(({ line, setup }) =>
        monitorOf(operator, `${line[0]}, ${setup[0]}`, line[1], setup[1]),
      )
      await recovered()
    })
    afterAll(() => ensemble?.[Symbol.asyncDispose]())

    const runAll = (): Promise<MonitorRun[]> => Promise.all(monitors.map((monitor) => monitor.run()))

    /** A busy machine causes real latency. A mail about it is true if the client saw a write at least half as slow. */
    function isFalseAlarm({ mail, since }: MonitorRun): boolean {
      const problems = mail.match(/^(?:warning|error) .*/gm) ?? []
      const isSeen = (line: string): boolean => {
        const ms = /health\.(?:\w+-latency|fsync-mean|slow-answer): .*?([\d.]+) ms/.exec(line)?.[1]
        return ms !== undefined && witness.slowestMs(since) >= Number(ms) / 2
      }
      return mail !== '' && (problems.length === 0 || !problems.every(isSeen))
    }

    /** Each monitor must report the fault within two runs, and must not report an outage while the client writes. */
    async function expectAlert(pattern: RegExp, clientWrites: boolean): Promise<void> {
      await Promise.all(
        monitors.map(async (monitor) => {
          const first = await monitor.run()
          const { mail } = pattern.test(first.mail) ? first : await monitor.run()
          expect.soft(mail, monitor.name).toMatch(pattern)
          if (clientWrites) expect.soft(mail, monitor.name).not.toMatch(/no member responds|quorum is lost/)
        }),
      )
    }

    async function expectRecovery(): Promise<void> {
      await recovered()
      await runAll()
      expect.soft((await runAll()).filter(isFalseAlarm)).toEqual([])
    }

    const stopsWriting = (id?: number): Promise<boolean> =>
      until('the client cannot write', async () => !(await witness.writes(2000, id)))

    /** A monitor without a state file that names only this server cannot know the others. */
    const down = (id: number): RegExp => new RegExp(`^\\w+ health.*\\(server ${id}\\)$|other members are unknown`, 'm')

    test('a healthy ensemble gives no mail', async () => {
      for (let i = 0; i < 2; i++) expect.soft((await runAll()).filter(isFalseAlarm)).toEqual([])
    })

    test.runIf(deployment === DEPLOYMENTS[0])('both help pages show the same crontab', async () => {
      const { operator } = ensemble
      expect(await commandHelpLine(operator)).toEqual(await helpLine(operator))
    })

    test.runIf(FULL)('soak: 60 healthy runs give no mail', async () => {
      const runs: MonitorRun[] = []
      for (let i = 0; i < 60; i++) runs.push(await monitors[i % monitors.length]!.run())
      const mailed = runs.filter(({ mail }) => mail !== '')
      console.log(`${deployment.name}: ${mailed.length} of ${runs.length} healthy runs printed something`, mailed)
      expect(runs.filter(isFalseAlarm)).toEqual([])
    })

    faultTest('slow fsync', async () => {
      const onAll = (script: string) => Promise.all(VOTERS.map((id) => ensemble.host(id).must(script)))
      const started = Date.now()
      await onAll('touch /tmp/slow-disk')
      await until('a write is slow', () => witness.slowestMs(started) >= 900)
      await expectAlert(/^(warning|error) health\.(\w+-latency|fsync)/m, true)
      // These writes stay in the percentiles and averages of the server.
      await witness.burst(named, 1000)
      await onAll('rm /tmp/slow-disk')
      await until(
        'writes are fast',
        async () => (await witness.writes(3000)) && witness.slowestMs(Date.now() - 1000) < 500,
      )
      await expectRecovery()
    })

    faultTest('paused member', async () => {
      await ensemble.signal('STOP', named)
      await stopsWriting(named)
      await expectAlert(down(named), true)
      await ensemble.signal('CONT', named)
      await expectRecovery()
    })

    faultTest('stopped follower', async () => {
      await ensemble.stop(named)
      await stopsWriting(named)
      await expectAlert(down(named), true)
      await ensemble.start(named)
      await expectRecovery()
    })

    faultTest('full disk', async () => {
      const host = ensemble.host(named)
      const { mail } = await monitors[0]!.run('--format prometheus')
      expect.soft(/check="health.disk-usage"} (\d)/.exec(mail)?.[1], 'a disk that was not seen').toBe('3')
      await host.must(`mount -o remount,size=64m ${LOG_DISK}; cat /dev/zero >${LOG_DISK}/filler || true`)
      await stopsWriting(named)
      await expectAlert(down(named), true)
      // A full disk can leave a partial record with which the server does not start, so it resyncs without its logs.
      await ensemble.stop(named)
      await host.must(`rm ${LOG_DISK}/filler ${LOG_DISK}/version-2/log.*`)
      await ensemble.start(named)
      await expectRecovery()
    })

    faultTest('stopped leader', async () => {
      const id = await leader()
      await ensemble.stop(id)
      await until('the client writes again', () => witness.writes(3000))
      await expectAlert(/CRITICAL/, false)
      await ensemble.start(id)
      await expectRecovery()
    })

    faultTest('lost quorum', async () => {
      const ids = VOTERS.filter((id) => id !== named)
      await ensemble.stop(...ids)
      await stopsWriting()
      await expectAlert(/health\.no-quorum/, false)
      await ensemble.start(...ids)
      await expectRecovery()
    })

    test.runIf(deployment.leaderServes === false)('a check of the leader alone is OK', async () => {
      const { stdout } = await ensemble.zkops(`health check --member ${await leader()} --json`)
      const { members, findings } = JSON.parse(stdout)
      expect(members).toMatchObject([{ state: 'leading' }])
      expect(findings).not.toContainEqual(expect.objectContaining({ code: 'health.not-serving' }))
    })

    test.runIf(deployment.leaderServes === false)('a rolling restart takes the leader last', async () => {
      const last = await leader()
      const { exitCode, stdout, stderr } = await ensemble.zkops('roll restart --settle 1s --execute --verbose')
      expect(exitCode, stdout + stderr).toBe(0)
      expect(stdout).toMatch(new RegExp(`servers \\d, \\d, ${last}, in this order`))
      await recovered()
      const follower = ((await leader()) % VOTERS.length) + 1
      expect((await witness.read(follower)).lost).toEqual([])
    })
  })
}
