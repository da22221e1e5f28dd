import type { ClientMember } from '../../ensemble/clients/query-all.ts'
import type { Client, EnsembleConnections } from '../../operations/ensemble/clients/connections.ts'
import { hostText } from '../../support/host-port.ts'
import { countOf, countOrDash, countText } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { printable, type Style } from '../common/style.ts'
import { columnsText } from '../common/table.ts'

/** `id host state`. */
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
    ...[countOrDash(member.connections), countOrDash(member.secure)],
    member.limit === 0 ? 'none' : countOrDash(member.limit),
  ])
  const clientRows = clients.map((client) => [
    printable(client.address),
    ...[client.connections, client.sessions, client.withoutSession, client.queued].map(countText),
    connectionsByMemberText(client),
  ])
  const counts = `${countOf(result.connections, 'connection')} from ${countOf(result.clientCount, 'client')}`
  const isListed = result.members.some(({ connections }) => connections !== null)
  return [
    `${color.bold(printable(result.ensemble))}: ${isListed ? counts : 'no member lists its connections'}\n`,
    findingsText(result.findings, style),
    columnsText([[...MEMBER_COLUMNS, 'connections', 'tls', 'per client'], ...memberRows], [3, 4, 5]),
    clientRows.length === 0 ? '' : `\n${columnsText([CLIENT_COLUMNS, ...clientRows], [1, 2, 3, 4])}`,
    omittedText(result.omittedClients, style),
  ].join('')
}

const CLIENT_COLUMNS = ['client', 'connections', 'sessions', 'no session', 'queued', 'servers'] as const

/** `1: 12 (20%), 3: 4 tls`. */
function connectionsByMemberText({ at }: Client): string {
  return at
    .map(({ member, secure, connections, limitPercent }) => {
      const share = limitPercent === null ? '' : ` (${limitPercent}%)`
      return `${member}: ${countText(connections)}${secure ? ' tls' : ''}${share}`
    })
    .join(', ')
}
