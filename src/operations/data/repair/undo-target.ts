/* Finds the data directory and the bundle that the arguments of data undo refer to. */

import { existsSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { isBundleId, UNDO_DIRECTORY } from '../../../change/files/undo-bundle.ts'
import { rootOf } from '../../../datadir/data-files.ts'
import { blankError, isBlank, isBlankDirectory } from '../../../datadir/resolve/blank.ts'
import { serverLayout, singleLayout } from '../../../input/directories.ts'
import { ZkopsError } from '../../../support/errors.ts'

export interface UndoTarget {
  /** A bundle id, a bundle directory or the data directory, in any order. */
  readonly args: readonly string[]
  readonly config?: string | undefined
  /** The data directory, if it needs no resolving. */
  readonly root?: string
}

interface UndoArguments {
  readonly directory: string | undefined
  /** Undefined selects the newest bundle. */
  readonly id: string | undefined
}

function parseUndoArguments({ args, config }: UndoTarget): UndoArguments {
  let directory = config
  let id: string | undefined
  const pathArguments = args.filter((arg) => !isBundleId(arg))
  if (pathArguments.length > 1 || args.length - pathArguments.length > 1) {
    throw new ZkopsError(
      'usage',
      `invalid arguments "${args.join(' ')}": expected at most one bundle and one data directory`,
      {
        hint: 'List the bundles: zkops data undo --list DIR',
      },
    )
  }
  for (const arg of args) {
    if (isBundleId(arg)) {
      id = arg
    } else if (basename(dirname(resolve(arg))) === UNDO_DIRECTORY && isBundleId(basename(resolve(arg)))) {
      id = basename(resolve(arg))
      directory = dirname(dirname(resolve(arg)))
    } else {
      directory = arg
    }
  }
  return { directory, id }
}

export async function resolveUndoTarget(
  undoTarget: UndoTarget,
): Promise<UndoArguments & { readonly directory: string }> {
  const { directory, id } = parseUndoArguments(undoTarget)
  if (undoTarget.root !== undefined) return { directory: undoTarget.root, id }

  // A repair can change the files from which a layout is inferred, so a directory with bundles is used directly.
  const root = rootOf(directory ?? '.')
  if (existsSync(join(root, UNDO_DIRECTORY))) return { directory: root, id }

  const layout = directory === undefined ? undefined : singleLayout(serverLayout({ directory }))
  const isWrongPath = layout === undefined ? isBlankDirectory(root) : isBlank(layout)
  if (isWrongPath && id === undefined) throw blankError(resolve(root))
  return { directory: layout?.dataDir.value ?? root, id }
}
