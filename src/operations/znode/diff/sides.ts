/* The two sides of "znode diff": an ensemble, a data directory or snapshot, or an export file. */

import { existsSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { withConnection } from '../../../change/znodes/connection.ts'
import { rebase } from '../../../change/znodes/model.ts'
import { targetName } from '../../../ensemble/observe-target.ts'
import { type LiveContext, type LiveOptions, prefixChroot } from '../../../ensemble/session.ts'
import { isRepositoryPath, openInput, type TreeOptions } from '../../../input/open.ts'
import { fileError, isCode, ZkopsError } from '../../../support/errors.ts'
import type { Finding } from '../../../support/finding.ts'
import { isHostAddress } from '../../../support/host-address.ts'
import { rateLimiter } from '../../../support/rate-limit.ts'
import { isWithin } from '../../../support/znode-path.ts'
import { findingsOf } from '../../../znodes/live/reads.ts'
import { looksLikeExport, openExport } from '../../../znodes/stream/export-read.ts'
import { liveRecords } from '../../../znodes/stream/live.ts'
import { offlineRecords } from '../../../znodes/stream/offline.ts'
import type { ZnodeRecord } from '../../../znodes/stream/record.ts'

export type SideKind = 'live' | 'directory' | 'export'

export interface Side {
  readonly kind: SideKind
  readonly name: string
  readonly zxid: bigint | null
  /** Undefined for a directory, whose paths include any chroot. */
  readonly chroot: string | null | undefined
  /** The subtree that an export holds. */
  readonly root?: string
  /** Whether containers and TTL znodes can be distinguished from persistent ones. */
  readonly hasTypes: boolean
  readonly findings: readonly Finding[]
  /** Reads the subtree at `path` under `chroot`, and rebases its paths onto `as`. */
  records(path: string, chroot: string | null, as: string): AsyncIterable<ZnodeRecord>
}

export interface SideOptions extends LiveContext, Pick<TreeOptions, 'repository'> {
  readonly live: LiveOptions
  readonly rate: number | undefined
  readonly edited: boolean
}

const ADDRESS = /^[\w.[\]:-]+:\d+([,/]|$)/

export async function kindOf(location: string): Promise<SideKind> {
  if (location === 'live' || isHostAddress(location) || location.startsWith('live:')) return 'live'
  if (ADDRESS.test(location) && !existsSync(location)) return 'live'
  if (isRepositoryPath(location)) return 'directory'

  const hint = 'Each side is "live", an export file or a data directory. Select the subtree with --path.'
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

export function liveOptionsFor(location: string, live: LiveOptions): LiveOptions {
  if (location === 'live') return live
  const name = location.replace(/^live:/, '')
  const selected = ADDRESS.test(name) || isHostAddress(name) ? { connect: name } : { ensemble: name }
  return {
    ...live,
    ensemble: undefined,
    connect: undefined,
    config: undefined,
    sudo: live.sudo && isHostAddress(name),
    ...selected,
  }
}

export async function withSide<T>(
  kind: SideKind,
  tree: TreeOptions & { readonly location: string },
  options: SideOptions,
  work: (side: Side) => Promise<T>,
): Promise<T> {
  const { location: name } = tree
  if (kind === 'live') {
    return withConnection(liveOptionsFor(name, options.live), { ...options, readOnly: true }, (connection) => {
      const { target, chroot, signal } = connection
      const rate = rateLimiter(options.rate, signal)
      const records: Side['records'] = (path, _, as) => rebaseRecords(liveRecords(connection, path, rate), path, as)
      return work({
        kind,
        name: targetName(target),
        zxid: null,
        chroot,
        hasTypes: false,
        records,
        get findings() {
          return findingsOf(connection)
        },
      })
    })
  }

  if (kind === 'directory') {
    const input = await openInput(isRepositoryPath(name) ? { ...tree, repository: options.repository } : tree, 'tree')
    const { openOfflineTree } = await import('../../../znodes/offline.ts')
    const opened = await openOfflineTree(input)
    const records: Side['records'] = (path, chroot, as) => offlineRecords(opened, prefixChroot(chroot, path), as)
    return work({
      kind,
      name,
      zxid: opened.zxid,
      chroot: undefined,
      hasTypes: true,
      findings: opened.findings,
      records,
    })
  }

  const file = await openExport(name, options)
  const { path: root, chroot, zxid } = file.header
  const records: Side['records'] = (path, _, as) => {
    if (isWithin(path, root)) return rebaseRecords(file.records, path, as)
    throw new ZkopsError('usage', `cannot compare ${path}: ${name} holds only ${root}`, {
      hint: 'Pass a path in that subtree. To compare two different paths, also pass --path-b.',
    })
  }
  const parsedZxid = zxid !== null && /^0x[\da-f]{1,16}$/.test(zxid) ? BigInt(zxid) : null
  return work({ kind, name, zxid: parsedZxid, chroot, root, hasTypes: zxid !== null, findings: [], records })
}
