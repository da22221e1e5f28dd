/*
 * A survivor is a member whose data outlasted the loss of the quorum. A remote one is read through its `exec` into a
 * local copy, which has the host's paths under the directory `root`.
 */

import { dirname } from 'node:path'
import { loadMember } from '../../config/files/load.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import { withoutVersion } from '../../hosts/survey/survey.ts'
import type { MemberLocation, RemoteCopy } from '../../input/member/open.ts'
import { remoteSource } from '../config/joiner/remote-source.ts'
import { sourceOf } from '../config/joiner/source.ts'
import type { SurvivingServer } from './members.ts'

export const remoteOf = (location: DataLocation): RemoteCopy | undefined => (location as Partial<MemberLocation>).remote

/** A member is named by its id, or as HOST:PATH as in the output. */
export function namesMember(name: string, location: DataLocation): boolean {
  const remote = remoteOf(location)
  if (remote === undefined) return false
  const { server, root } = remote
  const pathOnHost = location.directory.slice(root.length)
  return name === String(server.id) || name === `${server.host}:${pathOnHost}`
}

/** The settings and directories of a member. A container that writes its zoo.cfg at each start has none to read. */
export async function survivingServer(
  location: DataLocation,
  signal: AbortSignal,
): Promise<readonly SurvivingServer[]> {
  const remote = remoteOf(location)
  const config = remote?.survey.files.config
  if (remote === undefined || config?.status !== 'read') return []
  const { root, server } = remote
  const read = await remoteSource(server, config.path, signal)
  // A string is the reason why the host could not be read. The local copy of zoo.cfg, under `root`, is used instead.
  const source = typeof read === 'string' ? sourceOf([loadMember(root + config.path).member]) : read
  const dataDir = withoutVersion(location.snapshots.slice(root.length))
  const logDir = withoutVersion(location.logs.slice(root.length))
  return [{ server, source, confDir: dirname(config.path), dataDir, logDir: logDir === dataDir ? null : logDir }]
}
