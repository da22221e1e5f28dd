/* A line is judged up to its newest known patch release, so a rule for a later one would never apply to the line. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { newestOf, RELEASE_LINES, releaseOf } from '../../src/config/release.ts'
import { resolveRelease } from '../../src/sandbox/releases.ts'
import { rulesOf } from '../../src/tree/rules.ts'
import { ROOT } from '../helpers/cli/run.ts'
import { RELEASES } from '../helpers/oracles/zookeeper.ts'

test('no source file names a patch release that is newer than the table', () => {
  const files = readdirSync(join(ROOT, 'src'), { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.ts'),
  )
  const named = files.flatMap((file) => {
    // Addresses have four parts, and the versions of other artifacts follow a colon.
    const names = readFileSync(join(ROOT, 'src', file), 'latin1').match(/(?<![\d.:])3\.\d+\.\d+(?!\.?\d)/g) ?? []
    return names.flatMap((name) => releaseOf(name) ?? []).map((release) => ({ file, ...release }))
  })
  expect(named.map(({ name }) => name)).toContain('3.9.6')
  expect(named.filter(({ line, patch }) => patch > releaseOf(line)!.patch)).toEqual([])
})

test('the replay rules have no entry beyond the newest known patch release', () => {
  for (const line of RELEASE_LINES) expect(rulesOf(`${line}.99`), line).toBe(rulesOf(newestOf(line)))
})

test('the tests run the releases that the sandbox installs', () => {
  expect(RELEASES).toEqual(RELEASE_LINES.map(resolveRelease))
})
