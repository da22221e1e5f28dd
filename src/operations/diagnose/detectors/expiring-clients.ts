/* Finds in the server logs the clients that keep returning with an expired session. */

import type { History, MemberEvent } from '../../../serverlog/members.ts'
import { type Problem, seriesOf } from '../problem.ts'

/** Attempts within this time count as one return. */
const SAME_RETURN_MS = 4000

const MIN_RETURNS = 3

const MAX_REPORTED_CLIENTS = 3

/** A single expiry is routine. A client that returns with an expired session again and again has a fault of its own. */
export function expiringClients({ events }: History): readonly Problem[] {
  const returns = events.filter(({ kind, subject }) => kind === 'session-invalid' && subject !== undefined)
  return [...Map.groupBy(returns, ({ subject }) => subject!.replace(/:\d+$/, ''))]
    .flatMap(([client, clientReturns]) => repeatedExpiry(client, clientReturns, events))
    .sort((a, b) => b.events.length - a.events.length)
    .slice(0, MAX_REPORTED_CLIENTS)
}

function repeatedExpiry(client: string, returns: readonly MemberEvent[], allEvents: readonly MemberEvent[]): Problem[] {
  const times = seriesOf(returns, SAME_RETURN_MS).length
  if (times < MIN_RETURNS) return []

  const shown = returns.at(-1)!
  const expiry = allEvents.findLast(({ kind, time }) => kind === 'session-expired' && time <= shown.time)
  const timeout = /timeout of (\d+)ms/.exec(expiry?.text ?? '')?.[1]
  const timeoutNote = timeout ? ` (last timeout: ${timeout} ms)` : ''
  const message = `${client} returned ${times} times with an expired session${timeoutNote}: check that client for pauses and network loss`
  return [
    {
      code: 'diagnose.session-expiry',
      variant: 'one-client',
      severity: 'info',
      message,
      events: returns,
      shown,
      recurs: true,
    },
  ]
}
