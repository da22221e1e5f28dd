import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { type Session, withSession } from '../src/net/client/session.ts'
import type { RollApplied } from '../src/operations/roll/work.ts'
import type { SandboxServer, SandboxStatus } from '../src/sandbox/observe.ts'
import { startEnsemble, type TestEnsemble } from '../test/helpers/servers/ensemble.ts'
import { ENV, median } from './measure.ts'
import { type Row, told } from './rows.ts'

const ADD_ROUNDS = 7
const ROLL_ROUNDS = 3

/** Runs a command to its end: what it printed with --json, and the wall time of the whole process. */
type Zkops = <T>(...args: string[]) => { readonly result: T; readonly wallMs: number }

/** What zkops adds to the time that three healthy members of 3.9 need to be restarted, and to take a fourth. */
export async function* changes(root: string): AsyncGenerator<Row> {
  const zkops: Zkops = (...args) => {
    const startedAt = performance.now()
    const text = execFileSync(process.execPath, [join(root, 'bin/run.js'), ...args, '--json'], {
      encoding: 'utf8',
      env: ENV,
      stdio: 'pipe',
    })
    return { result: JSON.parse(text), wallMs: performance.now() - startedAt }
  }
  await using ensemble = await startEnsemble({ members: 3, adminServer: true })
  yield* rolls(zkops, ensemble)
  yield* adds(zkops, ensemble)
}

/** Without the pause between members, which would make any share of waiting. */
function* rolls(zkops: Zkops, { status }: TestEnsemble): Generator<Row> {
  const runs = Array.from({ length: ROLL_ROUNDS }, () =>
    zkops<RollApplied>('roll', 'restart', '--ensemble', status.name, '--settle', '1ms', '--execute'),
  )
  const share = median(runs.map(({ result, wallMs }) => result.timing.waitedMs / wallMs))
  yield told('roll restart of three members, no pause', median(runs.map(({ wallMs }) => wallMs)) / 1000, 's')
  yield told('the same, waiting for servers', share * 100, '%')
}

/** The same joiner is added in turn by a bare request and by zkops. */
async function* adds(zkops: Zkops, ensemble: TestEnsemble): AsyncGenerator<Row> {
  const { name, connect } = ensemble.status
  const joiner = zkops<SandboxStatus>('sandbox', 'join', name).result.servers.at(-1)!
  const auth = { scheme: 'digest', credentials: `super:${(await ensemble.password()).trim()}` }
  const change = (verb: string) => zkops('reconfig', verb, String(joiner.id), '--ensemble', name, '--execute').wallMs
  const [bare, over]: [number[], number[]] = [[], []]
  for (let round = 0; round < ADD_ROUNDS; round++) {
    const bareMs = await withSession({ connect, timeoutMs: 10_000, routes: null, auth }, (session) =>
      bareAddMs(session, joiner),
    )
    change('remove')
    bare.push(bareMs)
    over.push(change('add') - bareMs)
    change('remove')
  }
  yield told('a bare request that adds a fourth member', median(bare), 'ms')
  yield told('reconfig add, over that request', median(over) / 1000, 's')
}

async function bareAddMs(session: Session, { id, quorumPort, electionPort, clientPort }: SandboxServer) {
  const joining = `server.${id}=127.0.0.1:${quorumPort}:${electionPort}:participant;127.0.0.1:${clientPort}`
  const { version } = await session.config()
  const startedAt = performance.now()
  await session.reconfig({ joining, leaving: null, members: null, version })
  return performance.now() - startedAt
}
