/* Finds the muted members, whose log level suppresses INFO records. Their logs cannot show elections or recoveries. */

import type { History, Member } from '../../../serverlog/members.ts'
import type { ScannedLog } from '../../../serverlog/read.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import type { LogOrigin, ReadLogs } from './server-logs.ts'

/** A shorter log with warnings is an excerpt, from which the log level cannot be inferred. */
const FRAGMENT_LINES = 20

/** Groups the muted members by a description of what their logs contain. */
export function mutedMembers(
  history: History,
  scanned: readonly ScannedLog[],
  serverFiles: ReadonlySet<string>,
  origins: ReadonlyMap<string, LogOrigin>,
): ReadLogs['muted'] {
  return groupDefinedBy(history.members, (member) => {
    // Console output without an id may belong to the server of any other log.
    const memberLogs = scanned.filter(({ file }) =>
      member.id === null ? serverFiles.has(file) : member.files.includes(file),
    )
    return mutedContent(member, memberLogs, origins)
  })
}

/** Describes what the logs of a member contain, if its log level seems to suppress INFO records. */
function mutedContent(
  { events }: Member,
  logs: readonly ScannedLog[],
  origins: ReadonlyMap<string, LogOrigin>,
): string | undefined {
  const hasLevel = (level: string): boolean => logs.some(({ levels }) => levels.has(level))
  if (hasLevel('INFO')) return undefined
  if (hasLevel('WARN')) {
    const isExcerpt = logs.every(({ file, lines }) => lines < FRAGMENT_LINES && !origins.has(file))
    return isExcerpt ? undefined : 'no INFO lines'
  }
  if (hasLevel('ERROR')) return 'only errors'
  return events.length === 0 ? 'no server records' : undefined
}
