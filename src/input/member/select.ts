/* Finds the members that --ensemble and --member select, and their files. */

import { isNoTarget, selectedServer, type Target } from '../../config/inventory/target.ts'
import { hostAddressHint } from '../../ensemble/all-hosts.ts'
import { isLocalHost } from '../../hosts/member-host.ts'
import { NEEDS_HOSTS } from '../../support/advice.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { MemberSelection } from '../open.ts'

/** Without ids, selects every member. Throws `usage` and `input.*`. */
export async function selectMembers(
  selection: MemberSelection,
): Promise<Pick<Target, 'servers' | 'zookeeper' | 'given'>> {
  const target = await selection.target.hosts().catch((error) => {
    if (!isNoTarget(error)) throw error
    throw new ZkopsError('usage', '--member requires an ensemble, but none was specified or found', {
      hint: 'Pass --connect with ssh://HOST, docker://NAME or kubectl://POD, or save that address: zkops init ADDRESS',
    })
  })
  if (target.source.kind === 'connect') {
    throw new ZkopsError('usage', "cannot read a member's files through a client port", {
      hint: hostAddressHint(target.given.connect ?? ''),
    })
  }
  const allIds = target.servers.map(({ id }) => id)
  if (allIds.length === 0) {
    throw new ZkopsError('usage', `the inventory lists no servers for ${target.ensemble}`, {
      hint: 'Add servers and exec to the ensemble in zkops.yaml. See: zkops help inventory',
    })
  }
  const servers = [...new Set(selection.ids ?? allIds)].map((id) => {
    const server = selectedServer(target, id)
    if (server.exec !== null || isLocalHost(server.host)) return { ...server, reachesStopped: true }
    throw new ZkopsError('usage', `cannot read the files of server ${id}: it is on another host`, { hint: NEEDS_HOSTS })
  })
  return { servers, zookeeper: target.zookeeper, given: target.given }
}
