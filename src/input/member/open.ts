/* The part of `openInput` that reads members through their `exec`. It is loaded only for --member. */

import { dirname } from 'node:path'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import type { SelectionFlags } from '../../datadir/read/log-selection.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import type { Layout } from '../../datadir/resolve/layout.ts'
import { locateDirectories } from '../../hosts/survey/locate-directories.ts'
import type { Survey } from '../../hosts/survey/model.ts'
import type { Finding } from '../../support/finding.ts'
import { temporaryParent } from '../../support/free-space.ts'
import { type MemberCopy, reportMemberCopies } from '../../support/member-copies.ts'
import type { MemberSelection } from '../open.ts'
import { mirrorMember } from './copy.ts'
import { type LocatedServer, listMember } from './list.ts'
import { spaceFor } from './listed-files.ts'
import type { Mirror, MirrorOptions } from './mirror.ts'
import { asUnreachable, type RemoteListing } from './remote-files.ts'
import { selectMembers } from './select.ts'

/** The owners, modes and free space of the copy say nothing about the member. Those are in the survey. */
export interface RemoteCopy {
  readonly survey: Survey
  /** The copy of the member's path P is `root + P`. */
  readonly root: string
  readonly server: InventoryServer
  readonly listing: RemoteListing
  readonly mirror: Mirror
  /** The last survey that saw the process, whose JVM flags still apply after a stop. */
  readonly running: Survey | undefined
  /** Fetches the readable files in one `exec`, and makes them plain files. Throws `input.missing` if one was purged. */
  fetchAll(): Promise<void>
  remove(): Promise<void>
}

export interface MemberLocation extends DataLocation {
  readonly layout: Layout
  readonly remote: RemoteCopy
  readonly findings: readonly Finding[]
}

export interface MemberOptions extends MirrorOptions {
  /** Logs outside this range are left out. */
  readonly window?: SelectionFlags | undefined
  /** The output names several inputs, so paths begin with the host. */
  readonly showsHost?: boolean
  /** The caller reports missing directories itself. */
  readonly mayBeMissing?: boolean
  /** The files decide a change, so an inventory that the host contradicts is refused. */
  readonly isChange?: boolean | undefined
  /** An earlier copy of the member, whose unchanged files are hard-linked. */
  readonly reuse?: RemoteCopy | undefined
}

/** Throws `usage`, `input.*`, `refused.*`, `server.*` and `stopped.output`. */
export async function openMembers(selection: MemberSelection, options: MemberOptions): Promise<MemberLocation[]> {
  const { servers } = await selectMembers(selection)
  const locatedServers = await Promise.all(servers.map((server) => locateServer(server, options)))
  const members = await openLocated(locatedServers, options)
  reportMemberCopies(members.map(copyOf))
  return members
}

async function locateServer(server: InventoryServer, { signal, isChange }: MemberOptions): Promise<LocatedServer> {
  try {
    return { server, ...(await locateDirectories(server, signal, isChange)) }
  } catch (error) {
    throw asUnreachable(error)
  }
}

function copyOf({ layout, remote }: MemberLocation): MemberCopy {
  const { dataDir, dataLogDir, snapshots, logs, config } = layout
  return {
    id: remote.server.id,
    root: remote.root,
    dataDir: dataDir.value,
    snapshots,
    logDirectories: [dataLogDir.value, logs],
    config: config.value,
  }
}

/** Lists and mirrors members that have been surveyed. Throws like `openMembers`. */
export async function openLocated(
  servers: readonly LocatedServer[],
  options: MemberOptions,
): Promise<MemberLocation[]> {
  const members = await Promise.all(servers.map((server) => listMember(server, options)))
  const bytes = members.flatMap(({ neededFiles }) => neededFiles).reduce((sum, file) => sum + spaceFor(file), 0)
  const parent = options.reuse === undefined ? temporaryParent(bytes) : dirname(options.reuse.root)
  const mirrorOptions = { ...options, showsHost: options.showsHost || servers.length > 1 }
  return Promise.all(members.map((member) => mirrorMember(member, parent, bytes, mirrorOptions)))
}
