/* States that leave an ensemble serving, and show only at the next start, election or membership change. */

import type { CertificateDefect, OpensslCa } from '../helpers/certificates/quorum-tls.ts'
import type { HostEnsemble } from '../helpers/hosts/ensemble.ts'
import type { Heal, Host } from '../helpers/hosts/host.ts'
import { loadCertificate, storeCertificate } from './deployment.ts'

/** What a state gets in the way of. */
export type Harm =
  | 'nothing'
  | 'its next start'
  /** Every election writes the new epoch to the disk of each member. */
  | 'its next sync'
  | 'its next connection'
  | 'every new connection'
  | 'a membership change'

interface Scene {
  readonly host: Host
  readonly all: readonly Host[]
  readonly authority: OpensslCa
}

export interface State {
  readonly harms: Harm
  /** A refusal or finding is about this state only if its text matches. */
  readonly named?: RegExp
  /** The code of the one warning that a harmless state must cause, because it awaits a restart. */
  readonly reminder?: string
  readonly needs?: 'quorum TLS' | 'reconfig' | 'static servers'
  apply(scene: Scene): Promise<Heal>
}

const CONFIG = '/etc/zookeeper/zoo.cfg'
const DATA = '/var/lib/zookeeper'
const MEMBERSHIP = "'^(server[.]|dynamicConfigFile=|standaloneEnabled=)'"

/** Keeps the time of zoo.cfg, so that `health.restart-pending` does not depend on how long the server has been running. */
export async function keepingConfigTime(host: Host, script: string): Promise<void> {
  await host.must(`set -e; touch -r ${CONFIG} /tmp/modified; ${script}; touch -r /tmp/modified ${CONFIG}`)
}

/** Servers rewrite zoo.cfg, so a state is removed by another edit, not from a copy. */
function shell(apply: string, heal: string, where: 'one' | 'all' = 'one'): State['apply'] {
  return async ({ host, all }) => {
    const run = async (script: string): Promise<void> => {
      for (const one of where === 'all' ? all : [host]) await keepingConfigTime(one, script)
    }
    await run(apply)
    return () => run(heal)
  }
}

const without = (pattern: string): string => `grep -Ev ${pattern} ${CONFIG} >/tmp/edited; cat /tmp/edited >${CONFIG}`

/** Moves the data directory to a small volume of its own. The server opens these files by name whenever it needs them. */
const OWN_VOLUME = `mountpoint -q ${DATA} || { cp -a ${DATA} /tmp/data; mount -t tmpfs -o size=2g tmpfs ${DATA}; cp -a /tmp/data/. ${DATA}; }`

function onDisk(flaw?: CertificateDefect): State['apply'] {
  return async ({ host, authority }) => {
    await storeCertificate(host, authority, flaw)
    return () => loadCertificate(host, authority)
  }
}

/** The renewed certificates are already on disk. */
function expiredInMemory(where: 'one' | 'all'): State['apply'] {
  return async ({ host, all, authority }) => {
    const hosts = where === 'all' ? all : [host]
    for (const one of hosts) {
      await loadCertificate(one, authority, 'expired')
      await storeCertificate(one, authority)
    }
    return async () => {
      for (const one of hosts) await loadCertificate(one, authority)
    }
  }
}

export const STATES = {
  'a new setting on disk': {
    harms: 'nothing',
    apply: shell(
      `printf '# Deployed.\\nglobalOutstandingLimit = 2000\\n' >>${CONFIG}`,
      without("'^(# Deployed|globalOutstandingLimit)'"),
    ),
  },
  'a renewed certificate on disk': {
    harms: 'nothing',
    reminder: 'certs.served-differs',
    needs: 'quorum TLS',
    apply: onDisk(),
  },
  'zoo.cfg without servers': {
    harms: 'its next start',
    named: /standalone|no server/,
    apply: shell(
      `grep -E ${MEMBERSHIP} ${CONFIG} >/tmp/membership; ${without(MEMBERSHIP)}
      grep -q ^clientPort= ${CONFIG} || { echo clientPort=2181 >>${CONFIG}; touch /tmp/port; }`,
      `if [ -e /tmp/port ]; then rm /tmp/port; ${without('^clientPort=')}; fi
      if grep -q ^dynamicConfigFile= ${CONFIG}; then sed -i /^dynamicConfigFile=/d /tmp/membership; fi
      cat /tmp/membership >>${CONFIG}`,
    ),
  },
  'zoo.cfg with an invalid value': {
    harms: 'its next start',
    named: /purgeInterval|1h/,
    apply: shell(`echo autopurge.purgeInterval=1h >>${CONFIG}`, without('^autopurge.purgeInterval=')),
  },
  'zoo.cfg with servers that do not run yet': {
    harms: 'its next start',
    // With groups, the server rejects the file before it looks for the new servers.
    named: /\b8,9\b|Server 8is not in a group/,
    needs: 'static servers',
    apply: shell(`printf 'server.%s=zk%s:2888:3888\\n' 8 8 9 9 >>${CONFIG}`, without("'^server.[89]='"), 'all'),
  },
  'a full data disk': {
    harms: 'its next sync',
    named: /full|free|space/,
    apply: shell(
      `${OWN_VOLUME}; mount -o remount,size=8m ${DATA}; ! cat /dev/zero >${DATA}/filler 2>/dev/null`,
      `rm ${DATA}/filler; mount -o remount,size=2g ${DATA}`,
    ),
  },
  'a read-only data disk': {
    harms: 'its next sync',
    named: /read-only|writ/i,
    apply: shell(`${OWN_VOLUME}; mount -o remount,ro ${DATA}`, `mount -o remount,rw ${DATA}`),
  },
  'a read-only configuration directory': {
    harms: 'a membership change',
    named: /cannot store the membership/,
    needs: 'reconfig',
    apply: shell('chmod a-w /etc/zookeeper', 'chmod u+w /etc/zookeeper'),
  },
  'an expired certificate on disk': {
    harms: 'its next start',
    named: /expired/,
    needs: 'quorum TLS',
    apply: onDisk('expired'),
  },
  'a foreign certificate on disk': {
    harms: 'its next start',
    named: /trust/,
    needs: 'quorum TLS',
    apply: onDisk('foreign issuer'),
  },
  'an expired certificate in memory': {
    harms: 'its next connection',
    named: /expired/,
    needs: 'quorum TLS',
    apply: expiredInMemory('one'),
  },
  'expired certificates in all members': {
    harms: 'every new connection',
    named: /expired/,
    needs: 'quorum TLS',
    apply: expiredInMemory('all'),
  },
} as const satisfies Record<string, State>

export type StateName = keyof typeof STATES

export function statesFor({ quorumTls, reconfig }: { quorumTls: boolean; reconfig: boolean }): readonly StateName[] {
  const has = { 'quorum TLS': quorumTls, reconfig, 'static servers': !reconfig }
  return (Object.keys(STATES) as StateName[]).filter((name) => {
    const { needs }: State = STATES[name]
    return needs === undefined || has[needs]
  })
}

/** Puts server `id` into a state, or all `servers` if the state is about all of them. */
export function applyState(
  name: StateName,
  id: number,
  {
    ensemble,
    servers,
    authority,
  }: { ensemble: HostEnsemble; servers: readonly number[]; authority?: OpensslCa | undefined },
): Promise<Heal> {
  return STATES[name].apply({ host: ensemble.host(id), all: servers.map(ensemble.host), authority: authority! })
}
