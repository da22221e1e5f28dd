import { existsSync } from 'node:fs'
import { type Connection, withConnection } from '../../../change/znodes/connection.ts'
import { readStats } from '../../../change/znodes/read.ts'
import type { LiveContext, LiveOptions } from '../../../ensemble/session.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { quoted } from '../../../support/shell-words.ts'
import { warn } from '../../../support/warn.ts'
import { isWithin, parentPath } from '../../../support/znode-path.ts'
import type { PreparedZnodes } from '../change/prepare.ts'
import { NO_ZNODE_CHANGES } from '../change/prepare.ts'
import { liveOptionsFor } from '../diff/sides.ts'
import { planSubtree, type SubtreeOptions, type SubtreeSource } from '../subtree.ts'
import { type DownloadOptions, planDownload } from './download.ts'
import { fileSource, znodeSource } from './sources.ts'

export interface CopyOptions extends DownloadOptions, Omit<SubtreeOptions, 'path'> {
  readonly live: LiveOptions
  readonly context: LiveContext
}

/** Plans the copy, and passes it to `work` while its sessions are open. Throws `usage`, `input.*` and `server.*`. */
export async function withCopy<T>(options: CopyOptions, work: (prepared: PreparedZnodes) => Promise<T>): Promise<T> {
  const { source, target, live, context, rate } = options
  const withSource = (use: (connection: Connection) => Promise<T>): Promise<T> =>
    withConnection(liveOptionsFor(source.ensemble!, live), { ...context, readOnly: true }, use)
  const copyToTarget = (sourceOf: (connection: Connection) => SubtreeSource): Promise<T> =>
    withConnection(liveOptionsFor(target.ensemble!, live), context, async (connection) => {
      if (source.ensemble !== null) await warnIfLocal(connection, target.path)
      return work(await planSubtree(connection, sourceOf(connection), { ...options, path: target.path }))
    })

  if (target.ensemble === null) {
    return withSource(async (from) =>
      work({ change: await planDownload(from, options), details: () => NO_ZNODE_CHANGES }),
    )
  }
  if (source.ensemble === null) {
    const files = fileSource(source.path, options.packetBytes)
    return copyToTarget(() => files)
  }
  if (source.ensemble !== target.ensemble) {
    return withSource((from) => copyToTarget((to) => znodeSource(from, source.path, rate, to)))
  }
  if (isWithin(target.path, source.path)) {
    throw new ZkopsError('usage', `cannot copy ${source.path} into itself (${target.path})`)
  }
  return copyToTarget((connection) => znodeSource(connection, source.path, rate))
}

/** A target such as /tmp/copy is a znode, which may not be what the user means. */
async function warnIfLocal(connection: Connection, path: string): Promise<void> {
  const parent = parentPath(path)
  if (!existsSync(parent)) return
  const [parentZnode] = await readStats(connection, [parent])
  if (parentZnode!.state !== 'missing') return
  warn(`${path} is taken as a znode. For the local path, write ${quoted(`file:${path}`)}`)
}
