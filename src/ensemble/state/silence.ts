/*
 * During a maintenance window, expected findings are lowered to notes. Faults that maintenance does not explain are
 * still reported: no quorum, no response from any member, two leaders, and lost or diverged data.
 */

import { chmod, mkdir, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { putOwnFile } from '../../io/replace-file.ts'
import type { MemberAddress } from '../../net/observe/model.ts'
import { DAY_MS } from '../../support/duration.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { userName } from '../../support/user.ts'
import { findTarget, type LiveOptions, type Target } from '../inventory/target.ts'
import { targetName } from '../observe-target.ts'
import { ownerOf, silenceFileOf, stateFileFor } from './state-owner.ts'
import {
  readWindow,
  type Silence,
  type StoredWindow,
  sharedFileOf,
  sharedWindows,
  windowAddresses,
} from './window-files.ts'

export type { Silence } from './window-files.ts'

interface SilenceOptions extends LiveOptions {
  readonly state: string | undefined
  readonly forMs: number | undefined
  readonly why: string | undefined
  readonly end: boolean
  /** Applies the window to the checks of all users on this host. */
  readonly shared?: boolean | undefined
}

export interface SilenceResult {
  readonly ensemble: string
  readonly file: string
  /** Null if no window is active. */
  readonly silence: Silence | null
  /**
   * @description The checks that the window applies to; null if there is no window.
   * @optional
   */
  readonly scope: WindowScope | null
}

/** The checks that a window applies to. */
export type WindowScope =
  | {
      readonly shared: true
      /** @description Client addresses of the shared window. */
      readonly addresses: readonly string[]
    }
  | {
      readonly shared: false
      /** @description State file of the checks. */
      readonly state: string
    }

const MAX_WINDOW_MS = 7 * DAY_MS

/**
 * A shared window applies to every check on this host that queries its addresses. A private window has no addresses: it
 * is stored beside a state file, and applies to the checks that use that file.
 */
const isShared = ({ addresses }: StoredWindow): boolean => addresses.length > 0

/**
 * With `end`, ends the stored windows. With `forMs`, starts a window that replaces them. Otherwise only reports the
 * active one. Throws `usage` and `stopped.output`.
 */
export async function silenceHealth(options: SilenceOptions): Promise<SilenceResult> {
  const { forMs, why, end, shared = false } = options
  const { target } = await findTarget(options)
  const ensemble = targetName(target)
  const state = stateFileFor(target, options.state)
  const windows = await windowsOf(target, state)
  const storedWindows = windows.filter((window) => isShared(window) || window.file === `${state}.silence`)
  // An existing window can be shown or ended without knowing which checks are meant.
  const needsScope = forMs !== undefined || storedWindows.length === 0
  if (state === undefined && !shared && needsScope) {
    throw new ZkopsError('usage', `cannot determine which checks of ${ensemble} the maintenance window is for`, {
      hint: 'Pass --shared for all checks on this host, or the --state of one check, or select an ensemble from zkops.yaml.',
    })
  }

  const addresses = shared || state === undefined ? windowAddresses(target) : []
  const file = addresses.length > 0 ? sharedFileOf(addresses) : silenceFileOf(state!)
  const scopeOf = (sharedAddresses: readonly string[]): WindowScope =>
    sharedAddresses.length > 0 ? { shared: true, addresses: sharedAddresses } : { shared: false, state: state! }
  if (end) {
    await endWindows(storedWindows, target, file)
    return { ensemble, file, silence: null, scope: null }
  }
  if (forMs === undefined) {
    const activeWindow = lastToEnd(storedWindows)
    if (activeWindow === undefined) return { ensemble, file, silence: null, scope: null }
    return { ensemble, file: activeWindow.file, silence: activeWindow.silence, scope: scopeOf(activeWindow.addresses) }
  }

  const silence = newSilence(forMs, why)
  // Replacing a shared window with a private one would end it for the other users' checks, so it is renewed instead.
  const sharedWindowToRenew = shared ? undefined : lastToEnd(storedWindows.filter(isShared))
  const destination = sharedWindowToRenew ?? { file, addresses }
  await writeWindow(destination.file, silence, destination.addresses, target)
  const replacedWindows = storedWindows.filter((window) => window.file !== destination.file)
  await endWindows(replacedWindows, target)
  return { ensemble, file: destination.file, silence, scope: scopeOf(destination.addresses) }
}

/** Throws `usage`. */
function newSilence(forMs: number, why: string | undefined): Silence {
  if (why === undefined || why.trim() === '') {
    throw new ZkopsError('usage', '--for requires --why with the reason for the maintenance window')
  }
  if (forMs > MAX_WINDOW_MS) throw new ZkopsError('usage', 'a maintenance window cannot be longer than seven days')
  const now = Date.now()
  return {
    from: new Date(now).toISOString(),
    until: new Date(now + forMs).toISOString(),
    why: why.trim(),
    by: userName(),
  }
}

async function writeWindow(
  file: string,
  silence: Silence,
  addresses: readonly string[],
  target: Target,
): Promise<void> {
  const shared = addresses.length > 0
  const scope = shared ? { addresses } : { owner: ownerOf(target) }
  const bytes = Buffer.from(`${JSON.stringify({ ...silence, ...scope }, null, 1)}\n`)
  try {
    const created = await mkdir(dirname(file), { recursive: true, mode: shared ? 0o755 : 0o700 })
    // The umask must not hide a shared window from other users.
    if (shared && created !== undefined) {
      for (let path = dirname(file); path.startsWith(created); path = dirname(path)) await chmod(path, 0o755)
    }
    // Checks may run as another user.
    await putOwnFile(file, bytes, 0o644)
  } catch (error) {
    throw notWritable('write', file, error)
  }
}

/**
 * An ended window stays stored, because it explains the restarts that the next check finds. A damaged `ownFile` is
 * removed.
 */
async function endWindows(windows: readonly StoredWindow[], target: Target, ownFile?: string): Promise<void> {
  for (const { file, silence, expired, addresses } of windows) {
    if (silence !== null) {
      await writeWindow(file, { ...silence, until: new Date().toISOString() }, addresses, target)
    } else if (file === ownFile && expired === undefined) {
      // The file holds neither an active nor an expired window.
      await rm(file, { force: true }).catch((error) => Promise.reject(notWritable('remove', file, error)))
    }
  }
}

function notWritable(verb: string, file: string, cause: unknown): ZkopsError {
  const code = systemErrorCode(cause instanceof ZkopsError ? cause.cause : cause)
  return new ZkopsError('stopped.output', `cannot ${verb} the maintenance window ${file}: ${code ?? cause}`, {
    file,
    cause,
    hint: `Run the command as root, or make ${dirname(file)} a directory that you can write and all users can read.`,
  })
}

export interface ReadSilence {
  readonly silence: Silence | null
  readonly expired: readonly Silence[]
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

async function windowsOf(
  target: Target,
  state: string | undefined,
  discovered: readonly MemberAddress[] = [],
): Promise<readonly StoredWindow[]> {
  const now = new Date()
  const privateWindows = state === undefined ? [] : [readWindow(silenceFileOf(state), now)]
  return [...privateWindows, ...(await sharedWindows(windowAddresses(target, discovered), now))]
}

/** Of the active windows, the one that ends last. */
function lastToEnd(windows: readonly StoredWindow[]): StoredWindow | undefined {
  const activeWindows = windows.filter(({ silence }) => silence !== null)
  return activeWindows.sort((a, b) => Date.parse(b.silence!.until) - Date.parse(a.silence!.until))[0]
}

export type MaintenanceOptions = Omit<SilenceOptions, 'forMs' | 'why' | 'end'>

export interface MaintenanceResult extends Omit<SilenceResult, 'silence'> {
  /** @description The current window; null if there is none. */
  readonly maintenance: Silence | null
  /** @description The window that this command ended. */
  readonly ended: Silence | null
}

/** Throws `usage`, `stopped.output`. */
export const startMaintenance = (
  options: MaintenanceOptions & { readonly forMs: number; readonly why: string },
): Promise<MaintenanceResult> => changeWindow({ ...options, end: false })

/** Throws `usage`, `stopped.output`. */
export const endMaintenance = (options: MaintenanceOptions): Promise<MaintenanceResult> =>
  changeWindow({ ...options, forMs: undefined, why: undefined, end: true })

/**
 * Starts and ends maintenance windows. A window is stored as the silence of the ensemble's health checks, so the two
 * cannot disagree. The result also includes the window that was active before.
 */
async function changeWindow(options: SilenceOptions): Promise<MaintenanceResult> {
  const ended = await maintenanceOf((await findTarget(options)).target, options.state)
  const { ensemble, file, silence, scope } = await silenceHealth(options)
  return { ensemble, file, maintenance: silence, ended, scope }
}

/** Returns the ensemble's active maintenance window, private or shared. */
export async function maintenanceOf(target: Target, stateFlag?: string): Promise<Silence | null> {
  return (await findSilence(target, stateFileFor(target, stateFlag))).silence
}
