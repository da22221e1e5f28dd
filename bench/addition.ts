import { emptyHost } from '../test/helpers/hosts/empty-hosts.ts'
import { deployEnsemble } from '../test/helpers/hosts/ensemble.ts'
import { median, SLOW_ROUNDS } from './measure.ts'
import { atMost, type Row } from './rows.ts'

const install = (id: number): string => `zkops reconfig add server.${id}=zk${id} --install --execute`
const script = (id: number): string => `set -e
  zkops config joiner --id ${id} --server zk${id}:2888:3888 --output ${id} --execute
  scp -r ${id} zk${id}:
  ssh zk${id} 'sudo sh ${id}/install.sh && sudo systemctl enable --now zookeeper.service'
  until echo srvr | nc zk${id} 2181 | grep -q Mode; do sleep 0.2; done
  zkops reconfig add server.${id} --execute`

/** Adds an empty test host to three members, against the same steps in a script. The hosts need root. */
export async function* addition(): AsyncGenerator<Row> {
  const job = 'reconfig add --install : the same steps in a script'
  if (process.getuid!() !== 0) return yield { job, value: 'not measured: it needs root', target: '', ok: null }
  await using ensemble = await deployEnsemble({ reconfig: true })
  const type = (line: string): Promise<string> => ensemble.operator.must(line, { user: 'admin' })
  const seconds: number[][] = [[], []]
  for (let id = 4; id < 4 + 2 * SLOW_ROUNDS; id++) {
    const host = await emptyHost(ensemble.network, id)
    const started = performance.now()
    await type([install, script][id % 2]!(id))
    seconds[id % 2]!.push((performance.now() - started) / 1000)
    await type(`zkops reconfig remove ${id} --stop --execute`)
    await ensemble.network.destroy(host)
    await ensemble.writeInventory()
  }
  const [own, peer] = seconds.map(median) as [number, number]
  yield atMost(`${job} (${own.toFixed(1)} s, ${peer.toFixed(1)} s)`, own / peer, 1.2, 'x')
}
