/* Opens and reads a local copy of a member's files. */

import { asLazy, type LazyTarget } from '../../config/inventory/target.ts'
import type { ReadOptions } from '../../datadir/read/read-logs.ts'
import { withServerLimit } from '../../datadir/resolve/record-limit.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { completeCopy } from '../../input/member/bundles.ts'
import { type MemberLocation, openMembers, type RemoteCopy } from '../../input/member/open.ts'
import { unreadable } from '../../input/member/remote-files.ts'
import { NEEDS_ROOT } from '../../support/advice.ts'
import { type MemberTree, readMemberTree } from '../data/member-tree.ts'
import type { MemberRequest, OpenedMember } from './rehearse.ts'

export interface CopyRequest extends Pick<MemberRequest, 'id' | 'signal' | 'progress'> {
  /** Work on the files alone takes a lazy target, because it needs no client port and no credentials. */
  readonly live: MemberRequest['live'] | LazyTarget
  readonly onlyReads?: boolean
}

/** The files are fetched when they are read. Throws `usage`, `input.*`, `refused.*` and `server.*`. */
export async function openCopy(
  { id, live, signal, progress, onlyReads }: CopyRequest,
  reuse?: RemoteCopy,
): Promise<OpenedMember> {
  const selection = { target: 'hosts' in live ? live : asLazy(live), ids: [id] }
  const options = {
    juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER,
    mayEvict: false,
    mayBeMissing: true,
    isChange: !onlyReads && reuse === undefined,
    reuse,
    signal,
    progress,
  }
  const location = (await openMembers(selection, options))[0]!
  return { ...(await completeCopy(location, signal)), location }
}

/** Reads the tree of a copy with the server's own limit on records. */
export async function readCopy(
  { location }: OpenedMember,
  { signal, progress }: Pick<MemberRequest, 'signal' | 'progress'>,
): Promise<{ readonly tree: MemberTree; readonly work: ReadOptions }> {
  await location.remote.fetchAll()
  const work = withServerLimit({ juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, signal, progress }, location)
  return { tree: await readMemberTree(location, work), work }
}

/** A simulation that lacks one of the data files would be wrong. Throws `input.*`. */
export async function fetchDataFiles({ remote }: MemberLocation): Promise<void> {
  const unreadableFile = remote.listing.files.find(
    ({ path, isReadable }) => !isReadable && path.includes('/version-2/'),
  )
  if (unreadableFile !== undefined) {
    throw unreadable(remote.server, unreadableFile.path, 'permission denied', NEEDS_ROOT)
  }
  await remote.fetchAll()
}
