/* --resolve: looks up the hosts of all server entries with the system resolver. */

import { lookUp } from '../../config/files/names.ts'
import type { Member } from '../../config/member.ts'
import { lintFinding } from '../../config/rules/rule.ts'
import { hostKind } from '../../config/topology.ts'
import type { Finding } from '../../support/finding.ts'

export interface CheckedNames {
  readonly addresses: ReadonlyMap<string, readonly string[]>
  readonly findings: readonly Finding[]
}

export async function checkNames(members: readonly Member[]): Promise<CheckedNames> {
  const servers = members.flatMap(({ ensemble }) => [...ensemble.servers.values()])
  const found = await lookUp(new Set(servers.flatMap(({ addresses }) => addresses.flatMap(({ host }) => host || []))))
  const addresses = new Map<string, readonly string[]>()
  for (const [host, result] of found) if (typeof result !== 'string') addresses.set(host, result)
  return { addresses, findings: members.flatMap((member) => [...findingsOf(member, found)]) }
}

function* findingsOf({ ensemble }: Member, found: ReadonlyMap<string, readonly string[] | string>): Generator<Finding> {
  const taken = new Map<string, bigint>()
  const endpoints = [...ensemble.servers.values()].flatMap(({ id, setting, addresses }) =>
    addresses.map(({ host, quorumPort }) => ({ id, setting, host, quorumPort })),
  )
  for (const { id, setting, host, quorumPort } of endpoints) {
    const location = { file: setting.file, key: setting.key, evidence: { line: setting.line } }
    const result = found.get(host)
    if (typeof result === 'string') {
      const message = `server.${id}: ${result}`
      yield lintFinding('config.unresolvable', 'HIGH', message, location)
    }

    const [address = host] = typeof result === 'object' ? result : []
    if (hostKind(host) === 'other' && hostKind(address) === 'loopback' && ensemble.servers.size > 1) {
      const message = `server.${id}: ${host} resolves to ${address} on this machine`
      yield lintFinding('config.resolves-to-loopback', 'MEDIUM', message, location)
    }

    const other = taken.get(`${address}:${quorumPort}`)
    taken.set(`${address}:${quorumPort}`, id)
    if (other === undefined || other === id) continue
    const message = `server.${other} and server.${id} both resolve to ${address}:${quorumPort}`
    yield lintFinding('config.same-address', 'ERROR', message, location)
  }
}
