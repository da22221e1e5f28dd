/*
 * Repairs a member from the operator's host while a client writes. The servers, systemd, ssh, sudo, Docker and BusyBox
 * are real. pods.hosts.test.ts does the same for a pod.
 */
import { expect, test } from 'vitest'
import type { DiagnoseResult } from '../../../src/operations/diagnose/result.ts'
import { shareSshConnections } from '../../helpers/hosts/containers.ts'
import { damageLog } from '../../helpers/hosts/damage.ts'
import { containerState, deployDocker } from '../../helpers/hosts/docker.ts'
import { deployEnsemble, type HostEnsemble } from '../../helpers/hosts/ensemble.ts'
import type { Host } from '../../helpers/hosts/host.ts'
import { describeInFull } from '../../helpers/hosts/suite.ts'
import { until } from '../../helpers/hosts/until.ts'
import { startWitness, type Witness } from '../../helpers/hosts/witness.ts'

type Damage = 'log' | 'currentEpoch' | 'acceptedEpoch'

const [DATA, LOGS] = ['/var/lib/zookeeper', '/var/lib/zookeeper-log']
const LIMIT = { timeout: 900_000 }

async function startClient(ensemble: HostEnsemble): Promise<Witness> {
  await shareSshConnections(ensemble)
  return startWitness(ensemble.network, ensemble.ids)
}

/** Damages server 1, restarts it, and waits until the shell command `hasFailed` succeeds on its host. */
async function crash(
  { host, operator, serving, restart }: HostEnsemble,
  damage: Damage,
  hasFailed: string,
): Promise<void> {
  if (damage === 'log') await damageLog(host(1), LOGS, (script) => operator.must(script, { user: 'admin' }))
  else await host(1).must(`: >${DATA}/version-2/${damage}`)
  await restart(1)
  await until('the start has failed', async () => (await host(1).run(hasFailed)).exitCode === 0)
  await serving(2, 3)
}

/** Runs the command that the diagnosis prints. */
async function repair({ zkops, operator, host, mode, starts, ids }: HostEnsemble, witness: Witness): Promise<void> {
  const { findings }: DiagnoseResult = JSON.parse((await zkops('diagnose --collect --json')).stdout)
  expect(findings[0]).toMatchObject({ next: 'zkops data repair --ensemble prod --member 1' })
  await operator.must(`${findings[0]!.next} --execute`, { user: 'admin' })
  expect([await mode(1), await starts(2), await starts(3)]).toEqual(['follower', 1, 1])
  expect(await host(1).must(`find ${DATA} ${LOGS} ! -user zookeeper -o -name '.*'`)).toBe('')
  expect(await witness.writes(120_000, 1)).toBe(true)
  for (const id of ids) expect((await witness.read(id)).lost).toEqual([])
}

describeInFull('a member returns, and no acknowledged write is lost', () => {
  test('through ssh, on a nearly full volume', LIMIT, async () => {
    const prepare = async (host: Host): Promise<void> => {
      await host.must(`cd ${DATA} && mount -t tmpfs -o size=200m volume ${DATA} && cp -a . ${DATA}`)
    }
    // With the default preallocation, each log takes 64 MiB if a copy fills its holes.
    const properties = { preAllocSize: undefined }
    await using ensemble = await deployEnsemble({
      prepare,
      properties,
      inventory: { stop: undefined, start: undefined },
    })
    const witness = await startClient(ensemble)
    await ensemble.host(1).must(`fallocate -l 196M ${DATA}/filler`, { user: 'zookeeper' })
    for (const damage of ['currentEpoch', 'log'] as const) {
      await crash(ensemble, damage, '! systemctl is-active zookeeper')
      await repair(ensemble, witness)
    }
  })

  test('on Docker, while the only server of a crash loop has its port open', LIMIT, async () => {
    await using ensemble = await deployDocker({ members: 1, restarts: true })
    await shareSshConnections(ensemble)
    const host = ensemble.host(1)
    const operate = (line: string): Promise<string> => ensemble.operator.must(line, { user: 'admin' })
    await operate('zkops znode create /app kept --execute')
    await host.must(`: >${DATA}/version-2/snapshot.0; docker restart zk`)
    await until('it restarts', async () => /^\w+ \d+ [1-9]/.test(await containerState(host)))
    // The signal stands in for data that loads slowly.
    const listens = "grep -q ':0885 0*:0000 0A' /proc/net/tcp /proc/net/tcp6"
    const signal = (name: string): string => `pkill -${name} -x java`
    const freeze = `until ${listens}; do sleep 0.01; done; ${signal('STOP')}; ${listens} || ${signal('CONT')}; ${listens}`
    await until('it has opened its port', async () => (await host.run(freeze)).exitCode === 0)
    await operate('zkops data repair --member 1 --accept downtime --execute')
    expect(await operate('zkops znode get /app')).toContain('kept')
  })

  test.each(['busybox', 'bash'] as const)('on Docker, with %s', LIMIT, async (image) => {
    await using ensemble = await deployDocker({ tools: image, restarts: true })
    const witness = await startClient(ensemble)
    const damages: readonly Damage[] = image === 'busybox' ? ['log', 'acceptedEpoch'] : ['acceptedEpoch', 'log']
    await crash(ensemble, damages[0]!, 'docker ps -q -f status=restarting | grep .')
    await repair(ensemble, witness)
    await ensemble.host(1).must('docker update --restart no zk')
    await crash(ensemble, damages[1]!, 'docker ps -aq -f exited=1 | grep .')
    await repair(ensemble, witness)
  })
})
