import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { reservePorts } from '../servers/ports.ts'

export interface Series {
  readonly metric: Readonly<Record<string, string>>
  readonly value: readonly [time: number, value: string]
}

export interface Prometheus {
  /** Calls the HTTP API, such as `query`, and returns its data. Throws if the request is rejected. */
  api<Data>(path: string, parameters: Readonly<Record<string, string>>): Promise<Data>
  stop(): Promise<void>
}

/**
 * Starts a real Prometheus in `directory` with this configuration, whose intervals are shortened. It also scrapes a mock of
 * the node exporter, which serves `textfile` as the textfile collector does.
 */
export async function startPrometheus(directory: string, config, textfile: string): Promise<Prometheus> {
  const exporter = createServer(async (_, response) => {
    response.setHeader('Content-Type', 'text/plain; version=0.0.4')
    response.end(await readFile(textfile).catch(() => ''))
  })
  await once(exporter.listen(0, '127.0.0.1'), 'listening')
  const targets = [`127.0.0.1:${(exporter.address() as AddressInfo).port}`]
  const jobs = [...config.scrape_configs, { job_name: 'node', static_configs: [{ targets }] }]
  const quickConfig = {
    ...config,
    global: { evaluation_interval: '1s' },
    scrape_configs: jobs.map((job) => ({ ...job, scrape_interval: '2s' })),
  }
  await writeFile(join(directory, 'quick.yml'), stringify(quickConfig))

  const address = `127.0.0.1:${(await reservePorts(1))[0]}`
  const args = ['--config.file=quick.yml', '--storage.tsdb.path=data', `--web.listen-address=${address}`]
  const child = spawn('prometheus', args, { cwd: directory, stdio: 'ignore' })
  const exit = once(child, 'exit')
  return {
    async api(path, parameters) {
      const response = await fetch(`http://${address}/api/v1/${path}?${new URLSearchParams(parameters)}`)
      if (!response.ok) throw new Error(await response.text())
      return (await response.json()).data
    },
    async stop() {
      child.kill('SIGKILL')
      await exit
      exporter.closeAllConnections()
      exporter.close()
    },
  }
}
