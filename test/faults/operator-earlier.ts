/* Faults that end shortly before the faults of a run, and have nothing to do with them. */
import { logged } from '../helpers/hosts/incidents.ts'
import { until } from '../helpers/hosts/until.ts'
import { isSingle } from './layout.ts'
import type { Site, SiteLayout } from './operator-site.ts'

interface EarlierFault {
  /** The code under which a diagnosis would blame this fault, and no other. */
  readonly code?: string
  /** It leaves an exit of the server in the journal, which must not be named as the cause. */
  readonly isExit?: true
  fits(layout: SiteLayout): boolean
  provoke(site: Site, id: number): Promise<unknown>
}

/** The connections come from the member's own host, so neither the operator nor the witness is refused. */
const FLOOD = `for _ in {1..400}; do exec {fd}<>/dev/tcp/$ADDRESS/2181; done; sleep 1`

export const EARLIER_FAULTS = {
  'a client at the connection limit': {
    code: 'diagnose.connection-limit',
    fits: ({ clientPorts }) => clientPorts !== 'TLS',
    provoke({ ensemble }, id) {
      const host = ensemble.host(id)
      const flood = (): Promise<unknown> => host.run('bash -c "$FLOOD"', { env: { FLOOD, ADDRESS: host.address } })
      return logged(ensemble, id, /Too many connections/, flood)
    },
  },
  'a crash': {
    isExit: true,
    fits: () => true,
    async provoke({ ensemble, kill }, id) {
      await kill(id)
      await ensemble.start(id)
    },
  },
  'an exit with an error': {
    isExit: true,
    fits: ({ platform }) => platform === 'hosts',
    async provoke({ ensemble, isRunning }, id) {
      const host = ensemble.host(id)
      await ensemble.stop(id)
      await host.must('echo tickTime=fast >>/etc/zookeeper/zoo.cfg')
      await ensemble.start(id)
      await until(`server ${id} exits`, async () => !(await isRunning(id)))
      await host.must('sed -i /=fast/d /etc/zookeeper/zoo.cfg')
      await ensemble.start(id)
      await ensemble.serving(id)
    },
  },
  'a partition': {
    fits: (layout) => !isSingle(layout),
    async provoke({ ensemble }, id) {
      const heal = await logged(ensemble, id, /LOOKING/, () => ensemble.host(id).isolate())
      await heal()
    },
  },
} as const satisfies Record<string, EarlierFault>

export type EarlierName = keyof typeof EARLIER_FAULTS

export const earlierFaultOf = (name: EarlierName): EarlierFault => EARLIER_FAULTS[name]
