/* Compares the verdicts with real handshakes and logins. ZKOPS_MODEL_SEED and ZKOPS_MODEL_RUNS select the combinations. */
import { expect, test } from 'vitest'
import { FULL } from '../../helpers/fixtures/fixtures.ts'
import { scratchDirectory } from '../../helpers/fixtures/volumes.ts'
import { type Combination, combinationOf, SOUND } from '../../helpers/models/security/combination.ts'
import { CombinationFiles } from '../../helpers/models/security/files.ts'
import { judged } from '../../helpers/models/security/judged.ts'
import { runJava } from '../../helpers/oracles/zookeeper.ts'
import { SEED } from '../../helpers/runner/sample.ts'

const RUNS = Number(process.env.ZKOPS_MODEL_RUNS ?? (FULL ? 200 : 12))
const RELEASES = RUNS > 12 ? ['3.8.6', '3.9.7', '3.10.0'] : ['3.9.7']
const KINDS = ['quorum TLS', 'client TLS', 'quorum login', 'client login'] as const
/** Key derivation and preallocation would take most of the time. */
const FLAGS = ['-Xmx192m', ...['keyPbe', 'certPbe', 'mac'].map((name) => `-Dkeystore.pkcs12.${name}IterationCount=50`)]

async function compare(release: string, combinations: readonly Combination[]): Promise<void> {
  const controls = KINDS.map((kind): Combination => ({ ...SOUND, kind, fips: 'false' }))
  const files = new CombinationFiles(scratchDirectory())
  const cases = [...controls, ...combinations].map((given) => ({ given, directory: files.write(given) }))
  const lines = [
    ...files.conversions,
    ...cases.map(({ given, directory }) => `${given.kind}\t${directory}\t${given.host}`),
  ]
  const results = (await runJava(release, 'SecurityOracle', [], `${lines.join('\n')}\n`, FLAGS)).match(
    /(?<=^result ).*/gm,
  )
  expect(results).toHaveLength(cases.length)
  expect.soft(results.slice(0, controls.length)).toEqual(controls.map(() => 'works'))
  const counts = { yes: 0, no: 0, unknown: 0, wrong: 0 }
  for (const [i, { given, directory }] of [...cases.entries()].slice(controls.length)) {
    const { answer, why } = await judged(given, directory, release)
    const unusual = Object.entries(given).filter(([name, value]) => SOUND[name] !== value)
    const description = `${JSON.stringify(Object.fromEntries(unusual))}: ${why}; the server: ${results[i]}`
    const expected = results[i] === 'works' ? 'yes' : 'no'
    counts[answer === 'unknown' || answer === expected ? answer : 'wrong']++
    // Only this encryption depends on the Java version.
    if (answer === 'unknown') expect.soft(why, description).toContain('PBES2')
    else expect.soft(answer, description).toBe(expected)
  }
  console.log(`${release}, seed ${SEED}: ${JSON.stringify(counts)}`)
}

test.for(RELEASES)('generated combinations on %s', { timeout: 1_200_000 }, async (release) => {
  const runs = Array.from({ length: RUNS }, (_, i) => i).filter((i) => RELEASES[i % RELEASES.length] === release)
  await compare(
    release,
    runs.map((i) => combinationOf(SEED * 10_007 + i)),
  )
})

test.runIf(FULL).for(['3.8.6', '3.8.7', '3.9.5', '3.9.7'])(
  'what differs between patch releases, on %s',
  { timeout: 600_000 },
  async (release) => {
    const variants = [
      { kind: 'quorum login' },
      { kind: 'client login' },
      { names: 'DNS:other' },
      { names: 'DNS:localhost' },
      { trust: 'ca renewed' },
    ] as const
    await compare(
      release,
      variants.map((variant) => ({ ...SOUND, fips: 'true', ...variant })),
    )
  },
)
