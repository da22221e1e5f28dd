/* Checks what a release requires of each member's Java runtime and settings. Pure. */
import { isTrue } from '../../config/java/values.ts'
import { REFUSES_DIGEST } from '../../config/patch-releases.ts'
import { DEFAULT_PROMETHEUS_PORT, lacksPrometheusPort } from '../../config/prometheus.ts'
import { purgeIntervalOf } from '../../config/purge-interval.ts'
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
  const old = before('3.10.0')
  const java = checkJava(old, to, env)
  const settings = [...adminServer(old, to, env), ...digest, ...purgeInterval(old, to), ...metricsPort(old, to, env)]
  return { ...java, findings: [...java.findings, ...settings] }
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

function adminServer(runtimes: Runtimes, to: Release, { flags }: RequirementsEnv): readonly Finding[] {
  // Older releases run the AdminServer unless the value is exactly "false".
  const affected = runtimes.filter(({ properties }) => {
    const value = properties.get('zookeeper.admin.enableServer')
    return value !== 'false' && !isTrue(value)
  })
  if (affected.length === 0) return []
  const state = affected.every(({ propertiesSeen }) => propertiesSeen) ? 'is not set' : 'could not be confirmed'
  const message = `ZooKeeper ${to.name} starts its AdminServer only with admin.enableServer=true, which ${state} on ${namesOf(affected)}. Without it, metrics, session lists and digests are available only through whitelisted four-letter commands`
  const remedy = `Before the upgrade, run: zkops roll config --set admin.enableServer=true${flags}`
  return [rollFinding('roll.upgrade-admin', 'warning', message, { evidence: { members: idsOf(affected) }, remedy })]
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

function purgeInterval(runtimes: Runtimes, to: Release): readonly Finding[] {
  const affected = runtimes.filter(({ properties }) => {
    const interval = purgeIntervalOf(properties.get('zookeeper.autopurge.purgeInterval') ?? '0')
    return interval !== undefined && interval.writtenMs !== interval.effectiveMs
  })
  if (affected.length === 0) return []
  const message = `autopurge.purgeInterval of ${namesOf(affected)} overflows in ${to.name}, which can stop purging`
  return [rollFinding('roll.upgrade-purge', 'warning', message, { evidence: { members: idsOf(affected) } })]
}

function metricsPort(runtimes: Runtimes, to: Release, { flags }: RequirementsEnv): readonly Finding[] {
  const affected = runtimes.filter(({ properties }) =>
    lacksPrometheusPort((key) => properties.get(`zookeeper.${key}`), to),
  )
  if (affected.length === 0) return []
  const message = `ZooKeeper ${to.name} does not start with the Prometheus provider unless metricsProvider.httpPort or httpsPort is set, and neither is set on ${namesOf(affected)}`
  const remedy = `Before the upgrade, run: zkops roll config --set metricsProvider.httpPort=${DEFAULT_PROMETHEUS_PORT}${flags}`
  const evidence = { members: idsOf(affected) }
  return [rollFinding('roll.upgrade-metrics', 'warning', message, { evidence, remedy })]
}
