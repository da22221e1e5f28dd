/* Keeps a change within the maintenance window (`zkops maintenance start`) in which it began. */

import type { Target } from '../../ensemble/inventory/target.ts'
import { activeWindow, type MaintenanceWindow } from '../../ensemble/maintenance-window.ts'
import { stateFileFor } from '../../ensemble/state/state-owner.ts'
import { windowFilesOf } from '../../ensemble/state/window-files.ts'
import { nullUnlessFatal, ZkopsError } from '../../support/errors.ts'
import type { HeldLock } from './held-lock.ts'
import { readPlannedWork } from './planned-work.ts'

/** Returns a gate, which throws once no window is open. It never does if there is none now. */
export async function windowGate(target: Target, lock: HeldLock): Promise<() => Promise<void>> {
  let storedWindows: readonly MaintenanceWindow[] = []
  const currentWindow = async (): Promise<MaintenanceWindow | undefined> => {
    const work = lock.session === null ? null : await readPlannedWork(lock.session).catch(nullUnlessFatal)
    // If the ensemble cannot be read, its windows are taken to be unchanged.
    storedWindows = work?.windows ?? storedWindows
    const fileWindows = windowFilesOf(target, stateFileFor(target, undefined)).flatMap(({ window }) => window ?? [])
    return activeWindow([...storedWindows, ...fileWindows], new Date())
  }

  const initialWindow = await currentWindow()
  return async () => {
    if (initialWindow === undefined || (await currentWindow()) !== undefined) return
    const { why, by } = initialWindow
    throw new ZkopsError('refused.maintenance-over', `the maintenance window of ${by} has ended (${why})`, {
      hint: 'Start another maintenance window if you need one.',
    })
  }
}
