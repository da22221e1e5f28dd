/* The ways in which an operator reaches an ensemble, as a parameter of a test. */
import type { CliResult } from '../cli/run.ts'
import { seeded } from '../fixtures/fixtures.ts'
import type { Bystander } from './bystander.ts'
import type { Host } from './host.ts'

/** On a `member`, the operator names no target at all. */
export const ROUTES = ['inventory', 'address', 'member'] as const
export type RouteName = (typeof ROUTES)[number]

export interface Route {
  readonly via: RouteName
  /** The member that the address names, or to which the operator has logged in. */
  readonly entry: number
  /** Whether the bystander has a server on each member's host. */
  readonly hasNeighbours: boolean
}

export const BY_INVENTORY: Route = { via: 'inventory', entry: 1, hasNeighbours: false }

/**
 * The seeds 3N to 3N+2 take one route each, in an order that rotates, so that the route does not follow other choices
 * that depend on the remainder. The rest comes from a generator of its own, and leaves the other draws of the seed alone.
 */
export function routeOf(seed: number, members: number, offered: readonly RouteName[] = ROUTES): Route {
  const next = seeded(~seed)
  const inTurn = ROUTES[(seed + Math.floor(seed / 3)) % ROUTES.length]!
  const substitute = offered[Math.floor(next() * offered.length)]!
  return {
    via: offered.includes(inTurn) ? inTurn : substitute,
    entry: 1 + Math.floor(next() * members),
    hasNeighbours: next() < 1 / 3,
  }
}

/** Evidence that zkops has chosen a server which the operator may not have meant. */
export class WrongTarget extends Error {}

/** Where an operator types. */
export interface Terminal {
  /** Runs a command that the operator has thought of, with the target of the route. */
  zkops(args: string): Promise<CliResult>
  /** Runs a command line as zkops has printed it. */
  shell(line: string): Promise<CliResult>
}

export const sshAddress = (id: number): string => `--connect ssh://admin@zk${id} --sudo`

/**
 * Puts the bystander's zkops.yaml where it competes with the route: in place of the one in `directory`, or, if that one
 * is the route, among the user's own configuration.
 */
export function placeInventory(operator: Host, via: RouteName, { inventory }: Bystander, directory = '.') {
  return operator.write(
    via === 'inventory' ? '.config/zkops/zkops.yaml' : `${directory}/zkops.yaml`,
    inventory,
    'admin',
  )
}

/** `flags` select the target. On a host with a neighbour, they must be refused, and the operator follows the list. */
export function terminalOn(host: Host, flags: string, hasNeighbour = false, program = 'zkops'): Terminal {
  const shell = (line: string): Promise<CliResult> => host.run(line, { user: 'admin' })
  let chosen = hasNeighbour ? undefined : flags
  return {
    shell,
    async zkops(args) {
      if (chosen === undefined) {
        const line = `${program} ${args} ${flags}`
        chosen = `${listedAddress(line, await shell(line))} ${flags.replace(/(?:--connect|-c) \S+/, '')}`
      }
      return shell(`${program} ${args} ${chosen}`)
    },
  }
}

function listedAddress(line: string, { exitCode, stdout, stderr }: CliResult): string {
  const output = stdout + stderr
  const own = /--connect \S+\/etc\/zookeeper\/zoo\.cfg/.exec(output)?.[0]
  if (exitCode === 2 && own !== undefined && /--connect \S+\/etc\/bystander/.test(output)) return own
  throw new WrongTarget(`${line} exited with ${exitCode}, and did not list the two servers of the host\n${output}`)
}
