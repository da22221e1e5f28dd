/* A real ClickHouse server on loopback, with its replicated tables in the given ensemble. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { findProgram } from '../../../src/sandbox/programs.ts'
import { reservePorts } from '../servers/ports.ts'

export interface ClickHouse extends AsyncDisposable {
  query(sql: string): Promise<string>
  /** Waits until the server answers. */
  start(): Promise<void>
  stop(): Promise<void>
}

const USERS = `<yandex><profiles><default/></profiles><quotas><default/></quotas><users><default>
  <password/><networks><ip>127.0.0.1</ip></networks><profile>default</profile><quota>default</quota>
</default></users></yandex>`

export interface ClickHouseOptions {
  /** The HTTP, native and interserver ports. */
  readonly ports?: readonly number[]
  /** Further elements of config.xml. */
  readonly config?: string
}

const START_TIMEOUT_MS = 120_000

export async function startClickHouse(
  directory: string,
  zookeeperPort: number,
  options: ClickHouseOptions = {},
): Promise<ClickHouse> {
  const [httpPort, tcpPort, interserverPort] = options.ports ?? (await reservePorts(3))
  const config = join(directory, 'config.xml')
  writeFileSync(join(directory, 'users.xml'), USERS)
  writeFileSync(
    config,
    `<yandex>
      <logger><level>warning</level><log>${directory}/server.log</log></logger>
      <listen_host>127.0.0.1</listen_host><http_port>${httpPort}</http_port><tcp_port>${tcpPort}</tcp_port>
      <interserver_http_host>127.0.0.1</interserver_http_host><interserver_http_port>${interserverPort}</interserver_http_port>
      <path>${directory}/data/</path><users_config>users.xml</users_config><mark_cache_size>100000000</mark_cache_size>
      <zookeeper><node><host>127.0.0.1</host><port>${zookeeperPort}</port></node></zookeeper>
      <distributed_ddl><path>/clickhouse/task_queue/ddl</path></distributed_ddl>${options.config ?? ''}
    </yandex>`,
  )
  let child: ChildProcess | undefined

  async function query(sql: string): Promise<string> {
    const response = await fetch(`http://127.0.0.1:${httpPort}/`, {
      method: 'POST',
      body: sql,
      headers: { connection: 'close' },
    })
    const text = (await response.text()).trim()
    if (!response.ok) throw new Error(text)
    return text
  }

  async function start(): Promise<void> {
    const program = findProgram('clickhouse-server') ?? '/usr/sbin/clickhouse-server'
    child = spawn(program, [`--config-file=${config}`], { cwd: directory, stdio: 'ignore' })
    await once(child, 'spawn')
    for (const deadline = Date.now() + START_TIMEOUT_MS; ; await sleep(200)) {
      try {
        return void (await query('SELECT 1'))
      } catch (error) {
        if (Date.now() > deadline) throw error
      }
    }
  }

  async function stop(): Promise<void> {
    if (child?.kill('SIGTERM')) await once(child, 'exit')
    child = undefined
  }

  await start().catch((error) => stop().then(() => Promise.reject(error)))
  return { query, start, stop, [Symbol.asyncDispose]: stop }
}
