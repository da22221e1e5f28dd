import type { LeaderlessPeriod } from '../../serverlog/leaderless.ts'
import type { MemberEvent } from '../../serverlog/members.ts'
import type { ReadLogs } from './inputs/server-logs.ts'
import { occurrences } from './problem.ts'
import { type DiagnoseResult, isoOrNull, type TimelineEvent } from './result.ts'
import { describeClient } from './servers.ts'

type LogDescription = Pick<DiagnoseResult, 'clients' | 'unexplained' | 'routine' | 'events' | 'leaderless' | 'logs'>

export function describeLogs(
  { history, routine, logs }: ReadLogs,
  periods: readonly LeaderlessPeriod[],
): LogDescription {
  const { clients, events } = history
  const countOf = (wanted: string): number => occurrences(events.filter(({ kind }) => kind === wanted))
  return {
    clients: clients.map(describeClient),
    unexplained: { errors: countOf('unknown-error'), warnings: countOf('unknown-warning') },
    routine,
    events: events.filter(({ kind }) => kind !== 'listening').map(eventOf),
    leaderless: periods.map(({ from, to, witnesses }) => ({
      from: isoOrNull(from)!,
      to: isoOrNull(to),
      servers: witnesses.map(({ member }) => member.id).sort((a, b) => a! - b!),
    })),
    logs,
  }
}

function eventOf({ time, member, kind, run, line, text, code, peer, count, until }: MemberEvent): TimelineEvent {
  return {
    time: isoOrNull(time),
    server: member.id,
    serverName: member.name,
    kind,
    file: run.stream.file,
    line,
    message: text,
    ...(code === undefined ? {} : { code }),
    ...(peer === undefined ? {} : { peer }),
    ...(count === 1 ? {} : { count, until: isoOrNull(until) }),
  }
}
