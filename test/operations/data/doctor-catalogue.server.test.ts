/*
 * What the doctor predicts for every failure of the catalogue that one directory shows, and for random damage, against
 * the loaders of the real servers: outcome, last zxid, nodes and digest must be the same.
 */
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { DoctorResult } from '../../../src/operations/data/doctor/doctor.ts'
import { isAtLeast } from '../../../src/sandbox/releases.ts'
import { damagedCopy, ENTRIES } from '../../helpers/damage/catalogue.ts'
import type { CatalogueEntry } from '../../helpers/damage/catalogue-entry.ts'
import { MEMBER_ENTRIES } from '../../helpers/damage/catalogue-members.ts'
import { MEMBER_PERMISSION_ENTRIES, PERMISSION_ENTRIES } from '../../helpers/damage/catalogue-permissions.ts'
import { DamagedDirectory, randomDamage } from '../../helpers/damage/damaged-directory.ts'
import { fixtureSources, randomStart } from '../../helpers/damage/random-start.ts'
import { FIXTURE_RELEASES, FULL, recorded, seeded } from '../../helpers/fixtures/fixtures.ts'
import {
  copyMerged,
  type DoctorCase,
  historyOf,
  mismatches,
  type Predicted,
  predict,
  runDoctor,
  startAll,
  UNPRIVILEGED,
} from '../../helpers/oracles/server-start.ts'
import { ORACLE_RELEASES, RELEASES } from '../../helpers/oracles/zookeeper.ts'
import { evenlySpaced, sampled } from '../../helpers/runner/sample.ts'

let root: string
beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'zkops-doctor-'))
})
afterAll(() => {
  for (const name of readdirSync(root, { recursive: true, encoding: 'utf8' })) {
    if (name.endsWith('version-2')) chmodSync(join(root, name), 0o700)
  }
  rmSync(root, { recursive: true })
})

const TIMEOUT_MS = 900_000

function cases(fixture: string, entries: readonly CatalogueEntry[], where: string): readonly DoctorCase[] {
  return entries.map((entry, i) => damagedCopy(fixture, entry, join(root, where, String(i))))
}

/** The member of an ensemble fixture with the most logs. */
const MEMBER = 'ensemble/server.3'

async function compare(version: string, all: readonly DoctorCase[], jvmFlags: readonly string[] = []): Promise<void> {
  const ours: Predicted[] = []
  for (const one of all) ours.push(await predict(version, one))
  const theirs = await startAll(version, all, jvmFlags)
  expect(theirs).toHaveLength(all.length)
  const wrong = all.flatMap((one, i) => {
    const found = mismatches(ours[i]!, theirs[i]!, one)
    return found.length === 0 ? [] : [{ case: one.name, wrong: found }]
  })
  expect(wrong).toEqual([])
}

