/* Checks that each member's Java version can run the target release of an upgrade. Pure. */

import { minimumJava, type Release, releaseOf } from '../../../config/release.ts'
import type { Judgement } from '../../../ensemble/judge-route.ts'
import { rollFinding } from '../findings.ts'
import type { MemberRuntime } from '../members/runtime.ts'

type Runtimes = readonly MemberRuntime[]

/** Refuses the upgrade if it raises the minimum Java version, and a member's Java is too old or unknown. */
export function checkJava(allRuntimes: Runtimes, to: Release, accept: readonly string[]): Judgement {
  const requiredJava = minimumJava(to.name)
  // Only members whose minimum Java version rises are checked. An unknown release may be old, so it counts as 3.4.
  const runtimes = allRuntimes.filter(
    ({ member }) => minimumJava(releaseOf(member.version ?? '')?.name ?? '3.4') < requiredJava,
  )
  if (runtimes.length === 0) return { refused: null, findings: [] }

  const requirement = `ZooKeeper ${to.name} requires Java ${requiredJava} or later`
  const evidence = { required: requiredJava, members: runtimes.map(({ member, java }) => ({ id: member.id, java })) }
  const unconfirmed = runtimes.filter(({ java }) => java === null || java < requiredJava)
  if (unconfirmed.length === 0) {
    const message = `${requirement}: ${versionsText(runtimes)}`
    const finding = rollFinding('roll.upgrade-java', 'info', message, { evidence })
    return { refused: null, findings: [{ ...finding, remedy: 'None.' }] }
  }

  const message = `${requirement}, but ${versionsText(unconfirmed)}`
  const findings = [rollFinding('roll.upgrade-java', 'warning', message, { evidence })]
  if (accept.includes('java-version')) return { refused: null, findings }

  const why = `${message}. If the next start uses Java ${requiredJava} or later, pass --accept java-version`
  const { member, java } = unconfirmed[0]!
  return { refused: { code: 'refused.java-version', why, counterexample: { server: member.id, java } }, findings }
}

function versionsText(runtimes: Runtimes): string {
  const clauses = runtimes.map(({ member, java }) => {
    const version = java === null ? 'an unknown Java version' : `Java ${java}`
    return `${member.name} runs ${version}`
  })
  return clauses.join(', ')
}
