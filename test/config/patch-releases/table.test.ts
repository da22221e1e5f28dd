import { expect, test } from 'vitest'
import { isReadBy, keySpec } from '../../../src/config/keys/table.ts'
import { assumeRelease } from '../../../src/config/newer-release.ts'
import { BEHAVIORS, hasBehavior } from '../../../src/config/patch-releases.ts'
import { newestOf, releaseOf, releasesIn } from '../../../src/config/release.ts'
import { VULNERABILITIES_DATE, vulnerabilitiesOf } from '../../../src/config/release-faults.ts'
import { BEHAVIOR_WITNESSES } from './witnesses.ts'

test('every entry has a witness, which the full tier runs on real releases', () => {
  expect(Object.keys(BEHAVIOR_WITNESSES).sort()).toEqual([...BEHAVIORS].sort())
})

test.each([
  ['trustsEqualSubjects', '3.8.8', false],
  ['trustsEqualSubjects', '3.9.6', true],
  ['verifiesHostsInFipsMode', '3.8.6', false],
  ['verifiesHostsInFipsMode', '3.8.7', true],
  ['ignoresRootQuota', '3.8.7', false],
  ['ignoresRootQuota', '3.8.8', true],
  ['fipsSendsNoDigest', '3.9.4', true],
  ['keepsListPrivate', '3.6.2', true],
])('%s on %s is %s', (behavior, version, expected) => {
  expect(hasBehavior(releaseOf(version), behavior)).toBe(expected)
})

test.each(['multiRead.maxOps', 'multiRead.maxResponseBytes'])('3.8.8 is the first of its line to read %s', (key) => {
  expect(['3.8.7', '3.8.8'].map((version) => isReadBy(keySpec(key), releaseOf(version)))).toEqual([false, true])
})

const cvesOf = (version) =>
  vulnerabilitiesOf(releaseOf(version))
    .join()
    .match(/CVE-[\d-]+/g) ?? []

test.each([
  ['3.8.6', 10],
  ['3.8.7', 5],
  ['3.9.5', 10],
  ['3.9.6', 5],
])('%s has %i known vulnerabilities', (version, count) => {
  expect(cvesOf(version)).toHaveLength(count)
})

/** The newest patch releases of which the security page says that they fix no vulnerability. */
const FIX_NOTHING = ['3.10.0']

test.each(['3.8', '3.9', '3.10'])('the table of vulnerabilities covers the newest release of %s', (line) => {
  const previous = releasesIn(releaseOf(line)).at(-2)
  const hasRow = previous !== undefined && cvesOf(previous.name).length > cvesOf(newestOf(line)).length
  expect(hasRow || FIX_NOTHING.includes(newestOf(line)), 'Compare the table with the security page.').toBe(true)
})

test.each([
  ['3.9.99', '3.9.99'],
  ['4.0.0', '3.10'],
])('the vulnerabilities of %s are unknown', (version, rules) => {
  const { zookeeper, findings } = assumeRelease(version)
  expect(zookeeper).toBe(rules)
  expect(findings.map(({ message }) => message)).toEqual([
    expect.stringMatching(`vulnerabilities are unknown.*${VULNERABILITIES_DATE}`),
  ])
})
