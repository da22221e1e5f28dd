/* Refuses a new member (a joiner) that would share its id, an address or a directory with another server. */

import { type Refusal, refusal } from '../../support/change.ts'
import { canonicalServer, type ServerLine } from '../ensemble.ts'
import { memberId } from '../member.ts'
import type { Joiner } from './addresses.ts'
import type { JoinerInputs } from './inputs.ts'

export function idTakenRefusal({ id, value }: Joiner, currentServers: readonly ServerLine[]): Refusal | undefined {
  const holder = currentServers.find((server) => server.id === id)
  if (holder === undefined) return undefined
  const line = `server.${id}=${holder.setting.value}`
  const reason = `the id ${id} is already in use: ${line}. Adding it would silently replace that member; choose an id that was never used.`
  return refusal('id-taken', reason, { present: line, joining: `server.${id}=${value}` })
}

export function addressTakenRefusal({ id, line, value }: Joiner, others: readonly ServerLine[]): Refusal | undefined {
  const endpointsOf = (server: ServerLine) =>
    server.addresses.flatMap(({ host, quorumPort, electionPort }) =>
      [quorumPort, electionPort].map((port) => `${host.toLowerCase()}:${port}`),
    )
  const ownEndpoints = new Set(endpointsOf(line))
  for (const other of others) {
    if (other.id === id) continue
    const sharedEndpoint = endpointsOf(other).find((endpoint) => ownEndpoints.has(endpoint))
    if (sharedEndpoint === undefined) continue
    const counterexample = { present: `server.${other.id}=${other.setting.value}`, joining: `server.${id}=${value}` }
    return refusal(
      'address-taken',
      `server.${id} and server.${other.id} would both use ${sharedEndpoint}`,
      counterexample,
    )
  }
  return undefined
}

/** Two servers on the same host must not share a directory. */
export function sharedDirectoriesRefusal(
  { id, line }: Joiner,
  inputs: JoinerInputs,
  currentServers: readonly ServerLine[],
): Refusal | undefined {
  const { base, paths, joiners } = inputs
  const hosts = new Set(line.addresses.map(({ host }) => host.toLowerCase()))
  const isOnSameHost = (other: ServerLine) =>
    other.id !== id && other.addresses.some(({ host }) => hosts.has(host.toLowerCase()))
  const neighbour = [...currentServers, ...joiners.map((joiner) => joiner.line)].find(isOnSameHost)
  if (neighbour === undefined) return undefined
  const isNeighbourJoining = joiners.some((joiner) => joiner.id === neighbour.id)
  // Without --data-dir, a joiner copies the directories of the base member. Those of other members are unknown, and are
  // assumed to differ. Two joiners always get the same ones.
  const baseId = memberId(base)
  const isOtherThanBase = baseId !== null && baseId !== neighbour.id
  const hasOwnDirectory = paths.dataDir !== undefined || isOtherThanBase
  if (!isNeighbourJoining && hasOwnDirectory) return undefined

  const reason = `server.${id} and server.${neighbour.id} are on the same host and would share dataDir`
  return refusal('shared-directory', `${reason}: pass --data-dir and --log-dir for the new member`, {
    present: `server.${neighbour.id}=${canonicalServer(neighbour)}`,
  })
}
