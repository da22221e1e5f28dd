/* Checks each difference between patch releases on the releases around it, and on the newest one of every line. */
import { expect, test } from 'vitest'
import { hasBehavior } from '../../../src/config/patch-releases.ts'
import { isSince, newestOf, releaseOf } from '../../../src/config/release.ts'
import { RULE, rulesOf } from '../../../src/tree/rules.ts'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { PUBLISHED_RELEASES } from '../../helpers/oracles/zookeeper.ts'
import { BEHAVIOR_WITNESSES, RULE_WITNESSES } from './witnesses.ts'

const ENTRIES = [
  ...Object.entries(BEHAVIOR_WITNESSES).map(([name, witness]) => ({
    name,
    witness,
    isListed: (release) => hasBehavior(release, name),
  })),
  ...Object.entries(RULE_WITNESSES).map(([name, witness]) => ({
    name,
    witness,
    isListed: (release) => (rulesOf(release.name) & RULE[name]) !== 0,
  })),
]

/** The newest release of a line shows a backport that the entry lacks. */
function releasesToTry({ witness, isListed }) {
  const versions = PUBLISHED_RELEASES.filter((version) => isSince(releaseOf(version), witness.from ?? '3.4'))
  const answers = versions.map((version) => isListed(releaseOf(version)))
  return versions.filter((version, i) => {
    const bordersOnChange = [answers[i - 1], answers[i + 1]].includes(!answers[i])
    return bordersOnChange || version === newestOf(releaseOf(version).line)
  })
}

test.runIf(FULL).for(ENTRIES)('$name', { timeout: 1_200_000 }, async (entry) => {
  const listed = {}
  const observed = {}
  for (const version of releasesToTry(entry)) {
    listed[version] = entry.isListed(releaseOf(version))
    observed[version] = await entry.witness.observe(version)
  }
  expect(observed).toEqual(listed)
  expect(new Set(Object.values(observed)).size).toBe(2)
})
