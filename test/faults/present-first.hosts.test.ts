/* `zkops doctor` under forking units, which overwrite their log at each start. ZKOPS_RECORD=1 saves the bundles. */

import { copyFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import type { DiagnoseResult } from '../../src/operations/diagnose/result.ts'
import { damageLog } from '../helpers/hosts/damage.ts'
import { deployLayout, type LayoutEnsemble } from '../helpers/hosts/deployments/deploy-layout.ts'
import { describeInFull } from '../helpers/hosts/suite.ts'
import { until } from '../helpers/hosts/until.ts'
import { bundleOf, expectDiagnosis, type HostState } from '../helpers/incidents/host-states.ts'

const ADDRESS = '--connect ssh://zk2 --sudo'
const DATA = '/data/zookeeper'
const CRASH = 'kill -9 $(systemctl show --value -p MainPID zk)'
const KEEPS_RESTARTING = '[Unit]\nStartLimitIntervalSec=0\n[Service]\nRestartSec=3\n'

const deploy = (members: number): Promise<LayoutEnsemble> =>
  deployLayout('forking', {
    members,
    properties: { 'admin.enableServer': false },
    prepare: (host) => host.write('/etc/systemd/system/zk.service.d/restart.conf', KEEPS_RESTARTING),
  })

const succeed = ({ operator }: LayoutEnsemble, script: string): Promise<string> =>
  operator.must(script, { user: 'admin' })

async function doctor(ensemble: LayoutEnsemble, state: HostState, target = ''): Promise<DiagnoseResult> {
  const { stdout } = await ensemble.zkops(`doctor ${target} --save /tmp/${state}.tar.gz --json`)
  const result: DiagnoseResult = JSON.parse(stdout)
  if (process.env.ZKOPS_RECORD) copyFileSync(ensemble.operator.pathOf(`/tmp/${state}.tar.gz`), bundleOf(state))
  expectDiagnosis(state, result)
  return result
}

async function follow({ operator }: LayoutEnsemble, { recovery }: DiagnoseResult): Promise<void> {
  const { command } = recovery.find((step) => step.command !== undefined)!
  const { exitCode, stdout, stderr } = await operator.run(`${command} --execute`, { user: 'admin' })
  expect.soft(exitCode, stdout + stderr).toBe(0)
}

async function crashLoop(ensemble: LayoutEnsemble, id: number, damage = 'true'): Promise<void> {
  const host = ensemble.host(id)
  const restarts = async (): Promise<number> => Number(await host.must('systemctl show --value -p NRestarts zk'))
  const before = await restarts()
  await host.must(`${CRASH}; ${damage}`)
  await until('the unit has been restarted twice', async () => (await restarts()) >= before + 2)
}

describeInFull('doctor judges the present before the past', () => {
  test('an old exit is never the cause, and the first command ends the fault', async () => {
    await using ensemble = await deploy(3)
    await succeed(ensemble, 'zkops create /app value --execute')
    await ensemble.host(2).must(`${CRASH}; sleep 1`)
    await ensemble.serving()

    await ensemble.stop(3)
    await follow(ensemble, await doctor(ensemble, 'stopped', ADDRESS))

    await crashLoop(ensemble, 2, `rm ${DATA}/version-2/snapshot.*`)
    await follow(ensemble, await doctor(ensemble, 'crash-loop'))

    await ensemble.stop(3)
    await ensemble.host(3).must(`mv ${DATA} /data/volume; mkdir ${DATA}
      echo "/data/volume ${DATA} none bind,nofail 0 0" >>/etc/fstab; systemctl start zk || true`)
    const unmounted = await doctor(ensemble, 'unmounted')
    await ensemble.host(3).must(`mount ${DATA}`)
    await follow(ensemble, unmounted)
    await ensemble.serving()

    await damageLog(ensemble.host(1), DATA, (script) => succeed(ensemble, script))
    await ensemble.host(3).isolate()
    await crashLoop(ensemble, 1)
    // Until then, it may still report itself as the leader, which is a finding of its own.
    await until('server 2 has no leader', async () => !(await ensemble.mode(2)))
    const { command } = (await doctor(ensemble, 'dark-and-damaged')).recovery[1]!
    // Without the first step, only the consent to a loss is missing.
    const repair = await ensemble.operator.run(`${command} --execute`, { user: 'admin' })
    expect.soft(repair.stdout + repair.stderr).toContain('--accept older-data')

    await ensemble.host(1).isolate()
    const { recovery } = await doctor(ensemble, 'two-dark')
    const plan = /zkops recover plan .*/.exec(recovery.at(-2)!.manual!)![0].replace('ID=HOST', '12=zk2')
    const { stdout, stderr } = await ensemble.operator.run(plan, { user: 'admin' })
    expect(stdout, stderr).toContain('Plan: recover')
  }, 900_000)

  test('a crash loop of a simple unit is ended by the first command', async () => {
    await using ensemble = await deployLayout('ansible', { members: 1 })
    const host = ensemble.host(1)
    await succeed(ensemble, 'zkops create /app value --execute')
    await host.must(
      `rm ${ensemble.layout.settings.dataDir}/version-2/snapshot.*; systemctl kill --signal=KILL zookeeper`,
    )
    const restarts = async (): Promise<number> =>
      Number(await host.must('systemctl show --value -p NRestarts zookeeper'))
    await until('the unit has been restarted twice', async () => (await restarts()) >= 2)
    const { stdout } = await ensemble.zkops('doctor --json')
    const result: DiagnoseResult = JSON.parse(stdout)
    expect(result.cause).toBe('data.no-snapshot')
    expect(stdout).toContain('server 1 is in a crash loop')
    await follow(ensemble, result)
  })

  test.each([
    ['no client port', '/^clientPort/d', 'config.no-client-port'],
    ['no dataDir', '/^clientPort/d; /^dataDir/d', 'config.rejected'],
  ])('a zoo.cfg with %s is a finding', async (_fault, edit, cause) => {
    await using ensemble = await deploy(1)
    // A repair refuses to start a single server whose tree is empty.
    await succeed(ensemble, 'zkops create /app value --execute')
    const { config } = ensemble.layout
    await ensemble.host(1).must(`sed -i.intact '${edit}' ${config}; systemctl restart zk || true`)
    const { exitCode, stdout } = await ensemble.zkops('doctor --connect ssh://zk1 --sudo --json')
    const result: DiagnoseResult = JSON.parse(stdout)
    expect.soft([exitCode, result.cause]).toEqual([1, cause])
    expect
      .soft(result.recovery)
      .toMatchObject([{ manual: expect.stringContaining(`The file is ${config} on `) }, {}, {}])
    await ensemble.host(1).must(`cp ${config}.intact ${config}`)
    await follow(ensemble, result)
    await ensemble.serving()
  })
})
