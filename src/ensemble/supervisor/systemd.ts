/* A server that is a systemd service, whether zkops derives its commands or the inventory has them. */
import { REDACTED } from '../../config/disclosure.ts'
import type { ServerCommand } from '../../config/inventory/inventory.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { isCode, nullOnFailure, ZkopsError } from '../../support/errors.ts'
import { SUSPECT_NAME } from '../../support/secrets.ts'
import { call } from '../../support/shell-words.ts'
import { CutShortError, commandAction, type Route, wrapped } from './command.ts'
import { askHost, type HostOutput } from './host.ts'
import type { Actions, MemberAction, ServiceState, Supervisor } from './model.ts'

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

const SECRET_VALUE = new RegExp(`(${SUSPECT_NAME}["']? *[=:]).*`, 'i')

function parseProperties(output: HostOutput): UnitProperties {
  return Object.fromEntries(output.lines('unit').map((line) => line.split(/=(.*)/s, 2)))
}

/** Reads the facts of a unit from its host. `program` is the executable in ExecStart. Throws the failures of `exec`. */
export async function examineUnit(
  route: Route,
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
    properties: parseProperties(output),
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

export function unitActions({ name, dependents }: UnitFacts, route: Route): Actions {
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

/** Classifies the current properties of a unit by comparing them with the two earlier readings. */
export function unitStateOf(
  beforeStart: UnitProperties,
  firstAfterStart: UnitProperties,
  current: UnitProperties,
): ServiceState['kind'] {
  const { LoadState, ActiveState, SubState, NRestarts, InactiveExitTimestampMonotonic: startedAt } = current
  if (LoadState !== 'loaded') return 'unknown'
  if (ActiveState === 'active') return 'running'
  // A stop often leaves a unit failed, because the JVM exits with 143, and a command may return before the start. A
  // failure therefore counts only if the start time has changed.
  const hasStarted = startedAt !== beforeStart.InactiveExitTimestampMonotonic
  if (ActiveState === 'failed' && hasStarted) return 'failed'
  if (ActiveState === 'failed' || ActiveState === 'inactive') return 'stopped'
  return SubState === 'auto-restart' && Number(NRestarts) > Number(firstAfterStart.NRestarts)
    ? 'crash-loop'
    : 'starting'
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

/** Adds `state` to the actions. If a start or restart fails, its error also gets the unit's status and journal. */
export function withUnitState(
  { name, properties }: UnitFacts,
  actions: Actions,
  route: Route,
): Actions & Pick<Supervisor, 'state'> {
  let beforeStart = properties
  let firstAfterStart: UnitProperties | undefined

  /** Empty if the host cannot be queried. */
  async function readProperties(signal: AbortSignal): Promise<UnitProperties> {
    const output = await askHost(route, [call('describe_unit', name)], { signal }).catch(nullOnFailure)
    return output === null ? {} : parseProperties(output)
  }

  async function readStatusAndJournal(signal: AbortSignal): Promise<string> {
    const output = await askHost(route, [call('unit_report', name)], { signal }).catch(nullOnFailure)
    const journal = output?.lines('journal') ?? []
    const status = [`${name}:`, ...(output?.lines('report') ?? [])].join(' ')
    const lines = journal.length === 0 ? [status] : [status, 'The end of its journal:', ...journal]
    return lines.map((line) => line.replace(SECRET_VALUE, `$1${REDACTED}`)).join('\n')
  }

  async function runStart(inner: () => Promise<void>, signal: AbortSignal): Promise<void> {
    beforeStart = { ...beforeStart, ...(await readProperties(signal)) }
    firstAfterStart = undefined
    try {
      await inner()
    } catch (error) {
      if (!isCode(error, 'stopped.command') || error instanceof CutShortError) throw error
      if ((await readProperties(signal)).LoadState !== 'loaded') throw error
      const hint = [error.hint, await readStatusAndJournal(signal)].filter((text) => text != null).join('\n')
      throw new ZkopsError('stopped.command', error.message, { hint, cause: error })
    }
  }

  async function state(signal: AbortSignal): Promise<ServiceState> {
    const current = await readProperties(signal)
    if (current.LoadState === undefined) return { kind: 'unknown' }
    firstAfterStart ??= current
    const kind = unitStateOf(beforeStart, firstAfterStart, current)
    return kind === 'failed' || kind === 'crash-loop' ? { kind, reason: await readStatusAndJournal(signal) } : { kind }
  }

  return {
    ...actions,
    restart: wrapped(actions.restart, undefined, runStart),
    start: wrapped(actions.start, undefined, runStart),
    state,
  }
}
