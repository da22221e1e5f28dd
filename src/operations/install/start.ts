/* Starts members whose data may differ, so that no quorum forms without the latest. */
import { commandsText, queryServer, type ServerWork } from '../../change/install/servers.ts'
import { onEach } from '../../change/install/site.ts'
import { startServers } from '../../change/install/start-servers.ts'
import {
  canElect,
  type Election,
  type ElectionMember,
  electionOf,
  electorateOf,
  isRead,
  lastZxidOf,
  latestFirst,
  withStarted,
} from '../../ensemble/election.ts'
import { judgeStart } from '../../ensemble/start-order.ts'
import { lossOf } from '../../ensemble/start-order-report.ts'
import type { Membership } from '../../net/observe/membership.ts'
import { isInQuorum } from '../../net/observe/model.ts'
import type { Check } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { DataReader } from '../data/data-reader.ts'
import type { MemberSite } from './member-site.ts'

const CHECK = 'the member with the latest data started first'

const unreadLoss = ({ id, data }: ElectionMember): string =>
  `writes that only server ${id} has, whose files were not read (${data})`

/** The members that form the first quorum, and what their election could lose. Every voter must have been read. Pure. */
export function firstQuorum(before: Election): {
  readonly members: readonly ElectionMember[]
  readonly loss: string | undefined
} {
  const voters = before.members.filter(({ votes }) => votes).sort((a, b) => latestFirst(lastZxidOf(a), lastZxidOf(b)))
  const members: ElectionMember[] = []
  let election = before
  for (const voter of voters) {
    members.push(voter)
    election = withStarted(election, [voter])
    if (canElect(election)) break
  }
  const unread = voters.filter((voter) => !isRead(voter))
  if (unread.length > 0) return { members, loss: unread.map(unreadLoss).join(', and ') }
  const last = members.at(-1)
  return { members, loss: last === undefined ? undefined : lossOf(judgeStart(election, last.id)) }
}

/** The other members start once the first quorum serves. Throws `refused.start-order` and `stopped.*`. */
export async function startInOrder(
  sites: readonly MemberSite[],
  { membership, readData }: { readonly membership: Membership | null; readonly readData: DataReader },
  work: ServerWork,
  mayRun: boolean,
): Promise<readonly Check[]> {
  const hasLeader = mayRun && (await onEach(sites, (site) => queryServer(site, work))).some(isInQuorum)
  if (hasLeader || sites.length === 1) {
    await startServers(sites, work, mayRun)
    return []
  }

  const readings = await readData(sites.map(({ executor }) => executor.id))
  const election = electionOf(
    electorateOf(membership, work.target.servers),
    readings.map((reading) => ({ ...reading, state: reading.hasProcess ? 'running' : 'stopped' })),
  )
  const { members, loss } = firstQuorum(election)
  if (loss !== undefined) {
    throw new ZkopsError('refused.start-order', `the files are in place, but a start could lose ${loss}`, {
      hint: `Start the members with "zkops data repair --member ${members[0]!.id}".`,
    })
  }

  const first = sites.filter(({ executor }) => members.some(({ id }) => id === executor.id))
  const others = sites.filter((site) => !first.includes(site))
  await startServers(first, work, mayRun)
  await startServers(others, work, mayRun)
  return [{ check: CHECK, ok: true, detail: `the first quorum included server ${members[0]!.id}` }]
}

export function orderText(sites: readonly MemberSite[]): string {
  const commands = commandsText(sites, 'start')
  if (sites.length === 1) return commands
  return `reads their files, and starts a quorum with the latest data first; ${commands}`
}
