/* A property test cannot pass without running its property. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { ROOT, run } from '../helpers/cli/run.ts'
import { scratchDirectory } from '../helpers/fixtures/volumes.ts'

test('a false property fails', async () => {
  const isAlwaysEven = fc.property(fc.nat(), (number) => number % 2 === 0)
  await expect(async () => await fc.assert(isAlwaysEven, { seed: 1 })).rejects.toThrow('Property failed')
})

test.each([
  ['fc.assert(property)', true],
  ['await run(() => {\n  fc.assert(property)\n})', true],
  ['await fc.assert(property)', false],
])('the linter rejects %j: %s', { tags: ['slow'] }, async (code, isRejected) => {
  const file = join(scratchDirectory(), 'sample.ts')
  writeFileSync(file, `${code}\n`)
  const { exitCode, stderr } = await run(join(ROOT, 'node_modules/.bin/biome'), [
    'lint',
    '--vcs-enabled=false',
    `--config-path=${ROOT}`,
    file,
  ])
  expect([exitCode !== 0, stderr.includes('Await fc.assert')]).toEqual([isRejected, isRejected])
})
