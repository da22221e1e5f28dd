import type { ReconfigShowResult } from '../../operations/reconfig/show.ts'
import { hex64 } from '../../support/bigint.ts'
import { orDash } from '../common/amounts.ts'
import { findingsText } from '../common/findings.ts'
import { type Column, fittedTableText, type TableDisplay } from '../common/fitted-table.ts'

/** Prints the servers in the newest configuration, which members agree with it, and the findings. */
export function reconfigText(result: ReconfigShowResult, terminal: TableDisplay): string {
  const { style } = terminal
  const { color } = style
  const { ensemble, servers, pending, findings } = result
  const table = servers.length === 0 ? '' : fittedTableText(servers, serverColumns(result), terminal)
  const proposal = pending === null ? '' : `${color.yellow(`pending: ${hex64(pending)}`)}\n`
  const findingsOutput = findingsText(findings, style)
  return `${color.bold(ensemble)}: ${headline(result)}\n${table}${proposal}${findingsOutput === '' ? '' : `\n${findingsOutput}`}`
}

function headline({ version, leader, quorumSystem, servers, byMember, findings }: ReconfigShowResult): string {
  if (version === null) {
    return findings.find(({ code }) => code === 'reconfig.not-kept')?.message ?? 'no dynamic configuration'
  }

  const voters = servers.filter(({ role }) => role === 'participant').length
  // Exclude joiners, which have also adopted the configuration but are not members.
  const members = byMember.filter(({ id }) => servers.some((server) => server.id === id))
  const agreement = `${members.filter(({ agrees }) => agrees).length} of ${servers.length} members agree`
  const leaderText = leader === null ? 'no leader found' : `leader ${leader}`
  return `version ${hex64(version)}, ${voters} voters (${quorumSystem}), ${agreement}; ${leaderText}`
}

type Server = ReconfigShowResult['servers'][number]

function serverColumns({ servers, byMember, version }: ReconfigShowResult): readonly Column<Server>[] {
  const grouping = servers.some(({ group }) => group !== null) ? (['group', 'weight'] as const) : []
  const agreement = (server: Server) => {
    const memberConfig = byMember.find(({ id }) => id === server.id)
    if (memberConfig === undefined) return '-'
    if (memberConfig.agrees) return 'same'
    if (memberConfig.version === null) return 'unknown'
    return memberConfig.version === version ? 'differs' : hex64(memberConfig.version)
  }
  return [
    { head: 'id', keep: 0, text: ({ id }) => String(id) },
    { head: 'role', keep: 1, text: ({ role }) => role },
    // Additional addresses include their ports, which may be the only difference between them.
    { head: 'host', keep: 0, text: ({ host, addresses }) => [host, ...addresses].join('|') },
    { head: 'quorum', keep: 5, text: ({ quorumPort }) => String(quorumPort) },
    { head: 'election', keep: 6, text: ({ electionPort }) => orDash(electionPort) },
    {
      head: 'clients',
      keep: 4,
      text: ({ clientAddress, clientPort }) => (clientPort === null ? '-' : `${clientAddress}:${clientPort}`),
    },
    ...grouping.map((head) => ({ head, keep: 7, text: (server: Server) => orDash(server[head]) })),
    { head: 'state', keep: 2, text: ({ state, synced }) => (synced ? `${state}, synced` : state) },
    { head: 'version', keep: 3, text: agreement },
  ]
}
