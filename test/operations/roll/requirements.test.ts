import { expect, test } from 'vitest'
import { releaseOf } from '../../../src/config/release.ts'
import type { Judgement } from '../../../src/ensemble/judge-route.ts'
import { upgradeChanges } from '../../../src/operations/roll/upgrade/changes.ts'
import { purgeRefusal } from '../../../src/operations/roll/upgrade/checks.ts'
import { checkJava } from '../../../src/operations/roll/upgrade/java.ts'
import { javaMajor } from '../../../src/support/java-version.ts'
import { rollView } from '../../helpers/builders/roll-view.ts'

interface Case {
  readonly to?: string
  readonly from?: string | null
  readonly java?: readonly (number | null)[]
  readonly properties?: Readonly<Record<string, string>>
  readonly seen?: boolean
  readonly accept?: readonly string[]
}

const ADMIN_ON = { 'zookeeper.admin.enableServer': 'true' }
const JAAS = { 'java.security.auth.login.config': '/etc/zookeeper/jaas.conf' }

function check({
  to = '3.10',
  from = '3.9.5',
  java = [17, 21, 17],
  properties = {},
  seen = true,
  accept = [],
}: Case): Judgement {
  const runtimes = rollView({ states: 'FLF' }).members.map((member, i) => ({
    member: { ...member, version: from },
    from: releaseOf(from ?? '3.9')!,
    java: java[i] ?? null,
    properties: new Map(Object.entries(properties)),
    propertiesSeen: seen,
  }))
  const { refused, findings } = checkJava(runtimes, releaseOf(to)!, accept)
  const changes = upgradeChanges(runtimes, releaseOf(to)!)
  return {
    refused,
    findings: [...findings, ...changes.filter(({ code }) => /admin|sasl|purge|metrics|not-seen/.test(code))],
  }
}

function warnings(one: Case): readonly string[] {
  return check(one).findings.flatMap(({ code, severity }) => (severity === 'warning' ? [code] : []))
}

test.each([
  [[17, 11, 17], 'server 2 runs Java 11'],
  [[8, 17, null], 'server 1 runs Java 8, server 3 runs an unknown Java version'],
])('an upgrade to 3.10 with Java %j is refused unless the risk is accepted', (java, why) => {
  expect(check({ java }).refused).toMatchObject({ code: 'refused.java-version', why: expect.stringContaining(why) })
  const accepted = { java, properties: ADMIN_ON, accept: ['java-version'] }
  expect([check(accepted).refused, warnings(accepted)]).toEqual([null, ['roll.upgrade-java']])
})

test('Java 17 is required only of members that do not run 3.10 yet', () => {
  expect(check({}).refused).toBeNull()
  expect(check({ to: '3.9.6', java: [8, 8, null] })).toEqual({ refused: null, findings: [] })
  expect(check({ to: '3.10.1', from: '3.10.0', java: [] })).toEqual({ refused: null, findings: [] })
  expect(check({ from: null, java: [] }).refused?.code).toBe('refused.java-version')
})

test.each([
  [undefined, true],
  ['yes', true],
  ['FALSE', true],
  ['TRUE', false],
  ['false', false],
])('with admin.enableServer=%s, the upgrade turns the AdminServer off: %s', (value, warns) => {
  const properties = value === undefined ? {} : { 'zookeeper.admin.enableServer': value }
  expect(warnings({ properties })).toEqual(warns ? ['roll.upgrade-admin'] : [])
})

test('settings that could not be read are reported as not confirmed', () => {
  expect(check({ seen: false }).findings).toMatchObject([
    { code: 'roll.upgrade-java' },
    {
      message: expect.stringContaining('could not be confirmed'),
      remedy: expect.stringContaining('zkops roll config --set admin.enableServer=true'),
    },
    { code: 'roll.upgrade-sasl', severity: 'info', message: expect.stringContaining('not checked') },
  ])
})

test('a JAAS file in fips-mode and a purge interval that overflows get warnings', () => {
  expect(warnings({ to: '3.9.6', properties: JAAS })).toEqual(['roll.upgrade-sasl'])
  expect(warnings({ properties: { ...ADMIN_ON, ...JAAS, 'zookeeper.fips-mode': 'false' } })).toEqual([])
  expect(warnings({ properties: { ...ADMIN_ON, 'zookeeper.autopurge.purgeInterval': '596' } })).toEqual([])
  expect(warnings({ properties: { ...ADMIN_ON, 'zookeeper.autopurge.purgeInterval': '720' } })).toEqual([
    'roll.upgrade-purge',
  ])
})

test.each([
  ['720', 'refused.config'],
  ['596', undefined],
])('an upgrade to 3.10 with a purge interval of %s hours: %s', (hours, code) => {
  const { findings } = check({ properties: { 'zookeeper.autopurge.purgeInterval': hours } })
  expect(purgeRefusal(findings)?.code).toBe(code)
})

test('an upgrade to release line 3.9 warns of the DIGEST-MD5 logins that its later releases refuse', () => {
  expect(check({ to: '3.9', from: '3.8.6', properties: JAAS }).findings).toMatchObject([
    { code: 'roll.upgrade-sasl', severity: 'warning', message: expect.stringContaining('3.9.6 to 3.9.7 refuses') },
  ])
})

test('the Prometheus provider without a port gets a warning for 3.10', () => {
  const provider = 'org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider'
  const properties = { ...ADMIN_ON, 'zookeeper.metricsProvider.className': provider }
  expect(warnings({ properties })).toEqual(['roll.upgrade-metrics'])
  expect(warnings({ properties, to: '3.9.7' })).toEqual([])
  expect(warnings({ properties: { ...properties, 'zookeeper.metricsProvider.httpsPort': '7443' } })).toEqual([])
})

test.each([
  ['1.8.0_412', 8],
  ['11.0.23', 11],
  ['17', 17],
  ['25-ea', 25],
  ['21+35', 21],
  ['Picked up JAVA_TOOL_OPTIONS: -Xss1m\nopenjdk version "17.0.15" 2025-04-15', 17],
  ['java version "1.8.0_202"', 8],
  ['<NA>', undefined],
  ['', undefined],
])('the Java version %j has the major version %s', (text, major) => {
  expect(javaMajor(text)).toBe(major)
})

test('a downgrade to 3.5 says that the compression of snapshots is unknown', () => {
  expect(warnings({ to: '3.5.10' })).toEqual(['roll.data-not-seen'])
  expect(warnings({ to: '3.6.4' })).toEqual([])
})
