/*
 * Follows a systemd unit through a start. Its present properties do not show whether a failure is new, so they are
 * compared with two earlier readings: the last one before the start, and the first one after it.
 */

import { REDACTED } from '../../config/disclosure.ts'
import { isCode, nullUnlessFatal, ZkopsError } from '../../support/errors.ts'
import { SUSPECT_NAME } from '../../support/secrets.ts'
import { call } from '../../support/shell-words.ts'
import { CutShortError, type HostRoute, wrapped } from './command.ts'
import { askHost } from './host.ts'
import type { Actions, ServiceState, Supervisor } from './model.ts'
import { parseUnitProperties, type UnitFacts, type UnitProperties } from './systemd.ts'

const SECRET_VALUE = new RegExp(`(${SUSPECT_NAME}["']? *[=:]).*`, 'i')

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
  const hasRestarted = Number(NRestarts) > Number(firstAfterStart.NRestarts)
  return SubState === 'auto-restart' && hasRestarted ? 'crash-loop' : 'starting'
}

/** Adds `state` to the actions. If a start or restart fails, its error also gets the unit's status and journal. */
export function withUnitState(
  { name, properties }: UnitFacts,
  actions: Actions,
  route: HostRoute,
): Actions & Pick<Supervisor, 'state'> {
  let beforeStart = properties
  let firstAfterStart: UnitProperties | undefined

  async function runStart(inner: () => Promise<void>, signal: AbortSignal): Promise<void> {
    beforeStart = { ...beforeStart, ...(await readProperties(route, name, signal)) }
    firstAfterStart = undefined
    try {
      await inner()
    } catch (error) {
      if (!isCode(error, 'stopped.command') || error instanceof CutShortError) throw error
      if ((await readProperties(route, name, signal)).LoadState !== 'loaded') throw error
      const report = await readStatusAndJournal(route, name, signal)
      const hint = [error.hint, report].filter((text) => text != null).join('\n')
      throw new ZkopsError('stopped.command', error.message, { hint, cause: error })
    }
  }

  async function state(signal: AbortSignal): Promise<ServiceState> {
    const current = await readProperties(route, name, signal)
    if (current.LoadState === undefined) return { kind: 'unknown' }
    firstAfterStart ??= current
    const kind = unitStateOf(beforeStart, firstAfterStart, current)
    if (kind !== 'failed' && kind !== 'crash-loop') return { kind }
    return { kind, reason: await readStatusAndJournal(route, name, signal) }
  }

  return {
    ...actions,
    restart: wrapped(actions.restart, undefined, runStart),
    start: wrapped(actions.start, undefined, runStart),
    state,
  }
}

/** Empty if the host cannot be queried. */
async function readProperties(route: HostRoute, name: string, signal: AbortSignal): Promise<UnitProperties> {
  const output = await askHost(route, [call('describe_unit', name)], { signal }).catch(nullUnlessFatal)
  return output === null ? {} : parseUnitProperties(output)
}

async function readStatusAndJournal(route: HostRoute, name: string, signal: AbortSignal): Promise<string> {
  const output = await askHost(route, [call('unit_report', name)], { signal }).catch(nullUnlessFatal)
  const journal = output?.lines('journal') ?? []
  const status = [`${name}:`, ...(output?.lines('report') ?? [])].join(' ')
  const lines = journal.length === 0 ? [status] : [status, 'The end of its journal:', ...journal]
  return lines.map((line) => line.replace(SECRET_VALUE, `$1${REDACTED}`)).join('\n')
}
