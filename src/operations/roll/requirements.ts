/* Checks what a release requires of each member's Java runtime. Pure. */

import { minimumJava, type Release, releaseOf } from '../../config/release.ts'
import type { Judgement } from '../../ensemble/verify-executors.ts'
import { rollFinding } from './findings.ts'
import type { MemberRuntime } from './runtime.ts'

type Runtimes = readonly MemberRuntime[]

export function checkJava(all: Runtimes, to: Release, accept: readonly string[]): Judgement {
  const required = minimumJava(to.name)
  // A member that reports no release may still run an old one.
  const runtimes = all.filter(({ member }) => minimumJava(releaseOf(member.version ?? '')?.name ?? '3.4') < required)
  const needs = `ZooKeeper ${to.name} requires Java ${required} or later`
  const evidence = { required, members: runtimes.map(({ member, java }) => ({ id: member.id, java })) }
  const unconfirmed = runtimes.filter(({ java }) => java === null || java < required)
  const versions = (subset: Runtimes): string =>
    subset
      .map(({ member, java }) => `${member.name} runs ${java === null ? 'an unknown Java version' : `Java ${java}`}`)
      .join(', ')
  if (unconfirmed.length === 0) {
    const message = `${needs}: ${versions(runtimes)}`
    const finding = rollFinding('roll.upgrade-java', 'info', message, { evidence })
    return { refused: null, findings: runtimes.length === 0 ? [] : [{ ...finding, remedy: 'None.' }] }
  }
  const message = `${needs}, but ${versions(unconfirmed)}`
  const findings = [rollFinding('roll.upgrade-java', 'warning', message, { evidence })]
  if (accept.includes('java-version')) return { refused: null, findings }
  const why = `${message}. If the next start uses Java ${required} or later, pass --accept java-version`
  const { member, java } = unconfirmed[0]!
  return { refused: { code: 'refused.java-version', why, counterexample: { server: member.id, java } }, findings }
}
