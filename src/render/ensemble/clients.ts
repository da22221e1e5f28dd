/* The text of an ensemble's connections and sessions. */

import type { ClientMember } from '../../ensemble/clients/query-all.ts'
import type { Client, EnsembleConnections } from '../../operations/ensemble/clients/connections.ts'
import type { SessionInfo } from '../../operations/ensemble/clients/session-info.ts'
import type { EnsembleSessions } from '../../operations/ensemble/clients/sessions.ts'
import { hex64 } from '../../support/bigint.ts'
import { hostText } from '../../support/host-port.ts'
import { countOf, countOrDash, countText, spanText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { columnsText } from '../common/table.ts'

/** The leading cells of a member's row, which match MEMBER_COLUMNS. */
export function memberHead({ id, host, clientPort, state }: ClientMember): readonly string[] {
  return [id === null ? '?' : String(id), printable(hostText(host, clientPort)), state]
}

export const MEMBER_COLUMNS = ['id', 'host', 'state'] as const

export function omittedText(omitted: number, { color }: Style): string {
  return omitted === 0 ? '' : `${color.dim(`and ${countText(omitted)} more (--top)`)}\n`
}

export function connectionsText(result: EnsembleConnections, style: Style): string {
  const { color } = style
  const { members, clients } = result
  const memberRows = members.map((member) => [
    ...memberHead(member),
    countOrDash(member.connections),
    countOrDash(member.secure),
    // The limit is maxClientCnxns, for which 0 means unlimited. Null means that the member did not report it.
    member.limit === 0 ? 'none' : countOrDash(member.limit),
  ])
  const clientRows = clients.map((client) => [
    printable(client.address),
    ...[client.connections, client.sessions, client.withoutSession, client.queued].map(countText),
    connectionsByMemberText(client),
  ])
  const counts = `${countOf(result.connections, 'connection')} from ${countOf(result.clientCount, 'client')}`
  const anyMemberListsConnections = result.members.some(({ connections }) => connections !== null)
  return [
    `${color.bold(printable(result.ensemble))}: ${anyMemberListsConnections ? counts : 'no member lists its connections'}\n`,
    findingsText(result.findings, style),
    columnsText([[...MEMBER_COLUMNS, 'connections', 'tls', 'per client'], ...memberRows], [3, 4, 5]),
    clientRows.length === 0 ? '' : `\n${columnsText([CLIENT_COLUMNS, ...clientRows], [1, 2, 3, 4])}`,
    omittedText(result.omittedClients, style),
  ].join('')
}

const CLIENT_COLUMNS = ['client', 'connections', 'sessions', 'no session', 'queued', 'servers'] as const

/** A client's connections to each member, with their share of the limit: `1: 12 (20%), 3: 4 tls`. */
function connectionsByMemberText({ at: perMember }: Client): string {
  return perMember
    .map(({ member, secure: usesTls, connections, limitPercent }) => {
      const share = limitPercent === null ? '' : ` (${limitPercent}%)`
      return `${member}: ${countText(connections)}${usesTls ? ' tls' : ''}${share}`
    })
    .join(', ')
}

export function sessionsText(result: EnsembleSessions, style: Style): string {
  const { color } = style
  const { members, sessions } = result
  const memberRows = members.map((member) => [...memberHead(member), countOrDash(member.sessions)])
  const sessionRows = sessions.map((session) => sessionRow(session, Date.parse(result.at)))
  return [
    `${color.bold(printable(result.ensemble))}: ${sessionsSentence(result)}\n`,
    findingsText(result.findings, style),
    columnsText([[...MEMBER_COLUMNS, 'sessions'], ...memberRows], [3]),
    sessionRows.length === 0 ? '' : `\n${columnsText([SESSION_COLUMNS, ...sessionRows], [3, 5, 6])}`,
    sessions.length === 1 ? ephemeralPathsText(sessions[0]!) : '',
    omittedText(result.omittedSessions, style),
    result.heavy || sessions.length === 0
      ? ''
      : `${color.dim('Pass --heavy to list the ephemeral znodes of each session.')}\n`,
  ].join('')
}

/** Names the owner of the znode that was passed with --path. Without that flag, it counts the sessions. */
function sessionsSentence({ path, members, sessionCount, ephemeralsFrom }: EnsembleSessions): string {
  if (path !== null) {
    const name = printable(path.path)
    if (path.owner !== null) return `${name} is an ephemeral znode owned by session ${hex64(path.owner)}`
    return `${name} is not an ephemeral znode: no session owns it`
  }
  if (sessionCount === 0 && members.every(({ sessions }) => sessions === null)) return 'no member lists its sessions'
  const sourceNote = ephemeralsFrom === null ? '' : `; ephemerals reported by server ${ephemeralsFrom}`
  return `${countOf(sessionCount, 'session')}${sourceNote}`
}

const SESSION_COLUMNS = ['session', 'client', 'server', 'timeout', 'op', 'age', 'ephemerals'] as const

function sessionRow(session: SessionInfo, sampledAtMs: number): readonly string[] {
  const { id, client, member, secure: usesTls, timeoutMs, lastOperation, connectedSince, ephemerals } = session
  return [
    hex64(id),
    printable(client ?? 'not connected'),
    `${member ?? '-'}${usesTls ? ' tls' : ''}`,
    timeoutMs === null ? '-' : spanText(timeoutMs),
    lastOperation ?? '-',
    connectedSince === null ? '-' : spanText(Math.max(0, sampledAtMs - Date.parse(connectedSince))),
    countOrDash(ephemerals),
  ]
}

function ephemeralPathsText({ paths, ephemerals }: SessionInfo): string {
  const omittedCount = (ephemerals ?? 0) - paths.length
  return [
    ...paths.map((path) => `  ${printable(path)}\n`),
    omittedCount > 0 ? `  and ${countText(omittedCount)} more\n` : '',
  ].join('')
}
