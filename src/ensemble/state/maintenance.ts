/*
 * Starts and ends maintenance windows. A window is stored as the silence of the ensemble's health checks, so the two
 * cannot disagree. The result also includes the window that was active before.
 */
import type { Target } from '../inventory/target.ts'
import { findTarget } from '../inventory/target.ts'
import { findSilence, type Silence, type SilenceOptions, silenceHealth, type WindowScope } from './silence.ts'
import { stateFileFor } from './state-owner.ts'

export type MaintenanceOptions = Omit<SilenceOptions, 'forMs' | 'why' | 'end'>

export interface MaintenanceResult {
  readonly ensemble: string
  readonly file: string
  /** @description The current window; null if there is none. */
  readonly maintenance: Silence | null
  /** @description The window that this command ended. */
  readonly ended: Silence | null
  /**
   * @description The checks that the window applies to; null if there is no window.
   * @optional
   */
  readonly scope: WindowScope | null
}

/** Throws `usage`, `stopped.output`. */
export const startMaintenance = (
  options: MaintenanceOptions & { readonly forMs: number; readonly why: string },
): Promise<MaintenanceResult> => change({ ...options, end: false })

/** Throws `usage`, `stopped.output`. */
export const endMaintenance = (options: MaintenanceOptions): Promise<MaintenanceResult> =>
  change({ ...options, forMs: undefined, why: undefined, end: true })

async function change(options: SilenceOptions): Promise<MaintenanceResult> {
  const ended = await maintenanceOf((await findTarget(options)).target, options.state)
  const { ensemble, file, silence, scope } = await silenceHealth(options)
  return { ensemble, file, maintenance: silence, ended, scope }
}

/** Returns the ensemble's active maintenance window, private or shared. */
export async function maintenanceOf(target: Target, given?: string): Promise<Silence | null> {
  return (await findSilence(target, stateFileFor(target, given))).silence
}
