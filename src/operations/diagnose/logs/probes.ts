/*
 * The lines that status queries and the sessions of zkops leave in a server's log. Only known notices below the level
 * WARN qualify, so that no fault is hidden. A status query does not name its sender, so those of monitors count too.
 */

import type { ServerLine } from './lines.ts'

/** The commands that reset statistics or can stall a server, such as srst and wchp, are not among them. */
const STATUS_QUERY =
  /\bProcessing (?:ruok|srvr|stat|mntr|conf|cons|envi|isro|dirs|wchs|gtmk|hash) command from |\brunning stat\b|\bStat command output\b|\bThe list of (?:known|enabled) four letter word commands/
/** Captures the id. The expiry of a session is no such notice. */
const SESSION_NOTICE =
  /\b(?:Committing global session|Submitting global closeSession request for session|Established session|Processed session termination for sessionid:|which had sessionid|Session(?= 0x\w+: auth success)) (0x[\da-f]+)/
/** These name neither a query nor a session, so they count only next to a probe from the same address and port. */
const CONNECTION_NOTICE =
  /\b(?:Accepted socket connection from|Client attempting to establish new session at|got auth packet|auth success|Closed socket connection for client) \S*\//
const CLIENT_ADDRESS = /(?<= \S*\/)[\w.:%[\]]+:\d+(?= |$)/
/** Later, the port may belong to another client. */
const SAME_CONNECTION_MS = 2000

/** `ownSessions` has ids as servers log them. */
export function withoutProbes(lines: readonly ServerLine[], ownSessions: ReadonlySet<string>): ServerLine[] {
  const isProbe = lines.map(
    (line) =>
      isNotice(line) && (STATUS_QUERY.test(line.text) || ownSessions.has(SESSION_NOTICE.exec(line.text)?.[1] ?? '-')),
  )
  const probeTimes = new Map<string, number[]>()
  for (const [i, line] of lines.entries()) {
    const address = isProbe[i] ? addressIn(line) : undefined
    if (address !== undefined) probeTimes.getOrInsertComputed(address, () => []).push(line.timeMs)
  }
  const accompaniesProbe = (line: ServerLine): boolean => {
    if (!isNotice(line) || !CONNECTION_NOTICE.test(line.text)) return false
    const times = probeTimes.get(addressIn(line) ?? '') ?? []
    return times.some((timeMs) => Math.abs(timeMs - line.timeMs) <= SAME_CONNECTION_MS)
  }
  return lines.filter((line, i) => !isProbe[i] && !accompaniesProbe(line))
}

/** A long line is never one of these notices, and would be slow to search. */
const isNotice = ({ level, text }: ServerLine): boolean => level === 'info' && text.length < 1000
const addressIn = ({ text }: ServerLine): string | undefined => CLIENT_ADDRESS.exec(text)?.[0]
