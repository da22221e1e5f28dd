import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { splitWords } from '../src/net/remote/command.ts'
import { startSshd } from '../test/helpers/programs/sshd.ts'
import { startEnsemble } from '../test/helpers/servers/ensemble.ts'
import { type Command, median, runInTurn } from './measure.ts'
import { atMost, type Row, slower } from './rows.ts'
import { SERVER_JVM_FLAGS } from './server-flags.ts'
import { fill } from './walk.ts'

const ZNODES = 100_000

/** Live commands through one shared ssh connection on loopback, against the same commands without `via: exec`. */
export async function* relay(root: string): AsyncGenerator<Row> {
  await using ensemble = await startEnsemble({ members: 3, adminServer: true, jvmFlags: SERVER_JVM_FLAGS })
  const { dir, servers } = ensemble.status
  await using sshd = await startSshd(join(dir, 'ssh'), process.env.PATH!)
  const ssh = `${sshd.ssh} -o ControlPath=${dir}/ssh/control`
  const control = (...args: string[]): unknown =>
    execFileSync('ssh', [...splitWords(ssh).slice(1), ...args, 'member'], { stdio: 'ignore' })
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
  const exec = `${ssh} member`
  const inventories = [inventoryOf('exec', { exec }), inventoryOf('direct', { exec })]
  const both = (args: (inventory: string) => readonly string[]): Command[] =>
    inventories.map((file) => [process.execPath, join(root, 'bin/run.js'), ...args(file), '--inventory', file])
  control('-M', '-N', '-f')
  try {
    const [relayed, direct] = runInTurn(
      both((file) => ['health', 'check', '--state', `${file}.json`]),
      11,
      { exits: [0, 1] },
    )
    const extraMs = median(relayed!.map(({ wallMs }, i) => wallMs - direct![i]!.wallMs))
    yield slower('health check of three members : directly', relayed!, direct!)
    yield atMost('the same, additional time', extraMs / 1000, 1, 's')
    await fill(ensemble.connect, '/walk', ZNODES)
    const [through, without] = runInTurn(
      both(() => ['znode', 'du', '/walk']),
      5,
    )
    yield slower(`znode du, ${ZNODES.toLocaleString('en')} znodes : directly`, through!, without!, 2)
  } finally {
    control('-O', 'exit')
  }
}
