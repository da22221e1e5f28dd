/* The deployment and the states that a seed of the agreement test selects. */
import { CLIENT_PORTS } from '../helpers/hosts/client-tls.ts'
import { type Route, routeOf } from '../helpers/hosts/route.ts'
import { DAMAGE, type Damage, type DamageName } from './damage.ts'
import { Dice } from './dice.ts'
import { isSingle, type Layout } from './layout.ts'
import { STATES, type StateName, statesFor } from './states.ts'

export interface DamageStep {
  readonly name: DamageName
  readonly on: 'a follower' | 'the leader' | 'all members'
}

export interface AgreementPlan extends Layout {
  readonly seed: number
  /** On a member, zkops cannot restart the others, so the questions need an inventory or an address. */
  readonly route: Pick<Route, 'via' | 'entry'>
  /** These steps come before the states. */
  readonly damage: readonly DamageStep[]
  /**
   * Each is put on a follower, or on the only server. Other data cannot be undone, so the states that cause it come last.
   * That includes a zoo.cfg without servers, because the restarted member can accept writes as a standalone server.
   */
  readonly states: readonly (StateName | 'other data')[]
}

export const WITHOUT_SERVERS: StateName = 'zoo.cfg without servers'
const WITHOUT_PEERS: readonly StateName[] = [
  'a new setting on disk',
  'zoo.cfg with an invalid value',
  'a full data disk',
  'a read-only data disk',
]
const STATES_PER_RUN = 4

export function agreementPlanOf(seed: number): AgreementPlan {
  const dice = new Dice(seed)
  const layout = layoutOf(dice)
  const { via, entry } = routeOf(seed, isSingle(layout) ? 1 : 3, ['inventory', 'address'])
  return { seed, ...layout, route: { via, entry }, damage: damageOf(dice, layout), states: statesOf(dice, layout) }
}

function layoutOf(dice: Dice): Layout {
  const topology = dice.chance(0.5)
    ? dice.pick('standalone', 'standalone', 'one voter')
    : dice.pick('three voters', 'three voters', 'weights', 'an observer', 'an observer master')
  const zookeeper = dice.pick(
    '3.9',
    '3.9',
    '3.9',
    '3.8',
    '3.7',
    '3.6',
    ...(topology === 'standalone' ? ['3.5', '3.4'] : []),
  )
  const clientPorts = zookeeper === '3.4' ? 'plaintext' : dice.pick('plaintext', 'both', 'TLS')
  return {
    zookeeper,
    topology,
    reconfig: topology !== 'standalone' && dice.chance(0.5),
    quorumTls: !isSingle({ topology }) && dice.chance(0.6),
    clientPorts,
    operatorTls: clientPorts === 'TLS' || (clientPorts === 'both' && dice.chance(0.5)),
    dataLogDir: dice.chance(0.6),
  }
}

/** Selects one of each kind that the layout allows. */
function damageOf(dice: Dice, layout: Layout): readonly DamageStep[] {
  const ports: readonly number[] = CLIENT_PORTS[layout.clientPorts]
  const possible = (Object.keys(DAMAGE) as DamageName[]).filter((name) => {
    const { port }: Damage = DAMAGE[name]
    return port === undefined || ports.includes(port)
  })
  return [...new Set(possible.map((name) => DAMAGE[name].kind))].map((kind) => ({
    name: dice.pick(...possible.filter((name) => DAMAGE[name].kind === kind)),
    on: isSingle(layout) ? 'all members' : dice.pick('a follower', 'the leader', 'all members', 'all members'),
  }))
}

function statesOf(dice: Dice, layout: Layout): AgreementPlan['states'] {
  // The disk states mount a volume over dataDir, which must not hide the open log.
  const left = (isSingle(layout) ? WITHOUT_PEERS : statesFor(layout)).filter(
    (name) => layout.dataLogDir || STATES[name].harms !== 'its next sync',
  )
  const length = isSingle(layout) ? STATES_PER_RUN / 2 : STATES_PER_RUN
  const states = Array.from({ length }, () => left.splice(dice.below(left.length), 1)[0]!)
  states.sort((a, b) => Number(a === WITHOUT_SERVERS) - Number(b === WITHOUT_SERVERS))
  return !isSingle(layout) && dice.chance(0.3) ? [...states, 'other data'] : states
}
