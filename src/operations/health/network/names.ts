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

/** `directMembers` are those that this machine connects to itself, so it must resolve only their client addresses. */
export function compareNames(
  names: readonly string[],
  resolutions: readonly ResolvedNames[],
  members: readonly NetworkMember[],
  directMembers: readonly NetworkMember[] = members,
): ComparedNames {
  // If a member has no known client address, any name may be needed to reach it.
  const isUsedHere = (name: string): boolean => directMembers.some(({ client }) => (client?.host ?? name) === name)
  const comparisons = names.map((name) => compareLookups(name, resolutions, members, isUsedHere(name)))
  return { names: comparisons.map(({ result }) => result), findings: comparisons.flatMap(({ findings }) => findings) }
}

function compareLookups(
  name: string,
  resolutions: readonly ResolvedNames[],
  members: readonly NetworkMember[],
  isUsedHere: boolean,
) {
  // `addresses` is null if the host did not report the lookup, and empty if the name did not resolve there.
  const lookups = resolutions.map(({ from, names }) => ({ from, addresses: names.get(name) ?? null }))
  const nameOwners = members.filter(({ peers }) => peers.some(({ host }) => host === name)).map((member) => member.name)
  const reportedLookups = lookups.flatMap(({ from, addresses }) => (addresses === null ? [] : [{ from, addresses }]))
  const failedLookups = reportedLookups.filter(
    ({ from, addresses }) => addresses.length === 0 && (from !== HERE || isUsedHere),
  )

  // A member that resolves its own name to a loopback address gets its own finding, and is left out of the comparison.
  const successfulLookups = reportedLookups.filter(({ addresses }) => addresses.length > 0)
  const routableLookups = successfulLookups.filter(({ addresses }) => !addresses.every(isLoopback))
  const ownLoopbackLookups = successfulLookups.filter(
    ({ from, addresses }) =>
      nameOwners.includes(from) && addresses.some(isLoopback) && routableLookups.some((other) => other.from !== from),
  )
  const memberLookups = successfulLookups.filter(
    (lookup) => lookup.from !== HERE && !ownLoopbackLookups.includes(lookup),
  )
  const distinctAnswers = new Set(memberLookups.map(({ addresses }) => addresses.join(' ')))
  const same = memberLookups.length < 2 ? null : distinctAnswers.size === 1

  const findings: Finding[] = []
  const evidence = { name, seen: Object.fromEntries(lookups.map(({ from, addresses }) => [from, addresses])) }
  if (failedLookups.length > 0) {
    const failingMembers = failedLookups.map(({ from }) => from).filter((from) => from !== HERE)
    const sourceText = failingMembers.length === 0 ? 'this machine' : nameList(failingMembers)
    // A failure on this machine alone is a warning, unless no members are known.
    const severity = failingMembers.length > 0 || members.length === 0 ? 'error' : 'warning'
    findings.push(
      networkFinding('network.name-unresolved', severity, `${sourceText} cannot resolve ${name}`, { evidence }),
    )
  }
  for (const { from, addresses } of ownLoopbackLookups) {
    const message = `the member resolves its own name ${name} to ${addresses.join(' ')}`
    findings.push(networkFinding('network.own-name-loopback', 'warning', message, { member: from, evidence }))
  }
  if (same === false) {
    const message = `members resolve ${name} to different addresses`
    findings.push(networkFinding('network.names-differ', 'warning', message, { evidence }))
  }
  return { result: { name, seen: lookups, same }, findings }
}

const isLoopback = (address: string): boolean => /^127\.|^::1$|^::ffff:127\./.test(address)
