/* Confirms the server of this host. Other hosts are asked only in doubt, and never through a session, which is a write. */

import type { Ensemble } from '../../config/ensemble.ts'
import type { TargetServer } from '../../config/inventory/target.ts'
import { hostKind } from '../../config/topology.ts'
import { addressesOf } from '../../net/lookup.ts'
import type { MemberResponse } from '../../net/observe/model.ts'
import { ownNames } from '../../support/own-names.ts'
import type { Search } from './model.ts'
import type { FoundServer } from './report.ts'
import {
  type Claimant,
  canListen,
  type Holder,
  isAtOwnEntry,
  judgeStanding,
  type Listing,
  type ServerList,
  type Standing,
} from './standing.ts'

/** Up to two rounds of queries precede the command's own, so each gets only a part of the timeout. */
const TIMEOUT_DIVISOR = 3

export async function localStanding(
  found: Claimant,
  entries: readonly TargetServer[],
  search: Search,
): Promise<Standing> {
  const { id, server, report } = found
  const { ensemble } = server.settings!
  if (ensemble.servers.size === 0) return { kind: 'member' }
  const withAddresses = async (ids: readonly bigint[]): Promise<Claimant> => ({
    id,
    server: { ...server, resolved: await resolveEntries(ensemble, ids) },
    report: { ...report, addresses: [...ownNames()] },
  })
  const claimant = await withAddresses([BigInt(id)])
  // A running server could itself be what answers at a translated address, so such an answer would prove nothing.
  const mayRun = server.process !== undefined || report.hidesProcesses
  const mayAnswer = mayRun && canListen(claimant)
  if (ensemble.servers.has(BigInt(id)) && (mayAnswer || isAtOwnEntry(claimant))) return { kind: 'member' }

  const peers = entries.filter((entry) => entry.id !== id && hostKind(entry.clientHost) === 'other')
  const peerLists = await Promise.all(peers.map((peer) => askForList(peer, id, search)))
  const findHolder = async ({ host, isShared }: Listing): Promise<Holder> => {
    const answer = mayAnswer
      ? undefined
      : await ask({ ...entries.find((entry) => entry.id === id)!, clientHost: host }, search)
    if (answer === undefined) return 'unknown'
    const hasSameId = answer.id === null ? !isShared : answer.id === id
    return hasSameId ? 'other' : 'unknown'
  }
  const resolvedClaimant = await withAddresses([...ensemble.servers.keys()])
  return judgeStanding({ ...resolvedClaimant, place: 'on this host' }, peerLists.flat(), findHolder)
}

async function resolveEntries({ servers }: Ensemble, ids: readonly bigint[]): Promise<FoundServer['resolved']> {
  const hosts = ids.flatMap((id) => servers.get(id)?.addresses.map(({ host }) => host) ?? [])
  const lookups = hosts.map(async (name) =>
    (await addressesOf(name).catch(() => [])).map(({ address }) => ({ name, address })),
  )
  return (await Promise.all(lookups)).flat()
}

/** Empty if the peer reports no list, or only its voters and these lack `id`. */
async function askForList(peer: TargetServer, id: number, search: Search): Promise<readonly ServerList[]> {
  const ensemble = (await ask(peer, search))?.membership
  if (ensemble == null || (ensemble.from === 'voting-view' && !ensemble.servers.has(BigInt(id)))) return []
  return [{ ensemble, resolved: await resolveEntries(ensemble, [...ensemble.servers.keys()]) }]
}

/** Undefined if no server answers. */
async function ask({ id, clientHost: host, ports }: TargetServer, search: Search): Promise<MemberResponse | undefined> {
  const [{ observeMember }, { GUESSED_ADMIN_PORT }] = await Promise.all([
    import('../../net/observe/member.ts'),
    import('../../net/observe/model.ts'),
  ])
  const admin = ports.admin === null ? null : { host, port: ports.admin ?? GUESSED_ADMIN_PORT }
  const address = { id, host, role: null, clientPort: ports.client, securePort: null, admin }
  const options = { timeoutMs: search.timeoutMs / TIMEOUT_DIVISOR, tls: null, routes: null, signal: search.signal }
  return (await observeMember(address, options)).answer ?? undefined
}
