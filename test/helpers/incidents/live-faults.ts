/* Incidents on the test hosts whose logs are recorded together with the answers of the members. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { HostEnsemble } from '../hosts/ensemble.ts'
import { DATA, LOG_DISK, logged, type Roles } from '../hosts/incidents.ts'
import { FORGET_LOG } from '../hosts/server.ts'
import { until } from '../hosts/until.ts'
import { startWitness } from '../hosts/witness.ts'

export interface LiveFault {
  /** The codes that name the fault. */
  readonly cause: RegExp
  /** Returns when the fault is to be recorded. The ensemble has default settings, and is discarded afterwards. */
  provoke(ensemble: HostEnsemble, roles: Roles): Promise<void>
}

const NEW_ADDRESS = '192.0.2.33'
const EMPTY = `rm -r ${DATA}/version-2 ${LOG_DISK}/version-2`
/** Delays every flush by 13 seconds while /run/stall exists. */
const STALLING_DISK = `#define _GNU_SOURCE
#include <sys/syscall.h>
#include <unistd.h>
static int flush(int call, int fd) { if (access("/run/stall", F_OK) == 0) sleep(13); return syscall(call, fd); }
int fsync(int fd) { return flush(SYS_fsync, fd); }
int fdatasync(int fd) { return flush(SYS_fdatasync, fd); }
`

/** Members dial each other only in an election. The pauses between the attempts double, and the last one is long. */
async function restartWithoutPeer(ensemble: HostEnsemble, id: number): Promise<void> {
  await logged(ensemble, id, /Cannot open channel/, () => ensemble.host(id).must('systemctl restart zookeeper'), 4)
  await sleep(8000)
}

export const LIVE_FAULTS: Readonly<Record<string, LiveFault>> = {
  'paused-follower': {
    cause: /sync-timeout/,
    async provoke(ensemble, { leader, follower: id }) {
      const witness = await startWitness(ensemble.network, [leader])
      // Only a request that is forwarded while the connection closes ends the request processor.
      while (!(await ensemble.log(id)).includes('Severe unrecoverable error')) {
        for (let i = 0; i < 4; i++) witness.loadThrough(id)
        await sleep(3000)
        await logged(ensemble, leader, /GOODBYE/, () => ensemble.signal('STOP', id))
        await sleep(4000)
        await logged(ensemble, id, /UPTODATE/, () => ensemble.signal('CONT', id))
      }
      await ensemble.network.destroy(witness.host)
      await sleep(3000)
    },
  },
  'moved-member': {
    cause: /peer-unreachable/,
    async provoke(ensemble, { leader, follower, other }) {
      const moved = ensemble.host(other)
      await ensemble.stop(other)
      await moved.must(`ip address flush dev eth0 && ip address add ${NEW_ADDRESS}/24 dev eth0`)
      for (const host of [moved, ensemble.host(leader), ensemble.operator])
        await host.must(`sed -i 's/^${moved.address} /${NEW_ADDRESS} /' /etc/hosts`)
      await ensemble.start(other)
      await ensemble.serving()
      await restartWithoutPeer(ensemble, follower)
    },
  },
  'blocked-pair': {
    cause: /peer-unreachable/,
    async provoke(ensemble, { follower, other }) {
      await ensemble.host(follower).block({ from: ensemble.host(other) })
      await ensemble.host(other).block({ from: ensemble.host(follower) })
      await restartWithoutPeer(ensemble, follower)
    },
  },
  'wrong-myid': {
    cause: /other-id|duplicate-id/,
    async provoke(ensemble, { follower: id, other }) {
      await ensemble.stop(id)
      await ensemble.host(id).must(`${EMPTY}; ${FORGET_LOG}; echo ${other} >${DATA}/myid`)
      await logged(ensemble, id, /Exiting JVM/, () => ensemble.start(id))
      await sleep(12_000)
    },
  },
  'slow-sync': {
    cause: /syncing/,
    async provoke(ensemble, { follower: id }) {
      await ensemble.operator.must('head -c 1000000 /dev/urandom >/tmp/value')
      for (let i = 0; i < 12; i++) await ensemble.zkops(`znode create /large-${i} --file /tmp/value --execute`)
      await ensemble.stop(id)
      const limit = 'nft add rule inet faults input tcp sport 2888 limit rate over 200 kbytes/second drop'
      await ensemble.host(id).must(`${EMPTY}; ${limit}`)
      await logged(ensemble, id, /Getting a snapshot/, () => ensemble.start(id))
      await sleep(24_000)
    },
  },
  'stalled-disks': {
    cause: /slow-fsync/,
    async provoke(ensemble, { leader }) {
      for (const host of ensemble.ids.map(ensemble.host)) {
        await host.must('cc -shared -fPIC -x c -o /opt/stall.so -', { input: STALLING_DISK })
        await host.must('echo export LD_PRELOAD=/opt/stall.so >/etc/zookeeper/java.env; systemctl restart zookeeper')
      }
      await ensemble.serving()
      await startWitness(ensemble.network, [leader])
      for (const id of ensemble.ids) await ensemble.host(id).must(': >/run/stall')
      await until('every member has a new role', async () => {
        const logs = await Promise.all(ensemble.ids.map(ensemble.log))
        return logs.every((log) => /fsync-ing[\s\S]* - (?:LEADING|FOLLOWING)/.test(log))
      })
      await sleep(4000)
    },
  },
}
