import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { type CliResult, zkops } from '../cli/run.ts'
import { reservePorts } from './ports.ts'
import { type RealServer, startServer } from './server.ts'

export interface Scratch {
  readonly path: string
  /** Writes a file and returns its path. */
  write(name: string, content: string | Buffer): string
}

/** A directory that is removed after the current test. */
export function scratch(): Scratch {
  const path = mkdtempSync(join(tmpdir(), 'zkops-secured-'))
  onTestFinished(() => rmSync(path, { recursive: true, force: true }))
  return {
    path,
    write(name, content) {
      writeFileSync(join(path, name), content, { mode: 0o600 })
      return join(path, name)
    },
  }
}

export interface Setup {
  readonly version: string
  /** Lines of zoo.cfg. The four-letter whitelist keeps its default. */
  readonly settings: readonly string[]
  readonly jvmFlags?: readonly string[]
  /** The client port is a secureClientPort, and server entries have no client part. */
  readonly tlsOnly?: boolean
  readonly adminServer?: boolean
  readonly env?: Readonly<Record<string, string | undefined>>
  /** No output may contain any of these. */
  readonly secrets?: readonly string[]
}

export interface SecuredEnsemble extends AsyncDisposable {
  readonly connect: string
  readonly config: string
  /** Runs zkops with an inventory of the running servers. `fields` are added to the ensemble's entry. */
  zkops(args: readonly string[], fields?: object, env?: Setup['env']): Promise<CliResult>
  /** Starts server 2 as a joiner, and returns its entry as an observer. */
  startJoiner(): Promise<string>
}

/** Without a configuration, servers from 3.8 on log at level DEBUG. */
const LOGBACK = `<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender"><encoder><pattern>%d %m%n</pattern></encoder></appender>
  <root level="INFO"><appender-ref ref="out"/></root>
</configuration>`

/** Starts an ensemble of one voter, or a standalone server for 3.4. */
export async function startSecured(files: Scratch, setup: Setup): Promise<SecuredEnsemble> {
  const { version, tlsOnly = false, adminServer = false } = setup
  const ports = await reservePorts(8)
  const portsOf = (id: number) => {
    const [quorum, election, client, admin] = ports.slice(4 * id - 4) as [number, number, number, number]
    return { quorum, election, client, admin }
  }
  const entry = (id: number): string => {
    const { quorum, election, client } = portsOf(id)
    const role = id === 1 ? 'participant' : 'observer'
    return `server.${id}=127.0.0.1:${quorum}:${election}:${role}${tlsOnly ? '' : `;127.0.0.1:${client}`}`
  }
  const servers: RealServer[] = []
  const start = async (id: number): Promise<void> => {
    const { client, admin } = portsOf(id)
    mkdirSync(join(files.path, `${id}/data`), { recursive: true })
    files.write(`${id}/data/myid`, `${id}\n`)
    files.write(
      `${id}/java.env`,
      `SERVER_JVMFLAGS="${['-XX:TieredStopAtLevel=1', ...(setup.jvmFlags ?? [])].join(' ')}"\n`,
    )
    files.write(`${id}/logback.xml`, LOGBACK)
    const lines = [
      ...['tickTime=2000', 'initLimit=30', 'syncLimit=15', `dataDir=${files.path}/${id}/data`],
      ...[`admin.enableServer=${adminServer}`, `admin.serverPort=${admin}`, 'admin.serverAddress=127.0.0.1'],
      ...(tlsOnly ? [`secureClientPort=${client}`, 'secureClientPortAddress=127.0.0.1'] : []),
      ...(version.startsWith('3.4')
        ? [`clientPort=${client}`, 'clientPortAddress=127.0.0.1']
        : ['reconfigEnabled=true', 'standaloneEnabled=false', ...[1, 2].slice(0, id).map(entry)]),
      ...setup.settings,
    ]
    const config = files.write(`${id}/zoo.cfg`, `${lines.join('\n')}\n`)
    const server = await startServer({ version, config, clientPort: client })
    servers.push(server)
    if (!tlsOnly) return server.reach('leader', 'follower', 'observer', 'standalone')
    const serving = /Peer state changed: (leading|following|observing) - broadcast/
    await expect.poll(() => server.log(), { timeout: 90_000, interval: 200 }).toMatch(serving)
  }
  const stop = async (): Promise<void> => {
    await Promise.all(servers.map((server) => server[Symbol.asyncDispose]()))
  }
  // A test that times out never leaves its `await using` block.
  onTestFinished(stop)
  await start(1)
  return {
    connect: `localhost:${portsOf(1).client}`,
    config: join(files.path, '1/zoo.cfg'),
    async zkops(args, fields = {}, env = {}) {
      const listed = servers.map((_, i) => {
        const { client, admin, ...peer } = portsOf(i + 1)
        const clients = tlsOnly ? { client: null, secure: client } : { client }
        const role = i === 0 ? 'participant' : 'observer'
        const own = { ...peer, ...clients, admin: adminServer ? admin : null }
        return { id: i + 1, host: '127.0.0.1', clientHost: 'localhost', role, ports: own }
      })
      files.write(
        'zkops.yaml',
        JSON.stringify({ ensembles: { secured: { servers: listed, timeout: '30s', ...fields } } }),
      )
      const result = await zkops(args, {
        cwd: files.path,
        env: { XDG_STATE_HOME: join(files.path, 'state'), ...setup.env, ...env },
      })
      for (const secret of [...(setup.secrets ?? []), 'PRIVATE KEY']) {
        expect(result.stdout + result.stderr).not.toContain(secret)
      }
      return result
    },
    async startJoiner() {
      await start(2)
      return entry(2)
    },
    [Symbol.asyncDispose]: stop,
  }
}
