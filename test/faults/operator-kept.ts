/* The seeds that a test or the manual names. They keep the plans with which they found a fault. */
import type { Route } from '../helpers/hosts/route.ts'
import { PLAIN_LAYOUT } from './layout.ts'
import type { FaultName } from './operator-faults.ts'
import type { OperatorPlan } from './operator-plan.ts'

const SINGLE = { ...PLAIN_LAYOUT, restarts: false, withoutAdminServer: true, snapCount: 200 } as const

const by = (via: Route['via']): Route => ({ via, entry: 1, hasNeighbours: false })
const HOST = { ...SINGLE, platform: 'hosts', topology: 'one voter', dataLogDir: false, route: by('address') } as const
const CONTAINER = { ...SINGLE, platform: 'containers', topology: 'standalone', route: by('inventory') } as const

const faults = (...names: readonly FaultName[]): OperatorPlan['faults'] =>
  names.map((name) => ({ name, on: 'all members' }))

export const KEPT_PLANS: readonly OperatorPlan[] = [
  { ...HOST, seed: 27_020_026, zookeeper: '3.10', faults: faults('an invalid value on disk', 'a killed server') },
  { ...CONTAINER, seed: 27_020_096, zookeeper: '3.10', restarts: true, faults: faults('an emptied log') },
]
