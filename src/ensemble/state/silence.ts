/*
 * During a maintenance window, expected findings are lowered to notes. Faults that maintenance does not explain are
 * still reported: no quorum, no response from any member, two leaders, and lost or diverged data.
 */

import { DAY_MS } from '../../support/duration.ts'
import { ZkopsError } from '../../support/errors.ts'
import { operatorName } from '../../support/user.ts'
import type { FoundTarget, Target } from '../inventory/target.ts'
import { targetName } from '../observe-target.ts'
import { lastToEnd, maintenanceOf, windowsOf } from './find-window.ts'
import { silenceFileOf, stateFileFor } from './state-owner.ts'
import { type MaintenanceWindow, type StoredWindow, sharedFileOf, windowAddresses } from './window-files.ts'
import { endWindows, writeWindow } from './write-window.ts'

export type { MaintenanceWindow } from './window-files.ts'

interface SilenceOptions {
  readonly live: FoundTarget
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
  readonly silence: MaintenanceWindow | null
  /** @description The checks that the window applies to; null if there is no window. */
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
const isShared = ({ addresses }: Pick<StoredWindow, 'addresses'>): boolean => addresses.length > 0

/**
 * With `end`, ends the stored windows. With `forMs`, starts a window that replaces them. Otherwise only reports the
 * active one. Throws `usage` and `stopped.output`.
 */
export async function silenceHealth(options: SilenceOptions): Promise<SilenceResult> {
  const checks = await selectChecks(options)
  if (options.end) return endSilence(checks)
  if (options.forMs === undefined) return showSilence(checks)
  return startSilence(checks, newSilence(options.forMs, options.why), options)
}

type WindowLocation = Pick<StoredWindow, 'file' | 'addresses'>

/** The health checks that the flags of a command select. */
interface SelectedChecks {
  readonly target: Target
  readonly ensemble: string
  readonly stateFile: string | undefined
  readonly storedWindows: readonly StoredWindow[]
  /** Where a new window belongs. */
  readonly location: WindowLocation
}

async function selectChecks(options: SilenceOptions): Promise<SelectedChecks> {
  const { target } = options.live
  const ensemble = targetName(target)
  const stateFile = stateFileFor(target, options.state)
  const windows = await windowsOf(target, stateFile)
  const storedWindows = windows.filter((window) => isShared(window) || window.file === `${stateFile}.silence`)

  // An existing window can be shown or ended without knowing which checks are meant.
  const needsScope = options.forMs !== undefined || storedWindows.length === 0
  const hasScope = stateFile !== undefined || options.shared
  if (needsScope && !hasScope) {
    throw new ZkopsError('usage', `cannot determine which checks of ${ensemble} the maintenance window is for`, {
      hint: 'Pass --shared for all checks on this host, or the --state of one check, or select the ensemble by its name or a host address.',
    })
  }

  const addresses = options.shared || stateFile === undefined ? windowAddresses(target) : []
  const file = isShared({ addresses }) ? sharedFileOf(addresses, target.scopes) : silenceFileOf(stateFile!)
  return { target, ensemble, stateFile, storedWindows, location: { file, addresses } }
}

async function endSilence(checks: SelectedChecks): Promise<SilenceResult> {
  await endWindows(checks.storedWindows, checks.target, checks.location.file)
  return inactiveResult(checks)
}

function showSilence(checks: SelectedChecks): SilenceResult {
  const window = lastToEnd(checks.storedWindows)
  return window === undefined ? inactiveResult(checks) : activeResult(checks, window, window.silence!)
}

async function startSilence(
  checks: SelectedChecks,
  silence: MaintenanceWindow,
  { shared }: SilenceOptions,
): Promise<SilenceResult> {
  const { target, storedWindows } = checks
  // Replacing a shared window with a private one would end it for the other users' checks, so it is renewed instead.
  const sharedWindowToRenew = shared ? undefined : lastToEnd(storedWindows.filter(isShared))
  const destination = sharedWindowToRenew ?? checks.location
  await writeWindow(destination.file, silence, destination.addresses, target)

  const replacedWindows = storedWindows.filter((window) => window.file !== destination.file)
  await endWindows(replacedWindows, target)
  return activeResult(checks, destination, silence)
}

function inactiveResult({ ensemble, location }: SelectedChecks): SilenceResult {
  return { ensemble, file: location.file, silence: null, scope: null }
}

function activeResult(
  { ensemble, stateFile }: SelectedChecks,
  window: WindowLocation,
  silence: MaintenanceWindow,
): SilenceResult {
  const scope: WindowScope = isShared(window)
    ? { shared: true, addresses: window.addresses }
    : { shared: false, state: stateFile! }
  return { ensemble, file: window.file, silence, scope }
}

/** Throws `usage`. */
function newSilence(forMs: number, why: string | undefined): MaintenanceWindow {
  if (why === undefined || why.trim() === '') {
    throw new ZkopsError('usage', '--for requires --why with the reason for the maintenance window')
  }
  if (forMs > MAX_WINDOW_MS) throw new ZkopsError('usage', 'a maintenance window cannot be longer than seven days')
  const now = Date.now()
  return {
    from: new Date(now).toISOString(),
    until: new Date(now + forMs).toISOString(),
    why: why.trim(),
    by: operatorName(),
  }
}

export type MaintenanceOptions = Omit<SilenceOptions, 'forMs' | 'why' | 'end'>

export interface MaintenanceResult extends Omit<SilenceResult, 'silence'> {
  /** @description The current window; null if there is none. */
  readonly maintenance: MaintenanceWindow | null
  /** @description The window that this command ended. */
  readonly ended: MaintenanceWindow | null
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
  const ended = await maintenanceOf(options.live.target, options.state)
  const { ensemble, file, silence, scope } = await silenceHealth(options)
  return { ensemble, file, maintenance: silence, ended, scope }
}
