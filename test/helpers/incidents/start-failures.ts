import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import type { Cluster, Launch } from './cluster.ts'
import type { Incident } from './incident.ts'

function files(cluster: Cluster, prefix: 'log' | 'snapshot'): string[] {
  const directory = cluster.path(1, prefix === 'log' ? 'datalog/version-2' : 'data/version-2')
  const zxid = (name: string): number => Number.parseInt(name.split('.')[1]!, 16)
  return readdirSync(directory)
    .filter((name) => name.startsWith(`${prefix}.`))
    .sort((a, b) => zxid(a) - zxid(b))
    .map((name) => join(directory, name))
}

function flip(file: string, offset: (bytes: Buffer) => number): void {
  const bytes = readFileSync(file)
  bytes[offset(bytes)]! ^= 1
  writeFileSync(file, bytes)
}

/** A standalone server takes writes and stops. After `damage`, which may return a `Launch`, it fails to start. */
function standalone(name: string, code: string, damage: (cluster: Cluster) => unknown, since = 4): Incident {
  const provoke = async (cluster: Cluster): Promise<void> => {
    await cluster.start([1], { settings: name === 'no-valid-snapshot' ? { snapCount: 6 } : {} })
    await cluster.write(1, 'app', 20)
    await cluster.stop(1)
    await cluster.fail(1, (damage(cluster) ?? {}) as Launch)
  }
  return { name, code, members: 1, since, provoke }
}

/** Member 1 of an ensemble stops and fails to start again, while the others keep looking for it. */
function member(name: string, code: string, file: string, content: string | undefined): Incident {
  const provoke = async (cluster: Cluster): Promise<void> => {
    await cluster.start()
    await cluster.write(1, 'app')
    await cluster.stop(1)
    if (content === undefined) rmSync(cluster.path(1, file))
    else writeFileSync(cluster.path(1, file), content)
    await cluster.fail(1)
    if (name !== 'epoch-behind') return
    await cluster.stop(2)
    await cluster.logged(3, /Cannot open channel to 1/, 4)
  }
  return { name, code, members: 3, provoke }
}

async function occupied(port: number, action: () => Promise<void>): Promise<void> {
  const listener = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1')
  await once(listener, 'listening')
  await action().finally(() => listener.close())
}

export const START_FAILURES: readonly Incident[] = [
  standalone(
    'no-snapshot',
    'data.no-snapshot',
    (cluster) => files(cluster, 'snapshot').forEach((file) => void rmSync(file)),
    5,
  ),
  standalone('no-valid-snapshot', 'data.no-valid-snapshot', (cluster) => {
    for (const file of files(cluster, 'snapshot')) flip(file, (bytes) => bytes.indexOf('/zookeeper/quota') + 14)
  }),
  standalone('log-checksum', 'log.checksum', (cluster) =>
    flip(files(cluster, 'log')[0]!, (bytes) => bytes.indexOf('/app-9') + 2),
  ),
  standalone('log-magic', 'log.magic', (cluster) => flip(files(cluster, 'log')[0]!, () => 0)),
  standalone(
    'log-header',
    'log.header-short',
    (cluster) => writeFileSync(cluster.path(1, 'datalog/version-2/log.17'), 'ZKLG'),
    9,
  ),
  {
    ...standalone('log-empty', 'log.empty', (cluster) =>
      writeFileSync(cluster.path(1, 'datalog/version-2/log.17'), ''),
    ),
    until: 8,
  },
  standalone('swapped-directories', 'data.mixed', (cluster) => ({
    settings: { dataDir: cluster.path(1, 'datalog'), dataLogDir: cluster.path(1, 'data') },
  })),
  standalone('read-only', 'data.not-writable', (cluster) => {
    const data = cluster.path(1, 'data')
    return { mount: `mount --bind ${data} ${data} && mount -o remount,bind,ro ${data}` }
  }),
  standalone(
    'missing-directory',
    'data.missing',
    (cluster) => {
      rmSync(cluster.path(1, 'datalog'), { recursive: true })
      return { flags: ['-Dzookeeper.datadir.autocreate=false'] }
    },
    5,
  ),
  standalone(
    'snapshot-blocked',
    'data.snapshot-blocked',
    (cluster) => mkdirSync(cluster.path(1, 'data/version-2/snapshot.16')),
    5,
  ),
  {
    name: 'bad-setting',
    code: 'data.config',
    members: 1,
    provoke: (cluster) => cluster.fail(1, { settings: { tickTime: '2s' } }),
  },
  {
    name: 'record-oversized',
    code: 'log.length',
    members: 1,
    async provoke(cluster) {
      await cluster.start([1], { flags: ['-Djute.maxbuffer=8000000'] })
      await cluster.write(1, 'large', 1, 3_000_000)
      await cluster.stop(1)
      await cluster.fail(1)
    },
  },
  {
    name: 'heap-at-start',
    code: 'data.heap',
    members: 1,
    async provoke(cluster) {
      await cluster.start([1], { flags: ['-Xmx256m'] })
      await cluster.write(1, 'large', 80, 400_000)
      await cluster.stop(1)
      cluster.launch(1, { flags: ['-Xmx24m'] })
      await cluster.logged(1, /OutOfMemoryError[\s\S]*\.main\(/)
    },
  },
  {
    name: 'log-gap',
    code: 'log.gap',
    members: 1,
    since: 9,
    async provoke(cluster) {
      await cluster.start([1], { settings: { snapCount: 10 } })
      await cluster.write(1, 'app', 40)
      await cluster.stop(1)
      for (const file of [...files(cluster, 'snapshot').slice(1), files(cluster, 'log')[1]!]) rmSync(file)
      await cluster.fail(1)
    },
  },
  {
    name: 'digest-mismatch',
    code: 'data.digest-mismatch',
    members: 1,
    since: 6,
    async provoke(cluster) {
      await cluster.start([1], { settings: { snapCount: 10 } })
      await cluster.write(1, 'app', 40)
      await cluster.stop(1)
      for (const file of [...files(cluster, 'snapshot').slice(1), files(cluster, 'log')[0]!]) rmSync(file)
      await cluster.start()
    },
  },
  member('epoch-behind', 'data.epoch-behind', 'data/version-2/currentEpoch', '0'),
  member('epoch-accepted', 'data.epoch-accepted', 'data/version-2/currentEpoch', '5'),
  member('epoch-unreadable', 'data.epoch-unreadable', 'data/version-2/acceptedEpoch', ''),
  member('myid-missing', 'data.config', 'data/myid', undefined),
  member('myid-unlisted', 'data.config', 'data/myid', '9'),
  {
    name: 'client-port-in-use',
    code: 'diagnose.port-in-use',
    members: 1,
    provoke: (cluster) => occupied(cluster.port(1), () => cluster.fail(1)),
  },
  {
    name: 'election-port-in-use',
    code: 'diagnose.port-in-use',
    members: 3,
    async provoke(cluster) {
      await cluster.start([2, 3])
      await occupied(cluster.port(1, 'election'), async () => {
        cluster.launch(1)
        await cluster.logged(1, /leaving the listener thread/)
      })
    },
  },
]
