/* A server that is a systemd service, whether zkops derives its commands or the inventory has them. */
import { REDACTED } from '../../config/disclosure.ts'
import type { ServerCommand } from '../../config/inventory/inventory.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { clock } from '../../support/clock.ts'
import { isCode, nullOnFailure, ZkopsError } from '../../support/errors.ts'
import { SUSPECT_NAME } from '../../support/secrets.ts'
import { CutShortError, commandAction, type Route, wrapped } from './command.ts'
import { askHost, call, changeHost, type HostOutput } from './host.ts'
import type { Actions, MemberAction, ServiceState, Supervisor } from './model.ts'
import { startOthersCommand } from './systemctl.ts'

/** The properties that `describe_unit` prints. */
export type UnitProperties = Readonly<Record<string, string | undefined>>

export interface UnitFacts {
  readonly name: string
  readonly properties: UnitProperties
  /** The units that stop with it. */
  readonly dependents: readonly string[]
  /** What its next start would not find. */
  readonly missing: readonly string[]
}

const POLL_MS = 500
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

/**
 * Makes `actions` bring back the units that systemd stops together with this one, which a start alone does not.
 * `start` is the written command, which has the rights to start them.
 */
export function superviseUnit(
  facts: UnitFacts,
  actions: Actions,
  { start, hasProcess }: { readonly start: ServerCommand | null; readonly hasProcess: boolean },
  route: Route,
): Actions & Pick<Supervisor, 'state' | 'settle'> {
  const { name } = facts
  const list = facts.dependents.length === 0 ? undefined : facts.dependents.join(', ')
  const findNote = call('find_note', 'units', name)
  let { dependents, properties: before } = facts
  let first: UnitProperties | undefined

  /** A written command may work where a script does not, such as on a host that has not been installed yet. */
  async function refresh(signal: AbortSignal): Promise<void> {
    const now = await examineUnit(route, name, undefined, signal).catch(nullOnFailure)
    dependents = [...new Set([...dependents, ...(now?.dependents ?? [])])]
    before = now?.properties ?? before
    first = undefined
  }

  async function startDependents(signal: AbortSignal): Promise<void> {
    const written = start && startOthersCommand(start.command, dependents)
    const command = written ? { ...start, command: written } : systemctl('start', '--no-block', ...dependents)
    await commandAction('start', command, route).run(signal)
    await changeHost(route, 'remove a note', [findNote, 'rm -f "$note"'], { signal })
  }

  async function report(signal: AbortSignal): Promise<string> {
    const output = await askHost(route, [call('unit_report', name)], { signal }).catch(nullOnFailure)
    const journal = output?.lines('journal') ?? []
    const status = [`${name}:`, ...(output?.lines('report') ?? [])].join(' ')
    const lines = journal.length === 0 ? [status] : [status, 'The end of its journal:', ...journal]
    return lines.map((line) => line.replace(SECRET_VALUE, `$1${REDACTED}`)).join('\n')
  }

  async function starting(inner: () => Promise<void>, signal: AbortSignal): Promise<void> {
    await refresh(signal)
    try {
      await inner()
    } catch (error) {
      if (!isCode(error, 'stopped.command') || error instanceof CutShortError) throw error
      if ((await state(signal)).kind === 'unknown') throw error
      const hint = [error.hint ?? [], await report(signal)].flat().join('\n')
      throw new ZkopsError('stopped.command', error.message, { hint, cause: error })
    }
    if (dependents.length > 0) await startDependents(signal)
  }

  async function stopping(inner: () => Promise<void>, signal: AbortSignal): Promise<void> {
    await refresh(signal)
    if (dependents.length > 0) {
      const write = `${call('printf', '%s\\n', ...dependents)} | write_note`
      await changeHost(route, `note the dependents of ${name}`, [findNote, write], { signal })
    }
    await inner()
  }

  async function state(signal: AbortSignal): Promise<ServiceState> {
    const output = await askHost(route, [call('describe_unit', name)], { signal }).catch(nullOnFailure)
    if (output === null) return { kind: 'unknown' }
    const now = propertiesOf(output)
    first ??= now
    const kind = unitStateOf(before, first, now)
    return kind === 'failed' || kind === 'crash-loop' ? { kind, reason: await report(signal) } : { kind }
  }

  /** A dependent unit may have given up while the server did not serve, so it gets one more start. */
  async function settle(signal: AbortSignal, waitMs: number): Promise<void> {
    const query = dependents.map((unit, i) => `section state.${i}; ${call('property', 'ActiveState', unit)}`)
    const deadline = clock.now() + waitMs
    for (let hasRetried = false; dependents.length > 0; await clock.sleep(POLL_MS, signal)) {
      const output = await askHost(route, query, { signal })
      const states = dependents.map((_, i) => output.lines(`state.${i}`)[0])
      const lagging = dependents.filter((_, i) => states[i] !== 'active')
      if (lagging.length === 0) return
      const hasEnded = states.some((activeState) => activeState === 'failed' || activeState === 'inactive')
      if ((hasEnded && hasRetried) || clock.now() > deadline) throw dependentError(lagging, route)
      if (hasEnded) await startDependents(signal)
      hasRetried ||= hasEnded
    }
  }

  const stop = wrapped(actions.stop, list && `also stops ${list}`, stopping)
  const plainStart = wrapped(actions.start, list && `then starts ${list}`, starting)
  // The unit of an init script stays active after a crash, and ignores a start.
  const ignoresStart = !hasProcess && before.SubState === 'exited' && stop !== undefined
  const startAfterStop = wrapped(plainStart, `first stops ${name} if it is still active`, async (inner, signal) => {
    await stop!.run(signal)
    await inner()
  })
  return {
    ...actions,
    restart: wrapped(actions.restart, list && `also restarts ${list}`, starting),
    stop,
    start: ignoresStart ? startAfterStop : plainStart,
    finalStop: actions.finalStop ?? wrapped(actions.stop, list && `also stops ${list}`, (inner) => inner()),
    state,
    settle,
  }
}

function dependentError(units: readonly string[], { executor: { id } }: Route): ZkopsError {
  return new ZkopsError('stopped.dependent', `server ${id} serves, but ${units.join(' and ')} does not run again`, {
    hint: `On its host, run: ${call('systemctl', 'status', ...units)}`,
  })
}
