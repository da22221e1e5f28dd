/* Judges the latest run of a server by its process and its systemd unit. Pure. */

import type { Unit } from '../../../hosts/installation/model.ts'
import type { Survey } from '../../../hosts/survey/model.ts'
import { isCrashLoop } from '../../../support/crash-loop.ts'
import type { CollectedMember, CollectedUnit } from './result.ts'

/** `nowMs` is the time on the member's host. */
export function lastRunOf(
  { process, installation }: Pick<Survey, 'process' | 'installation'>,
  nowMs: number,
): Pick<CollectedMember, 'unit' | 'startedAt'> {
  const unit = ownUnit(installation?.units ?? [], { hasProcess: process !== undefined })
  // While systemd waits to restart a unit, its start time is the beginning of that wait.
  const unitStartMs = unit?.subState.includes('auto-restart') ? undefined : unit?.lastRun?.startedAtMs
  const startedAtMs = process?.startedAtMs ?? unitStartMs
  return {
    unit: unit && { name: unit.name, state: unitState(unit, nowMs), restarts: unit.lastRun?.restarts ?? 0 },
    startedAt: startedAtMs === undefined ? undefined : new Date(startedAtMs).toISOString(),
  }
}

/** A process that runs beside its unit was started by hand, so the unit says nothing about it. */
function ownUnit(units: readonly Unit[], { hasProcess }: { readonly hasProcess: boolean }): Unit | undefined {
  if (hasProcess) return units.find(({ hasServer }) => hasServer)
  const usedUnits = units.length > 1 ? units.filter(({ activeState }) => activeState !== 'inactive') : units
  return usedUnits.length === 1 ? usedUnits[0] : undefined
}

function unitState({ activeState, subState, lastRun }: Unit, nowMs: number): CollectedUnit['state'] {
  const { restarts = 0, startedAtMs, durationMs, wasStopped = false } = lastRun ?? {}
  // A stop often leaves the unit failed, because the JVM exits with 143.
  const isAtRest = activeState === 'inactive' || activeState === 'failed'
  if (isAtRest && wasStopped) return 'stopped'
  if (activeState === 'inactive') return 'inactive'

  // A forking unit has no main process if the JVM exits before the start script does.
  const hasEnded = activeState === 'failed' || subState.includes('auto-restart')
  const runMs = hasEnded ? (durationMs ?? 0) : nowMs - (startedAtMs ?? 0)
  if (isCrashLoop(restarts, runMs)) return activeState === 'failed' ? 'start-limit' : 'crash-loop'
  return activeState === 'failed' ? 'failed' : 'active'
}
