import { deployEnsemble } from '../test/helpers/hosts/ensemble.ts'
import type { Host } from '../test/helpers/hosts/host.ts'
import { median } from './measure.ts'
import { atMost, type Row } from './rows.ts'

const ROUNDS = 21
const PROCESSES = 2000

/** Runs the two commands in turn. The shell of the host times them, so entering the host does not count. */
async function compare(job: string, host: Host, flags: readonly [string, string], limit: number): Promise<Row> {
  const timed = flags.map((target) => `time zkops ensemble status ${target} >/dev/null 2>&1`).join('; ')
  const script = `set -e; TIMEFORMAT=%R; for _ in $(seq 0 ${ROUNDS}); do ${timed}; done 2>&1`
  const seconds = (await host.must('bash -c "$SCRIPT"', { user: 'admin', env: { SCRIPT: script } })).trim().split('\n')
  const afterWarmUp = seconds.slice(flags.length).map(Number)
  const own = median(afterWarmUp.filter((_, i) => i % 2 === 0))
  const peer = median(afterWarmUp.filter((_, i) => i % 2 === 1))
  return atMost(`${job} (${own.toFixed(2)} s, ${peer.toFixed(2)} s)`, own / peer, limit, 'x')
}

/** The cost of finding a target, on three test hosts. The hosts need root. */
export async function* targets(root: string): AsyncGenerator<Row> {
  if (process.getuid!() !== 0)
    return yield { job: 'targets', value: 'not measured: it needs root', target: '', ok: null }
  await using ensemble = await deployEnsemble({ zkops: root, memberZkops: root, inventory: { via: 'exec' } })
  const throughSsh = ['--connect ssh://zk1 --sudo', '--ensemble prod'] as const
  yield await compare(
    'ensemble status through ssh:// : an inventory with via: exec',
    ensemble.operator,
    throughSsh,
    1.5,
  )
  await ensemble.host(1).must(`for _ in $(seq ${PROCESSES}); do sleep 3600 & done </dev/null >/dev/null 2>&1`)
  const job = `ensemble status of this host among ${PROCESSES.toLocaleString('en')} processes : with --config`
  yield await compare(job, ensemble.host(1), ['', '--config /etc/zookeeper/zoo.cfg'], 1.15)
}
