/* Starts and ends maintenance windows. An ended window stays stored, because it explains what the next check finds. */

import { PLANNED_WORK_PATH, updatePlannedWork } from '../../change/ensemble/planned-work.ts'
import type { FoundTarget, Target } from '../../ensemble/inventory/target.ts'
import { activeWindow, isActive, type MaintenanceWindow, plainWindow } from '../../ensemble/maintenance-window.ts'
import { observeFound, targetName } from '../../ensemble/observe-target.ts'
import type { Overview } from '../../ensemble/overview.ts'
import { type LiveContext, withLiveSession } from '../../ensemble/session.ts'
import { stateFileFor } from '../../ensemble/state/state-owner.ts'
import { windowFilesOf } from '../../ensemble/state/window-files.ts'
import { hasEmptyTree } from '../../ensemble/stop/files.ts'
import { writeHazard } from '../../ensemble/stop/write-guard.ts'
import { putOwnFile } from '../../io/replace-file.ts'
import { DAY_MS } from '../../support/duration.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { operatorName } from '../../support/user.ts'

export interface MaintenanceResult {
  readonly ensemble: string
  /** @description False if there was no window to end. */
  readonly changed: boolean
  /** @description The current window; null if there is none. */
  readonly maintenance: MaintenanceWindow | null
  /** @description The window that this command ended. */
  readonly ended: MaintenanceWindow | null
}

const MAX_WINDOW_MS = 7 * DAY_MS

/** Replaces the active window. Throws `usage`, `refused.*` and `server.*`. */
export async function startMaintenance(
  live: FoundTarget,
  { forMs, why }: { readonly forMs: number; readonly why: string },
  context: LiveContext,
): Promise<MaintenanceResult> {
  if (why.trim() === '') throw new ZkopsError('usage', '--why requires the reason for the maintenance window')
  if (forMs > MAX_WINDOW_MS) throw new ZkopsError('usage', 'a maintenance window cannot be longer than seven days')
  refuseIfEmptied(await observeForWrite(live, context))

  const now = new Date()
  const until = new Date(now.getTime() + forMs).toISOString()
  const window = { from: now.toISOString(), until, why: why.trim(), by: operatorName() }
  const ended = await replaceWindow(live, window, now, context)
  return { ensemble: targetName(live.target), changed: true, maintenance: window, ended }
}

/** Throws `refused.*`, `server.*` and `stopped.output`. */
export async function endMaintenance(live: FoundTarget, context: LiveContext): Promise<MaintenanceResult> {
  const endedFile = await endWindowFiles(live.target)
  await observeForWrite(live, context)
  const ended = (await replaceWindow(live, null, new Date(), context)) ?? endedFile
  return { ensemble: targetName(live.target), changed: ended !== null, maintenance: null, ended }
}

/** Refuses if a session would make a server exit. */
async function observeForWrite(live: FoundTarget, { signal }: LiveContext): Promise<Overview> {
  const guardOptions = { includeLocal: true, opensSessions: true, signal }
  const observed = await observeFound(live, {
    signal,
    writeHazard: (members) => writeHazard(members, live.target, guardOptions),
  })
  if (observed.writeHazard !== undefined) throw new ZkopsError('refused.forgetful', observed.writeHazard)
  return observed.overview
}

/** The doctor and the repairs recognize a quorum that has lost its data by its empty tree, which a window would hide. */
export function refuseIfEmptied({ leader, members }: Overview): void {
  if (!hasEmptyTree(leader?.answer) || members.every(({ answer }) => hasEmptyTree(answer))) return
  const message = 'the leader has no znodes, and a member that is out of its quorum may have the only copy of the data'
  throw new ZkopsError('refused.degraded', message, { hint: 'Find out why that member is out: zkops diagnose' })
}

/** Ends the active window at `now`, and returns it. */
async function replaceWindow(
  live: FoundTarget,
  next: MaintenanceWindow | null,
  now: Date,
  context: LiveContext,
): Promise<MaintenanceWindow | null> {
  let ended: MaintenanceWindow | undefined
  const replace = (windows: readonly MaintenanceWindow[]): readonly MaintenanceWindow[] => {
    const others = windows.filter(({ from }) => from !== next?.from)
    ended ??= activeWindow(others, now)
    const endedWindows = others.map((other) => (isActive(other, now) ? { ...other, until: now.toISOString() } : other))
    return next === null ? endedWindows : [...endedWindows, next]
  }

  await withLiveSession(live, context, async ({ session }) => {
    // The session's server may not have the window yet that another host has just started.
    await session.sync('/')
    await updatePlannedWork(session, (stored) => {
      const windows = replace(stored.windows)
      return next === null && ended === undefined ? null : { ...stored, windows }
    }).catch((error) => Promise.reject(explained(error)))
  })
  return ended === undefined ? null : plainWindow(ended)
}

function explained(error: unknown): unknown {
  if (!isCode(error, 'server.no-auth')) return error
  return new ZkopsError(
    'server.no-auth',
    `cannot write the maintenance window to ${PLANNED_WORK_PATH}: access denied`,
    {
      hint: 'Log in as a user who may write below /zkops, or create /zkops if it is missing: pass --auth-user or --jaas.',
      cause: error,
    },
  )
}

/** Ends the windows that an earlier release has stored on this host, and returns the one that would have lasted longest. */
async function endWindowFiles(target: Target): Promise<MaintenanceWindow | null> {
  const now = new Date()
  const endedWindows: MaintenanceWindow[] = []
  for (const { file, window } of windowFilesOf(target, stateFileFor(target, undefined))) {
    if (window === undefined || !isActive(window, now)) continue
    const bytes = Buffer.from(`${JSON.stringify({ ...window, until: now.toISOString() })}\n`)
    await putOwnFile(file, bytes, 0o644).catch((cause) => {
      const hint = 'Run the command as root, or as the user who started that window.'
      throw new ZkopsError('stopped.output', `cannot end the maintenance window in ${file}`, { file, cause, hint })
    })
    endedWindows.push(plainWindow(window))
  }
  return activeWindow(endedWindows, now) ?? null
}
