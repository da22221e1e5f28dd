/* Provokes incidents on real servers and records their logs in test/fixtures/server-logs/<version>/<incident>/. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { ROOT } from '../../test/helpers/cli/run.ts'
import { Cluster } from '../../test/helpers/incidents/cluster.ts'
import {
  CLIENT_RECORDINGS,
  INCIDENTS,
  RECORDED_RELEASES,
  RECORDINGS,
  SAMPLED_INCIDENTS,
  SAMPLED_RELEASES,
} from '../../test/helpers/incidents/index.ts'

const MAX_REPEATS = 40

/** Removes what describes the recording machine, and shortens loops. */
function neutral(log: string, root: string): string {
  const repeats = new Map<string, number>()
  const isKept = (record: string): boolean => {
    if (/ environment:(?!zookeeper\.version)/.test(record)) return false
    const shape = record.split('\n', 1)[0]!.replace(/0x[0-9a-f]+|\d+/g, '')
    repeats.set(shape, (repeats.get(shape) ?? 0) + 1)
    return repeats.get(shape)! <= MAX_REPEATS
  }
  return log
    .split(/^(?=\d{4}-\d\d-\d\d )/m)
    .filter(isKept)
    .join('')
    .replace(new RegExp(`${root}/zk\\d/(?=zoo\\.cfg|jaas)`, 'g'), '/etc/zookeeper/')
    .replace(new RegExp(`${root}(/zk\\d)?`, 'g'), '/var/lib/zookeeper')
    .replace(new RegExp(`\\b${hostname()}\\b`, 'g'), 'localhost')
}

export interface Selection {
  /** Empty for all. */
  readonly versions: readonly string[]
  readonly names: readonly string[]
  readonly keepsExisting: boolean
}

export async function recordIncidents({ versions, names, keepsExisting }: Selection): Promise<void> {
  for (const version of versions.length === 0 ? [...RECORDED_RELEASES, ...SAMPLED_RELEASES] : versions) {
    for (const { name, members, since = 4, until = Infinity, provoke } of INCIDENTS) {
      const target = join(RECORDINGS, version, name)
      const minor = Number(version.split('.')[1])
      if (minor < since || minor > until || (names.length > 0 && !names.includes(name))) continue
      if (names.length === 0 && !RECORDED_RELEASES.includes(version) && !SAMPLED_INCIDENTS.includes(name)) continue
      if (keepsExisting && existsSync(target)) continue
      console.log(`${version} ${name}`)
      const cluster = await Cluster.create(version, members)
      try {
        await provoke(cluster)
        const logs = cluster.ids.map((id) => neutral(cluster.log(id), cluster.root))
        rmSync(target, { recursive: true, force: true })
        mkdirSync(target, { recursive: true })
        for (const [index, log] of logs.entries()) {
          if (log !== '') writeFileSync(join(target, `zk${index + 1}.log.gz`), gzipSync(log, { level: 9 }))
        }
        if (cluster.clientLog() === '') continue
        mkdirSync(join(CLIENT_RECORDINGS, version), { recursive: true })
        const client = gzipSync(neutral(cluster.clientLog(), cluster.root), { level: 9 })
        writeFileSync(join(CLIENT_RECORDINGS, version, `${name}.log.gz`), client)
      } catch (error) {
        console.error(error)
        process.exitCode = 1
      } finally {
        await cluster[Symbol.asyncDispose]()
      }
    }
  }
  writeSample()
}

/** The logs that the demo and the examples use. */
function writeSample(): void {
  const target = join(ROOT, 'templates/samples/server-logs')
  mkdirSync(target, { recursive: true })
  for (const name of ['zk1.log', 'zk2.log', 'zk3.log']) {
    writeFileSync(join(target, name), gunzipSync(readFileSync(join(RECORDINGS, '3.6.4/slow-fsync', `${name}.gz`))))
  }
}
