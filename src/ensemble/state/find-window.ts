/*
 * Finds the maintenance windows that apply to a health check: the private one beside its state file, and the shared
 * ones that list one of its addresses. The `silence` of a window is null unless it is active.
 */

import type { MemberAddress } from '../../net/observe/model.ts'
import type { Target } from '../inventory/target.ts'
import { silenceFileOf, stateFileFor } from './state-owner.ts'
import {
  type MaintenanceWindow,
  readWindow,
  type StoredWindow,
  sharedWindows,
  windowAddresses,
} from './window-files.ts'

export interface ReadSilence {
  readonly silence: MaintenanceWindow | null
  readonly expired: readonly MaintenanceWindow[]
  /** Why a window file could not be used. */
  readonly problem: string | null
}

/** Finds the active window of a check, private or shared. `discovered` are members that the target does not name. */
export async function findSilence(
  target: Target,
  state: string | undefined,
  discovered: readonly MemberAddress[] = [],
): Promise<ReadSilence> {
  const windows = await windowsOf(target, state, discovered)
  return {
    silence: lastToEnd(windows)?.silence ?? null,
    expired: windows.flatMap(({ expired }) => expired ?? []),
    problem: windows.find(({ problem }) => problem !== null)?.problem ?? null,
  }
}

/** The windows of a check, including those that have ended. */
export async function readWindowFiles(target: Target, state: string | undefined, discovered: readonly MemberAddress[]) {
  const { silence, expired, problem } = await findSilence(target, state, discovered)
  return { windows: silence === null ? expired : [...expired, silence], problem }
}

export async function windowsOf(
  target: Target,
  state: string | undefined,
  discovered: readonly MemberAddress[] = [],
): Promise<readonly StoredWindow[]> {
  const now = new Date()
  const privateWindows = state === undefined ? [] : [readWindow(silenceFileOf(state), now)]
  return [...privateWindows, ...(await sharedWindows(windowAddresses(target, discovered), target.scopes, now))]
}

/** Of the active windows, the one that ends last. */
export function lastToEnd(windows: readonly StoredWindow[]): StoredWindow | undefined {
  const activeWindows = windows.filter(({ silence }) => silence !== null)
  return activeWindows.sort((a, b) => Date.parse(b.silence!.until) - Date.parse(a.silence!.until))[0]
}

/** Returns the ensemble's active maintenance window, private or shared. */
export async function maintenanceOf(target: Target, stateFlag?: string): Promise<MaintenanceWindow | null> {
  return (await findSilence(target, stateFileFor(target, stateFlag))).silence
}
