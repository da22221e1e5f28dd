import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { NO_FACTS } from '../../../src/config/profiles/facts.ts'
import { memberLine, newMembers } from '../../../src/config/profiles/members.ts'
import { jvmOverhead } from '../../../src/config/profiles/memory.ts'
import { MIB } from '../../../src/config/profiles/sizing.ts'
import { valuesFor } from '../../../src/config/profiles/values.ts'
import { releaseOf } from '../../../src/config/release.ts'
import { extraFiles } from '../../../src/operations/config/generate/extras/index.ts'
import { loadProfile } from '../../../src/operations/config/generate/profiles.ts'

const PLACES = { confDir: '/conf', dataDir: '/data', logDir: '/log' }
const PROFILES = ['dev', 'small', 'medium', 'large', 'observer', 'cross-dc'].map((name) => loadProfile(name))
const SMALL = PROFILES[1]!

function generated(profile: typeof SMALL, ramMib: number, hosts = 'abc', dataBytes: number | null = null) {
  const members = newMembers([...hosts].map((host, i) => memberLine(`${i + 1}=${host}`)))
  const facts = { ...NO_FACTS, ramBytes: ramMib * MIB, dataBytes }
  const inputs = { profile, release: releaseOf('3.9')!, members, facts, metrics: false, set: new Map() }
  const made = members.map((member) => ({ member, paths: PLACES, values: valuesFor(member, PLACES, inputs) }))
  const size = (flag: string) => Number.parseInt(made[0]!.values.find(({ key }) => key === flag)?.value ?? '0', 10)
  const manifest = (extra: 'kubernetes' | 'compose', name: string) =>
    parse(
      extraFiles(
        { extras: [extra] },
        { ...inputs, name: 'zk', paths: PLACES, generated: made, before: () => undefined },
      ).find((one) => one.name.endsWith(name))!.text,
    )
  return { heap: size('-Xmx'), start: size('-Xms'), direct: size('-XX:MaxDirectMemorySize='), manifest }
}

test.each([
  ['small', 256, 64, 64],
  ['small', 512, 128, 128],
  ['small', 768, 192, 192],
  ['small', 1024, 256, 256],
  ['large', 1024, 256, 256],
  ['dev', 1024, 512, 0],
])('%s with %i MiB has %i MiB of heap, %i MiB of buffers, and that limit', (name, ram, heap, direct) => {
  const { manifest, ...sizes } = generated(loadProfile(name), ram)
  expect(sizes).toMatchObject({ heap, direct })
  const { requests, limits } = manifest('kubernetes', 'statefulset.yaml').spec.template.spec.containers[0].resources
  expect([requests.memory, limits.memory]).toEqual([`${ram}Mi`, `${ram}Mi`])
  expect(manifest('compose', 'compose.yaml').services['zk-1'].mem_limit).toBe(`${ram}m`)
})

test('heap, buffers and the JVM of all members on a machine fit its memory', { tags: ['slow'] }, async () => {
  const share = fc.oneof(fc.integer({ min: 256, max: 3000 }), fc.integer({ min: 256, max: 200_000 }))
  const data = fc.option(fc.integer({ min: 0, max: 2 ** 31 - 1 }))
  await fc.assert(
    fc.property(
      fc.constantFrom(...PROFILES),
      share,
      fc.constantFrom(1, 3),
      data,
      (profile, mib, sharing, dataBytes) => {
        const { heap, start, direct } = generated(profile, mib * sharing, sharing === 1 ? 'abc' : 'aaa', dataBytes)
        expect(heap + direct + jvmOverhead(mib * MIB) / MIB).toBeLessThanOrEqual(mib)
        expect(heap).toBeGreaterThanOrEqual(Math.max(64, start))
      },
    ),
    { seed: 1, numRuns: 200 },
  )
})

test('too many members for one machine are a usage error', () => {
  expect(() => generated(SMALL, 512, 'aaa')).toThrow('cannot fit 3 members of one host into 512 MiB')
})
