/* Refuses a sequence of memberships in which a step shares an address, has two voters, or displaces the leader. */

import { normalizeHost, type ServerLine } from '../../../config/ensemble.ts'
import type { ParsedMembership } from '../../../quorum/membership.ts'
import { membersOf, quorumSystem, universeOf, votersOf } from '../../../quorum/quorum.ts'
import { type Refusal, refusal as refuse } from '../../../support/change.ts'
import { type CurrentState, isHierarchical, leaderOf, lineOf } from '../observe/current-state.ts'
import type { Accepted } from './refusals.ts'
import { isMoved, type Path } from './wanted.ts'

/** Refuses a new or moved server that shares an address with another, unless the same request removes the other. */
function refusedAddress(before: ParsedMembership, { lines }: ParsedMembership): Refusal | undefined {
  for (const [id, { addresses }] of lines) {
    const oldLine = before.lines.get(id)
    if (oldLine !== undefined && !isMoved(oldLine, lines.get(id)!)) continue
    const ownEndpoints = new Set(addresses.flatMap(endpointsOf))
    for (const [otherId, { addresses: otherAddresses }] of lines) {
      if (otherId === id) continue
      const sharedAddress = otherAddresses.find((address) =>
        endpointsOf(address).some((endpoint) => ownEndpoints.has(endpoint)),
      )
      if (sharedAddress === undefined) continue
      return refuse('shared-address', `server ${id} would have an address of server ${otherId}, ${sharedAddress.host}`)
    }
  }
  return undefined
}

const endpointsOf = ({ host, quorumPort, electionPort }: ServerLine['addresses'][number]): readonly string[] =>
  [quorumPort, electionPort].map((port) => `${normalizeHost(host)}:${port}`)

/** A server's quorum addresses as one comparable string. Undefined if it is not a member. */
function quorumAddresses({ lines }: ParsedMembership, id: number): string | undefined {
  const addresses = lines.get(id)?.addresses.map(({ host, quorumPort }) => `${normalizeHost(host)}:${quorumPort}`)
  return addresses?.sort().join()
}

export function refusedPath(path: Path, currentState: CurrentState, accept: Accepted): Refusal | undefined {
  const { membership } = currentState
  const initialVoterCount = votersOf(membership).length
  for (const [i, step] of path.entries()) {
    const previous = i === 0 ? membership : path[i - 1]!
    const refused = refusedAddress(previous, step) ?? refusedHandover(previous, step, currentState)
    if (refused !== undefined) return refused

    const isLast = i === path.length - 1
    const reachesTwoVoters = votersOf(step).length === 2 && initialVoterCount !== 2 && !isHierarchical(step)
    // A single voter tolerates no failure either, so a change that ends with a second one needs no consent.
    const growsToTwo = isLast && initialVoterCount < 2
    if (!reachesTwoVoters || growsToTwo || accept.has('two-voters')) continue
    return twoVotersRefusal(step, i + 1, isLast)
  }
  return accept.has('leader') ? undefined : refusedLeader(path, currentState)
}

function twoVotersRefusal(step: ParsedMembership, stepNumber: number, isLast: boolean): Refusal {
  const where = isLast ? 'there would be two voters' : 'an intermediate step would have two voters'
  return refuse(
    'two-voters',
    `${where}: the loss of either stops the ensemble. To allow that, pass --accept two-voters`,
    {
      step: stepNumber,
      voters: votersOf(step).join(', '),
    },
  )
}

/**
 * A leader whose quorum address changes hands over to another voter that has acknowledged the change. If it is a quorum
 * by itself, it waits for none: Leader.getDesignatedLeader throws, and the server repeats its election without end.
 */
function refusedHandover(before: ParsedMembership, after: ParsedMembership, state: CurrentState): Refusal | undefined {
  const leader = leaderOf(state)
  if (leader === undefined) return undefined
  const from = quorumAddresses(before, leader)
  const to = quorumAddresses(after, leader)
  if (from === undefined || to === undefined || from === to) return undefined
  const universe = universeOf([after])
  const isQuorumAlone = quorumSystem(after, universe).isQuorum(membersOf(universe, [leader]))
  if (!isQuorumAlone) return undefined
  const servers = after.servers.size === 1 ? 'the server' : 'all members'
  const steps = [
    `1. Make sure that "zkops health check" reports no error.`,
    `2. Stop ${servers}.`,
    `3. On ${servers}, set "${lineOf(after, leader)}" in the file that dynamicConfigFile in zoo.cfg names.`,
    `4. Start ${servers}, and update any inventory`,
  ]
  const why = `server ${leader} is a quorum by itself, so no member would take over, and ZooKeeper would stop serving`
  return refuse('no-successor', `${why}. Move it during an outage instead: ${steps.join(' ')}`)
}

/** Describes a change to the leader's entry that makes it hand over. A new client address does not. */
function handoverCause(leader: number, before: ParsedMembership, after: ParsedMembership): string | undefined {
  const oldLine = before.lines.get(leader)
  const line = after.lines.get(leader)
  if (line === undefined) return 'removed'
  if (after.servers.get(leader) === 'observer') return 'demoted to observer'
  if (oldLine === undefined) return undefined
  return isMoved({ ...oldLine, client: null }, { ...line, client: null }) ? 'moved' : undefined
}

function refusedLeader(path: Path, currentState: CurrentState): Refusal | undefined {
  const leader = leaderOf(currentState)
  const last = path.at(-1)
  if (leader === undefined || last === undefined) return undefined
  const cause = handoverCause(leader, currentState.membership, last)
  if (cause === undefined) return undefined
  const why = `server ${leader} is the leader and would be ${cause}: the leadership handover disconnects its clients and this request`
  const way = currentState.restartable?.has(leader)
    ? `with "zkops roll restart --member ${leader}"`
    : 'on its host, to which zkops has no access,'
  return refuse('leader', `${why}. Restart it first ${way} so that another member leads, or pass --accept leader`)
}
