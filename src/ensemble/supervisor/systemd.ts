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

function propertiesOf(output: HostOutput): UnitProperties {
  return Object.fromEntries(output.lines('unit').map((line) => line.split(/=(.*)/s, 2)))
}

/** `program` is that of its ExecStart. Throws the failures of `exec`. */
export async function examineUnit(
  route: Route,
  name: string,
  program: string | undefined,
  signal: AbortSignal,
): Promise<UnitFacts> {
  const lines = [
    call('describe_unit', name),
    `section dependents; ${call('dependents', name)}`,
    `section missing; ${call('missing_parts', name, program ?? '')}`,
  ]
  const output = await askHost(route, lines, { signal })
  return {
    name,
    properties: propertiesOf(output),
    dependents: output.lines('dependents'),
    missing: output.lines('missing'),
  }
}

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
  const keepsDependents = `${dependents.join(', ')} keeps running, but its next start would start ${name} too`
  return {
    restart: action('restart'),
    stop: action('stop'),
    start: action('start'),
    finalStop:
      dependents.length === 0
        ? undefined
        : wrapped(action('stop', '--job-mode=ignore-dependencies'), keepsDependents, (inner) => inner()),
    disable: action('disable'),
  }
}

/** `before` is from before the start, and `first` is the first reading after it. */
export function unitStateOf(before: UnitProperties, first: UnitProperties, now: UnitProperties): ServiceState['kind'] {
  const { LoadState, ActiveState, SubState, NRestarts, InactiveExitTimestampMonotonic: startedAt } = now
  if (LoadState !== 'loaded') return 'unknown'
  if (ActiveState === 'active') return 'running'
  // A stop often leaves a unit failed, because the JVM exits with 143, and a command may return before the start.
  const hasStarted = startedAt !== before.InactiveExitTimestampMonotonic
  if (ActiveState === 'failed' && hasStarted) return 'failed'
  if (ActiveState === 'failed' || ActiveState === 'inactive') return 'stopped'
  return SubState === 'auto-restart' && Number(NRestarts) > Number(first.NRestarts) ? 'crash-loop' : 'starting'
}

/** The unit of an init script stays active after a crash, and then ignores a start. */
export function withStopOfExited({ name, properties }: UnitFacts, actions: Actions): Actions {
  const { stop } = actions
  if (properties.SubState !== 'exited' || stop === undefined) return actions
  const start = wrapped(actions.start, `first stops ${name}, which counts as active`, async (inner, signal) => {
    await stop.run(signal)
    await inner()
  })
  return { ...actions, start }
}

/** Adds the state of the unit, and its status and journal to the error of a start. */
export function withUnitState(
  { name, properties }: UnitFacts,
  actions: Actions,
  route: Route,
): Actions & Pick<Supervisor, 'state'> {
  let before = properties
  let first: UnitProperties | undefined

  async function read(signal: AbortSignal): Promise<UnitProperties> {
    const output = await askHost(route, [call('describe_unit', name)], { signal }).catch(nullOnFailure)
    return output === null ? {} : propertiesOf(output)
  }

  async function report(signal: AbortSignal): Promise<string> {
    const output = await askHost(route, [call('unit_report', name)], { signal }).catch(nullOnFailure)
    const journal = output?.lines('journal') ?? []
    const status = [`${name}:`, ...(output?.lines('report') ?? [])].join(' ')
    const lines = journal.length === 0 ? [status] : [status, 'The end of its journal:', ...journal]
    return lines.map((line) => line.replace(SECRET_VALUE, `$1${REDACTED}`)).join('\n')
  }

  async function runStart(inner: () => Promise<void>, signal: AbortSignal): Promise<void> {
    before = { ...before, ...(await read(signal)) }
    first = undefined
    try {
      await inner()
    } catch (error) {
      if (!isCode(error, 'stopped.command') || error instanceof CutShortError) throw error
      if ((await read(signal)).LoadState !== 'loaded') throw error
      const hint = [error.hint, await report(signal)].filter((text) => text != null).join('\n')
      throw new ZkopsError('stopped.command', error.message, { hint, cause: error })
    }
  }

  async function state(signal: AbortSignal): Promise<ServiceState> {
    const now = await read(signal)
    if (now.LoadState === undefined) return { kind: 'unknown' }
    first ??= now
    const kind = unitStateOf(before, first, now)
    return kind === 'failed' || kind === 'crash-loop' ? { kind, reason: await report(signal) } : { kind }
  }

  return {
    ...actions,
    restart: wrapped(actions.restart, undefined, runStart),
    start: wrapped(actions.start, undefined, runStart),
    state,
  }
}
