/* Selects the deployment and the faults of an operator run from its seed. */

import { BY_INVENTORY, ROUTES, type Route, type RouteName, routeOf } from '../helpers/hosts/route.ts'
import { Dice } from './dice.ts'
import { isSingle, PLAIN_LAYOUT } from './layout.ts'
import { EARLIER_FAULTS, type EarlierName, earlierFaultOf } from './operator-earlier.ts'
import { type FaultName, faultOf, OPERATOR_FAULTS } from './operator-faults.ts'
import type { SiteLayout } from './operator-site.ts'

export const POSITIONS = ['the leader', 'a follower', 'the other follower'] as const

export interface PlacedFault {
  readonly name: FaultName
  readonly on: (typeof POSITIONS)[number] | 'all members'
}

export interface OperatorPlan extends SiteLayout {
  readonly seed: number
  readonly faults: readonly PlacedFault[]
  /** It ends before the faults begin. */
  readonly earlier?: EarlierName | undefined
}

export const PLAIN_HOSTS: SiteLayout = { ...PLAIN_LAYOUT, platform: 'hosts', restarts: false, route: BY_INVENTORY }

const PLATFORM_CYCLE = ['hosts', 'hosts', 'containers', 'containers', 'hosts', 'pods'] as const

function layoutOf(seed: number, dice: Dice): Omit<SiteLayout, 'route'> {
  const platform = PLATFORM_CYCLE[seed % PLATFORM_CYCLE.length]!
  if (platform === 'pods') return { ...PLAIN_LAYOUT, platform, restarts: true }
  const zookeeper = dice.pick('3.9', '3.9', '3.10', '3.8', '3.6', '3.4')
  const isOld = zookeeper === '3.4'
  const topology = seed % 2 !== 0 ? 'three voters' : isOld || dice.chance(0.7) ? 'standalone' : 'one voter'
  // The test's own probe cannot read the mode of 3.10 without a plaintext port.
  const clientPorts =
    isOld || platform !== 'hosts' || dice.chance(0.85)
      ? 'plaintext'
      : dice.pick('both', zookeeper === '3.10' ? 'both' : 'TLS')
  return {
    platform,
    restarts: platform === 'containers' && dice.chance(0.5),
    zookeeper,
    topology,
    clientPorts,
    reconfig: !isOld && topology !== 'standalone' && dice.chance(0.2),
    quorumTls: false,
    operatorTls: clientPorts !== 'plaintext',
    dataLogDir: dice.chance(0.6),
    withoutAdminServer: clientPorts !== 'TLS' && dice.chance(0.75),
  }
}

/** zkops does not run inside containers, and the stand-in for a Compose project has three of them. */
export function routesOf(layout: Omit<SiteLayout, 'route'>): readonly RouteName[] {
  if (layout.platform === 'hosts') return ROUTES
  return isSingle(layout) ? ['inventory'] : ['inventory', 'address']
}

function withRoute(seed: number, layout: Omit<SiteLayout, 'route'>): SiteLayout {
  const drawn = routeOf(seed, isSingle(layout) ? 1 : 3, routesOf(layout))
  const route: Route = { ...drawn, hasNeighbours: drawn.hasNeighbours && layout.platform === 'hosts' }
  return { ...layout, route }
}

function fitsInto(layout: SiteLayout, name: FaultName): boolean {
  const { alsoIn, fits } = faultOf(name)
  const isPortable = layout.restarts ? alsoIn === 'containers and pods' : alsoIn !== undefined
  return (layout.platform === 'hosts' || isPortable) && (fits?.(layout) ?? true)
}

/** Of consecutive seeds, half have one server, up to two fifths have two faults, and three in seven an earlier one. */
export function operatorPlanOf(seed: number): OperatorPlan {
  const dice = new Dice(seed)
  const layout = withRoute(seed, layoutOf(seed, dice))
  const names = (Object.keys(OPERATOR_FAULTS) as FaultName[]).filter((name) => fitsInto(layout, name))
  const faults: PlacedFault[] = []
  // Some faults of a single container combine with no other.
  for (let tries = 0; tries < 100 && faults.length < (seed % 5 < 2 ? 2 : 1); tries++) {
    const name = dice.pick(...names)
    const isEverywhere = isSingle(layout) || (name.endsWith('deleted') && dice.chance(0.5))
    const fault: PlacedFault = { name, on: isEverywhere ? 'all members' : dice.pick(...POSITIONS) }
    if (faults.every((other) => canCombine(other, fault))) faults.push(fault)
  }
  // An early snapshot would replace deleted files by itself.
  const snapCount = faults.some(({ name }) => name.endsWith('deleted')) ? 2000 : 200
  const earlierNames = (Object.keys(EARLIER_FAULTS) as EarlierName[]).filter((name) =>
    earlierFaultOf(name).fits(layout),
  )
  const earlier = seed % 7 < 3 ? dice.pick(...earlierNames) : undefined
  return {
    seed,
    ...layout,
    snapCount,
    earlier,
    faults: faults.sort((a, b) => faultOf(a.name).phase - faultOf(b.name).phase),
  }
}

/** Of consecutive seeds, two thirds affect a majority. */
export function outagePlanOf(seed: number): OperatorPlan {
  const dice = new Dice(seed)
  const names: readonly FaultName[] =
    seed % 3 === 0
      ? ['a lost tail on a minority', 'a lost tail on a minority', 'an older image on a minority']
      : ['lost tails on a majority', 'lost tails on a majority', 'older images on a majority']
  const zookeeper = dice.pick('3.9', '3.9', '3.10', '3.8', '3.6', '3.4')
  return {
    ...withRoute(seed, PLAIN_HOSTS),
    seed,
    zookeeper,
    // A 3.4 member without a snapshot and a transaction does not show its release, and no server runs that would.
    namesRelease: zookeeper === '3.4',
    reconfig: zookeeper !== '3.4' && dice.chance(0.2),
    dataLogDir: dice.chance(0.6),
    withoutAdminServer: dice.chance(0.75),
    snapCount: dice.pick(200, undefined),
    faults: [{ name: dice.pick(...names), on: dice.pick(...POSITIONS) }],
  }
}

function canCombine(...pair: readonly [PlacedFault, PlacedFault]): boolean {
  const [a, b] = [faultOf(pair[0].name), faultOf(pair[1].name)]
  const isShared =
    pair[0].on === pair[1].on || pair.some(({ name, on }) => on === 'all members' || name.includes('majority'))
  if (!isShared) return a.phase + b.phase > 0
  // A fault of phase 2 stops the process that the other one needs.
  const needsProcess = [a, b].some(({ touches }) => touches.includes('process'))
  return !(needsProcess && (a.phase === 2 || b.phase === 2)) && !a.touches.some((one) => b.touches.includes(one))
}
