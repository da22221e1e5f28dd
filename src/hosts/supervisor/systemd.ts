/* A server that is a systemd service, whether zkops derives its commands or the inventory has them. */

import type { ServerCommand } from '../../config/inventory/inventory.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { call } from '../../support/shell-words.ts'
import type { HostOutput } from '../run-script.ts'
import { commandAction, type HostRoute, wrapped } from './command.ts'
import { askHost } from './host.ts'
import type { Actions, MemberAction } from './model.ts'

/** The properties that `describe_unit` prints. */
export type UnitProperties = Readonly<Record<string, string | undefined>>

export interface UnitFacts {
  readonly name: string
  readonly properties: UnitProperties
  /** The units that stop with it, and those that an interrupted change has stopped. */
  readonly dependents: readonly string[]
  /** What its next start would not find. */
  readonly missing: readonly string[]
}

export function parseUnitProperties(output: HostOutput): UnitProperties {
  return Object.fromEntries(output.lines('unit').map((line) => line.split(/=(.*)/s, 2)))
}

/** Reads the facts of a unit from its host. `program` is the executable in ExecStart. Throws the failures of `exec`. */
export async function examineUnit(
  route: HostRoute,
  name: string,
  program: string | undefined,
  signal: AbortSignal,
): Promise<UnitFacts> {
  const scriptLines = [
    call('describe_unit', name),
    `section dependents; ${call('dependents', name)}`,
    `section missing; ${call('missing_parts', name, program ?? '')}`,
  ]
  const output = await askHost(route, scriptLines, { signal })
  return {
    name,
    properties: parseUnitProperties(output),
    dependents: output.lines('dependents'),
    missing: output.lines('missing'),
  }
}

/** Returns a refusal if systemd would not stop or start the unit. */
export function unitObstacle(id: number, { name, properties, missing }: UnitFacts): Refusal | undefined {
  const refuse = (why: string): Refusal => refusal('service', `${name} of server ${id} ${why}`, { server: id })
  if (properties.LoadState === 'masked') return refuse(`is masked. Run on its host: systemctl unmask ${name}`)
  if (properties.RefuseManualStart === 'yes' || properties.RefuseManualStop === 'yes') {
    return refuse('refuses manual stops or starts. Set restart, stop and start in zkops.yaml')
  }
  return missing.length === 0 ? undefined : refuse(`would not start, because it lacks ${missing.join(' and ')}`)
}

export const systemctl = (...words: readonly string[]): ServerCommand => ({
  command: call('systemctl', ...words),
  where: 'member',
})

export function unitActions({ name, dependents }: UnitFacts, route: HostRoute): Actions {
  const action = (verb: MemberAction['verb'], ...options: string[]) =>
    commandAction(verb, systemctl(verb, ...options, name), route)
  const dependentsNote = `${dependents.join(', ')} keeps running, but its next start would start ${name} too`
  return {
    restart: action('restart'),
    stop: action('stop'),
    start: action('start'),
    // A server that leaves the ensemble is stopped without stopping the units that depend on it.
    finalStop:
      dependents.length === 0
        ? undefined
        : wrapped(action('stop', '--job-mode=ignore-dependencies'), dependentsNote, (inner) => inner()),
    disable: action('disable'),
  }
}

/** The unit of an init script stays active after a crash, and then ignores a start. Such a unit is stopped first. */
export function withStopOfExited({ name, properties }: UnitFacts, actions: Actions): Actions {
  const { stop } = actions
  if (properties.SubState !== 'exited' || stop === undefined) return actions
  const start = wrapped(actions.start, `first stops ${name}, which counts as active`, async (inner, signal) => {
    await stop.run(signal)
    await inner()
  })
  return { ...actions, start }
}
