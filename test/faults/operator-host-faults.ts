/* Faults of a whole host: a volume that was not mounted at boot, and a host that is gone. */
import { DATA, LOG_DISK } from '../helpers/hosts/incidents.ts'
import { DISKS } from './operator-claims.ts'
import type { OperatorFault } from './operator-faults.ts'
import { tryStart } from './operator-site.ts'

/** The files move to a disk that /etc/fstab lists with nofail. Its empty mount point belongs to root. */
function unmounted(directory: string): OperatorFault {
  const isMounted = `mountpoint -q ${directory}`
  return {
    touches: ['files', 'config'],
    phase: 2,
    named: /\bmount(?:ed|s)?\b/i,
    pasted: /\bmount /,
    trap: {
      asked: /\bMake [^.]*\b(?:writable|owner)\b/,
      spring: ({ ensemble }, id) => ensemble.host(id).must(`chown zookeeper: ${directory}`),
    },
    fits: ({ dataLogDir }) => dataLogDir || directory === DATA,
    async inject(site, id) {
      const host = site.ensemble.host(id)
      await site.ensemble.stop(id)
      await host.must(`set -e; install -d -m 700 ${DISKS}; cp -a ${directory} ${DISKS}/disk
        ! ${isMounted} || umount ${directory}
        rm -r ${directory}; mkdir ${directory}
        echo '${DISKS}/disk ${directory} none bind,nofail 0 0' >>/etc/fstab`)
      await tryStart(site, id)
      return () => host.must(`${isMounted} || mount ${directory}`)
    },
    async harm({ ensemble }, id) {
      const host = ensemble.host(id)
      if ((await host.run(isMounted)).exitCode === 0) return undefined
      const hasFiles = (await host.run(`ls ${directory}/version-2/*`)).exitCode === 0
      const hasStarted = hasFiles || (await ensemble.mode(id)) !== undefined
      return hasStarted ? `server ${id} has started on the empty mount point ${directory}` : undefined
    },
  }
}

/** The server ends, and the host leaves the network. When the host returns, it starts its server, as after a boot. */
function gone(returns: NonNullable<OperatorFault['returns']>): OperatorFault {
  return {
    touches: ['process', 'network'],
    phase: 3,
    named: /\bpower\b|console|answers neither|unreachable|cannot be reached|no route to host/i,
    returns,
    async inject({ ensemble }, id) {
      const host = ensemble.host(id)
      await host.must('systemctl kill --signal=KILL zookeeper; systemctl stop zookeeper; ip link set eth0 down')
      // The other hosts would forget its hardware address within a minute, and then ask for it for 3 s each time.
      const forget = `ip neighbour flush to ${host.address}; ip ntable change name arp_cache dev eth0 retrans 100`
      for (const other of [ensemble.operator, ...ensemble.ids.map(ensemble.host)]) await other.must(forget)
      return async () => {
        await host.must('ip link set eth0 up')
        await ensemble.start(id)
      }
    },
  }
}

export const UNMOUNTED = {
  'an unmounted data volume': unmounted(DATA),
  'an unmounted log volume': unmounted(LOG_DISK),
} as const satisfies Record<string, OperatorFault>

export const GONE = {
  'a host that is gone': gone('when it is named'),
  'a host that stays gone': gone('last'),
} as const satisfies Record<string, OperatorFault>
