/* Decides what `data undo` works on. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { isBundleId, isEnsembleBundle, UNDO_DIRECTORY } from '../../../change/files/undo-bundle.ts'
import type { Selector } from '../../../config/inventory/target.ts'
import { rootOf } from '../../../datadir/data-files.ts'
import { isBlankDirectory } from '../../../datadir/resolve/blank.ts'
import { requireLocalPaths } from '../../../support/host-address.ts'

interface UndoFlags extends Selector {
  readonly member?: number | undefined
  readonly config?: string | undefined
}

/** `server` is the member in --member or --connect, or that of this host. Throws `usage`. */
export function undoScope(args: readonly string[], flags: UndoFlags): 'ensemble' | 'server' | 'directory' {
  if (flags.member !== undefined) return 'server'
  if (flags.ensemble !== undefined || flags.inventory !== undefined) return 'ensemble'
  requireLocalPaths(flags, [flags.config, ...args.filter((arg) => !isBundleId(arg))])
  const here = rootOf('.')
  const isInDataDirectory = existsSync(join(here, UNDO_DIRECTORY)) || !isBlankDirectory(here)
  const namesDirectory = flags.config !== undefined || !args.every(isBundleId) || isInDataDirectory
  if (namesDirectory && flags.connect === undefined && !flags.sudo) return 'directory'
  return args.some(isEnsembleBundle) ? 'ensemble' : 'server'
}
