/* Real ensembles as operators run them: hand-written files, one loopback address per host, and a service script. */
import { randomInt } from 'node:crypto'
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { stringify } from 'yaml'
import { fourLetterCommand } from '../../../src/net/admin/four-letter.ts'
import { locate } from '../../../src/sandbox/locate.ts'
import { findJava } from '../../../src/sandbox/programs.ts'
import { noProgress } from '../../../src/support/progress.ts'
import { quoted } from '../../../src/support/shell-words.ts'
import { BIN, type CliOptions, ROOT, run, zkops } from '../cli/run.ts'
import { classArchiveFlags } from './class-archive.ts'
import { addressesOf, type Layout, layoutLines } from './deployment-layouts.ts'
import { reservePorts } from './ports.ts'

export interface DeploymentOptions {
  readonly layout?: Layout
  readonly zookeeper?: string
  /** The number of members (default: 3), or 0 for a standalone server without myid. */
  readonly members?: number
  /** Additional or overriding zoo.cfg settings. */
  readonly properties?: Readonly<Record<string, string | number | boolean>>
}

export type Deployment = Awaited<ReturnType<typeof startDeployment>>

const ALL_IDS = [1, 2, 3, 4, 5, 6, 7]
const SERVICE = join(ROOT, 'test/helpers/servers/deployment-service.sh')
const START_TIMEOUT_MS = 180_000

/** Starts the servers and waits until all serve. `await using` kills them and deletes their files. */
export async function startDeployment(options: DeploymentOptions = {}) {
  const { layout = 'static', zookeeper = '3.9', members: size = 3 } = options
  const installation = await locate({ version: zookeeper, progress: noProgress })
  const java = [findJava(), ...(await classArchiveFlags(installation))].map((arg) => quoted(arg))
  const dir = mkdtempSync(join(tmpdir(), 'zkops-deployment-'))
  const network = `127.0.${randomInt(2, 255)}`
  const free = await reservePorts(4 * ALL_IDS.length)
  const ids = ALL_IDS.slice(0, Math.max(size, 1))

  const member = (id: number) => {
    const addresses = addressesOf(layout, id, network, free)
    const home = join(dir, String(id))
    const connect = `${addresses.clientHost}:${addresses.ports.client}`
    return { ...addresses, dir: home, config: join(home, 'zoo.cfg'), dataDir: join(home, 'data'), connect }
  }
  const read = (id: number, name: string) => readFileSync(join(member(id).dir, name), 'utf8')
  const service = async (action: string, selected: readonly number[]) => {
    const results = await Promise.all(selected.map((id) => run('sh', [SERVICE, member(id).dir, action])))
    for (const [i, { exitCode, stderr }] of results.entries()) {
      if (exitCode !== 0) throw new Error(`cannot ${action} server ${selected[i]}: ${stderr}`)
    }
  }
  const mode = async (id: number) => {
    const { clientHost, ports } = member(id)
    const reply = await fourLetterCommand(clientHost, ports.client, 'srvr', { timeoutMs: 5000, routes: null }).catch(
      () => '',
    )
    return /^Mode: (\w+)$/m.exec(reply)?.[1]
  }
  const serving = async (...selected: number[]) => {
    const deadline = performance.now() + START_TIMEOUT_MS
    for (const id of selected.length > 0 ? selected : ids) {
      while ((await mode(id)) === undefined) {
        if (performance.now() > deadline) {
          throw new Error(`server ${id} does not serve:\n${read(id, 'server.log').slice(-3000)}`)
        }
        await sleep(100)
      }
    }
  }
  const down = async () => {
    const installed = ALL_IDS.filter((id) => existsSync(member(id).dir))
    await service('kill', installed)
    rmSync(dir, { recursive: true, force: true })
  }

  const members = ids.map(member)
  for (const one of members) {
    mkdirSync(one.dataDir, { recursive: true })
    if (size > 0) writeFileSync(join(one.dataDir, 'myid'), `${one.id}\n`)
    const settings = { tickTime: 2000, initLimit: 10, syncLimit: 5, dataDir: one.dataDir, ...options.properties }
    const lines = [
      ...Object.entries(settings).map(([key, value]) => `${key}=${value}`),
      ...layoutLines(layout, one, size > 0 ? members : []).filter((line) => !(line.split('=')[0]! in settings)),
    ]
    writeFileSync(one.config, `${lines.join('\n')}\n`)
    for (const name of ['logback.xml', 'log4j.properties']) {
      copyFileSync(join(ROOT, 'templates/sandbox', name), join(one.dir, name))
    }
  }
  writeFileSync(
    join(dir, 'environment'),
    `start_java() { exec setsid ${java.join(' ')} "$@"; }\nCLASSPATH=${quoted(installation.classPath.join(':'))}\n`,
  )
  mkdirSync(join(dir, 'bin'))
  const launcher = `#!/bin/sh\nexec ${quoted(process.execPath)} ${quoted(BIN)} "$@"\n`
  writeFileSync(join(dir, 'bin/zkops'), launcher, { mode: 0o755 })
  try {
    await service('start', ids)
    await serving()
  } catch (error) {
    await down()
    throw error
  }

  const command = (action: string) => `sh ${quoted(SERVICE)} ${dir}/{id} ${action}`
  const executor = {
    config: `${dir}/{id}/zoo.cfg`,
    exec: 'sh -c',
    restart: command('restart'),
    stop: command('stop'),
    start: command('start'),
  }
  const env = { XDG_STATE_HOME: join(dir, 'state'), PATH: `${join(dir, 'bin')}:${process.env.PATH}` }
  return {
    dir,
    members,
    /** The addresses and paths of a member, or of a future joiner with an id up to 7. */
    member,
    connect: members.map(({ connect }) => connect).join(','),
    /** The inventory fields that control the servers. */
    executor,
    /** Writes zkops.yaml with the ensemble `prod`. An undefined field is omitted. */
    writeInventory(fields: Readonly<Record<string, unknown>> = {}, listed: readonly number[] = ids) {
      const servers = listed.map(member).map(({ id, host, ports, config }) => ({ id, host, ports, config }))
      const prod = { servers, ...executor, config: undefined, ...fields }
      writeFileSync(join(dir, 'zkops.yaml'), stringify({ ensembles: { prod } }, { lineWidth: 0 }))
      return join(dir, 'zkops.yaml')
    },
    /** Runs zkops in the deployment's directory, with a state directory of its own. */
    zkops: (args: readonly string[], more: CliOptions = {}) =>
      zkops(args, { cwd: dir, ...more, env: { ...env, ...more.env } }),
    /** Runs a command line exactly as printed, in the same environment. */
    shell: (line: string) => run('sh', ['-c', line], { cwd: dir, env: { ...env, NODE_EXTRA_CA_CERTS: undefined } }),
    /** Starts servers without waiting for them. */
    start: (...selected: number[]) => service('start', selected),
    stop: (...selected: number[]) => service('stop', selected),
    kill: (...selected: number[]) => service('kill', selected),
    serving,
    /** The mode that `srvr` reports, or undefined if the server does not serve. */
    mode,
    pid: (id: number) => Number(read(id, 'pid')),
    /** The number of times a server was started, including the first. */
    starts: (id: number) => read(id, 'starts').split('\n').length - 1,
    log: (id: number) => read(id, 'server.log'),
    down,
    [Symbol.asyncDispose]: down,
  }
}
