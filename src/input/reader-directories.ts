/*
 * Chooses the directories for commands that only read logs or the tree. Unlike directories.ts, this accepts an unknown
 * dataLogDir, unless another directory has newer logs.
 */

import { resolve } from 'node:path'
import { rootOf } from '../datadir/data-files.ts'
import type { DataInput } from '../datadir/resolve/input.ts'
import { type Layout, type LayoutOptions, resolveLayout } from '../datadir/resolve/layout.ts'
import { pairOf } from '../datadir/resolve/pairs.ts'
import { storeAt } from '../datadir/resolve/stores.ts'
import { maxOf } from '../support/bigint.ts'
import { ZkopsError } from '../support/errors.ts'
import { quoted } from '../support/shell-words.ts'
import { warn } from '../support/warn.ts'
import { enclosingRepository, singleLayout } from './directories.ts'

/**
 * The directories that a reader of logs opens: that of the logs, and the dataDir if it has snapshots, which can explain
 * gaps between logs. `explicitLogDir` is a directory that the user specified and that contains logs.
 */
export async function logDirectories(
  options: LayoutOptions,
  explicitLogDir: string | undefined,
): Promise<{ paths: readonly string[]; layout: Layout }> {
  const { location: dataPath, logDir, layout } = treeDirectories(options)
  const logs = explicitLogDir ?? logDir ?? dataPath
  const { snapshots, error } = storeAt(layout.snapshots)
  if (error !== undefined && logs !== dataPath) warn(`${error.message}. Gaps that a snapshot covers are reported too.`)
  return { paths: snapshots.length > 0 ? [logs, dataPath] : [logs], layout }
}

/** The user's path is returned as typed if it is the dataDir or its version-2 subdirectory. */
export function treeDirectories(
  options: LayoutOptions,
): Pick<DataInput, 'location' | 'logDir'> & { readonly layout: Layout } {
  const { directory } = options
  const layout = singleLayout(resolveLayout(options))
  const { dataDir, dataLogDir, snapshots, logs } = layout
  refuseOutdatedLogs(layout)
  refuseRepositoryPart(dataDir.value, snapshots)
  const namesDataDir = directory !== undefined && resolve(rootOf(directory)) === resolve(dataDir.value)
  const dataPath = namesDataDir ? directory : dataDir.value
  return { location: dataPath, logDir: logs === snapshots ? undefined : (options.logDir ?? dataLogDir.value), layout }
}

/** Throws `refused.unknown-fact` if a directory has both snapshots and logs, but its current logs may be elsewhere. */
export function checkForOtherLogs(directory: string): void {
  if (pairOf(storeAt(directory)).candidates.length > 0) refuseOutdatedLogs(resolveLayout({ directory }))
}

/** The logs beside the snapshots may be left over from before one of the candidates became the dataLogDir. */
function refuseOutdatedLogs({ unknowns, candidates, snapshots }: Layout): void {
  if (unknowns[0]?.fact !== 'dataLogDir') return
  const { logs } = storeAt(snapshots)
  if (logs.length === 0) return
  const newestZxid = logs.reduce(maxOf)
  const hasNewerLogs = candidates.some((candidate) => storeAt(candidate).logs.some((zxid) => zxid > newestZxid))
  if (!hasNewerLogs) return
  const { why, hint } = unknowns[0]
  throw new ZkopsError('refused.unknown-fact', `the dataLogDir is unknown: ${why}`, { hint })
}

/** Only the manifests say which of the stored transactions were committed. Throws `input.repository`. */
function refuseRepositoryPart(path: string, snapshots: string): void {
  const repository = enclosingRepository(snapshots)
  if (repository === undefined) return
  throw new ZkopsError(
    'input.repository',
    `${path} is inside a backup repository, and may have discarded transactions`,
    {
      file: repository,
      hint: `Pass ${quoted(repository)} instead.`,
    },
  )
}
