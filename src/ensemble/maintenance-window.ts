/* A maintenance window. Windows are stored in the ensemble; see change/ensemble/planned-work.ts. */

import type { IsoTime } from '../support/json-types.ts'

export interface MaintenanceWindow {
  readonly from: IsoTime
  readonly until: IsoTime
  readonly why: string
  readonly by: string
}

export const isActive = ({ until }: MaintenanceWindow, at: Date): boolean => Date.parse(until) > at.getTime()

/** Of the windows that have not ended at this time, the one that ends last. */
export function activeWindow(windows: readonly MaintenanceWindow[], at: Date): MaintenanceWindow | undefined {
  const activeWindows = windows.filter((window) => isActive(window, at))
  return activeWindows.sort((a, b) => Date.parse(b.until) - Date.parse(a.until))[0]
}

export function isWindow(value: unknown): value is MaintenanceWindow {
  const { from, until, why, by } = (value ?? {}) as Record<string, unknown>
  const isTime = (time: unknown): boolean => typeof time === 'string' && !Number.isNaN(Date.parse(time))
  return isTime(from) && isTime(until) && typeof why === 'string' && typeof by === 'string'
}

/** Drops what is stored together with a window. */
export const plainWindow = ({ from, until, why, by }: MaintenanceWindow): MaintenanceWindow => ({
  from,
  until,
  why,
  by,
})
