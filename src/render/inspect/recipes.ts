/* The text views of the ZooKeeper recipes: locks, elections, queues and service registries. */

import type { Election } from '../../apps/elections.ts'
import type { Lock } from '../../apps/locks.ts'
import type { Queue } from '../../apps/queues.ts'
import type { Participant } from '../../apps/recipes/contenders.ts'
import type { Sequence } from '../../apps/recipes/sequence.ts'
import type { Service } from '../../apps/service.ts'
import { hex64 } from '../../support/bigint.ts'
import { hostText } from '../../support/host-port.ts'
import { plural } from '../../support/plural.ts'
import { baseName } from '../../support/znode-path.ts'
import { countText } from '../common/amounts.ts'
import {
  ageText,
  blockView,
  dataText,
  firstRows,
  joined,
  optionalRow,
  sessionText,
  timeText,
  type View,
} from './common.ts'

function participantCells({ data, session, ageMs, fencingToken, client, watchers }: Participant): readonly string[] {
  // The client is shown if it is known, and the number of watchers only if there are several.
  const connectionDetails = joined(
    client !== null && `from ${client}`,
    (watchers ?? 0) > 1 && plural(watchers!, 'watcher'),
  )
  const token = fencingToken === null ? '' : `token ${hex64(fencingToken)}`
  return [dataText(data), sessionText(session), ageText(ageMs), token, connectionDetails]
}

/** The counter of sequential znodes is a signed 32-bit integer. */
const SEQUENCE_NUMBERS = 2 ** 31

/** A suffix for the title: the share of the sequence numbers that remain before the counter overflows. */
function headroomText(sequence: Sequence | null): string {
  return sequence === null ? '' : `, sequence headroom ${Math.floor((sequence.headroom / SEQUENCE_NUMBERS) * 100)}%`
}

export const LOCKS_VIEW: View<Lock> = blockView('locks', ({ recipe, holders, waiters, maxLeases, sequence }) => ({
  title: `${recipe}${maxLeases === null ? '' : ` of ${maxLeases}`}, ${waiters.length} waiting${headroomText(sequence)}`,
  rows: [
    ...firstRows(holders, (holder) => ['holder', holder.mode, ...participantCells(holder)]),
    ...firstRows(waiters, (waiter, i) => [`waiter ${i + 1}`, waiter.mode, ...participantCells(waiter)]),
  ],
}))

export const ELECTIONS_VIEW: View<Election> = blockView('elections', (election) => ({
  title: election.recipe + headroomText(election.sequence),
  rows: [
    ['leader', ...(election.leader === null ? ['none'] : participantCells(election.leader))],
    ...firstRows(election.candidates, (candidate, i) => [`candidate ${i + 1}`, ...participantCells(candidate)]),
    ...firstRows(election.workers ?? [], (worker) => [`worker ${baseName(worker.node)}`, ...participantCells(worker)]),
  ],
}))

export const QUEUES_VIEW: View<Queue> = blockView('queues', (queue) => ({
  title: queue.recipe + headroomText(queue.sequence),
  rows: [
    ['items', itemCountText(queue)],
    ...optionalRow('taken', queue.lockPath, (lockPath) => `${countText(queue.taken)} (in ${lockPath})`),
    ['next', nextItemText(queue)],
    ['oldest', ageText(queue.oldest.ageMs) || 'unknown'],
  ],
}))

function itemCountText({ items, znodes }: Queue): string {
  return znodes === items ? countText(items) : `${countText(items)} in ${plural(znodes, 'znode')}`
}

function nextItemText({ head, headNode, headDue }: Queue): string {
  if (headNode === null) return 'none available'
  const dueNote = headDue === null ? '' : `, due ${timeText(headDue)}`
  return dataText(head) + dueNote
}

export const SERVICES_VIEW: View<Service> = blockView('services', ({ recipe, instances, consumers }) => ({
  title: joined(recipe, plural(instances.length, 'instance'), consumers !== null && plural(consumers, 'consumer')),
  rows: firstRows(instances, ({ id, address, port, sslPort, enabled, status, session, ageMs }) => [
    hostText(address ?? '-', port) + (sslPort === null ? '' : ` (TLS ${sslPort})`),
    enabled ? 'enabled' : disabledText(status),
    session === null ? 'persistent' : sessionText(session),
    ageText(ageMs),
    id,
  ]),
}))

function disabledText(status: string | null): string {
  return status === null ? 'disabled' : `disabled (${status})`
}
