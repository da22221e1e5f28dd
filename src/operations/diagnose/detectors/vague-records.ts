/* Drops a record that reports a failure without its reason, if a nearby record of the same log has the reason. */

import type { MemberEvent } from '../../../serverlog/members.ts'
import { mayBeBetween } from '../incidents/unknown-times.ts'

/** The records of one fault are at most this far apart. */
const SAME_FAULT_MS = 60_000

/** One fault produces several records, and only some of them include the reason. */
export function withoutVague(events: readonly MemberEvent[]): readonly MemberEvent[] {
  const reasons = events.filter((event) => !isVague(event) && event.code !== 'diagnose.admin-port-in-use')
  const reasonsByTopic = Map.groupBy(reasons, topicOf)
  const isExplained = (event: MemberEvent): boolean => {
    const candidates = reasonsByTopic.get(topicOf(event)) ?? []
    return candidates.some((reason) => isLoggedNear(event, reason))
  }
  return events.filter((event) => !(isVague(event) && isExplained(event)))
}

/** A port in use is the reason for a failed bind, so both have one topic. */
const topicOf = ({ kind }: MemberEvent): string => (kind === 'port-in-use' ? 'bind-failed' : kind)

/** Whether a record lacks the reason. A variant that ends in "-port" says only which port could not be bound. */
function isVague({ kind, advice }: MemberEvent): boolean {
  if (kind === 'bind-failed') return advice === undefined || advice.variant.endsWith('-port')
  return kind === 'tls-failure' && advice === undefined
}

function isLoggedNear(event: MemberEvent, { run, time, until }: MemberEvent): boolean {
  return run.stream === event.run.stream && mayBeBetween(event.time, time - SAME_FAULT_MS, until + SAME_FAULT_MS)
}
