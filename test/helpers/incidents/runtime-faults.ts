import { execFileSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { openSession, openSocket } from './client.ts'
import type { Cluster, Launch } from './cluster.ts'
import type { Incident } from './incident.ts'

/** Delays one fdatasync by four seconds each time the file named by STALL_FILE appears. */
const STALLING_DISK = `#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
int fdatasync(int fd) { if (unlink(getenv("STALL_FILE")) == 0) sleep(4); return syscall(SYS_fdatasync, fd); }
`
const SHORT_SYNC_LIMIT: Launch = { settings: { syncLimit: 4 } }

/** Connects and disconnects as load balancers and liveness probes do. */
async function probe(cluster: Cluster, id: number): Promise<void> {
  ;(await openSocket(cluster.port(id))).end()
  ;(await openSocket(cluster.port(id))).resetAndDestroy()
  ;(await openSocket(cluster.port(id))).end('ruok')
  ;(await openSocket(cluster.port(id))).end('GET / HTTP/1.1\r\n\r\n')
}

/** Freezes a member until the others have given up on it. */
async function freeze(cluster: Cluster, id: number): Promise<void> {
  cluster.signal(id, 'SIGSTOP')
  await cluster.logged(cluster.ids, /Read timed out/)
  await sleep(2000)
  cluster.signal(id, 'SIGCONT')
  await cluster.logged(id, /- LOOKING/, 2)
  await cluster.serving()
}

export const RUNTIME_FAULTS: readonly Incident[] = [
  {
    name: 'rolling-restart',
    code: undefined,
    members: 3,
    async provoke(cluster) {
      cluster.launch(1)
      await cluster.logged(1, /Cannot open channel to 3/)
      await cluster.start([2, 3])
      await cluster.serving()
      const [leader, ...followers] = await cluster.byRole()
      for (const id of [...followers, leader]) {
        await cluster.write(id, `app${id}`)
        await probe(cluster, id)
        ;(await openSession(cluster.port(id), { timeoutMs: 1000 })).socket.destroy()
        await cluster.stop(id)
        await sleep(1500)
        await cluster.start([id])
        await cluster.serving()
      }
      await cluster.write(1, 'last')
    },
  },
  {
    name: 'slow-fsync',
    code: 'diagnose.slow-fsync',
    members: 3,
    async provoke(cluster) {
      const library = join(cluster.root, 'stall.so')
      execFileSync('cc', ['-shared', '-fPIC', '-x', 'c', '-o', library, '-'], { input: STALLING_DISK })
      cluster.defaults = SHORT_SYNC_LIMIT
      for (const id of cluster.ids)
        cluster.launch(id, { env: { LD_PRELOAD: library, STALL_FILE: cluster.path(id, 'stall') } })
      await cluster.serving()
      const [leader, ...followers] = await cluster.byRole()
      for (const id of followers) writeFileSync(cluster.path(id, 'stall'), '')
      await cluster.write(leader, 'app', 3)
      await cluster.logged(followers, /fsync-ing/)
      await sleep(1000)
      await cluster.serving()
    },
  },
  {
    name: 'jvm-pause',
    code: 'diagnose.jvm-pause',
    members: 3,
    since: 6,
    async provoke(cluster) {
      cluster.defaults = { settings: { ...SHORT_SYNC_LIMIT.settings, 'jvm.pause.monitor': 'true' } }
      await cluster.start()
      await freeze(cluster, (await cluster.byRole())[0])
    },
  },
  ...(['leader', 'follower'] as const).map(
    (role, index): Incident => ({
      name: `frozen-${role}`,
      code: 'diagnose.sync-timeout',
      members: 3,
      async provoke(cluster) {
        cluster.defaults = SHORT_SYNC_LIMIT
        await cluster.start()
        await freeze(cluster, (await cluster.byRole())[index]!)
      },
    }),
  ),
  {
    name: 'out-of-memory',
    code: 'diagnose.out-of-memory',
    members: 1,
    async provoke(cluster) {
      await cluster.start([1], { flags: ['-Xmx24m'] })
      cluster.write(1, 'large', 200, 400_000).catch(() => {})
      await cluster.logged(1, /OutOfMemoryError/)
      await sleep(1000)
    },
  },
  {
    name: 'disk-full',
    code: 'data.disk-full',
    members: 3,
    async provoke(cluster) {
      mkdirSync(cluster.path(3, 'datalog'))
      cluster.launch(3, { mount: `mount -t tmpfs -o size=512k tmpfs ${cluster.path(3, 'datalog')}` })
      await cluster.logged(3, /- LOOKING/)
      await cluster.start([1, 2])
      await cluster.serving()
      await cluster.write(1, 'large', 40, 20_000)
      await cluster.logged(3, /No space left on device/)
      await sleep(2000)
      await cluster.serving([1, 2])
    },
  },
  {
    name: 'quorum-lost',
    code: 'diagnose.peer-unreachable',
    members: 3,
    async provoke(cluster) {
      await cluster.start()
      const [leader, follower, survivor] = await cluster.byRole()
      await Promise.all([cluster.stop(leader, 'SIGKILL'), cluster.stop(follower, 'SIGKILL')])
      await sleep(7000)
      await cluster.logged(survivor, /Cannot open channel/, 6)
    },
  },
  {
    name: 'stopped-follower',
    code: 'diagnose.peer-unreachable',
    needsOverlap: true,
    members: 3,
    async provoke(cluster) {
      await cluster.start()
      const [leader, stopped, follower] = await cluster.byRole()
      await cluster.stop(stopped)
      await sleep(11_000)
      for (const id of [leader, follower]) await cluster.write(id, `app${id}`)
    },
  },
  {
    name: 'unresolved-peer',
    code: 'diagnose.peer-unresolved',
    members: 3,
    async provoke(cluster) {
      cluster.defaults = {
        settings: { 'server.3': `zk3.invalid:${cluster.port(3, 'quorum')}:${cluster.port(3, 'election')}` },
      }
      await cluster.start([1, 2])
    },
  },
  {
    name: 'election-loop',
    code: 'diagnose.election-loop',
    members: 3,
    async provoke(cluster) {
      // Votes arrive, but each member has a wrong quorum port for the other.
      const wrong = (id: number): Launch => ({
        settings: {
          initLimit: 3,
          [`server.${id}`]: `127.0.0.1:${cluster.port(id, 'spare')}:${cluster.port(id, 'election')}`,
        },
      })
      cluster.launch(1, wrong(2))
      cluster.launch(2, wrong(1))
      await cluster.logged([1, 2], /- LOOKING/, 5)
    },
  },
  {
    name: 'leader-epoch-behind',
    code: 'diagnose.leader-epoch-behind',
    members: 3,
    async provoke(cluster) {
      await cluster.start([2, 3])
      mkdirSync(cluster.path(1, 'data/version-2'))
      writeFileSync(cluster.path(1, 'data/version-2/acceptedEpoch'), '9')
      cluster.launch(1)
      await cluster.logged(1, /is less than accepted epoch/, 6)
    },
  },
  {
    name: 'oversized-close',
    code: 'log.length',
    members: 3,
    since: 6,
    async provoke(cluster) {
      await cluster.start()
      const [leader] = await cluster.byRole()
      const client = await openSession(cluster.port(leader))
      // The transaction that closes a session lists the paths of all its ephemeral znodes.
      for (let n = 0; n < 25; n++) await client.create(`/${'e'.repeat(100_000)}-${n}`, 0, true)
      await client.close()
      await cluster.logged(leader, /Unable to load database on disk/, 3)
    },
  },
  {
    name: 'oversized-proposal',
    code: 'diagnose.oversized-packet',
    members: 3,
    async provoke(cluster) {
      await cluster.start([2, 3], { flags: ['-Djute.maxbuffer=8000000'] })
      await cluster.start([1])
      await cluster.write(3, 'large', 1, 3_000_000)
      await cluster.logged(1, /Unreasonable length/, 4)
    },
  },
]
