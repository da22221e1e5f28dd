/* Live commands on a healthy, real ensemble, through an `exec` that is cut off or stalls at seeded points. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { zkopsProcess } from '../../helpers/cli/run.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { faultyExec, routeFaults } from '../../helpers/mocks/route-faults.ts'
import { startEnsemble, type TestEnsemble } from '../../helpers/servers/ensemble.ts'

const FAULTS = ['exit0', 'stall', 'pause:4500', 'close', 'freeze']
/** These say that something is unknown. The others of a healthy ensemble would be facts about a server. */
const UNKNOWN = ['health.member-unreachable', 'health.exec-failed', 'health.members-unknown']
const RULES = 'no-session member-down member-unreachable no-quorum no-leader no-spare not-serving exec-failed'

let ensemble: TestEnsemble
beforeAll(async () => {
  // With this whitelist, the membership is read through a session.
  ensemble = await startEnsemble({ properties: { '4lw.commands.whitelist': 'srvr' } })
})
afterAll(() => ensemble?.down())

let inventories = 0
function zkops(args: readonly string[], execOf: (id: number) => string) {
  const { dir, servers } = ensemble.status
  const listed = servers.map(({ id, clientPort }) => ({
    id,
    host: '127.0.0.1',
    ports: { client: clientPort, admin: null },
    exec: execOf(id),
  }))
  const file = join(dir, `inventory-${++inventories}.yaml`)
  writeFileSync(file, JSON.stringify({ ensembles: { prod: { servers: listed, via: 'exec', timeout: '3s' } } }))
  return zkopsProcess([...args, '--inventory', file], { env: { XDG_STATE_HOME: `${file}.state` } })
}

test
  .runIf(FULL)
  .concurrent('no member is down, and no session is blamed on a server', { timeout: 1_200_000 }, async () => {
    const faults = routeFaults(30, FAULTS, { stdout: 900, stdin: 400 })
    const only = RULES.split(' ').flatMap((rule) => ['--only', rule])
    const check = async ({ exec, label }, i: number) => {
      const isFaulty = (id: number) => i % 2 === 0 || id === 1 + (i % 3)
      const { stdout } = await zkops(['health', 'check', '--json', ...only], (id) => (isFaulty(id) ? exec : 'sh -c'))
      const { status, members, findings } = JSON.parse(stdout)
      const claims = findings
        .filter(({ code, severity }) => severity !== 'info' && !UNKNOWN.includes(code))
        .filter(({ code }) => code !== 'health.no-answer' || status !== 'unknown')
      expect({ label, down: members.filter(({ state }) => state === 'down'), claims }).toEqual({
        label,
        down: [],
        claims: [],
      })
    }
    for (let i = 0; i < faults.length; i += 5)
      await Promise.all(faults.slice(i, i + 5).map((one, j) => check(one, i + j)))
  })

test.runIf(FULL).concurrent('a session that gets no reply through its relay names the relay', async () => {
  // The first offset is within the reply to the handshake, and the second within the reply to the request.
  const results = await Promise.all(
    [30, 100].map((offset) =>
      zkops(['znode', 'get', '/zookeeper/config'], () => faultyExec('stdout', 'stall', offset)),
    ),
  )
  for (const { exitCode, stdout, stderr } of results) {
    expect({ exitCode, stdout, stderr }).toEqual({
      exitCode: 4,
      stdout: '',
      stderr: expect.stringMatching(/error: .* through its host/),
    })
  }
})
