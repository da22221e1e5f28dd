import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startSshd } from '../test/helpers/programs/sshd.ts'
import { startEnsemble } from '../test/helpers/servers/ensemble.ts'
import { type Command, median, runInTurn } from './measure.ts'
import { atMost, type Row, slower } from './rows.ts'
import { SERVER_JVM_FLAGS } from './server-flags.ts'
import { fill } from './walk.ts'

const ZNODES = 100_000

/** Live commands through ssh on loopback, against the same commands without `via: exec`, and against ZKOPS_BENCH_BASELINE. */
export async function* relay(root: string): AsyncGenerator<Row> {
  await using ensemble = await startEnsemble({ members: 3, adminServer: true, jvmFlags: SERVER_JVM_FLAGS })
  const { dir, servers } = ensemble.status
  await using sshd = await startSshd(join(dir, 'ssh'), process.env.PATH!)
  const inventoryOf = (via: string, fields: object): string => {
    const listed = servers.map(({ id, clientPort, adminPort }) => ({
      id,
      host: '127.0.0.1',
      ports: { client: clientPort, admin: adminPort },
    }))
    const file = join(dir, `${via}.yaml`)
    writeFileSync(file, JSON.stringify({ ensembles: { [via]: { servers: listed, via, ...fields } } }))
    return file
  }
  const exec = `${sshd.ssh} member{id}`
  const inventories = [inventoryOf('exec', { exec }), inventoryOf('direct', { exec })]
  const both = (args: (inventory: string) => readonly string[]): Command[] =>
    inventories.map((file) => [process.execPath, join(root, 'bin/run.js'), ...args(file), '--inventory', file])
  const [relayed, direct] = runInTurn(
    both((file) => ['health', 'check', '--state', `${file}.json`]),
    11,
    { exits: [0, 1] },
  )
  const extraMs = median(relayed!.map(({ wallMs }, i) => wallMs - direct![i]!.wallMs))
  yield slower('health check of three members : directly', relayed!, direct!)
  yield atMost('the same, additional time', extraMs / 1000, 1, 's')
  const baseline = process.env.ZKOPS_BENCH_BASELINE
  for (const [i, job] of ['health check through relays', 'health check that only surveys through ssh'].entries()) {
    const checks = [root, baseline ?? []]
      .flat()
      .map(
        (build, n): Command => [
          process.execPath,
          join(build, 'bin/run.js'),
          ...['health', 'check', '--inventory', inventories[i]!, '--state', join(dir, `state-${i}-${n}.json`)],
        ],
      )
    const [now, before] = runInTurn(checks, 11, { exits: [0, 1] })
    yield slower(`${job} : the baseline build`, now!, before ?? 'ZKOPS_BENCH_BASELINE is not set', 1)
  }
  await fill(ensemble.connect, '/walk', ZNODES)
  const [through, without] = runInTurn(
    both(() => ['znode', 'du', '/walk']),
    5,
  )
  yield slower(`znode du, ${ZNODES.toLocaleString('en')} znodes : directly`, through!, without!, 2)
}
