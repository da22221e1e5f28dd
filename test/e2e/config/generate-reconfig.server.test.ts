import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { zkops } from '../../helpers/cli/run.ts'
import { scenarioReleases } from '../../helpers/runner/sample.ts'
import {
  install,
  type StartedServer,
  serverCommand,
  serving,
  start,
  stop,
} from '../../helpers/servers/generated-server.ts'
import { reservePorts } from '../../helpers/servers/ports.ts'

test.for(scenarioReleases(['3.5.10', '3.8.6', '3.9.7', '3.10.0'], ['3.9.7']))(
  'only the superuser can reconfigure an ensemble generated with --reconfig on %s',
  { timeout: 240_000 },
  async (version, { onTestFinished }) => {
    const cwd = mkdtempSync(join(tmpdir(), 'zkops-reconfig-ready-'))
    const started: StartedServer[] = []
    onTestFinished(async () => {
      await Promise.all(started.map((server) => stop(server, 'SIGKILL')))
      rmSync(cwd, { recursive: true })
    })
    const cli = async (exitCode: number, line: string): Promise<string> => {
      const result = await zkops(line.split(' '), { cwd, env: { XDG_CONFIG_HOME: cwd, XDG_STATE_HOME: cwd } })
      expect(result.exitCode, result.stdout + result.stderr).toBe(exitCode)
      return result.stdout
    }
    const ports = await reservePorts(16)
    const servers = [1, 2, 3, 4].map((id) => {
      const [client, quorum, election, admin] = ports.slice(4 * id - 4) as [number, number, number, number]
      return { id, host: '127.0.0.1', clientHost: '127.0.0.1', ports: { client, quorum, election, admin } }
    })
    const lines = servers.map(
      ({ id, ports: { client, quorum, election } }) => `${id}=127.0.0.1:${quorum}:${election};127.0.0.1:${client}`,
    )
    writeFileSync(join(cwd, 'zkops.yaml'), JSON.stringify({ ensembles: { test: { servers } } }))
    writeFileSync(join(cwd, 'password'), 'correct horse\n', { mode: 0o600 })
    const login = '--auth-user super --password-file password'
    const directories = `--data-dir ${cwd}/data --log-dir ${cwd}/log --conf-dir ${cwd}/etc --output out`
    const members = `--server ${lines.join(',')} --zookeeper ${version} --set admin.enableServer=false`
    await cli(0, `config generate --profile small ${members} ${directories} --reconfig ${login} --execute`)
    for (const { id } of servers) {
      const command = await serverCommand(version, install(cwd, id))
      started.push(start(cwd, id, ['env', `ZOO_LOG_DIR=${cwd}`, 'sh', '-euc', command]))
    }
    const modes = await serving(
      started,
      servers.map((server) => server.ports.client),
    )
    expect(readFileSync(join(cwd, 'gc-1.log'), 'utf8')).toContain('G1')
    const follower = modes.indexOf('follower') + 1
    await cli(5, `reconfig role ${follower} observer --execute`)
    await cli(0, `reconfig role ${follower} observer ${login} --execute`)
    expect(await cli(0, 'reconfig show')).toContain('observer')
  },
)
