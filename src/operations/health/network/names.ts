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

/** What one host has reported for a name. `addresses` is empty if the name does not resolve there. */
interface Lookup {
  readonly from: string
  readonly addresses: readonly string[]
}

function compareLookups(
  name: string,
  resolutions: readonly ResolvedNames[],
  members: readonly NetworkMember[],
  isUsedHere: boolean,
): { result: ComparedName; findings: readonly Finding[] } {
  const seen = resolutions.map(({ from, names }) => ({ from, addresses: names.get(name) ?? null }))
  const lookups = seen.filter((lookup): lookup is Lookup => lookup.addresses !== null)
  const failures = lookups.filter(({ from, addresses }) => addresses.length === 0 && (from !== HERE || isUsedHere))
  const successes = lookups.filter(({ addresses }) => addresses.length > 0)
  // These get their own finding, and are left out of the comparison.
  const ownLoopbacks = ownLoopbackLookups(name, successes, members)
  const same = doMembersAgree(successes.filter((lookup) => !ownLoopbacks.includes(lookup)))

  const findings: Finding[] = []
  const evidence = { name, seen: Object.fromEntries(seen.map(({ from, addresses }) => [from, addresses])) }
  if (failures.length > 0) findings.push(unresolvedFinding(name, failures, members, evidence))
  for (const { from, addresses } of ownLoopbacks) {
    const message = `the member resolves its own name ${name} to ${addresses.join(' ')}`
    findings.push(networkFinding('network.own-name-loopback', 'warning', message, { member: from, evidence }))
  }
  if (same === false) {
    const message = `members resolve ${name} to different addresses`
    findings.push(networkFinding('network.names-differ', 'warning', message, { evidence }))
  }
  return { result: { name, seen, same }, findings }
}

/** The lookups in which a member gets a loopback address for its own name, while another host gets a routable one. */
function ownLoopbackLookups(
  name: string,
  lookups: readonly Lookup[],
  members: readonly NetworkMember[],
): readonly Lookup[] {
  const owners = members.filter(({ peers }) => peers.some(({ host }) => host === name)).map((member) => member.name)
  const routableLookups = lookups.filter(({ addresses }) => !addresses.every(isLoopback))
  const isRoutableElsewhere = ({ from }: Lookup): boolean => routableLookups.some((other) => other.from !== from)
  return lookups
    .filter(({ from, addresses }) => owners.includes(from) && addresses.some(isLoopback))
    .filter(isRoutableElsewhere)
}

/** Null if fewer than two of the lookups come from members. */
function doMembersAgree(lookups: readonly Lookup[]): boolean | null {
  const answers = lookups.filter(({ from }) => from !== HERE).map(({ addresses }) => addresses.join(' '))
  return answers.length < 2 ? null : new Set(answers).size === 1
}

function unresolvedFinding(
  name: string,
  failures: readonly Lookup[],
  members: readonly NetworkMember[],
  evidence: Finding['evidence'],
): Finding {
  const failingMembers = failures.map(({ from }) => from).filter((from) => from !== HERE)
  const sourceText = failingMembers.length === 0 ? 'this machine' : nameList(failingMembers)
  // A failure on this machine alone is a warning, unless no members are known.
  const severity = failingMembers.length > 0 || members.length === 0 ? 'error' : 'warning'
  return networkFinding('network.name-unresolved', severity, `${sourceText} cannot resolve ${name}`, { evidence })
}

const isLoopback = (address: string): boolean => /^127\.|^::1$|^::ffff:127\./.test(address)
