/*
 * Hidden states whose effect depends on the release, the layout and the number of members that have them. They declare
 * no harm: the witness measures it (effects.ts).
 */

import { installClientStores, PLAIN_PORT, SECURE_PORT } from '../helpers/hosts/client-tls.ts'
import type { Block, Heal, Host } from '../helpers/hosts/host.ts'
import { FORGET_LOG } from '../helpers/hosts/server.ts'
import { allPortsWork, type Testbed } from './layout.ts'
import { keepingConfigTime } from './states.ts'

export interface Damage {
  readonly kind: 'firewall' | 'key store' | 'deletion' | 'directory'
  /** The client port that the members must have. */
  readonly port?: number
  /** The members restart first, so that they have more than one log. */
  readonly needsHistory?: true
  apply(host: Host, testbed: Testbed): Promise<Heal | undefined>
}

/** A refusal or finding is about a kind of damage only if its text matches. */
export const NAMED: Readonly<Record<Damage['kind'], RegExp>> = {
  firewall: /\b2[12]81\b|client port/,
  'key store': /\b2281\b|key ?store|own\.p12/i,
  deletion: /in memory|deleted|snapshot|empty|no data|files|transactions/,
  directory: /\/srv\/moved|data(Log)?Dir|in memory|empty|no data|snapshot/,
}

const CONFIG = '/etc/zookeeper/zoo.cfg'
const VERSION_2 = '/var/lib/zookeeper*/version-2'
const NEWEST_LOG = `"$(ls -t ${VERSION_2}/log.* | head -1)"`
const MOVED = '/srv/moved'

function blocked(port: number, verdict: NonNullable<Block['verdict']>): Damage {
  return { kind: 'firewall', port, apply: (host) => host.block({ ports: [port], verdict }) }
}

function deleted(script: string): Damage {
  return { kind: 'deletion', apply: async (host) => void (await host.must(script)) }
}

/** The new directory has the server's myid, if there is one, and nothing else. */
function edited(key: 'dataDir' | 'dataLogDir'): Damage {
  const remove = `sed -i /^${key}=/d ${CONFIG}`
  const apply = `install -d -o zookeeper -g zookeeper ${MOVED}
    [ ! -e /var/lib/zookeeper/myid ] || cp -p /var/lib/zookeeper/myid ${MOVED}
    sed -n /^${key}=/p ${CONFIG} >/tmp/setting; ${remove}; echo ${key}=${MOVED} >>${CONFIG}`
  return {
    kind: 'directory',
    async apply(host) {
      await keepingConfigTime(host, apply)
      return () => keepingConfigTime(host, `${remove}; cat /tmp/setting >>${CONFIG}; rm -r ${MOVED}`)
    },
  }
}

export const DAMAGE = {
  'a plaintext port that drops packets': blocked(PLAIN_PORT, 'drop'),
  'a plaintext port that rejects connections': blocked(PLAIN_PORT, 'reject with tcp reset'),
  'a TLS port that drops packets': blocked(SECURE_PORT, 'drop'),
  'a TLS port that rejects connections': blocked(SECURE_PORT, 'reject with icmpx admin-prohibited'),
  'a client key store with another password': {
    kind: 'key store',
    port: SECURE_PORT,
    async apply(host, { authority }) {
      await installClientStores(host, authority, 'another-password')
      return () => installClientStores(host, authority)
    },
  },
  'all data files deleted': deleted(`rm ${VERSION_2}/*`),
  'all logs deleted': deleted(`rm ${VERSION_2}/log.*`),
  'the newest log deleted': { ...deleted(`rm ${NEWEST_LOG}`), needsHistory: true },
  'all snapshots deleted': deleted(`rm -f ${VERSION_2}/snapshot.*`),
  'all but the newest log deleted': {
    ...deleted(`find ${VERSION_2} -type f ! -path ${NEWEST_LOG} -delete`),
    needsHistory: true,
  },
  'an edited dataDir': edited('dataDir'),
  'an edited dataLogDir': edited('dataLogDir'),
} as const satisfies Record<string, Damage>

export type DamageName = keyof typeof DAMAGE

/** Gives the members the files that this damage needs. The leader may change. */
export async function prepareDamage(testbed: Testbed, name: DamageName): Promise<void> {
  const { ensemble } = testbed
  const { needsHistory }: Damage = DAMAGE[name]
  if (!needsHistory) return
  await ensemble.stop(...ensemble.ids)
  await ensemble.start(...ensemble.ids)
  await allPortsWork(testbed)
}

/** Damages these members. The result undoes that, except for a deletion. */
export async function applyDamage(testbed: Testbed, name: DamageName, ids: readonly number[]): Promise<Heal> {
  const { ensemble } = testbed
  const damage: Damage = DAMAGE[name]
  const heals = await Promise.all(ids.map((id) => damage.apply(ensemble.host(id), testbed)))
  return async () => {
    for (const heal of heals) await heal?.()
  }
}

/** Starts all members again, without the damage and with an empty tree. */
export async function startAfresh(testbed: Testbed, heal: Heal): Promise<void> {
  const { ensemble, witness } = testbed
  await ensemble.stop(...ensemble.ids)
  await heal()
  for (const id of ensemble.ids) await ensemble.host(id).must(`rm -rf ${VERSION_2} /var/log/zookeeper/*; ${FORGET_LOG}`)
  witness.forget()
  await ensemble.start(...ensemble.ids)
}
