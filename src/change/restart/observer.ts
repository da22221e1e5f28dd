/* Polls an ensemble at the addresses that its first observation has found. */

import { accessOf } from '../../ensemble/access.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { observeFound } from '../../ensemble/observe-target.ts'
import { type Overview, overviewOf } from '../../ensemble/overview.ts'
import { writeHazard } from '../../ensemble/stop/write-guard.ts'
import { observeEnsemble } from '../../net/observe/ensemble.ts'
import { isStatic } from '../../net/observe/membership.ts'
import { idOf, type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { withOwnLists } from '../../net/observe/roster.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type Observer, viewOf } from './view.ts'

/** `soleId` is the id of the only server in a journal. Throws as `observeFound` does, and `refused.forgetful`. */
export async function observerOf(
  found: FoundTarget,
  signal: AbortSignal,
  accept: readonly string[] = [],
  soleId?: number,
): Promise<Observer> {
  const { target } = found
  const access = await accessOf(target)
  const initial = await observeFound(found, {
    access,
    observers: true,
    ownLists: true,
    signal,
    writeHazard: (members) => writeHazard(members, target, { includeLocal: true, opensSessions: true, signal }),
  })
  if (initial.writeHazard !== undefined) throw new ZkopsError('refused.forgetful', initial.writeHazard)
  const overview = withSoleServer(initial.overview, soleId)
  const memberAddresses = overview.members.map(({ address }) => address)
  const allowDifferentLists = accept.includes('membership')
  const first = { ...viewOf(overview), allowDifferentLists }
  // A discovered member stays known, even while the member that reported it is down.
  const poll = async (readsLists = false) => {
    const options = { ...access, discover: false, signal }
    const observed = await observeEnsemble(memberAddresses, options)
    const needsLists = readsLists && first.membership !== null && isStatic(first.membership)
    const members = needsLists ? await withOwnLists(observed.members, options) : observed.members
    return { ...viewOf(overviewOf({ ...observed, members }), first), allowDifferentLists }
  }
  return { first, poll }
}

/** A standalone server that no inventory lists becomes server 1. While it is down, only `soleId` identifies it. */
function withSoleServer(overview: Overview, soleId: number | undefined): Overview {
  const isDown = soleId !== undefined && overview.members.every(({ answer }) => answer === null)
  const mayBeSoleServer = (member: ObservedMember): boolean => idOf(member) === null || idOf(member) === soleId
  const [server, ...others] = isDown ? overview.members.filter(mayBeSoleServer) : overview.members
  if (server === undefined || others.length > 0) return overview
  if (!isDown && stateOf(server) !== 'standalone') return overview
  // A server without a myid file reports the id 0.
  const id = server.address.id ?? soleId ?? (server.answer?.id || 1)
  return { ...overview, members: [{ ...server, address: { ...server.address, id } }] }
}
