/* Checks whether host names resolve identically on all hosts. */

import { HERE, type NetworkMember, nameList, type ResolvedNames } from '../../../ensemble/network/model.ts'
import type { Finding } from '../../../support/finding.ts'
import { networkFinding } from './findings.ts'

export interface ComparedName {
  readonly name: string
  /** The resolved addresses per host. */
  readonly seen: readonly {
    /** @description A member, or "here" for the machine that runs zkops. */
    readonly from: string
    /** @description Null if not reported. */
    readonly addresses: readonly string[] | null
  }[]
  /** @description Whether the members resolve the name identically; null if fewer than two report it. */
  readonly same: boolean | null
}

export interface ComparedNames {
  readonly names: readonly ComparedName[]
  readonly findings: readonly Finding[]
}

/** This machine needs to resolve only the client addresses of the `direct` members. */
export function compareNames(
  names: readonly string[],
  resolutions: readonly ResolvedNames[],
  members: readonly NetworkMember[],
  direct: readonly NetworkMember[] = members,
): ComparedNames {
  const isUsedHere = (name: string): boolean => direct.some(({ client }) => (client?.host ?? name) === name)
  const compared = names.map((name) => compareName(name, resolutions, members, isUsedHere(name)))
  return { names: compared.map(({ result }) => result), findings: compared.flatMap(({ findings }) => findings) }
}

function compareName(
  name: string,
  resolutions: readonly ResolvedNames[],
  members: readonly NetworkMember[],
  isUsedHere: boolean,
) {
  const all = resolutions.map(({ from, names }) => ({ from, addresses: names.get(name) ?? null }))
  const own = members.filter(({ peers }) => peers.some(({ host }) => host === name)).map((member) => member.name)
  const reported = all.filter(({ addresses }) => addresses !== null) as { from: string; addresses: readonly string[] }[]
  const unresolved = reported.filter(({ from, addresses }) => addresses.length === 0 && (from !== HERE || isUsedHere))
  const known = reported.filter(({ addresses }) => addresses.length > 0)
  const others = known.filter(({ addresses }) => !addresses.every(isLoopback))
  const loopbackResults = known.filter(
    ({ from, addresses }) =>
      own.includes(from) && addresses.some(isLoopback) && others.some((other) => other.from !== from),
  )
  const comparable = known.filter((result) => result.from !== HERE && !loopbackResults.includes(result))
  const kinds = new Set(comparable.map(({ addresses }) => addresses.join(' ')))
  const same = comparable.length < 2 ? null : kinds.size === 1

  const findings: Finding[] = []
  const evidence = { name, seen: Object.fromEntries(all.map(({ from, addresses }) => [from, addresses])) }
  if (unresolved.length > 0) {
    const sources = unresolved.map(({ from }) => from)
    const sourceText =
      sources.length === 1 && sources[0] === HERE
        ? 'this machine'
        : nameList(sources.filter((source) => source !== HERE))
    const severity = sources.some((source) => source !== HERE) || members.length === 0 ? 'error' : 'warning'
    findings.push(
      networkFinding('network.name-unresolved', severity, `${sourceText} cannot resolve ${name}`, { evidence }),
    )
  }
  for (const { from, addresses } of loopbackResults) {
    const message = `the member resolves its own name ${name} to ${addresses.join(' ')}`
    findings.push(networkFinding('network.own-name-loopback', 'warning', message, { member: from, evidence }))
  }
  if (same === false) {
    const message = `members resolve ${name} to different addresses`
    findings.push(networkFinding('network.names-differ', 'warning', message, { evidence }))
  }
  return { result: { name, seen: all, same }, findings }
}

const isLoopback = (address: string): boolean => /^127\.|^::1$|^::ffff:127\./.test(address)
