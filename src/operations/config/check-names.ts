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
  const hosts = servers.flatMap((server) => server.addresses.map(({ host }) => host)).filter(Boolean)
  const addresses = new Map<string, readonly string[]>()
  const errors = new Map<string, string>()
  for (const [host, result] of await lookUp(new Set(hosts))) {
    const isErrorMessage = typeof result === 'string'
    if (isErrorMessage) errors.set(host, result)
    else addresses.set(host, result)
  }
  return { addresses, findings: members.flatMap((member) => [...findingsOf(member, addresses, errors)]) }
}

function* findingsOf(
  { ensemble }: Member,
  addressesByHost: CheckedNames['addresses'],
  errorsByHost: ReadonlyMap<string, string>,
): Generator<Finding> {
  const idByEndpoint = new Map<string, bigint>()
  const endpoints = [...ensemble.servers.values()].flatMap(({ id, setting, addresses }) =>
    addresses.map(({ host, quorumPort }) => ({ id, setting, host, quorumPort })),
  )
  for (const { id, setting, host, quorumPort } of endpoints) {
    const location = { file: setting.file, key: setting.key, evidence: { line: setting.line } }
    const error = errorsByHost.get(host)
    if (error !== undefined) {
      const message = `server.${id}: ${error}`
      yield lintFinding('config.unresolvable', 'HIGH', message, location)
    }

    const address = addressesByHost.get(host)?.[0] ?? host
    if (hostKind(host) === 'other' && hostKind(address) === 'loopback' && ensemble.servers.size > 1) {
      const message = `server.${id}: ${host} resolves to ${address} on this machine`
      yield lintFinding('config.resolves-to-loopback', 'MEDIUM', message, location)
    }

    const otherId = idByEndpoint.get(`${address}:${quorumPort}`)
    idByEndpoint.set(`${address}:${quorumPort}`, id)
    if (otherId === undefined || otherId === id) continue
    const message = `server.${otherId} and server.${id} both resolve to ${address}:${quorumPort}`
    yield lintFinding('config.same-address', 'ERROR', message, location)
  }
}
