import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { planGenerate } from '../../../src/operations/config/generate/generate.ts'
import { isRunning, readIdentity } from '../../../src/sandbox/process.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { RELEASES } from '../../helpers/oracles/zookeeper.ts'
import { evenlySpaced } from '../../helpers/runner/sample.ts'
import { install, serverCommand, serving, start, stockClient, stop } from '../../helpers/servers/generated-server.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'

const PROFILES = ['dev', 'small', 'medium', 'large', 'observer', 'cross-dc']
/** Voters and observers. */
const SHAPES = [
  [1, 0],
  [3, 1],
  [5, 0],
] as const
/** Every pair of profile, release and shape occurs. */
const all = PROFILES.flatMap((profile, i) =>
  RELEASES.map((version, j) => {
    const [voters, observers] = SHAPES[(i + j + 2) % SHAPES.length]!
    return { profile, version, voters, observers }
  }),
)
/** For every seed, a quarter of the cases still has each profile, release and shape. */
const cases = evenlySpaced(all, 11)

/** What the members are, the leader first. */
function modesOf(version: string, voters: number, observers: number): readonly string[] {
  // up to 3.4 a server alone is no ensemble
  if (voters === 1 && version.startsWith('3.4.')) return ['standalone']
  return ['leader', ...Array(voters - 1).fill('follower'), ...Array(observers).fill('observer')]
}

// Outside the full tier, generate-reconfig.server.test.ts and install.hosts.test.ts start generated files.
describe.runIf(FULL).each(cases)('$profile on $version, $voters voters and $observers observers', (one) => {
  const { profile, version, voters, observers } = one
  test('start from the generated files, elect, serve and run the AdminServer', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'zkops-generated-'))
    const ids = Array.from({ length: voters + observers }, (_, i) => i + 1)
    const ports = await reservePorts(4 * ids.length)
    const clientPorts = ids.map((_, i) => ports[4 * i + 2]!)
    const servers = ids.map((id, i) => {
      const [quorum, election, client] = ports.slice(4 * i)
      return `${id}=127.0.0.1:${quorum}:${election}:${id > voters ? 'observer' : 'participant'};127.0.0.1:${client}`
    })
    // members that share a host get folders of their own
    const place = (name: string) => join(folder, name, ids.length === 1 ? '1' : '')
    const { change } = planGenerate({
      profile,
      servers,
      zookeeper: version,
      output: join(folder, 'out'),
      facts: {},
      detect: false,
      dataDir: place('data'),
      logDir: profile === 'dev' ? undefined : place('log'),
      confDir: place('etc'),
      zookeeperHome: '/opt/zookeeper',
      set: [],
      name: 'zookeeper',
      extras: [],
    })
    await change.apply()
    const started = []
    try {
      for (const id of ids) {
        const conf = install(folder, id)
        // The generated port, 8080, may be in use on this machine.
        const text = readFileSync(join(conf, 'zoo.cfg'), 'utf8')
        writeFileSync(join(conf, 'zoo.cfg'), text.replace(/^(admin\.serverPort=).*/m, `$1${ports[4 * id - 1]}`))
        const command = await serverCommand(version, conf)
        started.push(start(folder, id, ['sh', '-euc', command]))
      }
      const modes = await serving(started, clientPorts)
      const order = ['leader', 'follower', 'observer']
      expect([...modes].sort((a, b) => order.indexOf(a) - order.indexOf(b))).toEqual(
        modesOf(version, voters, observers),
      )
      await stockClient(clientPorts[0]!, 'create', '/made', 'here')
      expect(await stockClient(clientPorts.at(-1)!, 'ls', '/')).toContain('[made, zookeeper]')
      for (const id of version.startsWith('3.4.') ? [] : ids) {
        const answer = await fetch(`http://127.0.0.1:${ports[4 * id - 1]}/commands/configuration`)
        expect(await answer.json()).toMatchObject({ server_id: id, error: null })
      }
      for (const { pidFile } of started) expect(isRunning(readIdentity(pidFile)!)).toBe(true)
    } finally {
      for (const server of started) await stop(server)
      rmSync(folder, { recursive: true })
    }
  }, 240_000)
})
