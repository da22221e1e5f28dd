/*
 * Plans "znode cp": a download, an upload, or a copy between ensembles or within one. A location whose `ensemble` is
 * null is a local path. At most one of the two is local.
 */

import { stat } from 'node:fs/promises'
import { type Connection, withConnection } from '../../../change/znodes/connection.ts'
import { readStats } from '../../../change/znodes/read.ts'
import type { LazyTarget } from '../../../ensemble/inventory/target.ts'
import type { LiveContext } from '../../../ensemble/session.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { isWithin } from '../../../support/znode-path.ts'
import { NO_ZNODE_CHANGES, type PreparedZnodes } from '../change/prepare.ts'
import { emptyValueError } from '../change/value-input.ts'
import { planSubtree, type SubtreeOptions, type SubtreeSource } from '../subtree.ts'
import { refuseAmbiguousTarget, type TypedPaths } from './ambiguous-target.ts'
import { type DownloadOptions, planDownload } from './download.ts'
import { fileSource, znodeSource } from './sources.ts'

export interface CopyOptions extends DownloadOptions, Omit<SubtreeOptions, 'path'> {
  /** The ensembles of `source` and `target`. That of a local path is not used. */
  readonly ensembles: Readonly<Record<'source' | 'target', LazyTarget>>
  readonly context: LiveContext
  readonly typed: TypedPaths
}

type Work<T> = (prepared: PreparedZnodes) => Promise<T>

/** Plans the copy, and passes it to `work` while its sessions are open. Throws `usage`, `input.*` and `server.*`. */
export async function withCopy<T>(options: CopyOptions, work: Work<T>): Promise<T> {
  const { source, target } = options
  if (options.newAcl !== undefined && source.ensemble !== null) {
    throw new ZkopsError('usage', '--acl applies only to an upload of local files', {
      hint: 'A copy of znodes keeps their ACLs. To change those afterwards, use "zkops znode setacl".',
    })
  }
  if (target.ensemble === null) return withDownload(options, work)
  if (source.ensemble === null) return withUpload(options, work)
  if (source.ensemble === target.ensemble) return withCopyWithinEnsemble(options, work)
  return withCopyBetweenEnsembles(options, work)
}

function withDownload<T>(options: CopyOptions, work: Work<T>): Promise<T> {
  return withSourceConnection(options, async (from) => {
    const change = await planDownload(from, options)
    return work({ change, details: () => NO_ZNODE_CHANGES })
  })
}

function withUpload<T>(options: CopyOptions, work: Work<T>): Promise<T> {
  const files = fileSource(options.source.path, options.packetBytes)
  return withTargetConnection(options, async (to) => {
    await refuseErasure(to, options)
    return work(await planWrites(to, files, options))
  })
}

/** Like "znode set", a copy does not replace a value with the empty file that a failed command has left. */
async function refuseErasure(to: Connection, { source, target, onConflict }: CopyOptions): Promise<void> {
  const file = await stat(source.path).catch(() => undefined)
  if (onConflict !== 'overwrite' || !file?.isFile() || file.size > 0) return
  const [live] = await readStats(to, [target.path])
  if (live!.stat?.dataLength) throw emptyValueError(source.path)
}

function withCopyWithinEnsemble<T>(options: CopyOptions, work: Work<T>): Promise<T> {
  const { source, target, rate } = options
  if (isWithin(target.path, source.path)) {
    throw new ZkopsError('usage', `cannot copy ${source.path} into itself (${target.path})`)
  }
  return withTargetConnection(options, async (connection) => {
    await refuseAmbiguousTarget(connection, options)
    const znodes = znodeSource(connection, source.path, rate)
    return work(await planWrites(connection, znodes, options))
  })
}

function withCopyBetweenEnsembles<T>(options: CopyOptions, work: Work<T>): Promise<T> {
  const { source, rate } = options
  return withSourceConnection(options, (from) =>
    withTargetConnection(options, async (to) => {
      await refuseAmbiguousTarget(to, options)
      const znodes = znodeSource(from, source.path, rate, to)
      return work(await planWrites(to, znodes, options))
    }),
  )
}

async function withSourceConnection<T>(
  { ensembles, context }: CopyOptions,
  use: (from: Connection) => Promise<T>,
): Promise<T> {
  return withConnection(await ensembles.source.live(), { ...context, readOnly: true }, use)
}

async function withTargetConnection<T>(
  { ensembles, context }: CopyOptions,
  use: (to: Connection) => Promise<T>,
): Promise<T> {
  return withConnection(await ensembles.target.live(), context, use)
}

function planWrites(to: Connection, source: SubtreeSource, options: CopyOptions): Promise<PreparedZnodes> {
  return planSubtree(to, source, { ...options, path: options.target.path })
}
