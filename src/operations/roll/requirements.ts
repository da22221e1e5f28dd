/* Checks what a release requires of each member's Java runtime and settings. Pure. */
import { isTrue } from '../../config/java/values.ts'
import { REFUSES_DIGEST } from '../../config/patch-releases.ts'
import { isSince, minimumJava, type Release, releaseOf, releasesIn } from '../../config/release.ts'
import { isAdminOptIn } from '../../config/topology.ts'
import type { Judgement } from '../../ensemble/verify-executors.ts'
import type { Finding } from '../../support/finding.ts'
import { rollFinding } from './findings.ts'
import type { MemberRuntime } from './runtime.ts'
import type { RollEnv } from './work.ts'

type RequirementsEnv = Pick<RollEnv, 'accept' | 'flags'>
type Runtimes = readonly MemberRuntime[]

export function hasRequirements(to: Release): boolean {
  return isSince(to, REFUSES_DIGEST)
}

export function checkRequirements(runtimes: Runtimes, to: Release, env: RequirementsEnv): Judgement {
  // A member that reports no release may still run an old one.
  const before = (since: string): Runtimes =>
    runtimes.filter(({ member }) => !isSince(releaseOf(member.version ?? '') ?? releaseOf('3.4')!, since))
  const digest = digestLogins(before(REFUSES_DIGEST), to, env)
  if (!isAdminOptIn(to)) return { refused: null, findings: digest }
  const java = checkJava(before('3.10.0'), to, env)
  return { ...java, findings: [...java.findings, ...digest] }
}

const namesOf = (runtimes: Runtimes): string => runtimes.map(({ member }) => member.name).join(', ')
const idsOf = (runtimes: Runtimes): readonly number[] => runtimes.map(({ member }) => member.id)

function checkJava(runtimes: Runtimes, to: Release, { accept }: RequirementsEnv): Judgement {
  const required = minimumJava(to.name)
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

function digestLogins(runtimes: Runtimes, to: Release, { flags }: RequirementsEnv): readonly Finding[] {
  const inFipsMode = runtimes.filter(({ properties }) => isTrue(properties.get('zookeeper.fips-mode') ?? 'true'))
  const withJaas = inFipsMode.filter(({ properties }) => properties.has('java.security.auth.login.config'))
  const uninspected = inFipsMode.filter(({ propertiesSeen }) => !propertiesSeen)
  const affected = withJaas.length > 0 ? withJaas : uninspected
  if (affected.length === 0) return []
  const state = withJaas.length > 0 ? 'a JAAS file is in use' : 'the use of SASL was not checked'
  const name = isSince(releasesIn(to)[0]!, REFUSES_DIGEST) ? to.name : `${REFUSES_DIGEST} or later`
  const message = `ZooKeeper ${name} refuses SASL logins with DIGEST-MD5 unless fips-mode=false, and ${state} on ${namesOf(affected)}`
  const remedy = `If the JAAS file uses DigestLoginModule, first run: zkops roll config --set fips-mode=false${flags}`
  const evidence = { members: idsOf(affected) }
  return [rollFinding('roll.upgrade-sasl', withJaas.length > 0 ? 'warning' : 'info', message, { evidence, remedy })]
}