// In the gate, 3.8 gets the random damage below.
describe.each(ORACLE_RELEASES)('%s', (version) => {
  // 3.4 refuses records of later releases, so it gets its own files
  const sources = FULL && isAtLeast(version, '3.5') ? FIXTURE_RELEASES.slice(1) : [recorded(version)]
  // In the full tier, a release's own files get every entry, and those of other releases a fifth each.
  const share = <T>(entries: readonly T[], source: string) => {
    if (!FULL) return evenlySpaced(entries, 20)
    const fifth = RELEASES.indexOf(version) % 5
    return source === recorded(version) ? entries : entries.filter((_, i) => i % 5 === fifth)
  }
  const isDefault = version === '3.9.7'

  test.each(sources)(
    'predicts each catalogued fault on a standalone %s',
    async (source) => {
      await compare(version, cases(`${source}/standalone`, share(ENTRIES, source), `${version}-${source}`))
    },
    TIMEOUT_MS,
  )

  test.each(sources)(
    'predicts each catalogued fault on a member of %s',
    async (source) => {
      await compare(version, cases(`${source}/${MEMBER}`, share(MEMBER_ENTRIES, source), `${version}-${source}-member`))
    },
    TIMEOUT_MS,
  )

  test.runIf(FULL || isDefault)(
    'predicts the start with a jute.maxbuffer below the size of records and znodes',
    async () => {
      for (const flag of ['jute.maxbuffer=40', 'jute.maxbuffer=1100']) {
        const entries = ENTRIES.filter(({ id }) => id === 'T0' || id === 'T15').map((one) => ({
          ...one,
          flags: [flag],
        }))
        await compare(version, cases(`${recorded(version)}/standalone`, entries, `${version}-${flag}`), [`-D${flag}`])
      }
    },
  )

  // before 3.6 it would end this process, too
  test.skipIf(!isAtLeast(version, '3.6'))('a directory has the name of the startup snapshot', async () => {
    const damage = (victim: DamagedDirectory) =>
      void mkdirSync(join(victim.version2, `snapshot.${victim.log().zxidOf(-1).toString(16)}`))
    await compare(
      version,
      cases(`${recorded(version)}/standalone`, [{ id: 'S1', what: 'folder', damage }], `${version}-folder`),
    )
  })

  test.runIf(FULL || isDefault)(
    'predicts the start with restricted permissions',
    async () => {
      // Each of these cases needs a process.
      const all = [
        ...cases(`${recorded(version)}/standalone`, sampled(PERMISSION_ENTRIES, 3), `${version}-permissions`),
        ...cases(
          `${recorded(version)}/${MEMBER}`,
          sampled(MEMBER_PERMISSION_ENTRIES, 1),
          `${version}-member-permissions`,
        ),
      ]
      const ours: DoctorResult['prediction'][] = []
      for (const one of all) ours.push((await runDoctor(version, one)).prediction)
      const theirs = await startAll(version, all, [], UNPRIVILEGED)
      const wrong = all.flatMap(({ name, role }, i) => {
        const [our, their] = [ours[i]!, theirs[i]!]
        const isRight =
          our.outcome === (their.serves ? 'serves' : 'refuses') &&
          (their.serves || their.message.startsWith(our.message)) &&
          (!their.serves || our.message === '' || their.log.some((line) => line.includes(our.message))) &&
          (!their.serves || String(our.lastZxid) === their.lastZxid) &&
          (!their.serves || role === 'quorum' || our.nodes === their.nodes)
        return isRight ? [] : [{ name, our, their }]
      })
      expect(wrong).toEqual([])
    },
    TIMEOUT_MS,
  )
})

test.runIf(FULL).each(['3.4.6', '3.4.11', '3.5.5', '3.5.6', '3.5.7', '3.6.3', '3.8.1', '3.9.1'])(
  'predicts each catalogued fault on patch release %s',
  async (version) => {
    const source = recorded(version)
    await compare(version, [
      ...cases(`${source}/standalone`, ENTRIES, version),
      ...cases(`${source}/${MEMBER}`, MEMBER_ENTRIES, `${version}-member`),
    ])
  },
  TIMEOUT_MS,
)

describe('random damage', () => {
  const count = FULL ? 200 : 15
  const releases = FULL ? RELEASES : (['3.8.6'] as const)
  test.each(releases)(
    '%s',
    async (version) => {
      const random = seeded(Number(version.replaceAll('.', '')))
      const fixture = `${recorded(version)}/standalone`
      const all = Array.from({ length: count }, (_, i): DoctorCase => {
        const dir = copyMerged(fixture, join(root, `random-${version}-${i}`))
        const history = historyOf(dir)
        const told = randomDamage(new DamagedDirectory(dir), random)
        return { name: `${fixture} ${i}: ${told}`, role: 'standalone', dataDir: dir, logDir: dir, flags: [], history }
      })
      await compare(version, all)
    },
    TIMEOUT_MS,
  )

  test.each(releases)(
    'names, links, copies, compression, properties, epoch files, files of other histories: %s',
    async (version) => {
      const sources = fixtureSources(version)
      for (let part = 0; part * count < (FULL ? 400 : count); part++) {
        const all = Array.from({ length: count }, (_, i) => {
          const seed = part * count + i
          return randomStart(join(root, `start-${version}-${seed}`), sources, seeded(seed))
        })
        await compare(version, all)
      }
    },
    TIMEOUT_MS,
  )
})
