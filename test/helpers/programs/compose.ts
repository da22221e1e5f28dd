/*
 * Real Compose and the real docker client, against a STAND-IN for the engine on a private socket. The stand-in keeps
 * containers, networks and volumes as records. It runs no process, and reports every started container as healthy.
 */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, symlinkSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { onTestFinished } from 'vitest'
import { run } from '../cli/run.ts'
import { cachedProgram, installProgram } from './conda.ts'
import { shouldTestWith } from './required.ts'

/** False on a developer's machine that has neither the programs nor micromamba. */
export const HAS_COMPOSE =
  ['docker', 'docker-compose'].map(cachedProgram).every(existsSync) || shouldTestWith('micromamba')

type Labels = Readonly<Record<string, string>>

interface Container {
  readonly id: string
  readonly config: {
    readonly Image: string
    readonly Env: readonly string[]
    readonly Cmd: readonly string[]
    readonly Labels: Labels
    readonly HostConfig: { readonly Binds: readonly string[] }
  }
  name: string
  running: boolean
  /** Overrides fields of the reported state. */
  state?: object
}

type Reply = readonly [status: number, body?: unknown]

const API_VERSION = '1.47'
const SHORT_ID = 12
const NOT_FOUND: Reply = [404, { message: 'no such object' }]
const isOneOff = ({ config }: Container): boolean => config.Labels['com.docker.compose.oneoff'] === 'True'

class Engine {
  readonly containers = new Set<Container>()
  readonly oneOffs: Container[] = []
  readonly #named = { networks: new Map<string, object>(), volumes: new Map<string, object>() }
  /** The number of running services after each start and stop. */
  running: number[] = []

  reply(method: string, url: URL, body: Record<string, unknown>): Reply {
    const [kind = '', name = '', verb = ''] = url.pathname.replace(/^\/(v[\d.]+\/)?/, '').split('/')
    const filters: Record<string, Record<string, boolean>> = JSON.parse(url.searchParams.get('filters') ?? '{}')
    if (kind === 'containers') return this.#container(method, name, verb, url, filters, body)
    if (kind === 'images') return [200, { Id: `sha256:${Buffer.from(name).toString('hex')}`, Os: 'linux', Config: {} }]
    if (kind !== 'networks' && kind !== 'volumes') return [200, { ApiVersion: API_VERSION, OSType: 'linux' }]
    const objects = this.#named[kind]
    if (name === 'create') objects.set(String(body.Name), { ...body, Id: body.Name })
    if (name === '') return [200, kind === 'volumes' ? { Volumes: [...objects.values()] } : [...objects.values()]]
    const found = objects.get(name === 'create' ? String(body.Name) : name)
    return found === undefined ? NOT_FOUND : [name === 'create' ? 201 : 200, found]
  }

  #container(
    method: string,
    name: string,
    verb: string,
    { searchParams }: URL,
    filters: Record<string, Record<string, boolean>>,
    body: Record<string, unknown>,
  ): Reply {
    const all = [...this.containers]
    if (name === 'json') {
      const matches = ({ config }: Container): boolean =>
        Object.keys(filters.label ?? {}).every((label) => {
          const [key, value] = label.split('=')
          return value === undefined ? key! in config.Labels : config.Labels[key!] === value
        })
      return [200, all.filter(matches).map(summary)]
    }
    if (name === 'create') {
      const id = randomBytes(32).toString('hex')
      const created = { id, name: searchParams.get('name')!, config: body as Container['config'], running: false }
      if (all.some((one) => one.name === created.name)) return [409, { message: `${created.name} is in use` }]
      this.containers.add(created)
      return [201, { Id: id }]
    }
    const container = all.find((one) => one.name === name || (name.length >= SHORT_ID && one.id.startsWith(name)))
    if (verb === 'wait') return [200, { StatusCode: 0 }]
    if (container === undefined) return NOT_FOUND
    if (verb === 'json') return [200, details(container)]
    if (verb === 'exec') return [409, { message: `container ${container.id} is not running` }]
    if (verb === 'logs') return [200]
    if (verb === 'rename') container.name = searchParams.get('name')!
    if (verb === 'start' && isOneOff(container)) this.oneOffs.push(container)
    if (method === 'DELETE' || (verb === 'start' && isOneOff(container))) this.containers.delete(container)
    else if (verb === 'start' || verb === 'stop') {
      container.running = verb === 'start'
      this.running.push(all.filter(({ running }) => running).length)
    }
    return [204]
  }
}

/** Compose also recreates a container that lacks one of its networks or volumes. */
function summary({ id, name, config, running }: Container) {
  const network = `${config.Labels['com.docker.compose.project']}_default`
  return {
    Id: id,
    Names: [`/${name}`],
    Labels: config.Labels,
    State: running ? 'running' : 'created',
    NetworkSettings: { Networks: { [network]: { NetworkID: network } } },
    Mounts: config.HostConfig.Binds.map((bind) => {
      const [Name, Destination] = bind.split(':')
      return { Type: Name!.startsWith('/') ? 'bind' : 'volume', Name, Destination }
    }),
  }
}

function details(container: Container) {
  const { State, NetworkSettings } = summary(container)
  return {
    Id: container.id,
    Name: `/${container.name}`,
    Config: container.config,
    HostConfig: {},
    NetworkSettings,
    State: { Status: State, Running: container.running, Health: { Status: 'healthy' }, ...container.state },
  }
}

/** Starts the stand-in until the end of the current test, and returns a shell whose docker can reach only it. */
export async function startCompose(cwd: string) {
  const docker = await installProgram('docker', 'docker-cli=29.5.2')
  const compose = await installProgram('docker-compose', 'docker-compose=5.5.1')
  const engine = new Engine()
  const server = createServer(async (request: IncomingMessage, response) => {
    const body = JSON.parse((await text(request)) || '{}') ?? {}
    const [status, reply] = engine.reply(request.method!, new URL(request.url!, 'http://engine'), body)
    response.writeHead(status, { 'Api-Version': API_VERSION, 'Content-Type': 'application/json' })
    response.end(JSON.stringify(reply))
  })
  // An attached container has no output.
  server.on('upgrade', (_, socket) =>
    socket.on('error', () => {}).end('HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n'),
  )
  const socket = join(cwd, 'engine.sock')
  await once(server.listen(socket), 'listening')
  onTestFinished(() => void server.close())
  mkdirSync(join(cwd, 'docker/cli-plugins'), { recursive: true })
  symlinkSync(compose, join(cwd, 'docker/cli-plugins/docker-compose'))
  const env = {
    DOCKER_HOST: `unix://${socket}`,
    DOCKER_CONFIG: join(cwd, 'docker'),
    DOCKER_CONTEXT: undefined,
    PATH: `${dirname(docker)}:${process.env.PATH}`,
  }
  const shell = async (command: string): Promise<string> => {
    const { exitCode, stdout, stderr } = await run('sh', ['-ec', command], { cwd, env })
    if (exitCode !== 0) throw new Error(`${command} exited with ${exitCode}:\n${stdout}${stderr}`)
    return stdout
  }
  return { engine, shell, env }
}
