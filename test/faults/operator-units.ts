/* The systemd units of the operator test other than the plain one, which stays down after an exit. */
import type { HostEnsemble } from '../helpers/hosts/ensemble.ts'
import type { Host } from '../helpers/hosts/host.ts'

const SCRIPT = '/opt/zookeeper/bin/zkServer.sh'
const FORKING = ['Type=forking', `ExecStart=${SCRIPT} start`, `ExecStop=${SCRIPT} stop`]

export const UNITS = {
  'forking, Restart=on-failure': [...FORKING, 'Restart=on-failure'],
  'forking, Restart=always': [...FORKING, 'Restart=always'],
  'Restart=always': [`ExecStart=${SCRIPT} start-foreground`, 'Restart=always'],
} as const

export type UnitName = keyof typeof UNITS

/** With this pause, a crash loop never reaches the start limit of systemd. */
export const RESTART_MS = 5000

export async function installUnit(host: Host, name: UnitName): Promise<void> {
  const SETTINGS = [...UNITS[name], `RestartSec=${RESTART_MS / 1000}`].join('\n')
  const unit = '/etc/systemd/system/zookeeper.service'
  await host.must(`sed -i /^ExecStart=/d ${unit}; echo "$SETTINGS" >>${unit}`, { env: { SETTINGS } })
}

/**
 * A forking unit logs to a file that each start overwrites, and its start fails if the server exits at once. A start
 * would also wait for the pause of the unit, which a restart does not.
 */
export function underUnit(ensemble: HostEnsemble): HostEnsemble {
  const start = 'systemctl -q is-active zookeeper || systemctl restart zookeeper || :'
  const output = async (id: number) => (await ensemble.host(id).run('cat /var/log/zookeeper/*.out')).stdout
  return {
    ...ensemble,
    start: (...ids) => ensemble.onHosts(ids, start),
    log: async (id) => (await ensemble.log(id)) + (await output(id)),
  }
}
