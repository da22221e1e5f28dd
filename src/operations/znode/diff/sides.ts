/* The two sides of "znode diff": an ensemble, a data directory or snapshot, or an export file. */

import { existsSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { type Connection, withConnection } from '../../../change/znodes/connection.ts'
import { rebase } from '../../../change/znodes/model.ts'
import { CLIENT_ADDRESS } from '../../../config/inventory/connect.ts'
import type { LazyTarget } from '../../../ensemble/inventory/target.ts'
import { targetName } from '../../../ensemble/observe-target.ts'
import { type LiveContext, prefixChroot } from '../../../ensemble/session.ts'
import { openInput, type TreeOptions } from '../../../input/open.ts'
import { isRepositoryPath } from '../../../input/repository.ts'
import { fileError, isCode, ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { isHostAddress } from '../../../support/host-address.ts'
import { rateLimiter } from '../../../support/rate-limit.ts'
import { isWithin } from '../../../support/znode-path.ts'
import { findingsOf } from '../../../znodes/live/reads.ts'
import { type ExportFile, looksLikeExport, openExport } from '../../../znodes/stream/export-read.ts'
import { liveRecords } from '../../../znodes/stream/live.ts'
import { offlineRecords } from '../../../znodes/stream/offline.ts'
import type { ZnodeRecord } from '../../../znodes/stream/record.ts'

export type SideKind = 'live' | 'directory' | 'export'

export interface Side {
  readonly kind: SideKind
  readonly name: string
  readonly zxid: bigint | null
  /** Null if the side has no chroot. Undefined for a directory, whose paths include any chroot. */
  readonly chroot: string | null | undefined
  /** The subtree that an export holds. */
  readonly root?: string
  /** Whether containers and TTL znodes can be distinguished from persistent ones. */
  readonly hasTypes: boolean
  readonly findings: readonly Finding[]
  /** Reads the subtree at `path` under `chroot`, and rebases its paths onto `newRoot`. */
  records(path: string, chroot: string | null, newRoot: string): AsyncIterable<ZnodeRecord>
}

export interface SideOptions extends LiveContext, Pick<TreeOptions, 'repository'> {
  readonly rate: number | undefined
  readonly edited: boolean
}

/** Detects the kind of a side from its syntax, or else from the file. Throws `input.*` if the file is missing. */
export async function kindOf(location: string): Promise<SideKind> {
  if (location === 'live' || isHostAddress(location) || location.startsWith('live:')) return 'live'
  if (CLIENT_ADDRESS.test(location) && !existsSync(location)) return 'live'
  if (isRepositoryPath(location)) return 'directory'

  const hint = 'Each side is "live", an export file or a data directory. Select the subtree with --path.'
  // Standard input has no file to check, so a path that always exists stands in for it.
  await stat(location === '-' ? '/' : location).catch((cause) => {
    const error = fileError(cause, location)
    throw isCode(error, 'input.missing') ? new ZkopsError(error.code, error.message, { file: location, hint }) : error
  })
  return (await looksLikeExport(location)) ? 'export' : 'directory'
}

async function* rebaseRecords(
  records: AsyncIterable<ZnodeRecord>,
  from: string,
  to: string,
): AsyncGenerator<ZnodeRecord> {
  for await (const znode of records) {
    if (isWithin(znode.path, from)) yield from === to ? znode : { ...znode, path: rebase(znode.path, from, to) }
  }
}

/** Opens a side and runs `work` on it. The connection to an ensemble lasts only until `work` has finished. */
export async function withSide<T>(
  { kind, target }: { readonly kind: SideKind; readonly target: LazyTarget },
  treeOptions: TreeOptions & { readonly location: string },
  options: SideOptions,
  work: (side: Side) => Promise<T>,
): Promise<T> {
  const { location: name } = treeOptions
  if (kind === 'directory') return work(await openDirectorySide(treeOptions, options))
  if (kind === 'export') {
    const file = await openExport(name, options)
    return work(exportSide(name, file)).finally(file.close)
  }
  return withConnection(await target.live(), { ...options, readOnly: true }, (connection) =>
    work(liveSide(connection, options)),
  )
}

function liveSide(connection: Connection, options: SideOptions): Side {
  const { target, chroot, signal } = connection
  const rate = rateLimiter(options.rate, signal)
  return {
    kind: 'live',
    name: targetName(target),
    zxid: null,
    chroot,
    hasTypes: false,
    records: (path, _, newRoot) => rebaseRecords(liveRecords(connection, path, rate), path, newRoot),
    get findings() {
      return findingsOf(connection)
    },
  }
}

async function openDirectorySide(
  treeOptions: TreeOptions & { readonly location: string },
  { repository }: SideOptions,
): Promise<Side> {
  const { location: name } = treeOptions
  const input = await openInput(isRepositoryPath(name) ? { ...treeOptions, repository } : treeOptions, 'tree')
  const { openOfflineTree } = await import('../../../znodes/offline.ts')
  const offlineTree = await openOfflineTree(input)
  return {
    kind: 'directory',
    name,
    zxid: offlineTree.zxid,
    chroot: undefined,
    hasTypes: true,
    findings: offlineTree.findings,
    records: (path, chroot, newRoot) => offlineRecords(offlineTree, prefixChroot(chroot, path), newRoot),
  }
}

function exportSide(name: string, file: ExportFile): Side {
  const { path: root, chroot, zxid } = file.header
  const records: Side['records'] = (path, _, newRoot) => {
    if (isWithin(path, root)) return rebaseRecords(file.records, path, newRoot)
    throw new ZkopsError('usage', `cannot compare ${path}: ${name} holds only ${root}`, {
      hint: 'Pass a path in that subtree. To compare two different paths, also pass --path-b.',
    })
  }
  const parsedZxid = zxid !== null && /^0x[\da-f]{1,16}$/.test(zxid) ? BigInt(zxid) : null
  // Only an export of an offline tree has a zxid, and only an offline tree shows the types of its znodes.
  return { kind: 'export', name, zxid: parsedZxid, chroot, root, hasTypes: zxid !== null, findings: [], records }
}
