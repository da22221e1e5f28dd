/*
 * Reads the maintenance windows that releases before 0.9.0 stored in files. A private window is next to a state file. A
 * shared one is in a host-wide directory, and lists client addresses and, for pods and containers, the cluster or engine.
 */

import { join, resolve } from 'node:path'
import { areApart, type Scope } from '../../config/inventory/scope.ts'
import type { MemberAddress } from '../../net/observe/model.ts'
import { systemErrorCode } from '../../support/errors.ts'
import { namesIn } from '../../support/file-status.ts'
import { LIMITS, readTextFile } from '../../support/limits.ts'
import type { Target } from '../inventory/target.ts'
import { isWindow, type MaintenanceWindow } from '../maintenance-window.ts'
import { identifyingAddresses, silenceFileOf } from './state-owner.ts'

interface WindowFile {
  readonly file: string
  /** Absent if the file is missing or has a problem. */
  readonly window?: MaintenanceWindow & { readonly addresses?: unknown; readonly scopes?: unknown }
  readonly problem?: string
}

/** The files that apply to a check, and those that cannot be read. `discovered` are members that the target lacks. */
export function windowFilesOf(
  target: Target,
  stateFile: string | undefined,
  discovered: readonly MemberAddress[] = [],
): readonly WindowFile[] {
  const directory = resolve(process.env.ZKOPS_MAINTENANCE_DIR || '/var/lib/zkops-maintenance')
  const sharedFiles = namesIn(directory)
    .filter((name) => name.endsWith('.silence'))
    .map((name) => readWindowFile(join(directory, name)))
    .filter(({ window }) => window === undefined || isSharedWith(target, discovered, window))
  return stateFile === undefined ? sharedFiles : [readWindowFile(silenceFileOf(stateFile)), ...sharedFiles]
}

function isSharedWith(
  target: Target,
  discovered: readonly MemberAddress[],
  { addresses, scopes }: NonNullable<WindowFile['window']>,
): boolean {
  const ownAddresses = identifyingAddresses(target, discovered)
  if (!Array.isArray(addresses) || !addresses.some((address) => ownAddresses.includes(address))) return false
  const hasScopes = Array.isArray(scopes) && scopes.length > 0
  return (
    !hasScopes ||
    !areApart(
      scopes.map((scope): Scope => ({ ...scope })),
      target.scopes,
    )
  )
}

function readWindowFile(file: string): WindowFile {
  const invalid = { file, problem: `${file} is not a maintenance window` }
  try {
    const window = JSON.parse(readTextFile(file, LIMITS.state))
    return isWindow(window) ? { file, window } : invalid
  } catch (error) {
    const code = systemErrorCode((error as Error).cause)
    if (code === 'ENOENT') return { file }
    return code === undefined ? invalid : { file, problem: `cannot read ${file} (${code})` }
  }
}
